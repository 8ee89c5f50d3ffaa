using System.Runtime.CompilerServices;
using ClusterActors.Rooms;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>Reads a part of a room's history for a page.</summary>
internal static class OlderEntries
{
    // A page that does not read its stream holds only this many entries in memory.
    private const int BatchSize = 100;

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
