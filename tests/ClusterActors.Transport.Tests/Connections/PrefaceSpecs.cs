using System.Net;
using System.Net.Security;
using Akka.Actor;
using ClusterActors.TestSupport;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Polling;
using ClusterActors.Transport.Tests.Harness;
using ClusterActors.Transport.Tls;
using Xunit;

namespace ClusterActors.Transport.Tests.Connections;

/// <summary>What comes ahead of everything else on a connection is read apart from it.</summary>
public abstract class PrefaceSpecs(TestEngine engine) : TlsContract(engine)
{
    public sealed class With_epoll() : PrefaceSpecs(TestEngine.Epoll);

    public sealed class With_sockets() : PrefaceSpecs(TestEngine.Sockets);

    /// <summary>Takes everything up to an exclamation mark, which says how the far end is to be called; nothing where something else than a question mark comes first.</summary>
    private sealed class UpToMark(Connection connection) : IPreface
    {
        public int? Read(ReadOnlySpan<byte> bytes)
        {
            if (bytes[0] != '?')
                return 0;
            var mark = bytes.IndexOf((byte)'!');
            if (mark < 0)
                return null;
            connection.Remote = new IPEndPoint(IPAddress.Parse("203.0.113.7"), mark);
            return mark + 1;
        }
    }

    protected override int Loops => 2;

    [Theory]
    [InlineData(1)]
    [InlineData(1023)] // one byte less than is read at once
    [InlineData(1024)]
    [InlineData(10_000)]
    public async Task Bytes_after_the_preface_arrive_intact(int length)
    {
        var (peer, server) = await PairAsync(connection => Echo(Prefaced(connection)));
        var content = Random(100_000);

        await peer.SendAsync((byte[])[.. Mark(length), .. content]);

        var echo = await peer.ReadExactlyAsync(content.Length);
        Assert.True(content.AsSpan().SequenceEqual(echo));
        Assert.Equal($"203.0.113.7:{length}", server.Connection.Remote.ToString());
    }

    [Fact]
    public async Task A_preface_may_arrive_byte_by_byte_while_the_connection_moves_between_loops()
    {
        var (peer, _) = await PairAsync(connection => Echo(Prefaced(connection)));
        foreach (var one in Mark(5))
        {
            await peer.SendAsync(new[] { one });
            await Host.ResizeAsync(1 + (one % 2));
        }

        await peer.SendAsync("x"u8.ToArray());

        Assert.Equal((byte)'x', (await peer.ReadExactlyAsync(1))[0]);
    }

    [Fact]
    public async Task A_connection_without_a_preface_keeps_its_bytes_and_remote_address()
    {
        var (peer, server) = await PairAsync(connection => Echo(Prefaced(connection)));

        await peer.SendAsync("hello"u8.ToArray());
        peer.FinishSending();

        Assert.Equal("hello", System.Text.Encoding.ASCII.GetString(await peer.ReadToEndAsync()));
        Assert.Equal(peer.Socket.LocalEndPoint, server.Connection.Remote);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public async Task End_of_stream_before_or_inside_the_preface_closes_the_connection_normally(int sent)
    {
        var (peer, _) = await PairAsync(connection => Echo(Prefaced(connection)));
        await peer.SendAsync(Mark(5).AsMemory(0, sent));

        peer.FinishSending();

        Assert.Equal(sent, (await peer.ReadToEndAsync()).Length);
        await Journal.NextAsync<ConnectionEvents.Disconnected>();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task TLS_starts_after_an_optional_preface(bool isThere)
    {
        var (peer, _) = await PairAsync(connection => Echo(With(Prefaced(connection), new TlsRole.Public(Certificate))));
        if (isThere)
            await peer.SendAsync(Mark(5));
        await using var stream = new SslStream(new CutStream(peer.Socket, 7));
        await ShakeAsync(stream);
        var content = Random(100_000);

        await stream.WriteAsync(content);

        var echo = new byte[content.Length];
        await stream.ReadExactlyAsync(echo).AsTask().WaitAsync(Eventually.Limit);
        Assert.True(content.AsSpan().SequenceEqual(echo));
    }

    private static byte[] Mark(int length) => [(byte)'?', .. Enumerable.Repeat((byte)'.', length - 1), (byte)'!'];

    private static Connection Prefaced(Connection connection)
    {
        connection.Preface = new UpToMark(connection);
        return connection;
    }
}
