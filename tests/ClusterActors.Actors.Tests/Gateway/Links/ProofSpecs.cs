using System.Net.Security;
using System.Net.Sockets;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Core.Certificates;
using ClusterActors.Protocol.Access;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Actors.Tests.Gateway.Links;

/// <summary>A worker with a secret, and the managers it dials (PROTOCOL.md section 6).</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class ProofSpecs : IDisposable
{
    // The tests move the clock. A request that waits for TLS must not count as blocked output meanwhile.
    private const string Patient = "connection { handshakeTimeout = 30s, slowConsumerTimeout = 1h }";

    private readonly Guard _guard = new();
    private readonly FakeTimeProvider _time = new();

    public void Dispose() => _guard.Dispose();

    [Fact]
    public async Task A_worker_reports_to_a_manager_with_the_same_secret()
    {
        await using var manager = await TestNode.StartManagerAsync(_guard.ViewableSettings);
        await using var worker = await TestNode.StartWorkerAsync([manager.ClusterPort], $"{_guard.Settings}\nnode = w-1");

        await Fleet.ShowsAsync(manager.ClusterPort, "w-1", "up");
    }

    [Fact]
    public async Task A_worker_does_not_report_to_a_manager_with_another_secret()
    {
        using var files = new TemporaryFiles();
        await using var manager = await TestNode.StartManagerAsync(
            $"security {{ secretFile = \"{files.Write("fleet.secret", "another secret than that")}\", anonymousView = on }}");
        await using var worker = await TestNode.StartWorkerAsync([manager.ClusterPort], $"{_guard.Settings}\nnode = w-1");

        await worker.HasLoggedAsync("it does not know the secret of this server");

        Assert.Null(await Fleet.FindAsync(manager.ClusterPort, "w-1"));
    }

    [Fact]
    public async Task A_worker_with_a_secret_fails_the_TLS_handshake_with_an_unencrypted_manager()
    {
        await using var manager = await TestNode.StartManagerAsync();
        await using var worker = await TestNode.StartWorkerAsync([manager.ClusterPort], _guard.Settings);

        await worker.HasLoggedAsync("the TLS handshake failed");
    }

    [Fact]
    public async Task A_worker_sends_nothing_to_a_TLS_manager_that_does_not_authenticate()
    {
        using var manager = new ManagerStub();
        await using var worker = await TestNode.StartWorkerAsync([manager.Port], _guard.Settings);
        using var link = await manager.AcceptAsync();
        await using var stream = new SslStream(new NetworkStream(link.Socket));
        await stream.AuthenticateAsServerAsync(new SslServerAuthenticationOptions { ServerCertificateContext = OwnCertificate.Create() }).WaitAsync(Eventually.Limit);
        using var reader = new StreamReader(stream);
        var request = "";
        while (!request.Contains("Protocol:", StringComparison.Ordinal))
            request += await reader.ReadLineAsync() + "\r\n";
        Assert.Equal("node", ManagerStub.Header(request, "Auth"));

        await stream.WriteAsync(ManagerStub.Answer(request, protocol: null));

        Assert.Null(await reader.ReadLineAsync());
        await worker.HasLoggedAsync("it does not prove that it belongs to the fleet");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task In_insecure_mode_a_worker_reports_to_a_manager_without_the_secret(bool hasAnother)
    {
        using var manager = new ManagerStub();
        await using var worker = await TestNode.StartWorkerAsync([manager.Port], $"{_guard.Settings}\nsecurity.insecure = on");
        using var link = await manager.AcceptAsync();

        await ManagerStub.AnswerAsync(link, await ManagerStub.ReadRequestAsync(link), protocol: null, hasAnother ? new AccessChallenge("n", "x") : null);

        await ManagerStub.TakeReportAsync(new FramePeer(link));
    }

    [Fact]
    public async Task A_worker_reports_to_a_Java_manager_listed_in_compat_peers()
    {
        using var java = new ManagerStub();
        await using var worker = await TestNode.StartWorkerAsync(
            [java.Port], $"{_guard.Settings}\ncompat.peers = [\"10.0.0.0/8\", \"127.0.0.0/8\"]\n{Patient}", time: _time);
        using (var first = await java.AcceptAsync())
            await LeavesUnansweredAsync(first);
        using var second = await java.AcceptAsync();
        var request = await ManagerStub.ReadRequestAsync(second);
        Assert.DoesNotContain("Auth:", request, StringComparison.Ordinal);

        await ManagerStub.AnswerAsync(second, request, protocol: "protocol");

        await ManagerStub.TakeReportAsync(new FramePeer(second));
    }

    [Fact]
    public async Task A_manager_not_listed_in_compat_peers_is_always_dialed_with_TLS()
    {
        using var silent = new ManagerStub();
        await using var worker = await TestNode.StartWorkerAsync([silent.Port], $"{_guard.Settings}\n{Patient}", time: _time);

        for (var i = 0; i < 3; i++)
        {
            using var link = await silent.AcceptAsync();
            await LeavesUnansweredAsync(link);
        }
    }

    [Theory]
    [InlineData("[]", "2000")]
    [InlineData("[\"127.0.0.1\"]", "1000")]
    public async Task A_Java_worker_may_report_only_from_an_address_in_compat_peers(string peers, string reply)
    {
        await using var manager = await TestNode.StartManagerAsync($"{_guard.Settings}\ncompat.peers = {peers}");
        using var java = await FramePeer.OpenAsync(manager.ClusterPort, protocol: "Protocol", host: "127.0.0.1");

        Assert.Equal(reply, (await java.AskAsync("action=1&coreCount=2&readerWriterCount=2&workerCount=1&clientCount=0&clustersCount=0&port=7074&localCount=0"))["action"]);
        Assert.Equal("not-authorized", (await java.AskAsync("action=2&count=1&node=w"))["code"]);
    }

    private async Task LeavesUnansweredAsync(TcpPeer link)
    {
        // It makes nothing of what begins with TLS.
        Assert.Equal(22, (await link.ReadExactlyAsync(1))[0]);
        await _time.UntilAsync(link.ReadToEndAsync(), TimeSpan.FromSeconds(5));
    }
}
