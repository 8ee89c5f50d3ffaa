using System.Buffers;
using System.Buffers.Binary;
using System.Threading.Tasks.Sources;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Transport.Tls;

/// <summary>
/// The in-memory transport of an <see cref="System.Net.Security.SslStream"/>, which buffers encrypted input and output.
/// It is single-threaded: a pending read completes inside <see cref="Feed"/>, and writes never wait.
/// </summary>
/// <remarks>
/// It returns one record at a time (RFC 8446 section 5.1). Bytes read ahead would be hidden inside TLS and stall there.
/// </remarks>
internal sealed class CipherStream : Stream, IValueTaskSource<int>
{
    // Type, version and length.
    private const int HeaderSize = 5;

    // Includes the maximum overhead of a cipher (RFC 5246 section 6.2.3).
    private const int MaxRecordLength = HeaderSize + (16 * 1024) + 2048;

    private ManualResetValueTaskSourceCore<int> _reading;
    private int _leftOfRecord;
    private Memory<byte> _target;
    private bool _isReading;

    /// <summary>Encrypted bytes that have not been read yet.</summary>
    public OutputBuffer Arrived { get; } = new();

    /// <summary>The number of bytes that can be read now: at most the rest of a record.</summary>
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
    public bool NextRecordIsTooLong => _leftOfRecord == 0 && NextRecordLength > MaxRecordLength;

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

    /// <summary>Completes a pending read with new input or the end of the stream.</summary>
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
