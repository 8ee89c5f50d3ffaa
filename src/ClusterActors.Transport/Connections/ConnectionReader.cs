using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using ClusterActors.Transport.Loops;
using ClusterActors.Transport.Polling;

namespace ClusterActors.Transport.Connections;

/// <summary>
/// The receiving half of a connection. It passes one receive at a time to the actor, and stops reading during delivery,
/// while the actor has paused it, or while the peer is not reading its output.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The buffer is given back when the connection ends, in Release.")]
internal sealed class ConnectionReader(Connection connection)
{
    /// <summary>Buffered input up to this size is copied to the loop's read buffer, so that one large receive can append to it.</summary>
    private const int CopyAhead = 16 * 1024;

    /// <summary>Limits one call of <see cref="PeekToEnd"/>, so that it cannot starve the other connections.</summary>
    private const int MaxPeekReceives = 32;

    private readonly InputBuffer _held = new();
    private OutputBuffer? _peeked;
    private IChannel? _channel;
    private bool _readable;
    private bool _ending;
    private bool _atEnd;
    private bool _paused;
    private bool _pausedInDelivery;
    private bool _hasBackpressure;
    private bool _delivering;
    private bool _redeliver;
    private bool _discarding;
    private bool _ended;
    private bool _queued;
    private int _needed;

    /// <summary>Whether reading is currently enabled.</summary>
    public bool IsListening => !_paused && !_hasBackpressure && !_delivering;

    /// <summary>The number of bytes that the actor has not consumed yet.</summary>
    public int HeldLength => _held.Length + (_peeked?.Length ?? 0);

    /// <summary>Whether the actor has paused reading. Bytes already in delivery come back unconsumed.</summary>
    public bool IsPaused => _paused;

    public bool IsDiscarding => _discarding;

    public bool IsAtEnd => _atEnd;

    public void Start(IChannel channel) => _channel = channel;

    public void OnReadable(bool ending)
    {
        _readable = true;
        _ending |= ending;
        if (ending)
            connection.PeerEndHandler?.OnPeerEnded();
        Read();
    }

    public void Pause()
    {
        _paused = true;
        _pausedInDelivery |= _delivering;
    }

    /// <returns>Whether it was paused.</returns>
    public bool Resume()
    {
        if (!_paused)
            return false;
        _paused = false;
        Queue();
        return true;
    }

    public void ApplyBackpressure() => _hasBackpressure = true;

    /// <returns>Whether it was choked.</returns>
    public bool ReleaseBackpressure()
    {
        if (!_hasBackpressure)
            return false;
        _hasBackpressure = false;
        Queue();
        return true;
    }

    /// <summary>Queues the connection on its new loop after a move.</summary>
    public void QueueAgain()
    {
        _queued = false;
        Queue();
    }

    /// <summary>Discards buffered and future input.</summary>
    public void Discard()
    {
        _discarding = true;
        _paused = _hasBackpressure = _redeliver = false;
        ReleaseHeld();
        Queue();
    }

    /// <summary>Reads once, if allowed. The loop calls again for more input, so that one connection cannot starve the others.</summary>
    public void Read()
    {
        _queued = false;
        if (_ended)
            return;
        if (_discarding)
            ReceiveAndDiscard();
        else if (!IsListening)
            return;
        else if (_redeliver)
            Redeliver();
        else if (_readable)
            ReceiveOnce();
    }

    /// <summary>Buffers the bytes that the actor did not consume.</summary>
    public void Delivered(Received received, int consumed, int needed)
    {
        _delivering = false;
        _needed = needed;
        if (_discarding || _ended)
        {
            _held.Dispose();
        }
        else
        {
            _held.Keep(received.Bytes[consumed..]);
            _redeliver = _pausedInDelivery && _held.Length > 0;
        }

        received.Release();
        Queue();
    }

    /// <summary>Locates bytes being delivered to the actor in their buffer. The segment has no array if they are elsewhere.</summary>
    public ArraySegment<byte> Locate(ReadOnlySpan<byte> bytes) =>
        LocateIn(connection.Loop.ReadBuffer, bytes) is { Array: not null } found ? found : LocateIn(_held.Array, bytes);

