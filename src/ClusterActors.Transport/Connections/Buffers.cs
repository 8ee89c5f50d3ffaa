using System.Buffers;
using System.Numerics;

namespace ClusterActors.Transport.Connections;

/// <summary>
/// Buffers for pending output and incomplete input. Small ones come from the shared pool. That pool would retain hundreds of
/// large ones after a burst, so these use a small separate pool. Two of the largest are cached until the next GC: allocating
/// one every second, for the view of a large fleet, would trigger a GC every second.
/// </summary>
internal static class Buffers
{
    private const int LargestSmall = 128 * 1024;
    private const int LargestKept = 4 * 1024 * 1024;
    private const int KeptOfEachSize = 8;

    // The thread-local cache holds buffers of 1, 2, 4 and 8 KiB, up to NearBytes per size.
    private const int SmallestNearLog2 = 10;
    private const int NearSizes = 4;
    private const int NearBytes = 256 * 1024;

    private static readonly ArrayPool<byte> Large = ArrayPool<byte>.Create(LargestKept, KeptOfEachSize);

    private static readonly WeakReference<byte[]>?[] Largest = new WeakReference<byte[]>?[2];

    [ThreadStatic]
    private static Stack<byte[]>[]? _near;

    /// <summary>
    /// Enables a cache of small buffers for the calling thread. A loop needs one buffer per connection in a round, but the
    /// shared pool caches only one per thread and takes a lock for the rest.
    /// </summary>
    public static void KeepOnThisThread() => _near = [.. Enumerable.Range(0, NearSizes).Select(_ => new Stack<byte[]>())];

    /// <summary>Rents an uninitialized array of at least the given length.</summary>
    public static byte[] Rent(int length)
    {
        if (NearOf(length) is { } near && near.TryPop(out var buffer))
            return buffer;
        return length > LargestKept ? RentLargest(length) : PoolOf(length).Rent(length);
    }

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
        // Reuse only an exact size. A longer buffer would overstate the memory in use.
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
