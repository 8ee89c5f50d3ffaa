using ClusterActors.Protocol.Frames;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Worker.Clients;

/// <summary>
/// Frames that the handler sent to a client outside that client's call, on their way to its event loop. The thread that
/// wrote them may append more until the loop takes them.
/// </summary>
/// <param name="frames">The first frame.</param>
/// <param name="messages">How many messages it counts for in the metrics.</param>
/// <param name="content">The size of its payload.</param>
internal sealed class Push(ArraySegment<byte> frames, int messages, int content)
{
    private const long Consumed = -1;

    // The appended frames, in one word for atomic access. 16 bits each, from the lowest: frame bytes, payload bytes, messages.
    private long _added;

    /// <summary>The previous push, or the next one after <see cref="Reverse"/>.</summary>
    public Push? Next { get; set; }

    /// <summary>Turns a list that starts with the newest push into one that starts with the oldest.</summary>
    public static Push? Reverse(Push? newest)
    {
        Push? first = null;
        for (var push = newest; push is not null;)
            (push.Next, first, push) = (first, push, push.Next);
        return first;
    }

    /// <summary>Appends a frame that directly follows the others in memory, unless they were taken.</summary>
    /// <param name="frame">The frame.</param>
    /// <param name="bytes">The size of its payload. A compressed frame is not appended, because the sum might overflow.</param>
    public bool TryExtend(ArraySegment<byte> frame, int bytes)
    {
        var added = Volatile.Read(ref _added);
        return added != Consumed && bytes <= frame.Count && frame.Array == frames.Array && frame.Offset == frames.Offset + frames.Count + (ushort)added
            && Interlocked.CompareExchange(ref _added, added + frame.Count + ((long)bytes << 16) + (1L << 32), added) == added;
    }

    /// <summary>Takes the frames, once. They are valid until <see cref="Release"/>.</summary>
    /// <param name="count">The number of messages.</param>
    /// <param name="bytes">The total size of their payloads.</param>
    public ReadOnlySpan<byte> Take(out int count, out int bytes)
    {
        var added = Interlocked.Exchange(ref _added, Consumed);
        count = messages + (ushort)(added >> 32);
        bytes = content + (ushort)(added >> 16);
        return frames.Array.AsSpan(frames.Offset, frames.Count + (ushort)added);
    }

    public void Release()
    {
        if (PushWriter.IsRented(frames))
            Buffers.Return(frames.Array!);
    }
}

/// <summary>
/// Writes the frames that one thread pushes. Short frames are stored contiguously in slabs that are never reused. They are
/// released on other threads, whose pools would otherwise collect the buffers of all threads.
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
