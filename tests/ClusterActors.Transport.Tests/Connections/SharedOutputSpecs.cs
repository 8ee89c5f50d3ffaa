using System.Buffers;
using Akka.Actor;
using ClusterActors.TestSupport;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Polling;
using ClusterActors.Transport.Tests.Harness;
using Xunit;

namespace ClusterActors.Transport.Tests.Connections;

public abstract class SharedOutputSpecs(TestEngine engine) : TransportContract(engine)
{
    public sealed class With_epoll() : SharedOutputSpecs(TestEngine.Epoll);

    public sealed class With_sockets() : SharedOutputSpecs(TestEngine.Sockets);

    private const int MiB = 1024 * 1024;
    private const int SmallReceiveBuffer = 16 * 1024;

    private protected override ConnectionSettings Settings { get; } = new() { OutputLimit = 1024 * MiB };

    // Whatever the sizes are, and wherever a reader stops.
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Shared_and_private_output_arrive_in_write_order(int seed)
    {
        var random = new Random(seed);
        var (peer, server) = await PairAsync(Echo, SmallReceiveBuffer);
        using var expected = new MemoryStream();
        for (var i = 0; i < 200; i++)
        {
            var bytes = Random(1 + (int)Math.Pow(2, random.NextDouble() * 17), i);
            expected.Write(bytes);
            if (random.Next(2) == 0)
                await TestConnection.DoAsync(server.Actor, connection => connection.Output.Write(bytes));
            else
                await TestConnection.DoAsync(server.Actor, connection => Send(connection, bytes));
        }

        var read = await peer.ReadExactlyAsync((int)expected.Length);

        Assert.True(expected.ToArray().AsSpan().SequenceEqual(read));
        await Eventually.EqualsAsync(0, () => Host.Group.Output.Held, "memory that waiting output takes");
    }

    [Fact]
    public async Task Output_shared_by_many_connections_is_counted_once_in_memory()
    {
        const int Readers = 20;
        var port = Host.Listen(Echo);
        var actors = new List<IActorRef>();
        for (var i = 0; i < Readers; i++)
        {
            await ConnectAsync(port, SmallReceiveBuffer);
            actors.Add((await Journal.NextAsync<ConnectionNews.Opened>()).Actor);
        }

        var shared = Host.Group.Share(16 * MiB);
        shared.Write(new byte[16 * MiB]);
        foreach (var actor in actors)
            await TestConnection.DoAsync(actor, connection => connection.Send(shared, 0, shared.Length));
        shared.Release();
        await Host.RoundAsync();

        foreach (var actor in actors)
            Assert.True(await TestConnection.AskAsync(actor, connection => connection.PendingOutput) > 0);
        Assert.Equal(16 * MiB, Host.Group.Output.Held);
    }

    [Fact]
    public async Task A_closed_connection_releases_its_shared_output()
    {
        var (peer, server) = await PairAsync(Echo, SmallReceiveBuffer);
        await TestConnection.DoAsync(server.Actor, connection => Send(connection, new byte[16 * MiB]));
        Assert.True(Host.Group.Output.Held >= 16 * MiB);

        peer.Dispose();

        await Eventually.EqualsAsync(0, () => Host.Group.Output.Held, "memory that waiting output takes");
    }

    [Fact]
    public async Task Input_is_read_while_a_large_broadcast_is_being_sent()
    {
        const int Readers = 60;
        var port = Host.Listen(Echo);
        var actors = new List<IActorRef>();
        for (var i = 0; i < Readers; i++)
        {
            await ConnectAsync(port);
            actors.Add((await Journal.NextAsync<ConnectionNews.Opened>()).Actor);
        }

        var (other, _) = await PairAsync(connection => Props.Create(() => new RecordingConnection(connection, Journal)));
        using (await Host.HoldLoopAsync())
        {
            foreach (var actor in actors)
                actor.Tell(new TestConnection.Do(connection => Send(connection, new byte[MiB])));
            actors[0].Tell(new TestConnection.Do(connection => connection.AfterOutput(() => Journal.Add(new ConnectionNews.Told("all had their turn")))));
            await other.SendAsync("hello"u8.ToArray());
        }

        await Journal.NextAsync<ConnectionNews.Arrived>();
        await Journal.NextAsync<ConnectionNews.Told>();
    }

    private static void Send(Connection connection, byte[] bytes)
    {
        var shared = connection.Group.Share(bytes.Length);
        shared.Write(bytes);
        connection.Send(shared, 0, bytes.Length);
        shared.Release();
    }
}
