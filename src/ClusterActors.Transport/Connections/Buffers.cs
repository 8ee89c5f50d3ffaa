using System.Buffers;
using System.Numerics;

namespace ClusterActors.Transport.Connections;

/// <summary>
/// Memory for what waits to be sent or to be complete. Small pieces come from the pool of the whole process; it would keep large ones by the hundred after a
/// burst, so of these only a few are kept. Of the largest, such as views of a large fleet once a second, two are kept until memory is cleaned up: to make each anew
/// would have it cleaned up once a second.
/// </summary>
internal static class Buffers
{
    private const int LargestSmall = 128 * 1024;
    private const int LargestKept = 4 * 1024 * 1024;
    private const int KeptOfEachSize = 8;

    // Sizes of 1, 2, 4 and 8 KiB, and so many bytes of each.
    private const int SmallestNearLog2 = 10;
    private const int NearSizes = 4;
    private const int NearBytes = 256 * 1024;

    private static readonly ArrayPool<byte> Large = ArrayPool<byte>.Create(LargestKept, KeptOfEachSize);

    private static readonly WeakReference<byte[]>?[] Largest = new WeakReference<byte[]>?[2];

    [ThreadStatic]
    private static Stack<byte[]>[]? _near;

    /// <summary>
    /// Has the calling thread keep short buffers for itself. A loop needs one for each connection of a round; the pool of the process keeps a single one for a
    /// thread, and the others behind a lock.
    /// </summary>
    public static void KeepOnThisThread() => _near = [.. Enumerable.Range(0, NearSizes).Select(_ => new Stack<byte[]>())];

    /// <summary>An array of at least that length, with anything in it.</summary>
    public static byte[] Rent(int length)
    {
        if (NearOf(length) is { } near && near.TryPop(out var buffer))
            return buffer;
        return length > LargestKept ? RentLargest(length) : PoolOf(length).Rent(length);
    }

    /// <summary>Gives back what <see cref="Rent"/> gave.</summary>
    public static void Return(byte[] buffer)
    {
        if (NearOf(buffer.Length) is { } near && near.Count * buffer.Length < NearBytes)
        {
            near.Push(buffer);
            return;
        }

        if (buffer.Length <= LargestKept)
        {
            PoolOf(buffer.Length).Return(buffer);
            return;
        }

        var kept = new WeakReference<byte[]>(buffer);
        for (var i = 0; i < Largest.Length; i++)
        {
            if (Interlocked.CompareExchange(ref Largest[i], kept, null) is null)
                return;
        }

        Volatile.Write(ref Largest[0], kept);
    }

    private static byte[] RentLargest(int length)
    {
        // A longer one would count for more than what is in it.
        var size = (int)Math.Min(BitOperations.RoundUpToPowerOf2((uint)length), (uint)Array.MaxLength);
        for (var i = 0; i < Largest.Length; i++)
        {
            if (Interlocked.Exchange(ref Largest[i], null) is { } kept && kept.TryGetTarget(out var buffer) && buffer.Length == size)
                return buffer;
        }

        return GC.AllocateUninitializedArray<byte>(size);
    }

    private static Stack<byte[]>? NearOf(int length) =>
        BitOperations.Log2((uint)length - 1) + 1 - SmallestNearLog2 is >= 0 and < NearSizes and var size ? _near?[size] : null;

    private static ArrayPool<byte> PoolOf(int length) => length > LargestSmall ? Large : ArrayPool<byte>.Shared;
}
