using System.Buffers;
using Akka.Actor;
using ClusterActors.TestSupport;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Loops;
using ClusterActors.Transport.Polling;
using ClusterActors.Transport.Tests.Harness;
using Xunit;

namespace ClusterActors.Transport.Tests.Loops;

/// <summary>The loop that may wait: whoever asks for it is served there, and nobody else waits with it.</summary>
public abstract class ReservedLoopSpecs(TestEngine engine) : TransportContract(engine)
{
    public sealed class With_epoll() : ReservedLoopSpecs(TestEngine.Epoll);

    public sealed class With_sockets() : ReservedLoopSpecs(TestEngine.Sockets);

    private sealed class Reserved(Func<Connection, Props> create) : IConnectionFactory
    {
        public bool WantsReserved => true;

        public Props Props(Connection connection) => create(connection);
    }

    private sealed class Call(Action call) : IRoundEnd
    {
        public void RoundEnded() => call();
    }

    protected override bool Reserves => true;

    private async Task<(TcpPeer Peer, ConnectionNews.Opened Server)> PairOnReservedAsync()
    {
        var peer = await ConnectAsync(Host.Listen(new Reserved(Echo)));
        return (peer, await Journal.NextAsync<ConnectionNews.Opened>());
    }

    private static Task<string?> ThreadOf(ConnectionNews.Opened server) => TestConnection.AskAsync(server.Actor, _ => Thread.CurrentThread.Name);

    [Fact]
    public async Task Only_connections_that_request_the_reserved_loop_run_on_its_thread()
    {
        var reserved = new[] { await PairOnReservedAsync(), await PairOnReservedAsync() };
        var usual = new[] { await PairAsync(Echo), await PairAsync(Echo), await PairAsync(Echo) };

        var thread = await ThreadOf(reserved[0].Server);
        Assert.Equal(thread, await ThreadOf(reserved[1].Server));
        foreach (var (_, server) in usual)
            Assert.NotEqual(thread, await ThreadOf(server));
        Assert.Equal(1, Host.Group.Count);
        Assert.Equal(5, Host.Group.ConnectionCount);
    }

    [Fact]
    public async Task A_blocked_reserved_loop_does_not_delay_other_connections()
    {
        var (waiting, server) = await PairOnReservedAsync();
        var (peer, _) = await PairAsync(Echo);
        using var hold = new LoopHold();
        server.Actor.Tell(new TestConnection.Do(_ => hold.Hold()));
        await hold.Held.WaitAsync(Eventually.Limit);

        await waiting.SendAsync(new byte[] { 1 });
        await peer.SendAsync(new byte[] { 2 });

        Assert.Equal([2], await peer.ReadExactlyAsync(1));
        hold.Dispose();
        Assert.Equal([1], await waiting.ReadExactlyAsync(1));
    }

    [Fact]
    public async Task The_reserved_loop_is_unaffected_by_resizing()
    {
        var (peer, server) = await PairOnReservedAsync();
        var thread = await ThreadOf(server);

        await Host.ResizeAsync(3);
        await Host.ResizeAsync(1);

        Assert.Equal(thread, await ThreadOf(server));
        await peer.SendAsync(new byte[] { 1 });
        Assert.Equal([1], await peer.ReadExactlyAsync(1));
    }

    [Fact]
    public async Task CallAfterSending_runs_after_the_written_output_is_sent()
    {
        var (peer, server) = await PairOnReservedAsync();
        using var received = new ManualResetEventSlim();
        var wasSent = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);

        server.Actor.Tell(new TestConnection.Do(connection =>
        {
            connection.Output.Write((ReadOnlySpan<byte>)[7]);
            Assert.True(IoLoop.CallAfterSending(new Call(() => wasSent.SetResult(received.Wait(Eventually.Limit)))));
        }));
        Assert.Equal([7], await peer.ReadExactlyAsync(1));
        received.Set();

        Assert.True(await wasSent.Task.WaitAsync(Eventually.Limit));
    }

    [Fact]
    public async Task CallAfterNextRound_runs_on_the_next_input_or_at_its_timeout()
    {
        var (peer, server) = await PairOnReservedAsync();
        var calls = Enumerable.Range(0, 2).Select(_ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).ToArray();

        await TestConnection.DoAsync(server.Actor, _ => Assert.True(IoLoop.CallAfterNextRound(new Call(calls[0].SetResult), Eventually.Limit)));
        await peer.SendAsync(new byte[] { 1 });
        await calls[0].Task.WaitAsync(Eventually.Limit);
        await TestConnection.DoAsync(server.Actor, _ => Assert.True(IoLoop.CallAfterNextRound(new Call(calls[1].SetResult), TimeSpan.FromMicroseconds(300))));
        await calls[1].Task.WaitAsync(Eventually.Limit);

        Assert.False(IoLoop.CallAfterNextRound(new Call(() => { }), TimeSpan.Zero));
        Assert.False(IoLoop.CallAfterSending(new Call(() => { })));
    }
}
