using ClusterActors.Protocol.Frames;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Actors.Gateway.Clients;

/// <summary>
/// Frames that business code has sent a client outside the handling of its messages, on their way to the client's loop. The thread that wrote them may add
/// more until the loop takes them.
/// </summary>
/// <param name="frames">The first frame.</param>
/// <param name="messages">How many messages it counts for in the metrics.</param>
/// <param name="content">Bytes of the message in it.</param>
internal sealed class Push(ArraySegment<byte> frames, int messages, int content)
{
    private const long Taken = -1;

    // What was added, in one word so that it is taken as a whole. 16 bits each, from the lowest: bytes of frames, bytes of messages, messages.
    private long _added;

    /// <summary>The one that was sent before it; once they are taken, the one behind it.</summary>
    public Push? Next { get; set; }

    /// <summary>Turns a list that starts with the newest push into one that starts with the oldest.</summary>
    public static Push? Reverse(Push? newest)
    {
        Push? first = null;
        for (var push = newest; push is not null;)
            (push.Next, first, push) = (first, push, push.Next);
        return first;
    }

    /// <summary>Adds a frame that stands right behind the others, unless they are taken.</summary>
    /// <param name="frame">The frame.</param>
    /// <param name="bytes">Bytes of the message in it. One that was compressed is not added: the sum might not fit.</param>
    public bool TryExtend(ArraySegment<byte> frame, int bytes)
    {
        var added = Volatile.Read(ref _added);
        return added != Taken && bytes <= frame.Count && frame.Array == frames.Array && frame.Offset == frames.Offset + frames.Count + (ushort)added
            && Interlocked.CompareExchange(ref _added, added + frame.Count + ((long)bytes << 16) + (1L << 32), added) == added;
    }

    /// <summary>Takes the frames, once. They are valid until <see cref="Release"/>.</summary>
    /// <param name="count">How many they are.</param>
    /// <param name="bytes">Bytes of the messages in them.</param>
    public ReadOnlySpan<byte> Take(out int count, out int bytes)
    {
        var added = Interlocked.Exchange(ref _added, Taken);
        count = messages + (ushort)(added >> 32);
        bytes = content + (ushort)(added >> 16);
        return frames.Array.AsSpan(frames.Offset, frames.Count + (ushort)added);
    }

    /// <summary>Gives the memory back.</summary>
    public void Release()
    {
        if (PushWriter.IsRented(frames))
            Buffers.Return(frames.Array!);
    }
}

/// <summary>
/// Writes the frames that one thread pushes. Short ones stand one behind the other in memory that is never used again: they are let go of on other threads, where
/// pools would keep those of all.
/// </summary>
internal sealed class PushWriter
{
    private const int ShortUpTo = 1024;
    private const int SlabSize = 16 * 1024;

    private byte[] _slab = [];
    private int _used;

    /// <summary>Whether the memory of a frame is from <see cref="Buffers"/>.</summary>
    public static bool IsRented(ArraySegment<byte> frame) => frame.Count > ShortUpTo;

    public ArraySegment<byte> Frame(Opcode opcode, ReadOnlySpan<byte> payload)
    {
        var header = new FrameHeader(opcode, Fin: true, payload.Length, MaskingKey: null);
        var frame = Room(header.Length + payload.Length);
        payload.CopyTo(frame.AsSpan(FrameWriter.WriteHeader(frame, header)));
        return frame;
    }

    public ArraySegment<byte> Compress(Opcode opcode, ReadOnlySpan<byte> payload)
    {
        using var compressed = new OutputBuffer();
        MessageDeflate.Write(compressed, opcode, payload);
        return Copy(compressed.Pending);
    }

    public ArraySegment<byte> Copy(ReadOnlySpan<byte> frames)
    {
        var copy = Room(frames.Length);
        frames.CopyTo(copy);
        return copy;
    }

    private ArraySegment<byte> Room(int length)
    {
        if (length > ShortUpTo)
            return new ArraySegment<byte>(Buffers.Rent(length), 0, length);
        if (_slab.Length - _used < length)
            (_slab, _used) = (GC.AllocateUninitializedArray<byte>(SlabSize), 0);
        _used += length;
        return new ArraySegment<byte>(_slab, _used - length, length);
    }
}
