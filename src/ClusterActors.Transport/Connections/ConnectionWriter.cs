using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using ClusterActors.Transport.Polling;

namespace ClusterActors.Transport.Connections;

/// <summary>The sending half of a connection: sends pending output and enforces its limits.</summary>
/// <remarks>
/// The actor writes to a private buffer. A queue precedes that buffer only while shared output or a source is pending.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "The buffers are given back when the connection ends, in Forget.")]
internal sealed class ConnectionWriter(Connection connection)
{
    /// <summary>Queued output that precedes the buffer: a range of shared output, or earlier content of the buffer.</summary>
    private sealed class Part(SharedOutput? shared, OutputBuffer? own, int start, int end)
    {
        public SharedOutput? Shared { get; } = shared;

        public OutputBuffer? Own { get; } = own;

        /// <summary>Refills <see cref="Own"/> whenever it has been sent.</summary>
        public IOutputSource? Source { get; init; }

        public int Start { get; set; } = start;

        public int End { get; set; } = end;

        public int Length => Own?.Length ?? End - Start;

        public ReadOnlySpan<byte> Bytes => Shared is null ? Own!.Pending : Shared.Slice(Start, End);

        public void Consume(int count)
        {
            if (Own is null)
                Start += count;
            else
                Own.Consume(count);
        }

        public void Release()
        {
            Own?.Dispose();
            Shared?.Release();
        }
    }

    /// <summary>Output above this size is deferred until other connections have sent, because it occupies the loop for a while.</summary>
    private const int Large = 128 * 1024;

    /// <summary>Shared output up to this size is copied for fast readers. A short-lived copy is cheaper than reference counting.</summary>
    private const int CopyUpTo = 4 * 1024;

    /// <summary>Output up to this size waits for the end of the poller's batch, so that the whole batch fits in the CPU cache.</summary>
    private const int MaxBatchedBytes = 8 * 1024;

    private readonly OutputBuffer _waiting = new();
    private LinkedList<Part>? _parts;
    private LargestWrite _largest;
    private int _partsLength;
    private int _ownParts;
    private int _counted;
    private IChannel? _channel;
    private bool _queued;
    private bool _deferred;
    private bool _overflowing;

    public OutputBuffer Buffer => _waiting;

    public int Length => _partsLength + _waiting.Length;

    /// <summary>Pending bytes, excluding shared output.</summary>
    public int OwnLength => _ownParts + _waiting.Length;

    /// <summary>Whether pending output is low enough to resume reading.</summary>
    public bool IsBelowLowWater => Length <= connection.Settings.OutputHighWater / 2;

    private bool IsOverLimit => Length - _largest.Pending > connection.Settings.OutputLimit;

    private ReadOnlySpan<byte> Next => _parts?.First is { } first ? first.Value.Bytes : _waiting.Pending;

    public void Start(IChannel channel) => _channel = channel;

    public void Queue()
    {
        BeginWrite();
        if (_queued)
            return;
        _queued = true;
        connection.Loop.QueueFlush(connection);
    }

    /// <summary>Adds shared output. It is deferred until other connections have sent.</summary>
    public void Write(SharedOutput shared, int start, int end)
    {
        BeginWrite();
        if (end - start > CopyUpTo || connection.IsStuck)
            Append(shared, start, end);
        else if (_waiting.Length == 0 && start == 0 && end == shared.Length)
            _waiting.Borrow(shared.Snapshot());
        else
            System.Buffers.BuffersExtensions.Write(_waiting, shared.Slice(start, end));

        // A blocked socket reports when it is writable. Retrying it for each message would delay the others.
        if (connection.IsStuck)
            Stuck();
        else
            Defer();
    }

    /// <summary>Adds a source. Only the piece of it that is being sent counts as waiting output.</summary>
    public void Write(IOutputSource source)
    {
        var part = new Part(null, new OutputBuffer(), 0, 0) { Source = source };
        if (!TryRefill(part))
            return;
        SealBuffer().AddLast(part);
        Queue();
    }

    /// <summary>Queues the connection on its new loop after a move.</summary>
    public void QueueAgain()
    {
        if (_queued)
            connection.Loop.QueueFlush(connection);
        if (_deferred)
            connection.Loop.QueueDeferredFlush(connection);
    }

    public void OnWritable(int sent)
    {
        if (sent > 0)
        {
            Consume(sent);
            connection.Progressed();
        }

        Flush();
    }

    /// <summary>Sends the actor's replies to one read: short ones with the poller's batch, all others immediately.</summary>
    public void FlushReplies()
    {
        if (Length <= MaxBatchedBytes && _channel is not null && !connection.IsStuck && connection.Loop.TryFlushWithBatch(connection))
            _channel.Prepare(Next);
        else
            Flush();
    }

    /// <summary>Sends as much as the socket accepts, or defers the output if it is large.</summary>
    public void Flush()
    {
        _queued = false;
        if (Length == 0 && _counted == 0 && !connection.IsClosing)
            return;
        if (Length <= Large)
        {
            FlushAll();
            return;
        }

        Defer();
        Count();
        if (Length > connection.Settings.OutputHighWater)
            connection.ApplyBackpressure();
    }

    /// <summary>Sends as much as the socket accepts and returns the number of bytes sent.</summary>
    public int FlushAll()
    {
        _deferred = false;
        var before = Length;
        if (_channel is not null)
            SendAll();
        Count();
        return Math.Max(0, before - Length);
    }

