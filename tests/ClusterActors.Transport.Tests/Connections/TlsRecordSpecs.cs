using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterActors.Transport.Tls;
using Xunit;
using TlsSession = ClusterActors.Transport.Tls.TlsSession;

namespace ClusterActors.Transport.Tests.Connections;

/// <summary>Records between two sessions that have completed their handshake.</summary>
public sealed class TlsRecordSpecs : IDisposable
{
    private static readonly SslStreamCertificateContext Certificate = Create();

    private readonly TlsSession _client = new(TlsRole.Dialer.Instance);
    private readonly TlsSession _server = new(new TlsRole.Public(Certificate));
    private readonly byte[] _buffer = new byte[64 * 1024];

    public TlsRecordSpecs()
    {
        for (var i = 0; i < 4; i++)
        {
            Arrive(_server, Leave(_client));
            Arrive(_client, Leave(_server));
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(100)]
    [InlineData(5_000)]
    [InlineData(16 * 1024)]
    public void Decrypted_bytes_that_do_not_fit_the_buffer_are_returned_by_later_calls(int room)
    {
        var bytes = Encrypted(16 * 1024, out var plain);
        Arrive(_server, bytes);

        var all = new List<byte>();
        for (int count; (count = _server.Decrypt(_buffer.AsSpan(0, room))) > 0;)
        {
            all.AddRange(_buffer[..count]);
            Assert.InRange(_server.Held, plain.Length - all.Count, bytes.Length);
        }

        Assert.Equal(plain, all);
        Assert.Equal(0, _server.Held);
    }

    [Fact]
    public void An_incomplete_record_is_held_and_counted_until_its_rest_arrives()
    {
        byte[] complete = [.. Encrypted(300, out var first), .. Encrypted(1, out var second)];
        var last = Encrypted(2_000, out var third);

        Arrive(_server, [.. complete, .. last[..^7]]);

        Assert.Equal(first, _buffer[.._server.Decrypt(_buffer)]);
        Assert.Equal(second, _buffer[.._server.Decrypt(_buffer)]);
        Assert.Equal(0, _server.Decrypt(_buffer));
        Assert.Equal(last.Length - 7, _server.Held);
        Arrive(_server, last[^7..]);
        Assert.Equal(third, _buffer[.._server.Decrypt(_buffer)]);
        Assert.Equal(0, _server.Held);
    }

    [Theory]
    [InlineData(0)] // of another type
    [InlineData(3)] // 65 KB long, by its header
    [InlineData(20)] // changed on its way
    public void A_corrupt_record_fails_the_session_immediately(int position)
    {
        var bytes = Encrypted(100, out _);
        bytes[position] ^= 0xff;
        Arrive(_server, bytes);

        Assert.Equal(0, _server.Decrypt(_buffer));

        Assert.NotNull(_server.Failure);
    }

    [Fact]
    public void End_of_stream_inside_a_record_is_a_failure_and_not_a_clean_close()
    {
        Arrive(_server, Encrypted(100, out _)[..50]);
        Assert.Equal(0, _server.Decrypt(_buffer));
        Assert.Null(_server.Failure);

        _server.Advance(ended: true);

        Assert.Equal(0, _server.Decrypt(_buffer));
        Assert.NotNull(_server.Failure);
        Assert.False(_server.IsEnded);
    }

    [Fact]
    public void Each_side_receives_the_close_notify_of_the_other()
    {
        _client.SendCloseNotify();
        Arrive(_server, Leave(_client));
        Assert.Equal(0, _server.Decrypt(_buffer));
        Assert.True(_server.IsEnded);

        _server.Encrypt("last"u8);
        _server.SendCloseNotify();
        Arrive(_client, Leave(_server));
        Assert.Equal(4, _client.Decrypt(_buffer));
        Assert.Equal(0, _client.Decrypt(_buffer));
        Assert.True(_client.IsEnded);
        Assert.Null(_server.Failure);
    }

    [Fact]
    public void A_disposed_session_decrypts_nothing()
    {
        Arrive(_server, Encrypted(100, out _));

        _server.Dispose();

        Assert.Equal(0, _server.Decrypt(_buffer));
    }

    public void Dispose()
    {
        _client.Dispose();
        _server.Dispose();
    }

    private static SslStreamCertificateContext Create()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var certificate = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256).CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(200));
        return SslStreamCertificateContext.Create(certificate, null);
    }

    private static byte[] Leave(TlsSession session)
    {
        var bytes = session.Leaving.Pending.ToArray();
        session.Leaving.Consume(bytes.Length);
        return bytes;
    }

    private static void Arrive(TlsSession session, byte[] bytes)
    {
        System.Buffers.BuffersExtensions.Write(session.Arrived, bytes);
        session.Advance(ended: false);
    }

    private byte[] Encrypted(int length, out byte[] plain)
    {
        plain = RandomNumberGenerator.GetBytes(length);
        _client.Encrypt(plain);
        return Leave(_client);
    }
}
