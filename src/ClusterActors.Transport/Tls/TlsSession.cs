using System.Buffers;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Transport.Tls;

/// <summary>
/// One side of a TLS connection (RFC 8446) that works on buffers instead of a socket. It uses <see cref="SslStream"/>
/// without blocking: a pending operation continues on the same thread when its input arrives.
/// </summary>
internal sealed class TlsSession : IDisposable
{
    // The maximum payload of a record (RFC 8446 section 5.1).
    private const int RecordSize = 16 * 1024;

    private readonly CipherStream _cipher = new();
    private readonly SslStream _tls;
    private readonly Task _handshake;
    private byte[]? _plain;
    private int _start;
    private int _end;
    private bool _isReading;

    /// <summary>Starts the handshake. The client side then has output to send.</summary>
    public TlsSession(TlsRole role)
    {
        _tls = new SslStream(_cipher);
        _handshake = OpenSslBuffers.ReleaseWhenIdleAsync(() => role switch
        {
            TlsRole.Listener listener => _tls.AuthenticateAsServerAsync(listener.Options),
            TlsRole.Public open => _tls.AuthenticateAsServerAsync(open.Options),
            TlsRole.Dialer => _tls.AuthenticateAsClientAsync(TlsRole.Dialer.Options),
        });
    }

    /// <summary>The buffer for encrypted input. Call <see cref="Advance"/> after writing to it.</summary>
    public OutputBuffer Arrived => _cipher.Arrived;

    /// <summary>The number of buffered input bytes, mostly those of an incomplete record.</summary>
    public int Held => _cipher.Arrived.Length + (_end - _start);

    /// <summary>Encrypted bytes to send.</summary>
    public OutputBuffer Leaving => _cipher.Leaving;

    /// <summary>Whether the handshake has succeeded.</summary>
    public bool IsOpen => _handshake.IsCompletedSuccessfully;

    /// <summary>Why the session failed; null if it has not.</summary>
    public string? Failure { get; private set; }

    /// <summary>Whether the peer has closed its side or disconnected.</summary>
    public bool IsEnded { get; private set; }

    /// <inheritdoc cref="ITlsOutcome.Binding"/>
    public string Binding => Convert.ToBase64String(SHA256.HashData((_tls.IsServer ? _tls.LocalCertificate : _tls.RemoteCertificate)!.GetRawCertData()));

    /// <summary>The certificate that the peer presented.</summary>
    public X509Certificate2? PeerCertificate => _tls.RemoteCertificate as X509Certificate2;

    /// <summary>Processes the buffered input.</summary>
    /// <param name="ended">Whether nothing more will arrive.</param>
    public void Advance(bool ended)
    {
        _cipher.Feed(ended);
        _cipher.WholeRecordsOnly = IsOpen;
        if (_handshake.IsFaulted)
            Failure ??= Explain(_handshake.Exception.InnerException!);
    }

    /// <summary>Fails the session for a reason outside TLS.</summary>
    public void Fail(string reason) => Failure ??= reason;

    /// <summary>Reads decrypted bytes.</summary>
    /// <returns>The count; 0 if more input is needed, or <see cref="IsEnded"/> or <see cref="Failure"/> is set.</returns>
    public int Decrypt(Span<byte> target)
    {
        if (_start == _end && !TryReadRecord())
            return 0;
        var count = Math.Min(target.Length, _end - _start);
        _plain.AsSpan(_start, count).CopyTo(target);
        _start += count;
        ReleasePlain();
        return count;
    }

    /// <summary>Encrypts bytes into <see cref="Leaving"/>.</summary>
    public void Encrypt(ReadOnlySpan<byte> bytes)
    {
        var copy = ArrayPool<byte>.Shared.Rent(bytes.Length);
        bytes.CopyTo(copy);
        Finish(_tls.WriteAsync(copy.AsMemory(0, bytes.Length)).AsTask());
        ArrayPool<byte>.Shared.Return(copy);
    }

    /// <summary>Writes the TLS close notification to <see cref="Leaving"/>.</summary>
    public void SendCloseNotify() => Finish(ShutdownAsync());

    public void Dispose()
    {
        IsEnded = true;

        // Complete any pending read, so that it releases its buffers.
        _cipher.Feed(ended: true);
        _ = _handshake.Exception;
        _start = _end;
        ReleasePlain();
        _tls.Dispose();
    }

    private static string Explain(Exception failure) => failure.InnerException is { } inner ? Explain(inner) : failure.Message.TrimEnd('.');

    private bool TryReadRecord()
    {
        if (IsEnded || Failure is not null)
            return false;
        if (!_isReading && (_cipher.Available > 0 || _cipher.HasEnded))
            _ = ReadRecordAsync();
        ReleasePlain();
        if (_end == 0 && _cipher.NextRecordIsTooLong)
            Fail("a TLS record is longer than the protocol allows");
        return _end > 0;
    }

    // Continues inside Advance if it has to wait for input.
    private async Task ReadRecordAsync()
    {
        _isReading = true;
        _plain ??= ArrayPool<byte>.Shared.Rent(RecordSize);
        (_start, _end) = (0, 0);
        try
        {
            _end = await _tls.ReadAsync(_plain).ConfigureAwait(false);
            IsEnded = _end == 0;
        }
        catch (Exception failure)
        {
            Failure = Explain(failure);
        }

        _isReading = false;
    }

    // SslStream throws synchronously in the middle of a post-handshake message from the peer (RFC 8446 section 4.6.3). The
    // async wrapper makes that fail the link, not the event loop.
    private async Task ShutdownAsync() => await _tls.ShutdownAsync().ConfigureAwait(false);

    // The task is already complete, because writes go to memory.
    private void Finish(Task done)
    {
        if (done.IsFaulted)
            Failure ??= Explain(done.Exception.InnerException!);
    }

    private void ReleasePlain()
    {
        if (_start < _end || _isReading || _plain is null)
            return;
        ArrayPool<byte>.Shared.Return(_plain);
        _plain = null;
        (_start, _end) = (0, 0);
    }
}

/// <summary>The result of a TLS handshake.</summary>
internal interface ITlsOutcome
{
    /// <summary>Whether the handshake has succeeded and the connection is encrypted.</summary>
    bool IsEncrypted { get; }

    /// <summary>The client's certificate, if one was requested and accepted.</summary>
    X509Certificate2? ClientCertificate { get; }

    /// <summary>
    /// The base64 SHA-256 of the server's certificate (RFC 5929 section 4). The two sides compare it to detect a man in the
    /// middle. <see langword="null"/> if the connection is not encrypted.
    /// </summary>
    string? Binding { get; }

    /// <summary>Why TLS failed; <see langword="null"/> if it succeeded or was not used.</summary>
    string? Failure { get; }
}
