using Akka.Actor;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Polling;
using ClusterActors.Transport.Tests.Harness;
using Xunit;

namespace ClusterActors.Transport.Tests.Connections;

public abstract class ToldFromOutsideSpecs(TestEngine engine) : TransportContract(engine)
{
    public sealed class With_epoll() : ToldFromOutsideSpecs(TestEngine.Epoll);

    public sealed class With_sockets() : ToldFromOutsideSpecs(TestEngine.Sockets);

    [Fact]
    public async Task A_message_queued_before_the_bytes_is_handled_first()
    {
        var (peer, server) = await PairAsync(Recording);
        using (await Host.HoldLoopAsync())
        {
            server.Actor.Tell("first");
            await peer.SendAsync("second"u8.ToArray());
        }

        Assert.Equal("first", (await Journal.NextAsync<ConnectionNews.Told>()).Message);
        Assert.Equal("second"u8.ToArray(), (await Journal.NextAsync<ConnectionNews.Arrived>()).Bytes);
    }

    [Fact]
    public async Task Bytes_that_wait_for_a_busy_actor_do_not_mix_with_those_of_other_connections()
    {
        var (held, server) = await PairAsync(Framed);
        var (other, _) = await PairAsync(Framed);
        var frame = FramedConnection.Frame(Random(1000, 1));
        var otherFrame = FramedConnection.Frame(Random(1000, 2));

        for (var split = 1; split < frame.Length; split += 37)
        {
            using (await Host.HoldLoopAsync())
            {
                server.Actor.Tell("now it is scheduled");
                await held.SendAsync(frame.AsMemory(0, split));
                await other.SendAsync(otherFrame.AsMemory(0, split));
            }

            await held.SendAsync(frame.AsMemory(split));
            await other.SendAsync(otherFrame.AsMemory(split));
            Assert.Equal(frame, await held.ReadExactlyAsync(frame.Length));
            Assert.Equal(otherFrame, await other.ReadExactlyAsync(otherFrame.Length));
            await Journal.NextAsync<ConnectionNews.Told>();
        }
    }

    [Fact]
    public async Task A_pause_queued_before_the_bytes_delays_their_delivery()
    {
        var (peer, server) = await PairAsync(Recording);
        using (await Host.HoldLoopAsync())
        {
            server.Actor.Tell(new TestConnection.Do(connection => connection.PauseReading()));
            await peer.SendAsync("not yet"u8.ToArray());
        }

        await Host.RoundAsync();
        Assert.True(Journal.IsEmpty);
        server.Actor.Tell(new TestConnection.Do(connection => connection.ResumeReading()));
        Assert.Equal("not yet"u8.ToArray(), (await Journal.NextAsync<ConnectionNews.Arrived>()).Bytes);
    }

    [Fact]
    public async Task A_close_queued_before_the_bytes_prevents_their_delivery()
    {
        var (peer, server) = await PairAsync(Recording);
        using (await Host.HoldLoopAsync())
        {
            server.Actor.Tell(new TestConnection.Do(connection => connection.Close()));
            await peer.SendAsync("too late"u8.ToArray());
        }

        Assert.Empty(await peer.ReadToEndAsync());
        peer.Dispose();
        Assert.Equal(ConnectionEnd.ClosedHere, (await Journal.NextAsync<ConnectionEvents.Disconnected>()).End);
    }

    [Fact]
    public async Task An_actor_stopped_before_its_bytes_arrive_receives_none_and_other_connections_continue()
    {
        var (other, _) = await PairAsync(Framed);
        for (var i = 0; i < 20; i++)
        {
            var (peer, server) = await PairAsync(Recording);
            using (await Host.HoldLoopAsync())
            {
                server.Actor.Tell(PoisonPill.Instance);
                await peer.SendAsync("nobody reads this"u8.ToArray());
            }

            await Journal.NextAsync<ConnectionNews.Stopped>();
            Assert.True(await peer.IsEndedAsync());
        }

        await other.SendAsync(FramedConnection.Frame("fine"u8));
        Assert.Equal(FramedConnection.Frame("fine"u8), await other.ReadExactlyAsync(8));
    }

    [Fact]
    public async Task Messages_from_many_threads_and_socket_bytes_all_arrive_in_order()
    {
        const int tellers = 4;
        const int each = 20_000;
        var (peer, server) = await PairAsync(Framed);
        var frames = Enumerable.Range(0, 3_000).SelectMany(i => FramedConnection.Frame(Random(i % 500, i))).ToArray();

        var telling = Enumerable.Range(0, tellers).Select(teller => Task.Factory.StartNew(
            () => Tell(server.Actor, teller, each), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)).ToArray();
        var sending = peer.SendSplitAsync(frames, 333);
        var echo = await peer.ReadExactlyAsync(frames.Length);
        await sending;
        await Task.WhenAll(telling);

        Assert.True(frames.AsSpan().SequenceEqual(echo));
        var next = new int[tellers];
        for (var i = 0; i < tellers * each; i++)
        {
            var (teller, number) = ((int, int))(await Journal.NextAsync<ConnectionNews.Told>()).Message;
            Assert.Equal(next[teller]++, number);
        }
    }

    private static void Tell(IActorRef actor, int teller, int count)
    {
        for (var number = 0; number < count; number++)
            actor.Tell((teller, number));
    }

    private Props Recording(Connection connection) => Props.Create(() => new RecordingConnection(connection, Journal));

    private Props Framed(Connection connection) => Props.Create(() => new FramedConnection(connection, Journal));
}
