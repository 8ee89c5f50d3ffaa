using System.Buffers;
using System.Net.Security;
using Akka.Actor;
using ClusterActors.TestSupport;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Polling;
using ClusterActors.Transport.Tests.Harness;
using ClusterActors.Transport.Tls;
using Xunit;

namespace ClusterActors.Transport.Tests.Connections;

/// <summary>Many connections that are ready in one round of a loop.</summary>
public abstract class BatchSpecs(TestEngine engine) : TlsContract(engine)
{
    public sealed class With_epoll() : BatchSpecs(TestEngine.Epoll);

    public sealed class With_sockets() : BatchSpecs(TestEngine.Sockets);

    private sealed class MeddlingConnection(Connection connection, Journal journal, Action meddle) : TestConnection(connection, journal)
    {
        protected override int OnBytes(Span<byte> bytes, out int needed)
        {
            meddle();
            Connection.Output.Write(bytes);
            return base.OnBytes(bytes, out needed);
        }
    }

    // Around what is received ahead, without TLS and with it.
    private static readonly int[] Lengths = [1, 100, 8169, 8170, 8171, 8191, 8192, 8193, 20_000];

    private protected override TlsRole Role { get; } = new TlsRole.Public(Certificate);

    [Fact]
    public async Task Connections_in_one_batch_each_receive_their_own_echo()
    {
        var peers = new List<TcpPeer>();
        for (var i = 0; i < 70; i++)
            peers.Add((await PairAsync(Echo)).Peer);

        for (var round = 0; round < 3; round++)
        {
            using (await HoldAsync())
            {
                for (var i = 0; i < peers.Count; i++)
                    await peers[i].SendAsync(BytesOf(i + round));
            }

            for (var i = 0; i < peers.Count; i++)
                Assert.Equal(BytesOf(i + round), await peers[i].ReadExactlyAsync(BytesOf(i + round).Length));
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task TLS_connections_in_one_batch_each_receive_their_own_echo()
    {
        var streams = new List<SslStream>();
        for (var i = 0; i < 40; i++)
            streams.Add((await SecureAsync(Echo)).Stream);

        for (var round = 0; round < 3; round++)
        {
            using (await HoldAsync())
            {
                for (var i = 0; i < streams.Count; i++)
                    await streams[i].WriteAsync(BytesOf(i + round));
            }

            for (var i = 0; i < streams.Count; i++)
            {
                var echo = new byte[BytesOf(i + round).Length];
                await streams[i].ReadExactlyAsync(echo).AsTask().WaitAsync(Eventually.Limit);
                Assert.Equal(BytesOf(i + round), echo);
            }
        }
    }

    [Fact]
    public async Task A_connection_paused_by_another_in_the_same_batch_loses_no_bytes()
    {
        var (paused, server) = await PairAsync(Echo);
        var (other, _) = await PairAsync(Echo);
        Action pause = server.Connection.PauseReading;
        var (meddler, _) = await PairAsync(connection => Props.Create(() => new MeddlingConnection(connection, Journal, pause)));

        foreach (var word in new[] { "first "u8.ToArray(), "second"u8.ToArray() })
        {
            using (await HoldAsync())
            {
                await meddler.SendAsync("m"u8.ToArray());
                await paused.SendAsync(word);
                await other.SendAsync(Random(100));
            }

            await meddler.ReadExactlyAsync(1);
            Assert.Equal(Random(100), await other.ReadExactlyAsync(100));
        }

        await TestConnection.DoAsync(server.Actor, connection => connection.ResumeReading());

        Assert.Equal("first second"u8.ToArray(), await paused.ReadExactlyAsync(12));
    }

    [Fact]
    public async Task An_actor_message_is_handled_before_bytes_that_arrived_later()
    {
        var (peer, server) = await PairAsync(Echo);

        using (await HoldAsync())
        {
            server.Actor.Tell(new TestConnection.Do(connection => connection.Output.Write("told "u8)));
            await peer.SendAsync("sent"u8.ToArray());
        }

        Assert.Equal("told sent"u8.ToArray(), await peer.ReadExactlyAsync(9));
    }

    private static byte[] BytesOf(int number) => Random(Lengths[number % Lengths.Length], number);

    private async Task<LoopHold> HoldAsync()
    {
        var (_, holder) = await PairAsync(Echo);
        var hold = new LoopHold();
        holder.Actor.Tell(new TestConnection.Do(_ => hold.Hold()));
        await hold.Held.WaitAsync(Eventually.Limit);
        return hold;
    }
}
