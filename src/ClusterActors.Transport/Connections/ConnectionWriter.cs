using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using ClusterActors.Transport.Polling;

namespace ClusterActors.Transport.Connections;

/// <summary>The sending half of a connection: sends what waits, and watches how much does.</summary>
/// <remarks>
/// What the actor writes is in a buffer of its own. Only where something waits that is shared with other connections is there a queue in front of it.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "The buffers are given back when the connection ends, in Forget.")]
internal sealed class ConnectionWriter(Connection connection)
{
    /// <summary>Bytes that wait in front of the buffer: a part of what is shared, or what the buffer held before that came.</summary>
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

    /// <summary>From so much on output waits for its turn behind that of others: sending it takes the loop a while.</summary>
    private const int Large = 128 * 1024;

    /// <summary>Up to so much is copied for who reads as fast as it is sent to: the copy is gone in a moment, and costs less than to keep count of who shares it.</summary>
    private const int CopyUpTo = 4 * 1024;

    /// <summary>Up to so much waits for the end of the poller's batch: all of that together stays in the cache of the processor.</summary>
    private const int ShortAnswers = 8 * 1024;

    private readonly OutputBuffer _waiting = new();
    private LinkedList<Part>? _parts;
    private int _partsLength;
    private int _ownParts;
    private int _counted;
    private IChannel? _channel;
    private bool _queued;
    private bool _queuedBehind;
    private bool _overflowing;

    public OutputBuffer Buffer => _waiting;

    public int Length => _partsLength + _waiting.Length;

    /// <summary>What waits for this connection alone.</summary>
    public int OwnLength => _ownParts + _waiting.Length;

    /// <summary>Whether so little waits that the far end may be read again.</summary>
    public bool IsBelowLowWater => Length <= connection.Settings.OutputHighWater / 2;

    private ReadOnlySpan<byte> Next => _parts?.First is { } first ? first.Value.Bytes : _waiting.Pending;

    public void Start(IChannel channel) => _channel = channel;

    public void Queue()
    {
        // One message may be larger than the limit, such as a view of a large fleet; writing on behind so much may not.
        _overflowing |= Length > connection.Settings.OutputLimit;
        if (_queued)
            return;
        _queued = true;
        connection.Loop.QueueFlush(connection);
    }

