using System.Buffers;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using Akka.Actor;
using ClusterActors.TestSupport;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Polling;
using ClusterActors.Transport.Tests.Harness;
using ClusterActors.Transport.Tls;
using Xunit;

namespace ClusterActors.Transport.Tests.Connections;

/// <summary>Connections that are encrypted, with .NET's own TLS at the far end.</summary>
public abstract class TlsSpecs(TestEngine engine) : TlsContract(engine)
{
    public sealed class With_epoll() : TlsSpecs(TestEngine.Epoll);

    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public sealed class With_sockets() : TlsSpecs(TestEngine.Sockets);

    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public sealed class With_epoll_and_a_public_certificate() : TlsSpecs(TestEngine.Epoll)
    {
        private protected override TlsRole Role { get; } = new TlsRole.Public(Certificate);
    }

    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public sealed class With_sockets_and_a_public_certificate() : TlsSpecs(TestEngine.Sockets)
    {
        private protected override TlsRole Role { get; } = new TlsRole.Public(Certificate);
    }

    protected override int Loops => 2;

    private protected override ConnectionSettings Settings { get; } = new() { OutputLimit = 64 * MiB, CloseTimeout = TimeSpan.FromSeconds(2) };

    [Theory]
    [InlineData(1, 1)]
    [InlineData(3_000, 1)] // every byte a record of its own
    [InlineData(100_000, 7)]
    [InlineData(4 * MiB, 16 * 1024)] // exactly a record
    [InlineData(16 * MiB, MiB)]
    public async Task An_echo_returns_every_byte_in_order(int length, int write)
    {
        var (peer, stream, _) = await SecureAsync(Echo);
        await using (stream)
        {
            var bytes = Random(length);

            var sending = SendAsync(stream, bytes, write);
            var echo = new byte[length];
            await stream.ReadExactlyAsync(echo).AsTask().WaitAsync(Eventually.Limit);
            await sending;

            Assert.True(bytes.AsSpan().SequenceEqual(echo));
            Assert.True(peer.Socket.Connected);
        }
    }

    // Whatever the sizes of writes, records and segments are, and wherever the far end stops to read or to write.
    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Every_byte_is_echoed_to_a_peer_that_has_half_closed(int seed)
    {
        var random = new Random(seed);
        var (peer, stream, _) = await SecureAsync(Echo, receiveBuffer: random.Next(2) * 16 * 1024, cut: random.Next(1, 60_000));
        await using (stream)
        {
            var bytes = Random(random.Next(1, 3 * MiB), seed);
            using var echo = new MemoryStream();
            var reading = stream.CopyToAsync(echo);
            for (var sent = 0; sent < bytes.Length;)
            {
                var size = Math.Min(bytes.Length - sent, 1 + (int)Math.Pow(2, random.NextDouble() * 18));
                await stream.WriteAsync(bytes.AsMemory(sent, size));
                sent += size;
                if (random.Next(20) == 0)
                    await Host.ResizeAsync(random.Next(1, 3));
            }

            peer.FinishSending();
            await reading.WaitAsync(Eventually.Limit);

            Assert.True(bytes.AsSpan().SequenceEqual(echo.ToArray()));
        }
    }

    [Fact]
    public async Task Encrypted_bytes_may_be_cut_anywhere()
    {
        var (peer, stream, _) = await SecureAsync(Echo, cut: 1);
        await using (stream)
        {
            var bytes = Random(2_000);
            var sending = SendAsync(stream, bytes, 300);
            var echo = new byte[bytes.Length];
            await stream.ReadExactlyAsync(echo).AsTask().WaitAsync(Eventually.Limit);
            await sending;

            Assert.Equal(bytes, echo);
            Assert.True(peer.Socket.Connected);
        }
    }

