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
    private const int MaxSharedPoolLength = 128 * 1024;
    private const int MaxPooledLength = 4 * 1024 * 1024;
    private const int MaxCachedPerSize = 8;

    // The thread-local cache holds buffers of 1, 2, 4 and 8 KiB, up to NearBytes per size.
    private const int MinThreadCacheLog2 = 10;
    private const int ThreadCacheSizes = 4;
    private const int ThreadCacheBytes = 256 * 1024;

    private static readonly ArrayPool<byte> Large = ArrayPool<byte>.Create(MaxPooledLength, MaxCachedPerSize);

    private static readonly WeakReference<byte[]>?[] Largest = new WeakReference<byte[]>?[2];

    [ThreadStatic]
    private static Stack<byte[]>[]? _threadCache;

    /// <summary>
    /// Enables a cache of small buffers for the calling thread. A loop needs one buffer per connection in a round, but the
    /// shared pool caches only one per thread and takes a lock for the rest.
    /// </summary>
    public static void EnableThreadCache() => _threadCache = [.. Enumerable.Range(0, ThreadCacheSizes).Select(_ => new Stack<byte[]>())];

    /// <summary>Rents an uninitialized array of at least the given length.</summary>
    public static byte[] Rent(int length)
    {
        if (ThreadCacheFor(length) is { } cache && cache.TryPop(out var buffer))
            return buffer;
        return length > MaxPooledLength ? RentLargest(length) : PoolOf(length).Rent(length);
    }

    public static void Return(byte[] buffer)
    {
        if (ThreadCacheFor(buffer.Length) is { } cache && cache.Count * buffer.Length < ThreadCacheBytes)
        {
            cache.Push(buffer);
            return;
        }

        if (buffer.Length <= MaxPooledLength)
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

    private static Stack<byte[]>? ThreadCacheFor(int length) =>
        BitOperations.Log2((uint)length - 1) + 1 - MinThreadCacheLog2 is >= 0 and < ThreadCacheSizes and var size ? _threadCache?[size] : null;

    private static ArrayPool<byte> PoolOf(int length) => length > MaxSharedPoolLength ? Large : ArrayPool<byte>.Shared;
}
