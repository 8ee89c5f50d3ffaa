using System.Buffers;
using Akka.Actor;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Polling;
using ClusterActors.Transport.Tests.Harness;
using ClusterActors.Transport.Tls;
using Xunit;

namespace ClusterActors.Transport.Tests.Connections;

/// <summary>Encrypted connections whose far end sends what costs much, leaves in an unusual way, or does not read.</summary>
public abstract class TlsUnderPressureSpecs(TestEngine engine) : TlsContract(engine)
{
    public sealed class With_epoll() : TlsUnderPressureSpecs(TestEngine.Epoll);

    public sealed class With_sockets() : TlsUnderPressureSpecs(TestEngine.Sockets);

    public sealed class With_epoll_and_a_public_certificate() : TlsUnderPressureSpecs(TestEngine.Epoll)
    {
        private protected override TlsRole Role { get; } = new TlsRole.Public(Certificate);
    }

    public sealed class With_sockets_and_a_public_certificate() : TlsUnderPressureSpecs(TestEngine.Sockets)
    {
        private protected override TlsRole Role { get; } = new TlsRole.Public(Certificate);
    }

    private protected override ConnectionSettings Settings { get; } = new() { OutputLimit = 64 * MiB, CloseTimeout = TimeSpan.FromSeconds(2) };

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Many_small_records_are_decrypted_in_bounded_batches()
    {
        const int records = 20_000;
        var (peer, stream, _) = await SecureAsync(Record);
        await using (stream)
        {
            using (await Host.HoldLoopAsync())
            {
                for (var i = 0; i < records; i++)
                    await stream.WriteAsync(new byte[1]);
            }

            // One turn takes 32 KiB of what is encrypted; each of these records has 23 bytes. As much may have come together with the end of the handshake.
            var most = 0;
            for (var read = 0; read < records;)
            {
                var count = (await Journal.NextAsync<ConnectionNews.Arrived>()).Bytes.Length;
                most = Math.Max(most, count);
                read += count;
            }

            Assert.InRange(most, 1, 3_000);
            Assert.True(peer.Socket.Connected);
        }
    }

    [Fact]
    public async Task A_handshake_of_tiny_records_is_aborted_after_64_KiB()
    {
        var (peer, server) = await PairAsync(connection => Record(With(connection, Role)));

        // A hello that promises 128 KiB, each byte of it in a record of its own.
        byte[] hello = [1, 2, 0, 0, 3, 3, .. new byte[20_000]];
        await peer.SendAsync(hello.SelectMany(part => new byte[] { 22, 3, 1, 0, 1, part }).ToArray());

        Assert.Equal(ConnectionEnd.Broken, (await Journal.NextAsync<ConnectionEvents.Disconnected>()).End);
        Assert.Equal("the handshake has more than 65536 bytes", server.Connection.TlsOutcome!.Failure);
    }

    [Fact]
    public async Task A_close_notify_that_arrives_with_the_last_bytes_ends_the_stream_while_the_socket_is_open()
    {
        var (_, stream, _) = await SecureAsync(Record);
        await using (stream)
        {
            using (await Host.HoldLoopAsync())
            {
                await stream.WriteAsync("last"u8.ToArray());
                await stream.ShutdownAsync();
            }

            Assert.Equal("last"u8.ToArray(), (await Journal.NextAsync<ConnectionNews.Arrived>()).Bytes);
            Assert.Equal(ConnectionEnd.EndOfStream, (await Journal.NextAsync<ConnectionEvents.Disconnected>()).End);
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_reset_by_the_peer_with_output_pending_breaks_the_connection()
    {
        var (peer, stream, server) = await SecureAsync(Record, receiveBuffer: 16 * 1024);
        await TestConnection.DoAsync(server.Actor, connection => connection.Output.Write(new byte[32 * MiB]));
        await Host.RoundAsync();

        peer.Reset();

        Assert.Equal(ConnectionEnd.Broken, (await Journal.NextAsync<ConnectionEvents.Disconnected>()).End);
        await stream.DisposeAsync();
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task The_TLS_outcome_is_still_available_after_the_connection_closes()
    {
        var (peer, stream, server) = await SecureAsync(Record);

        // The side that dials is done first (RFC 8446 section 2).
        await stream.WriteAsync("heard"u8.ToArray());
        await Journal.NextAsync<ConnectionNews.Arrived>();
        var binding = await TestConnection.AskAsync(server.Actor, connection => connection.TlsOutcome!.Binding);
        peer.FinishSending();
        await Journal.NextAsync<ConnectionEvents.Disconnected>();
        await Host.RoundAsync();

        Assert.Equal(binding, server.Connection.TlsOutcome!.Binding);
        await stream.DisposeAsync();
    }

    private Props Record(Connection connection) => Props.Create(() => new RecordingConnection(connection, Journal));
}