    /// <summary>Drops pending output and stops sending for good.</summary>
    public void Forget()
    {
        _channel = null;
        _waiting.Dispose();
        while (_parts?.First is { } part)
            Remove(part.Value);
        _partsLength = _ownParts = 0;
        Count();
    }

    // The write that passes the limit is accepted. A further write after it is not.
    private void BeginWrite()
    {
        _largest.BeginWrite(Length);
        _overflowing |= IsOverLimit;
    }

    private void SendAll()
    {
        while (Length > 0)
        {
            var result = _channel!.Send(Next);
            if (result.Error == SocketError.WouldBlock)
            {
                Stuck();
                return;
            }

            if (result.Error == SocketError.Success)
                Consume(result.Count);
            else if (connection.SendFailed(result.Error))
                Consume(Next.Length);
            else
                return;
            connection.Progressed();
        }

        connection.Flushed();
    }

    /// <summary>Moves what is in the buffer to the end of the parts, and returns these.</summary>
    private LinkedList<Part> SealBuffer()
    {
        _parts ??= [];
        if (_waiting.Length > 0)
        {
            // Keep the same buffer object, now empty, because a caller may still reference it.
            var own = _waiting.MoveOut();
            _parts.AddLast(new Part(null, own, 0, 0));
            _partsLength += own.Length;
            _ownParts += own.Length;
        }

        return _parts;
    }

    private bool TryRefill(Part part)
    {
        part.Source?.WriteNext(part.Own!);
        _partsLength += part.Length;
        _ownParts += part.Length;
        return part.Length > 0;
    }

    private void Append(SharedOutput shared, int start, int end)
    {
        var parts = SealBuffer();
        _partsLength += end - start;
        if (parts.Last?.Value is { } last && last.Shared == shared && last.End == start)
        {
            last.End = end;
            return;
        }

        shared.Keep();
        parts.AddLast(new Part(shared, null, start, end));
    }

    private void Consume(int count)
    {
        _largest.Consume(count);
        if (_parts?.First is not { } first)
        {
            _waiting.Consume(count);
            return;
        }

        var part = first.Value;
        part.Consume(count);
        _partsLength -= count;
        if (part.Own is not null)
            _ownParts -= count;
        if (part.Length == 0 && !TryRefill(part))
            Remove(part);
    }

    private void Remove(Part part)
    {
        part.Release();
        _parts!.RemoveFirst();
        if (_parts.Count == 0)
            _parts = null;
    }

    private void Defer()
    {
        if (_deferred)
            return;
        _deferred = true;
        connection.Loop.QueueDeferredFlush(connection);
    }

    private void Stuck()
    {
        if (_overflowing && IsOverLimit)
        {
            connection.TooSlow(SocketError.NoBufferSpaceAvailable);
            return;
        }

        _overflowing = false;
        _channel!.AwaitWritable(Next);
        connection.Stuck(Length > connection.Settings.OutputHighWater);
    }

    // Output that is sent immediately is never counted, so an ordinary reply costs nothing here.
    private void Count()
    {
        var now = connection.Settings.CountsInTotals ? OwnLength : 0;
        if (now == _counted)
            return;
        connection.Group.Output.Add(now - _counted);
        _counted = now;
    }
}

/// <summary>Output that is produced piece by piece, on the event loop, as fast as the peer reads it.</summary>
internal interface IOutputSource
{
    /// <summary>Writes the next piece into an empty buffer, or nothing at the end. Must not throw.</summary>
    void WriteNext(OutputBuffer output);
}

/// <summary>A reference-counted buffer that many connections send. One thread writes it; any event loop may read and release it.</summary>
internal sealed class SharedOutput
{
    private readonly MemoryTotal _total;
    private readonly byte[] _buffer;
    private int _users = 1;
    private byte[]? _snapshot;

    /// <summary>Rents the buffer and adds its size to <paramref name="total"/>.</summary>
    internal SharedOutput(int capacity, MemoryTotal total)
    {
        _buffer = Buffers.Rent(capacity);
        _total = total;
        _total.Add(_buffer.Length);
    }

    /// <summary>Bytes written.</summary>
    public int Length { get; private set; }

    /// <summary>Returns whether <paramref name="count"/> more bytes fit.</summary>
    public bool HasRoom(int count) => _buffer.Length - Length >= count;

    /// <summary>Appends bytes. Earlier bytes do not change.</summary>
    public void Write(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(_buffer.AsSpan(Length));
        Length += bytes.Length;
    }

    /// <summary>Returns a range of the bytes.</summary>
    public ReadOnlySpan<byte> Slice(int start, int end) => _buffer.AsSpan(start, end - start);

    /// <summary>Returns an immutable, unpooled copy that all callers share.</summary>
    internal byte[] Snapshot() => _snapshot is { } known && known.Length == Length ? known : _snapshot = Slice(0, Length).ToArray();

    /// <summary>Adds a reference. The caller must already hold one.</summary>
    public void Keep() => Interlocked.Increment(ref _users);

    /// <summary>Releases a reference. The last release returns the memory to the pool.</summary>
    public void Release()
    {
        if (Interlocked.Decrement(ref _users) > 0)
            return;
        _total.Add(-_buffer.Length);
        Buffers.Return(_buffer);
    }
}