    [Fact]
    public async Task Data_that_arrives_with_the_end_of_the_handshake_is_delivered()
    {
        var (peer, _) = await PairAsync(connection => Echo(With(connection, Role)));
        await using var stream = new SslStream(new NetworkStream(peer.Socket));

        // TCP_CORK, tcp(7): what is written is held back for a moment, and then leaves in one piece.
        Requires.Linux("TCP_CORK");
        peer.Socket.SetRawSocketOption(6, 3, BitConverter.GetBytes(1));
        await ShakeAsync(stream);
        await stream.WriteAsync("early"u8.ToArray());
        peer.Socket.SetRawSocketOption(6, 3, BitConverter.GetBytes(0));

        var echo = new byte[5];
        await stream.ReadExactlyAsync(echo).AsTask().WaitAsync(Eventually.Limit);
        Assert.Equal("early"u8.ToArray(), echo);
    }

    [Fact]
    public async Task The_channel_binding_is_the_SHA256_hash_of_the_server_certificate()
    {
        var (_, stream, server) = await SecureAsync(Echo);
        await using (stream)
        {
            // The side that dials is done first (RFC 8446 section 2).
            await stream.WriteAsync("heard"u8.ToArray());
            await stream.ReadExactlyAsync(new byte[5]).AsTask().WaitAsync(Eventually.Limit);

            var binding = await TestConnection.AskAsync(server.Actor, connection => connection.TlsOutcome!.Binding);

            Assert.Equal(Convert.ToBase64String(SHA256.HashData(stream.RemoteCertificate!.GetRawCertData())), binding);
        }
    }

    // It would be fetched on the thread that serves all the others.
    [Fact]
    public async Task A_dialer_does_not_fetch_URLs_from_the_server_certificate()
    {
        using var issuer = new DistantIssuer();
        var (peer, server) = await PairAsync(connection => Echo(With(connection, TlsRole.Dialer.Instance)));
        await using var stream = new SslStream(new NetworkStream(peer.Socket));

        await stream.AuthenticateAsServerAsync(new SslServerAuthenticationOptions { ServerCertificateContext = issuer.Context }).WaitAsync(Eventually.Limit);
        await stream.WriteAsync("heard"u8.ToArray());
        await stream.ReadExactlyAsync(new byte[5]).AsTask().WaitAsync(Eventually.Limit);

        Assert.NotNull(await TestConnection.AskAsync(server.Actor, connection => connection.TlsOutcome!.Binding));
        Assert.Equal(0, issuer.Visits);
    }

    [Fact]
    public async Task Output_for_a_slow_reader_stays_intact_when_the_connection_moves_between_loops()
    {
        var (_, stream, server) = await SecureAsync(Echo, receiveBuffer: 16 * 1024);
        await using (stream)
        {
            var bytes = Random(8 * MiB);
            await TestConnection.DoAsync(server.Actor, connection => connection.Output.Write(bytes));
            foreach (var loops in new[] { 1, 2, 1, 2 })
                await Host.ResizeAsync(loops);

            var read = new byte[bytes.Length];
            await stream.ReadExactlyAsync(read).AsTask().WaitAsync(Eventually.Limit);

            Assert.True(bytes.AsSpan().SequenceEqual(read));
        }
    }

    [Fact]
    public async Task Close_sends_all_pending_output_before_the_end_of_the_stream()
    {
        var (peer, stream, server) = await SecureAsync(Echo, receiveBuffer: 16 * 1024);
        await using (stream)
        {
            await TestConnection.DoAsync(server.Actor, connection =>
            {
                connection.Output.Write(Random(4 * MiB));
                connection.Close();
            });

            using var all = new MemoryStream();
            await stream.CopyToAsync(all).WaitAsync(Eventually.Limit);

            Assert.True(Random(4 * MiB).AsSpan().SequenceEqual(all.ToArray()));
        }

        peer.Dispose();
        var end = await Journal.NextAsync<ConnectionEvents.Disconnected>();
        Assert.Equal((ConnectionEnd.ClosedHere, SocketError.Success), (end.End, end.Error));
    }

    [Theory]
    [InlineData(true)] // says goodbye first
    [InlineData(false)]
    public async Task A_peer_close_with_or_without_close_notify_is_an_end_of_stream(bool politely)
    {
        var (peer, stream, _) = await SecureAsync(Echo);
        if (politely)
            await stream.ShutdownAsync();
        peer.FinishSending();

        Assert.Equal(ConnectionEnd.EndOfStream, (await Journal.NextAsync<ConnectionEvents.Disconnected>()).End);
        await stream.DisposeAsync();
    }

