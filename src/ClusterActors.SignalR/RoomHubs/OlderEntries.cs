using System.Runtime.CompilerServices;
using System.Threading.RateLimiting;
using ClusterActors.Rooms;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>Reads a part of a room's history for a page.</summary>
internal static class OlderEntries
{
    // A page that does not read its stream holds only this many entries in memory.
    private const int BatchSize = 100;

    /// <summary>Creates the limit on the entries that all reads of one connection hold. Its limit on streams bounds those that wait.</summary>
    public static ConcurrencyLimiter NewLimit() => new(new() { PermitLimit = 4 * BatchSize, QueueLimit = int.MaxValue });

    /// <summary>Begins a read when its connection has room for a batch, so that a page which stops reading cannot fill the memory.</summary>
    public static async IAsyncEnumerable<T> InTurnAsync<T>(
        IAsyncEnumerable<T> read, int limit, ConcurrencyLimiter ofConnection, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var turn = await ofConnection.AcquireAsync(Math.Min(limit, BatchSize), cancellation).ConfigureAwait(false);
        await foreach (var entry in read.WithCancellation(cancellation).ConfigureAwait(false))
            yield return entry;
    }

    /// <summary>Gives the entries before a number, newest first. Fewer than the limit mean that the history has no older ones.</summary>
    public static async IAsyncEnumerable<HistoryChange<TEntry>> ReadAsync<TEntry>(
        IRoomRef room, long? before, int limit, [EnumeratorCancellation] CancellationToken cancellation)
    {
        for (var missing = limit; missing > 0; missing -= BatchSize)
        {
            var entries = await ReadBatchAsync<TEntry>(room, before, Math.Min(missing, BatchSize), cancellation).ConfigureAwait(false);
            foreach (var entry in entries)
                yield return new(entry.Number, HistoryChangeKind.Appended, entry.Value) { Hide = entry.Hide };
            if (entries.Count < BatchSize)
                yield break;
            before = entries[^1].Number;
        }
    }

    private static async Task<IReadOnlyList<HistoryEntry<TEntry>>> ReadBatchAsync<TEntry>(
        IRoomRef room, long? before, int limit, CancellationToken cancellation)
    {
        try
        {
            return await room.ReadHistoryAsync<TEntry>(before, limit, cancellation).ConfigureAwait(false);
        }
        catch (RoomException refusal) when (refusal is { Code: "trimmed", IsDenial: false })
        {
            return [];
        }
    }
}
