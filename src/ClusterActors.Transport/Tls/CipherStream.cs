using System.Buffers;
using System.Buffers.Binary;
using System.Threading.Tasks.Sources;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Transport.Tls;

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

    /// <summary>Encrypted bytes that nobody has read yet.</summary>
    public OutputBuffer Arrived { get; } = new();

    /// <summary>How many of them can be read at once: at most the rest of a record.</summary>
    public int Available
    {
        get
        {
            if (_leftOfRecord == 0 && (!WholeRecordsOnly || NextRecordLength <= Arrived.Length))
                _leftOfRecord = NextRecordLength;
            return HasEnded ? Arrived.Length : Math.Min(_leftOfRecord, Arrived.Length);
        }
    }

    /// <summary>Whether a record is held back until it is complete. A read that waits for the rest of a record pins 48 KiB of buffers.</summary>
    public bool WholeRecordsOnly { get; set; }

    /// <summary>Whether the next record announces a length that TLS does not allow, so that waiting for it is pointless.</summary>
    public bool NextRecordIsTooLong => _leftOfRecord == 0 && NextRecordLength > LongestRecord;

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

    // Includes the header; 0 while the header is incomplete.
    private int NextRecordLength =>
        Arrived.Length < HeaderSize ? 0 : HeaderSize + BinaryPrimitives.ReadUInt16BigEndian(Arrived.Pending[(HeaderSize - 2)..]);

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