    /// <summary>
    /// Returns a copy of all unconsumed input, which is still delivered as usual. Call it only after the peer has closed or reset the
    /// connection. It reads no more than <see cref="Connection.RoomToPeek"/>.
    /// </summary>
    /// <returns>Null if the end has not been reached yet. Call it again later.</returns>
    public byte[]? PeekToEnd()
    {
        if (_ended || _discarding)
            return [];
        if (_delivering)
            return null;
        _peeked ??= new OutputBuffer();
        _readable = _ending = true;
        Queue();
        for (var left = MaxPeekReceives; left > 0 && connection.RoomToPeek is > 0 and var room; left--)
        {
            var target = _peeked.GetSpan(CopyAhead);
            var result = _channel!.Receive(target[..(int)Math.Min(target.Length, room)]);
            _peeked.Advance(result.Count);
            connection.CountInput();
            if (result.Count > 0 || result.HasMore)
                continue;

            // The channel reports the end again when the peeked bytes have been delivered.
            if (result.Error != SocketError.WouldBlock)
                return [.. _held.Bytes, .. _peeked.Pending];
            _channel.AwaitReadable();
            break;
        }

        return null;
    }

    /// <summary>Stops reading for good and releases the buffer.</summary>
    public void Release()
    {
        _ended = true;
        ReleaseHeld();
    }

    private static ArraySegment<byte> LocateIn(byte[] buffer, ReadOnlySpan<byte> bytes)
    {
        var start = Unsafe.ByteOffset(ref MemoryMarshal.GetArrayDataReference(buffer), ref MemoryMarshal.GetReference(bytes));
        return start >= 0 && start <= buffer.Length - bytes.Length ? new ArraySegment<byte>(buffer, (int)start, bytes.Length) : default;
    }

    private void Redeliver()
    {
        _redeliver = false;
        Deliver(_held.Array, _held.Length);
    }

    private void ReceiveOnce()
    {
        var ahead = _held.Length <= CopyAhead;
        if (ahead)
            _held.Bytes.CopyTo(connection.Loop.ReadBuffer);
        var target = ahead ? connection.Loop.ReadBuffer.AsSpan(_held.Length) : _held.Room(_needed);
        var count = Receive(target);
        if (count == 0)
            return;

        var length = _held.Length + count;
        if (!ahead)
            _held.Appended(count);
        Deliver(ahead ? connection.Loop.ReadBuffer : _held.Array, length);
    }

    private void ReceiveAndDiscard()
    {
        if (_readable && Receive(connection.Loop.ReadBuffer) > 0)
            Queue();
    }

    /// <returns>The number of bytes received; 0 if none are available or the stream has ended.</returns>
    private int Receive(Span<byte> target)
    {
        if (_atEnd)
        {
            EndOfStream();
            return 0;
        }

        if (_peeked is { Length: > 0 })
        {
            var count = Math.Min(target.Length, _peeked.Length);
            _peeked.Pending[..count].CopyTo(target);
            _peeked.Consume(count);
            return count;
        }

        var result = _channel!.Receive(target);
        if (result.HasMore)
            Queue();
        else if (result.Error == SocketError.WouldBlock)
            Drained();
        else if (result.Error != SocketError.Success)
            connection.Broken(result.Error);
        else if (result.Count == 0)
            EndOfStream();
        else if (result.Count < target.Length && !_ending)
            Drained();
        return result.Count;
    }

    private void Drained()
    {
        _readable = false;
        _channel!.AwaitReadable();
    }

    private void EndOfStream()
    {
        _atEnd = true;

        // The system reports a reset only once, and a send has received it.
        if (connection.DropsOutput)
        {
            connection.Broken(SocketError.ConnectionReset);
            return;
        }

        if (connection.DefersEnd && !_discarding)
        {
            _paused = true;
            connection.PeerEndHandler?.OnPeerEnded();
            return;
        }

        var inside = _held.Length > 0;
        _readable = false;
        Release();
        connection.EndOfStream(inside);
    }

    private void Deliver(byte[] buffer, int length)
    {
        _delivering = true;
        _pausedInDelivery = false;
        connection.ResetIdleTimer();
        var received = connection.Loop.TakeReceived();
        received.Fill(connection, buffer, length);
        connection.Tell(received);
        if (received.Handled)
        {
            received.Release();
            connection.Loop.ReturnReceived(received);
        }
        else if (_ended)
        {
            // The message is in the mailbox of a stopping actor. It must no longer reference the buffer.
            received.Release();
        }
        else
        {
            // Another message has already scheduled the actor, so it handles this one later.
            received.Detach();
        }
    }