    [Fact]
    public async Task Dialer_and_listener_connections_exchange_data_and_agree_on_the_channel_binding()
    {
        var port = Host.Listen(connection => Echo(With(connection, new TlsRole.Listener(Certificate, TakesPlain: false))));
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(port.Endpoint);
        var news = new Journal();
        Host.Group.Adopt(socket, new DelegateFactory(connection => Props.Create(() => new RecordingConnection(With(connection, TlsRole.Dialer.Instance), news))));
        var dialed = await news.NextAsync<ConnectionNews.Opened>();

        await TestConnection.DoAsync(dialed.Actor, connection => connection.Output.Write(Random(3 * MiB)));

        var read = 0;
        while (read < 3 * MiB)
            read += (await news.NextAsync<ConnectionNews.Arrived>()).Bytes.Length;
        var server = await Journal.NextAsync<ConnectionNews.Opened>();
        Assert.Equal(
            await TestConnection.AskAsync(server.Actor, connection => connection.TlsOutcome!.Binding),
            await TestConnection.AskAsync(dialed.Actor, connection => connection.TlsOutcome!.Binding));
    }

    [Theory]
    [InlineData("C")]
    [InlineData("CshBBrain and whatever follows")]
    public async Task A_plaintext_client_is_served_when_plaintext_is_allowed(string text)
    {
        var (peer, server) = await PairAsync(connection => Echo(With(connection, Role)));
        var bytes = System.Text.Encoding.ASCII.GetBytes(text);

        await peer.SendAsync(bytes);

        Assert.Equal(bytes, await peer.ReadExactlyAsync(bytes.Length));
        Assert.Null(await TestConnection.AskAsync(server.Actor, connection => connection.TlsOutcome!.Binding));
        peer.FinishSending();
        Assert.Equal(ConnectionEnd.EndOfStream, (await Journal.NextAsync<ConnectionEvents.Disconnected>()).End);
    }

    [Theory]
    [InlineData("C")]
    [InlineData("\u0016\u0003\u0001\u0000\u0005hello")] // a record that holds no hello
    public async Task A_client_without_valid_TLS_is_closed_with_a_reason_when_TLS_is_required(string text)
    {
        var (peer, server) = await PairAsync(connection => Props.Create(() => new ExplainingConnection(With(connection, new TlsRole.Listener(Certificate, TakesPlain: false)), Journal)));

        await peer.SendAsync(System.Text.Encoding.Latin1.GetBytes(text.PadRight(20)));

        Assert.Equal(ConnectionEnd.Broken, (await Journal.NextAsync<ConnectionEvents.Disconnected>()).End);
        Assert.NotEmpty((string)(await Journal.NextAsync<ConnectionNews.Told>()).Message);
        Assert.NotNull(server);
    }

    [Fact]
    public async Task A_peer_that_closes_during_the_handshake_is_disconnected()
    {
        var (peer, _) = await PairAsync(connection => Echo(With(connection, Role)));
        await peer.SendAsync(new byte[] { 22, 3, 1, 2, 0 });

        peer.FinishSending();

        await Journal.NextAsync<ConnectionEvents.Disconnected>();
    }

    /// <summary>Tells at its end why the two sides could not agree.</summary>
    private sealed class ExplainingConnection(Connection connection, Journal journal) : TestConnection(connection, journal)
    {
        protected override void OnDisconnected(ConnectionEvents.Disconnected disconnected)
        {
            base.OnDisconnected(disconnected);
            Journal.Add(new ConnectionNews.Told(Connection.TlsOutcome!.Failure ?? ""));
        }
    }

    public static TheoryData<int> Seeds() => [.. Enumerable.Range(1, 8)];

    private static async Task SendAsync(SslStream stream, byte[] bytes, int write)
    {
        for (var start = 0; start < bytes.Length; start += write)
            await stream.WriteAsync(bytes.AsMemory(start, Math.Min(write, bytes.Length - start)));
    }
}
