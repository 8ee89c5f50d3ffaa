using System.Buffers;
using System.Runtime.CompilerServices;

namespace ClusterActors.Transport.Connections;

/// <summary>Pending output. Holds pooled memory only while it is non-empty, so an idle connection holds none.</summary>
internal sealed class OutputBuffer : IBufferWriter<byte>, IDisposable
{
    private const int MinRentBytes = 1024;
    private const int MaxInitialRentBytes = 64 * 1024;

    private byte[]? _buffer;
    private int _start;
    private int _end;
    private int _firstRent = MinRentBytes;
    private bool _isBorrowed;

    /// <summary>The number of pending bytes.</summary>
    public int Length => _end - _start;

    /// <summary>The pending bytes; valid until the next change.</summary>
    public ReadOnlySpan<byte> Pending => _buffer.AsSpan(_start, Length);

    /// <inheritdoc cref="Pending"/>
    internal ReadOnlyMemory<byte> PendingMemory => _buffer.AsMemory(_start, Length);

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

    /// <summary>Removes the first <paramref name="count"/> bytes after they have been sent.</summary>
    public void Consume(int count)
    {
        _start += count;
        if (_start == _end)
            Dispose();
    }

    /// <summary>Clears the buffer and returns its memory to the pool. The buffer remains usable.</summary>
    public void Dispose()
    {
        if (_buffer is not null && !_isBorrowed)
        {
            // The next output probably has a similar size. Renting that size first avoids growing.
            _firstRent = Math.Clamp(_end, MinRentBytes, MaxInitialRentBytes);
            Buffers.Return(_buffer);
        }

        _buffer = null;
        _isBorrowed = false;
        _start = _end = 0;
    }

    /// <summary>Points an empty buffer at shared, immutable bytes. They are copied on the next write.</summary>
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
            EnsureCapacity(wanted);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void EnsureCapacity(int wanted)
    {
        if (_buffer is null)
        {
            _buffer = Buffers.Rent(Math.Max(wanted, _firstRent));
            return;
        }

        var target = _buffer;
        if (_isBorrowed || _buffer.Length - Length < wanted || _start < _buffer.Length / 2)
            target = Buffers.Rent(Math.Max(Length + wanted, Math.Max(MinRentBytes, _buffer.Length * 2)));
        Pending.CopyTo(target);
        if (target != _buffer && !_isBorrowed)
            Buffers.Return(_buffer);
        _isBorrowed = false;
        _end -= _start;
        _start = 0;
        _buffer = target;
    }
}
