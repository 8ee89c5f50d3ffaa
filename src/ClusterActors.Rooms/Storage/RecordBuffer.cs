using System.Buffers;

namespace ClusterActors.Rooms.Storage;

/// <summary>Pooled memory for the JSON of one record. Dispose of it only if nothing can still read it, and otherwise leave it to the GC.</summary>
internal sealed class RecordBuffer : IBufferWriter<byte>, IDisposable
{
    private const int MinBytes = 4096;

    private byte[] _bytes = [];
    private int _length;

    public ReadOnlyMemory<byte> Written => _bytes.AsMemory(0, _length);

    public void Advance(int count) => _length += count;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        var needed = _length + Math.Max(sizeHint, 1);
        if (needed > _bytes.Length)
        {
            var larger = ArrayPool<byte>.Shared.Rent(Math.Max(needed, MinBytes));
            Written.CopyTo(larger);
            Replace(larger);
        }

        return _bytes.AsMemory(_length);
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public void Dispose()
    {
        Replace([]);
        _length = 0;
    }

    private void Replace(byte[] bytes)
    {
        if (_bytes.Length > 0)
            ArrayPool<byte>.Shared.Return(_bytes);
        _bytes = bytes;
    }
}
