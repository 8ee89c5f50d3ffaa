using ClusterActors.Rooms.History;
using ClusterActors.Rooms.Watching;

namespace ClusterActors.Rooms.Features;

/// <summary>Reads a page of a room's history within the memory that the guard grants.</summary>
/// <remarks>
/// Only the read finds out how large its entries are. If it cannot get more memory at once, it drops what it has, and waits for twice as much.
/// Reads that kept their entries while they wait could fill the memory without any of them ending.
/// </remarks>
internal static class HistoryPages
{
    // An entry is in memory as its JSON and as its value, whose strings have two bytes for each character.
    private const int CopiesOfEntry = 3;

    /// <inheritdoc cref="IRoomRef.ReadHistoryAsync"/>
    public static async Task<IReadOnlyList<HistoryEntry<T>>> ReadAsync<T>(
        RoomFeatures features, RoomKey room, CheckedReader? user, long? before, int limit, bool isUrgent, CancellationToken cancellation)
    {
        for (var needed = 0L; ; needed *= 2)
        {
            using var admission = await features.Feeds.AdmitAsync(room, new MemoryNeed(needed, isUrgent), cancellation).ConfigureAwait(false);
            var reader = new HistoryReader(features.Context, features.Segments, room, user);
            if (await reader.TryReadAsync<T>(before, limit, TryHold, cancellation).ConfigureAwait(false) is { } page)
                return page;

            bool TryHold(long storedBytes) => admission?.TryHold(needed = storedBytes * CopiesOfEntry) ?? true;
        }
    }
}
