using System.Security.Cryptography;
using ClusterActors.Client;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetTests.Nodes;

/// <summary>Clients that are sent to another address than the one a worker listens on, or to one with TLS.</summary>
public sealed class PublicAddressSpecs : IAsyncLifetime
{
    private NodeProcess _manager = null!;

    public async Task InitializeAsync() => _manager = await NodeProcess.RunManagerAsync();

    public async Task DisposeAsync() => await _manager.DisposeAsync();

    [Fact]
    public async Task A_client_connects_to_the_advertised_URL()
    {
        await using var worker = await StartAsync("publicAddress=\"http://localhost:{port}/worker-1?room=a\"");
        await using var managers = new ManagerClient([_manager.Manager]);

        await using var connection = await new FleetClient(managers).ConnectAsync();

        Assert.Equal(new Uri($"ws://localhost:{worker.BusinessPorts[0]}/worker-1?room=a"), connection.Allocation.Url);
        await AssertEchoesAsync(connection);
    }

    [Fact]
    public async Task A_client_connects_over_TLS_only_if_it_trusts_the_workers_certificate()
    {
        using var authority = new TestAuthority();
        using var files = new TemporaryFiles();
        using var certificate = authority.Issue();
        var file = files.Write("worker.pem", certificate.ExportCertificatePem() + "\n" + TestAuthority.KeyOf(certificate));
        await using var worker = await StartAsync($"tls.certificate=\"{file}\"");
        await using var managers = new ManagerClient([_manager.Manager]);

        var failure = await Assert.ThrowsAsync<WorkerUnreachableException>(() => new FleetClient(managers).ConnectAsync());
        Assert.StartsWith($"The worker at 127.0.0.1:{worker.BusinessPorts[0]} is not trusted: ", failure.Message, StringComparison.Ordinal);

        var trusting = new ClientSettings
        {
            ConfigureTls = tls =>
            {
                tls.CertificateChainPolicy!.TrustMode = System.Security.Cryptography.X509Certificates.X509ChainTrustMode.CustomRootTrust;
                tls.CertificateChainPolicy.CustomTrustStore.Add(authority.Certificate);
            },
        };
        await using var connection = await new FleetClient(managers, trusting).ConnectAsync();

        Assert.Equal("wss", connection.Allocation.Url!.Scheme);
        await AssertEchoesAsync(connection);
    }

    [Theory]
    [InlineData("")]
    [InlineData("publicAddress=localhost")]
    public async Task A_client_sends_its_token_over_raw_TCP_and_over_WebSocket(string address)
    {
        using var files = new TemporaryFiles();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var file = files.Write("keys.pem", key.ExportSubjectPublicKeyInfoPem());
        await using var worker = await StartAsync([$"tokens.keys=\"{file}\"", TestToken.AudienceSetting, .. address.Length == 0 ? (string[])[] : [address]]);
        await using var managers = new ManagerClient([_manager.Manager]);

        var failure = await Assert.ThrowsAsync<WorkerUnreachableException>(() => new FleetClient(managers).ConnectAsync());
        Assert.Contains("this port requires a token", failure.Message, StringComparison.Ordinal);

        await using var connection = await new FleetClient(managers, new ClientSettings { Token = _ => ValueTask.FromResult(TestToken.Of("ann", key)) }).ConnectAsync();
        await AssertEchoesAsync(connection);
    }

    private static async Task AssertEchoesAsync(WorkerConnection connection)
    {
        await connection.SendAsync("hello");
        Assert.Equal("hello", (await connection.ReceiveAsync()).Text);
    }

    private async Task<NodeProcess> StartAsync(params string[] settings)
    {
        var worker = await NodeProcess.RunWorkerAsync("worker", [_manager.ClusterPort], ["worker.handler=echo", .. settings]);
        await Fleet.SeesAsync(_manager.Manager, "worker", ServerState.Up);
        return worker;
    }
}
