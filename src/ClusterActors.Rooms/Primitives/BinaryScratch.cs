using System.Text;

namespace ClusterActors.Rooms.Primitives;

/// <summary>A writer with a buffer that its thread uses again. Dispose of it once, on the thread that has rented it.</summary>
internal readonly ref struct BinaryScratch(BinaryWriter writer)
{
    private const int MaxKeptBytes = 32 * 1024;

    // A value can contain another one that is written meanwhile.
    [ThreadStatic]
    private static Stack<BinaryWriter>? _spare;

    public BinaryWriter Writer => writer;

    /// <summary>The bytes that were written. They are valid until the disposal.</summary>
    public ReadOnlySpan<byte> Written => Stream.GetBuffer().AsSpan(0, (int)Stream.Length);

    private MemoryStream Stream => (MemoryStream)writer.BaseStream;

    public static BinaryScratch Rent() => new((_spare ??= []).TryPop(out var spare) ? spare : new BinaryWriter(new MemoryStream(), Encoding.UTF8));

    public void Dispose()
    {
        Stream.SetLength(0);
        if (Stream.Capacity <= MaxKeptBytes)
            _spare!.Push(writer);
    }
}
