using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using ClusterActors.Transport.Loops;
using ClusterActors.Transport.Polling;

namespace ClusterActors.Transport.Connections;

/// <summary>
/// The receiving half of a connection: one receive at a time, all of it to the actor, and nothing more while the actor has not
/// taken it, has paused reading, or the far end does not read its output.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The buffer is given back when the connection ends, in Release.")]
internal sealed class ConnectionReader(Connection connection)
{
    /// <summary>Up to here a held part is copied in front of the next bytes, so that those can come in one large receive.</summary>
    private const int CopyAhead = 16 * 1024;

    private readonly InputBuffer _held = new();
    private IChannel? _channel;
    private bool _readable;
    private bool _ending;
    private bool _atEnd;
    private bool _paused;
    private bool _pausedInDelivery;
    private bool _choked;
    private bool _delivering;
    private bool _redeliver;
    private bool _discarding;
    private bool _ended;
    private bool _queued;
    private int _needed;

    /// <summary>Whether the far end is listened to at this time.</summary>
    public bool IsListening => !_paused && !_choked && !_delivering;

    /// <summary>Bytes that the actor has not taken yet.</summary>
    public int HeldLength => _held.Length;

    /// <summary>Whether the actor wants nothing now; bytes on their way to it come back untaken.</summary>
    public bool IsPaused => _paused;

    /// <summary>Whether nothing is taken from the far end any more.</summary>
    public bool IsDiscarding => _discarding;

    public void Start(IChannel channel) => _channel = channel;

    public void OnReadable(bool ending)
    {
        _readable = true;
        _ending |= ending;
        if (ending)
            connection.WhenFarEndEnds?.Invoke();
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

    public void Choke() => _choked = true;

    /// <returns>Whether it was choked.</returns>
    public bool Unchoke()
    {
        if (!_choked)
            return false;
        _choked = false;
        Queue();
        return true;
    }

    /// <summary>What the loop has queued is out of date, for it is another one now.</summary>
    public void QueueAgain()
    {
        _queued = false;
        Queue();
    }

    /// <summary>Throws away what is held and whatever still arrives.</summary>
    public void Discard()
    {
        _discarding = true;
        _paused = _choked = _redeliver = false;
        ReleaseHeld();
        Queue();
    }

    /// <summary>Reads once, if it may; the loop calls it again when more is at hand, so that one connection cannot hold up the others.</summary>
    public void Read()
    {
        _queued = false;
        if (_ended)
            return;
        if (_discarding)
            ReceiveAndForget();
        else if (!IsListening)
            return;
        else if (_redeliver)
            Redeliver();
        else if (_readable)
            ReceiveOnce();
    }

    /// <summary>The actor has taken bytes: keeps the rest.</summary>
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

    /// <summary>Finds bytes that the actor is being given in the buffer they lie in; without an array when they lie elsewhere.</summary>
    public ArraySegment<byte> Locate(ReadOnlySpan<byte> bytes) =>
        LocateIn(connection.Loop.ReadBuffer, bytes) is { Array: not null } found ? found : LocateIn(_held.Array, bytes);

    /// <summary>The connection is over.</summary>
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

    private void ReceiveAndForget()
    {
        if (_readable && Receive(connection.Loop.ReadBuffer) > 0)
            Queue();
    }

    /// <returns>Bytes received; 0 when there are none now or never again.</returns>
    private int Receive(Span<byte> target)
    {
        if (_atEnd)
        {
            EndOfStream();
            return 0;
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
        if (connection.DefersEnd && !_discarding)
        {
            _paused = true;
            connection.WhenFarEndEnds?.Invoke();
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
        connection.Heard();
        var received = connection.Loop.TakeReceived();
        received.Fill(connection, buffer, length);
        connection.Tell(received);
        if (received.Handled)
        {
            received.Release();
            connection.Loop.GiveBack(received);
        }
        else if (_ended)
        {
            // It waits in the mailbox of an actor that has stopped or will: nobody is to find the buffer in it.
            received.Release();
        }
        else
        {
            // The actor was already scheduled by somebody else's message and runs in a moment.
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
        // The actor may be reading from it at this moment; then it is given back when the actor returns.
        if (!_delivering)
            _held.Dispose();
    }
}

/// <summary>The part of a message that a connection holds until the rest has arrived: how much it is, and since when.</summary>
internal struct ArrivingMessage
{
    private const int MiB = 1024 * 1024;

    private bool _hasBegun;
    private bool _isGivenUp;
    private long _since;
    private int _length;
    private int _counted;

    /// <summary>So much is held now. Between messages that is nothing, and costs nothing.</summary>
    /// <param name="length">Bytes.</param>
    /// <param name="total">What all connections hold.</param>
    /// <param name="counts">Whether this one counts towards it.</param>
    /// <param name="now">The loop's clock.</param>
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

    /// <summary>Its time begins again.</summary>
    public void BeginAgain(long now) => _since = now;

    /// <summary>Whether it has had its time: as long as it may take, and as long again for each MiB of it.</summary>
    public readonly bool IsLate(TimeSpan? timeout, IoLoop loop, long now) =>
        _hasBegun && timeout is { } limit && loop.Seconds(now - _since) > limit.TotalSeconds * (1 + (_length / MiB));

    /// <summary>How much it is in the way: a part that has lain here for long is less likely to become a whole.</summary>
    /// <returns>Nothing weighs who is not counted, and who is to be closed anyway.</returns>
    public readonly EvictionActor.Holder Weigh(Connection connection, IoLoop loop) =>
        _isGivenUp ? default : new EvictionActor.Holder(connection, _counted, 0, _counted * (1 + loop.Seconds(loop.Now - _since)));

    /// <summary>Nobody waits for the rest any longer.</summary>
    /// <returns>Whether that is new.</returns>
    public bool GiveUp()
    {
        var isNew = !_isGivenUp;
        _isGivenUp = true;
        return isNew;
    }
}

/// <summary>The part of a frame that has arrived before its rest. Empty, and then without memory, between frames.</summary>
internal sealed class InputBuffer : IDisposable
{
    private const int SmallestRent = 1024;
    private const int Spare = 4;

    private byte[]? _buffer;

    public int Length { get; private set; }

    public byte[] Array => _buffer ?? [];

    public ReadOnlySpan<byte> Bytes => _buffer.AsSpan(0, Length);

    /// <summary>Room behind what is held, at least one byte; grows with what has arrived, never with what a header promises.</summary>
    /// <param name="needed">Bytes the whole frame needs, when that is known: room is made early only when more than there is will come.</param>
    public Span<byte> Room(int needed)
    {
        var free = Array.Length - Length;
        if (free == 0 || (needed > Array.Length && free < Length / 2))
            MoveTo(Math.Max(SmallestRent, Length * 2), Bytes);
        return _buffer.AsSpan(Length);
    }

    public void Appended(int count) => Length += count;

    /// <summary>Keeps <paramref name="rest"/>, which may be a part of this very buffer, as all that is held.</summary>
    public void Keep(ReadOnlySpan<byte> rest)
    {
        if (rest.IsEmpty)
        {
            Dispose();
            return;
        }

        // The few bytes behind a large frame must not hold on to the memory of that frame.
        var wanted = Math.Max(SmallestRent, rest.Length);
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