    private void Queue()
    {
        if (_queued || _ended || !IsListening || !(_readable || _redeliver))
            return;
        _queued = true;
        connection.Loop.QueueRead(connection);
    }

    private void ReleaseHeld()
    {
        _peeked?.Dispose();

        // The actor may be reading the buffer now. In that case it is released when the actor returns.
        if (!_delivering)
            _held.Dispose();
    }
}

/// <summary>Tracks the size and age of a connection's incomplete message.</summary>
internal struct ArrivingMessage
{
    private const int MiB = 1024 * 1024;

    private bool _hasBegun;
    private bool _isGivenUp;
    private long _since;
    private int _length;
    private int _counted;

    /// <summary>Updates the buffered length, and the total if the connection counts towards it. Costs nothing between messages.</summary>
    public void Hold(int length, MemoryTotal total, bool counts, long now)
    {
        if (length > 0 && !_hasBegun)
            _since = now;
        _hasBegun = length > 0;
        _length = length;
        var counted = counts ? length : 0;
        if (counted == _counted)
            return;
        total.Add(counted - _counted);
        _counted = counted;
    }

    /// <summary>The message is complete.</summary>
    public void End() => _hasBegun = false;

    /// <summary>Restarts the message timeout.</summary>
    public void RestartTimeout(long now) => _since = now;

    /// <summary>Whether the message has timed out. Each MiB received extends the timeout by its original length.</summary>
    public readonly bool IsLate(TimeSpan? timeout, IoLoop loop, long now) =>
        _hasBegun && timeout is { } limit && loop.Seconds(now - _since) > limit.TotalSeconds * (1 + (_length / MiB));

    /// <summary>Computes the eviction weight. It grows with age, because an old partial message is less likely to complete.</summary>
    /// <returns>Weight 0 if the connection is not counted or is about to close.</returns>
    public readonly EvictionActor.Candidate MeasureMemory(Connection connection, IoLoop loop) =>
        _isGivenUp ? default : new EvictionActor.Candidate(connection, _counted, 0, _counted * (1 + loop.Seconds(loop.Now - _since)));

    /// <summary>Abandons the message. Returns true on the first call.</summary>
    public bool GiveUp()
    {
        var isNew = !_isGivenUp;
        _isGivenUp = true;
        return isNew;
    }
}

/// <summary>Buffers a partial frame. Holds no memory between frames.</summary>
internal sealed class InputBuffer : IDisposable
{
    private const int MinRentBytes = 1024;
    private const int Spare = 4;

    private byte[]? _buffer;

    public int Length { get; private set; }

    public byte[] Array => _buffer ?? [];

    public ReadOnlySpan<byte> Bytes => _buffer.AsSpan(0, Length);

    /// <summary>Returns at least one byte of free space. Grows with the bytes received, never with the length in a header.</summary>
    /// <param name="needed">The frame length, if known. The buffer grows early only if the frame will not fit.</param>
    public Span<byte> Room(int needed)
    {
        var free = Array.Length - Length;
        if (free == 0 || (needed > Array.Length && free < Length / 2))
            MoveTo(Math.Max(MinRentBytes, Length * 2), Bytes);
        return _buffer.AsSpan(Length);
    }

    public void Appended(int count) => Length += count;

    /// <summary>Replaces the content with <paramref name="rest"/>, which may point into this buffer.</summary>
    public void Keep(ReadOnlySpan<byte> rest)
    {
        if (rest.IsEmpty)
        {
            Dispose();
            return;
        }

        // A few bytes after a large frame must not keep the large buffer alive.
        var wanted = Math.Max(MinRentBytes, rest.Length);
        if (Array.Length < rest.Length || Array.Length / Spare > wanted)
            MoveTo(wanted, rest);
        else
            rest.CopyTo(_buffer);
        Length = rest.Length;
    }

    public void Dispose()
    {
        if (_buffer is not null)
            Buffers.Return(_buffer);
        _buffer = null;
        Length = 0;
    }

    private void MoveTo(int size, ReadOnlySpan<byte> content)
    {
        var other = Buffers.Rent(size);
        content.CopyTo(other);
        if (_buffer is not null)
            Buffers.Return(_buffer);
        _buffer = other;
    }
}
