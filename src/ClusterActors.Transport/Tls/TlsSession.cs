using System.Buffers;
using System.Buffers.Binary;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Threading.Tasks.Sources;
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
    private OpenSslRecords? _records;
    private byte[]? _plain;
    private int _start;
    private int _end;
    private bool _isReading;

    /// <summary>Begins; a side that dials has then something to send.</summary>
    /// <param name="role">Which side.</param>
    public TlsSession(TlsRole role)
    {
        _tls = new SslStream(_cipher);
        _handshake = role switch
        {
            TlsRole.Listener listener => _tls.AuthenticateAsServerAsync(listener.Options),
            TlsRole.Public open => _tls.AuthenticateAsServerAsync(open.Options),
            _ => _tls.AuthenticateAsClientAsync(TlsRole.Dialer.Options),
        };
    }

    /// <summary>Where to put encrypted bytes that have arrived; <see cref="Advance"/> is to be called then.</summary>
    public OutputBuffer Arrived => _cipher.Arrived;

    /// <summary>Bytes that have arrived and were not taken: encrypted ones whose record is not complete, above all.</summary>
    public int Held => _cipher.Arrived.Length + (_end - _start) + (_records?.Left ?? 0);

    /// <summary>Whether <see cref="DecryptInPlace"/> may be called now: nothing that arrived before is left.</summary>
    public bool CanDecryptInPlace => _records is not null && Held == 0;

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
        if (_handshake.IsFaulted)
            Failure ??= Explain(_handshake.Exception.InnerException!);
    }

    /// <summary>Has OpenSSL do the rest itself where it is at hand: that takes less time, and no memory for bytes that are not there. To be called when it is open.</summary>
    public void HandOver()
    {
        _records = OpenSslRecords.Of(_tls);
        if (_records is null)
            return;

        // The stream gives back the 8 KiB that it has read the handshake into when it reads again, and be it the end.
        _cipher.IsShut = true;
        Finish(_tls.ReadAsync(new byte[1]).AsTask());
    }

    /// <summary>Ends it for a reason that TLS does not know.</summary>
    public void Fail(string reason) => Failure ??= reason;

    /// <summary>Takes decrypted bytes.</summary>
    /// <returns>How many; 0 when more has to arrive first, or <see cref="IsEnded"/> or <see cref="Failure"/> has come to hold.</returns>
    public int Decrypt(Span<byte> target)
    {
        if (_records is { } records)
            return DecryptNext(records, target);
        if (_start == _end && !TryReadRecord())
            return 0;
        var count = Math.Min(target.Length, _end - _start);
        _plain.AsSpan(_start, count).CopyTo(target);
        _start += count;
        ReleasePlain();
        return count;
    }

    /// <summary>Decrypts bytes that have just arrived, and keeps what is left of them.</summary>
    /// <param name="buffer">Where the bytes are, and where what is in them goes.</param>
    /// <returns>How many bytes were in them.</returns>
    public int DecryptInPlace(Span<byte> buffer)
    {
        var records = _records!;
        var (total, start) = (0, 0);
        while (!IsEnded && Failure is null && CipherStream.BeginsWithRecord(buffer[start..], out var length))
        {
            // What is in a record is shorter than it is, so nothing is overwritten that is still needed.
            total += records.Decrypt(buffer.Slice(start, length), buffer[total..(start + length)], Leaving);
            start += length;
            Settle(records);
        }

        if (start < buffer.Length)
            Arrived.Write(buffer[start..]);
        return total;
    }

    /// <summary>Encrypts bytes into <see cref="Leaving"/>.</summary>
    public void Encrypt(ReadOnlySpan<byte> bytes)
    {
        if (_records is { } records)
        {
            records.Encrypt(bytes, Leaving);
            Settle(records);
            return;
        }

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
        // The session of OpenSSL ends with the stream: nothing may reach it any more.
        _records = null;
        IsEnded = true;

        // What still waits for bytes goes on with the end of them, and then holds nothing any more.
        _cipher.Feed(ended: true);
        _ = _handshake.Exception;
        _start = _end;
        ReleasePlain();
        _tls.Dispose();
    }

    private static string Explain(Exception failure) => failure.InnerException is { } inner ? Explain(inner) : failure.Message.TrimEnd('.');

    private int DecryptNext(OpenSslRecords records, Span<byte> target)
    {
        while (!IsEnded && Failure is null)
        {
            var length = 0;
            if (records.Left == 0 && !CipherStream.BeginsWithRecord(Arrived.Pending, out length))
            {
                End();
                break;
            }

            var count = records.Decrypt(Arrived.Pending[..length], target, Leaving);
            Arrived.Consume(length);
            Settle(records);
            if (count > 0)
                return count;
        }

        return 0;
    }

    private void End()
    {
        if (!_cipher.HasEnded)
            return;
        if (Arrived.Length > 0)
            Fail("the far end has left in the middle of a record");
        else
            IsEnded = true;
    }

    private void Settle(OpenSslRecords records)
    {
        IsEnded |= records.IsEnded;
        Failure ??= records.Failure;
    }

    private bool TryReadRecord()
    {
        if (IsEnded || Failure is not null || (!_isReading && _cipher.Available == 0 && !_cipher.HasEnded))
            return false;
        if (!_isReading)
            _ = ReadRecordAsync();
        if (_isReading)
            return false;
        ReleasePlain();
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

/// <summary>
/// What <see cref="System.Net.Security.SslStream"/> takes for its network: encrypted bytes that have arrived, and those that are to leave. It runs on one thread: what
/// waits for bytes goes on inside <see cref="Feed"/>, and nothing waits to be written.
/// </summary>
/// <remarks>It gives out one record after the other (RFC 8446 section 5.1): what TLS has taken of the next ones could not be seen from outside, and would lie there.</remarks>
internal sealed class CipherStream : Stream, IValueTaskSource<int>
{
    // Type, version, and the length of what follows.
    private const int HeaderSize = 5;

    // With all that a cipher may add (RFC 5246 section 6.2.3).
    private const int LongestRecord = HeaderSize + (16 * 1024) + 2048;

    private ManualResetValueTaskSourceCore<int> _reading;
    private int _leftOfRecord;
    private Memory<byte> _target;
    private bool _isReading;

    /// <summary>Whether a whole record stands at the beginning.</summary>
    /// <param name="bytes">Encrypted bytes.</param>
    /// <param name="length">Its length. Of one that is too long, and will be refused, the header alone.</param>
    public static bool BeginsWithRecord(ReadOnlySpan<byte> bytes, out int length)
    {
        length = bytes.Length < HeaderSize ? HeaderSize : HeaderSize + BinaryPrimitives.ReadUInt16BigEndian(bytes[(HeaderSize - 2)..]);
        if (length > LongestRecord)
            length = HeaderSize;
        return length <= bytes.Length;
    }

    /// <summary>Encrypted bytes that nobody has read yet.</summary>
    public OutputBuffer Arrived { get; } = new();

    /// <summary>How many of them can be read at once: at most the rest of a record.</summary>
    public int Available
    {
        get
        {
            if (_leftOfRecord == 0 && Arrived.Length >= HeaderSize)
                _leftOfRecord = HeaderSize + BinaryPrimitives.ReadUInt16BigEndian(Arrived.Pending[(HeaderSize - 2)..]);
            return HasEnded ? Arrived.Length : Math.Min(_leftOfRecord, Arrived.Length);
        }
    }

    /// <summary>Encrypted bytes that are to be sent.</summary>
    public OutputBuffer Leaving { get; } = new();

    /// <summary>Whether nothing more will arrive.</summary>
    public bool HasEnded { get; private set; }

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Whether TLS gets nothing more, but the end.</summary>
    public bool IsShut { get; set; }

    /// <summary>Lets who waits go on with what has arrived, or with the end of it.</summary>
    /// <param name="ended">Whether nothing more will arrive.</param>
    public void Feed(bool ended = false)
    {
        HasEnded |= ended;
        if (!_isReading || (Available == 0 && !HasEnded))
            return;
        _isReading = false;
        var target = _target;
        _target = default;
        _reading.SetResult(Take(target.Span));
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (IsShut)
            return new ValueTask<int>(0);
        if (Available > 0 || HasEnded)
            return new ValueTask<int>(Take(buffer.Span));
        _reading.Reset();
        _target = buffer;
        _isReading = true;
        return new ValueTask<int>(this, _reading.Version);
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        Leaving.Write(buffer.Span);
        return ValueTask.CompletedTask;
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => Leaving.Write(buffer.AsSpan(offset, count));

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    int IValueTaskSource<int>.GetResult(short token) => _reading.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<int>.GetStatus(short token) => _reading.GetStatus(token);

    void IValueTaskSource<int>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _reading.OnCompleted(continuation, state, token, flags);

    protected override void Dispose(bool disposing)
    {
        Arrived.Dispose();
        Leaving.Dispose();
        base.Dispose(disposing);
    }

    private int Take(Span<byte> target)
    {
        var count = Math.Min(target.Length, Available);
        Arrived.Pending[..count].CopyTo(target);
        Arrived.Consume(count);
        _leftOfRecord = Math.Max(0, _leftOfRecord - count);
        return count;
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