    /// <summary>Adds bytes that are kept once for all who wait for them; they are sent after what others have waiting.</summary>
    public void Write(SharedOutput shared, int start, int end)
    {
        _overflowing |= Length > connection.Settings.OutputLimit;
        if (end - start > CopyUpTo || connection.IsStuck)
            Append(shared, start, end);
        else if (_waiting.Length == 0 && start == 0 && end == shared.Length)
            _waiting.Borrow(shared.Snapshot());
        else
            System.Buffers.BuffersExtensions.Write(_waiting, shared.Slice(start, end));

        // Who has no room is heard of when there is some: to ask again for each message would hold up the others.
        if (connection.IsStuck)
            Stuck();
        else
            QueueBehind();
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

    /// <summary>What the loop has queued is out of date, for it is another one now.</summary>
    public void QueueAgain()
    {
        if (_queued)
            connection.Loop.QueueFlush(connection);
        if (_queuedBehind)
            connection.Loop.QueueFlushBehind(connection);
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

    /// <summary>Sends what the actor has written to one read: short answers with those of other connections, everything else now.</summary>
    public void FlushAnswers()
    {
        if (Length <= ShortAnswers && _channel is not null && !connection.IsStuck && connection.Loop.TryFlushWithBatch(connection))
            _channel.Prepare(Next);
        else
            Flush();
    }

    /// <summary>Sends what the system takes now, or queues it behind what others send when that is much.</summary>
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

        QueueBehind();
        Count();
        if (Length > connection.Settings.OutputHighWater)
            connection.Choke();
    }

    /// <summary>Sends what the system takes now.</summary>
    /// <returns>How many bytes that were.</returns>
    public int FlushAll()
    {
        _queuedBehind = false;
        var before = Length;
        if (_channel is not null)
            SendAll();
        Count();
        return Math.Max(0, before - Length);
    }

    /// <summary>Drops what waits and stays without effect.</summary>
    public void Forget()
    {
        _channel = null;
        _waiting.Dispose();
        while (_parts?.First is { } part)
            Remove(part.Value);
        _partsLength = _ownParts = 0;
        Count();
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

            if (result.Error != SocketError.Success)
            {
                connection.Broken(result.Error);
                return;
            }

            Consume(result.Count);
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
            // It goes on in an empty buffer, also for who holds the buffer at this moment.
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

    private void QueueBehind()
    {
        if (_queuedBehind)
            return;
        _queuedBehind = true;
        connection.Loop.QueueFlushBehind(connection);
    }

    private void Stuck()
    {
        if (_overflowing && Length > connection.Settings.OutputLimit)
        {
            connection.TooSlow(SocketError.NoBufferSpaceAvailable);
            return;
        }

        _overflowing = false;
        _channel!.AwaitWritable(Next);
        connection.Stuck(Length > connection.Settings.OutputHighWater);
    }

    // What leaves at once is never counted, so that an ordinary answer costs nothing here.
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

/// <summary>Bytes that wait to be sent. Holds pooled memory only while something waits, so that an idle connection holds none.</summary>
public sealed class OutputBuffer : IBufferWriter<byte>, IDisposable
{
    private const int SmallestRent = 1024;
    private const int LargestFirstRent = 64 * 1024;

    private byte[]? _buffer;
    private int _start;
    private int _end;
    private int _firstRent = SmallestRent;
    private bool _isBorrowed;

    /// <summary>Bytes that wait.</summary>
    public int Length => _end - _start;

    /// <summary>The bytes that wait; valid until the next change.</summary>
    public ReadOnlySpan<byte> Pending => _buffer.AsSpan(_start, Length);

    /// <summary>The same as a part of their array.</summary>
    internal ArraySegment<byte> Segment => new(_buffer ?? [], _start, Length);

    /// <inheritdoc/>
    public void Advance(int count) => _end += count;

    /// <inheritdoc/>
    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return _buffer.AsMemory(_end);
    }

    /// <inheritdoc/>
    public Span<byte> GetSpan(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return _buffer.AsSpan(_end);
    }

    /// <summary>Forgets the first <paramref name="count"/> waiting bytes: they are sent.</summary>
    public void Consume(int count)
    {
        _start += count;
        if (_start == _end)
            Dispose();
    }

    /// <summary>Forgets everything and gives the memory back; the buffer can be written again.</summary>
    public void Dispose()
    {
        if (_buffer is not null && !_isBorrowed)
        {
            // What comes next is likely as much as this was: memory of the right size at once saves growing to it.
            _firstRent = Math.Clamp(_end, SmallestRent, LargestFirstRent);
            Buffers.Return(_buffer);
        }

        _buffer = null;
        _isBorrowed = false;
        _start = _end = 0;
    }

    /// <summary>Has an empty buffer wait for bytes that others wait for too, and that nobody changes. They are copied when more is written.</summary>
    internal void Borrow(byte[] bytes)
    {
        Dispose();
        (_buffer, _end, _isBorrowed) = (bytes, bytes.Length, true);
    }

    /// <summary>Moves the waiting bytes into a buffer of their own and leaves this one empty.</summary>
    internal OutputBuffer MoveOut()
    {
        var other = new OutputBuffer { _buffer = _buffer, _start = _start, _end = _end, _isBorrowed = _isBorrowed };
        _buffer = null;
        _isBorrowed = false;
        _start = _end = 0;
        return other;
    }

    private void Reserve(int sizeHint)
    {
        var wanted = Math.Max(sizeHint, 1);
        if (_buffer is null || _buffer.Length - _end < wanted)
            MakeRoom(wanted);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void MakeRoom(int wanted)
    {
        if (_buffer is null)
        {
            _buffer = Buffers.Rent(Math.Max(wanted, _firstRent));
            return;
        }

        var target = _buffer;
        if (_isBorrowed || _buffer.Length - Length < wanted || _start < _buffer.Length / 2)
            target = Buffers.Rent(Math.Max(Length + wanted, Math.Max(SmallestRent, _buffer.Length * 2)));
        Pending.CopyTo(target);
        if (target != _buffer && !_isBorrowed)
            Buffers.Return(_buffer);
        _isBorrowed = false;
        _end -= _start;
        _start = 0;
        _buffer = target;
    }
}

/// <summary>
/// Bytes that are to be sent to many connections and are kept once for all of them. Written by one thread; read, and let go of, by the threads of all loops.
/// </summary>
public sealed class SharedOutput
{
    private readonly MemoryTotal _total;
    private readonly byte[] _buffer;
    private int _users = 1;
    private byte[]? _snapshot;

    /// <summary>Takes memory for them.</summary>
    /// <param name="capacity">How many there may be.</param>
    /// <param name="total">Where the memory is counted.</param>
    internal SharedOutput(int capacity, MemoryTotal total)
    {
        _buffer = Buffers.Rent(capacity);
        _total = total;
        _total.Add(_buffer.Length);
    }

    /// <summary>Bytes written.</summary>
    public int Length { get; private set; }

    /// <summary>Whether so many more fit.</summary>
    public bool HasRoom(int count) => _buffer.Length - Length >= count;

    /// <summary>Adds bytes behind the others; what was written before stays as it is.</summary>
    public void Write(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(_buffer.AsSpan(Length));
        Length += bytes.Length;
    }

    /// <summary>Some of the bytes.</summary>
    public ReadOnlySpan<byte> Slice(int start, int end) => _buffer.AsSpan(start, end - start);

    /// <summary>A copy of the bytes that never changes and is never given back; one for all who ask.</summary>
    internal byte[] Snapshot() => _snapshot is { } known && known.Length == Length ? known : _snapshot = Slice(0, Length).ToArray();

    /// <summary>One more will use them. Called by who uses them himself.</summary>
    public void Keep() => Interlocked.Increment(ref _users);

    /// <summary>One who used them does so no more; the last one gives the memory back.</summary>
    public void Release()
    {
        if (Interlocked.Decrement(ref _users) > 0)
            return;
        _total.Add(-_buffer.Length);
        Buffers.Return(_buffer);
    }
}
