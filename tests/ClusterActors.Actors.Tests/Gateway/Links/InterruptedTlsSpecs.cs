using System.Net.Sockets;
using ClusterActors.Actors.Tests.Harness;

namespace ClusterActors.Actors.Tests.Gateway.Links;

/// <summary>A manager with a secret that stops while a worker dials it.</summary>
public sealed class InterruptedTlsSpecs : IDisposable
{
    private readonly Guard _guard = new();

    public void Dispose() => _guard.Dispose();

    [Fact]
    public async Task A_connection_that_ends_during_the_TLS_handshake_causes_no_advice_about_secrets()
    {
        using var manager = new ManagerStub();
        await using var worker = await TestNode.StartWorkerAsync([manager.Port], _guard.Settings);
        using var link = await manager.AcceptAsync();

        link.Socket.Shutdown(SocketShutdown.Send);

        await worker.HasLoggedAsync("Cannot reach the manager");
        Assert.DoesNotContain(worker.Log, line => line.Contains("same secret", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_stopping_manager_sends_no_plain_text_to_a_peer_that_has_not_begun_TLS_yet()
    {
        await using var manager = await TestNode.StartManagerAsync($"{_guard.ViewableSettings}\nconnection.handshakeTimeout = 60s");
        using var silent = await FramePeer.ConnectAsync(manager.ClusterPort);

        // The round trip of a later connection shows that the first has been accepted.
        await Fleet.ViewAsync(manager.ClusterPort);
        var leaving = manager.LeaveAsync();

        Assert.Empty(await silent.Tcp.ReadToEndAsync());
        silent.Dispose();
        await leaving;
    }
}
