using System.Buffers;
using System.Net.Sockets;
using Akka.Actor;
using ClusterActors.TestSupport;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Loops;
using ClusterActors.Transport.Polling;
using ClusterActors.Transport.Tests.Harness;
using Xunit;

namespace ClusterActors.Transport.Tests.Connections;

/// <summary>Connections that hold more together than they may.</summary>
public abstract class EvictionSpecs(TestEngine engine) : TransportContract(engine)
{
    public sealed class With_epoll() : EvictionSpecs(TestEngine.Epoll);

    public sealed class With_sockets() : EvictionSpecs(TestEngine.Sockets);

    /// <summary>Who is chosen.</summary>
    public sealed class Choice
    {
        private static EvictionActor.Candidate Holder(long bytes, double weight, long shared = 0) => new(null, bytes, shared, weight);

        [Fact]
        public void No_connection_is_evicted_within_the_limit() =>
            Assert.Empty(EvictionActor.Choose([Holder(800, 800)], held: 800, limit: 800));

        [Fact]
        public void The_heaviest_connections_are_evicted_until_an_eighth_of_the_limit_is_free() =>
            Assert.Equal([900, 300], EvictionActor.Choose([Holder(10, 10), Holder(50, 900), Holder(60, 300), Holder(90, 90)], held: 801, limit: 800).Select(one => one.Weight));

        [Fact]
        public void Shared_output_counts_as_freed_only_when_no_remaining_connection_needs_it() =>
            Assert.Equal([700, 600], EvictionActor.Choose([Holder(0, 100, 100), Holder(0, 700, 700), Holder(0, 600, 600)], held: 900, limit: 800).Select(one => one.Weight));
    }

    private const int MiB = 1024 * 1024;
    private const int SmallReceiveBuffer = 16 * 1024;

    protected override int Loops => 2;

    private protected override ConnectionSettings Settings { get; } = new()
    {
        OutputLimit = 1024 * MiB,
        TotalOutputLimit = 64 * MiB,
        TotalInputLimit = MiB,
        MessageTimeout = TimeSpan.FromMinutes(1),
    };

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task The_slowest_reader_is_closed_first_and_the_others_get_everything()
    {
        var port = Host.Listen(Echo);
        var peers = new List<(TcpPeer Peer, IActorRef Actor)>();
        foreach (var waiting in new[] { 24, 60, 16 })
        {
            var peer = await ConnectAsync(port, SmallReceiveBuffer);
            peers.Add((peer, (await Journal.NextAsync<ConnectionNews.Opened>()).Actor));
            peers[^1].Actor.Tell(new TestConnection.Do(connection => connection.Output.Write(new byte[waiting * MiB])));
        }

        Assert.Equal(
            new ConnectionEvents.Disconnected(ConnectionEnd.Evicted, SocketError.NoBufferSpaceAvailable),
            await Journal.NextAsync<ConnectionEvents.Disconnected>());
        await Assert.ThrowsAsync<SocketException>(peers[1].Peer.ReadToEndAsync);
        await peers[0].Peer.ReadExactlyAsync(24 * MiB);
        await peers[2].Peer.ReadExactlyAsync(16 * MiB);
        await Eventually.EqualsAsync(0, () => Host.Group.Output.Held, "memory that waiting output takes");
    }

    [Fact]
    public async Task Memory_for_partial_messages_is_bounded_and_a_client_with_complete_messages_is_served()
    {
        var port = Host.Listen(connection => Props.Create(() => new FramedConnection(connection, Journal)));
        var half = FramedConnection.Frame(new byte[300 * 1024])[..(200 * 1024)];
        for (var i = 0; i < 30; i++)
            await (await ConnectAsync(port)).SendAsync(half);

        var honest = await ConnectAsync(port);
        var message = FramedConnection.Frame(Random(100 * 1024));
        for (var i = 0; i < 10; i++)
        {
            await honest.SendAsync(message);
            Assert.Equal(message, await honest.ReadExactlyAsync(message.Length));
        }

        await Eventually.HoldsAsync(() => Host.Group.Input.Held is > 0 and <= MiB, "the bound of all half messages");
    }

    [Fact]
    public async Task A_message_that_is_not_completed_within_the_timeout_closes_its_connection()
    {
        var (peer, _) = await PairAsync(connection => Props.Create(() => new FramedConnection(connection, Journal)));
        var message = FramedConnection.Frame(Random(1000));
        await peer.SendAsync(message);
        await peer.SendAsync(message.AsMemory(0, 500));
        Assert.Equal(message, await peer.ReadExactlyAsync(message.Length));
        await Eventually.EqualsAsync(500, () => Host.Group.Input.Held, "bytes held");

        // A byte now and then does not help.
        await Host.AdvanceAsync(TimeSpan.FromSeconds(59));
        await peer.SendAsync(message.AsMemory(500, 1));
        await Eventually.EqualsAsync(501, () => Host.Group.Input.Held, "bytes held");
        Assert.True(Journal.IsEmpty);
        await Host.AdvanceAsync(TimeSpan.FromSeconds(2));

        Assert.True(await peer.IsEndedAsync());
        peer.Dispose();
        Assert.Equal(ConnectionEnd.ClosedHere, (await Journal.NextAsync<ConnectionEvents.Disconnected>()).End);
        await Eventually.EqualsAsync(0, () => Host.Group.Input.Held, "bytes held");
    }

    [Fact]
    public async Task The_message_timeout_restarts_for_each_message()
    {
        var (peer, _) = await PairAsync(connection => Props.Create(() => new FramedConnection(connection, Journal)));
        var message = FramedConnection.Frame(Random(1000));
        await peer.SendAsync(message.AsMemory(0, 500));
        for (var i = 0; i < 4; i++)
        {
            await Eventually.EqualsAsync(500, () => Host.Group.Input.Held, "bytes held");
            await Host.AdvanceAsync(TimeSpan.FromSeconds(40));
            await peer.SendAsync((byte[])[.. message[500..], .. message[..500]]);
            Assert.Equal(message, await peer.ReadExactlyAsync(message.Length));
        }

        Assert.True(Journal.IsEmpty);
    }
}
