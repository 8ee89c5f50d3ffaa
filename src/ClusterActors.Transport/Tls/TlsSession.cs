using System.Buffers;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Transport.Tls;

/// <summary>
/// One side of TLS (RFC 8446) without a network: encrypted bytes are put in and taken out. .NET's own TLS does the work, and is never let wait: what it waits
/// for it gets later, on the same thread.
/// </summary>
internal sealed class TlsSession : IDisposable
{
    // The most that one record holds (RFC 8446 section 5.1).
    private const int RecordSize = 16 * 1024;

    private readonly CipherStream _cipher = new();
    private readonly SslStream _tls;
    private readonly Task _handshake;
    private byte[]? _plain;
    private int _start;
    private int _end;
    private bool _isReading;

    /// <summary>Begins; a side that dials has then something to send.</summary>
    /// <param name="role">Which side.</param>
    public TlsSession(TlsRole role)
    {
        _tls = new SslStream(_cipher);
        _handshake = OpenSslBuffers.ReleaseWhenIdleAsync(() => role switch
        {
            TlsRole.Listener listener => _tls.AuthenticateAsServerAsync(listener.Options),
            TlsRole.Public open => _tls.AuthenticateAsServerAsync(open.Options),
            _ => _tls.AuthenticateAsClientAsync(TlsRole.Dialer.Options),
        });
    }

    /// <summary>Where to put encrypted bytes that have arrived; <see cref="Advance"/> is to be called then.</summary>
    public OutputBuffer Arrived => _cipher.Arrived;

    /// <summary>Bytes that have arrived and were not taken: encrypted ones whose record is not complete, above all.</summary>
    public int Held => _cipher.Arrived.Length + (_end - _start);

    /// <summary>Encrypted bytes to send.</summary>
    public OutputBuffer Leaving => _cipher.Leaving;

    /// <summary>Whether both sides have agreed and data can pass.</summary>
    public bool IsOpen => _handshake.IsCompletedSuccessfully;

    /// <summary>Why nothing passes any more, in words.</summary>
    public string? Failure { get; private set; }

    /// <summary>Whether the far end has said that it sends no more, or is gone.</summary>
    public bool IsEnded { get; private set; }

    /// <summary>SHA-256 of the listener's certificate in base64, the same on both sides unless somebody is in between (RFC 5929 section 4).</summary>
    public string Binding => Convert.ToBase64String(SHA256.HashData((_tls.IsServer ? _tls.LocalCertificate : _tls.RemoteCertificate)!.GetRawCertData()));

    /// <summary>The certificate that the far end has shown.</summary>
    public X509Certificate2? FarCertificate => _tls.RemoteCertificate as X509Certificate2;

    /// <summary>Goes on with what has arrived.</summary>
    /// <param name="ended">Whether nothing more will arrive.</param>
    public void Advance(bool ended)
    {
        _cipher.Feed(ended);
        _cipher.WholeRecordsOnly = IsOpen;
        if (_handshake.IsFaulted)
            Failure ??= Explain(_handshake.Exception.InnerException!);
    }

    /// <summary>Ends it for a reason that TLS does not know.</summary>
    public void Fail(string reason) => Failure ??= reason;

    /// <summary>Takes decrypted bytes.</summary>
    /// <returns>How many; 0 when more has to arrive first, or <see cref="IsEnded"/> or <see cref="Failure"/> has come to hold.</returns>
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

    /// <summary>Tells the far end in <see cref="Leaving"/> that nothing more comes.</summary>
    public void SayGoodbye() => Finish(ShutdownAsync());

    /// <summary>Ends it and gives its memory back.</summary>
    public void Dispose()
    {
        IsEnded = true;

        // What still waits for bytes goes on with the end of them, and then holds nothing any more.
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

    // Goes on inside Advance when it has to wait for more.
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

    // TLS throws at once when the far end is in the middle of a message of its own (RFC 8446 section 4.6.3), which must end this link and not its loop.
    private async Task ShutdownAsync() => await _tls.ShutdownAsync().ConfigureAwait(false);

    // Nothing here waits: what is written goes into memory.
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

/// <summary>What the two sides of a connection have come to.</summary>
public interface ITlsOutcome
{
    /// <summary>Whether they have agreed, and what is said is encrypted.</summary>
    bool IsEncrypted { get; }

    /// <summary>The certificate of a client that was asked for one and has shown one that is accepted.</summary>
    X509Certificate2? ClientCertificate { get; }

    /// <summary>
    /// By what both sides know the certificate of the one that was dialed, so that they can see that nobody is in between: its SHA-256 in base64 (RFC 5929 section 4).
    /// <see langword="null"/> when nothing is encrypted.
    /// </summary>
    string? Binding { get; }

    /// <summary>Why they could not agree, in words; <see langword="null"/> when they could, or did not have to.</summary>
    string? Failure { get; }
}
