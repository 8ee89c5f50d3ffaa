using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Projections;

/// <summary>The entries of one projection in the alarm index: its markers and its canary.</summary>
internal sealed class ProjectionIndex(ProjectionClass projection)
{
    /// <summary>Its <see cref="IndexEntry.Canary"/>.</summary>
    public AlarmEntry Canary { get; } = new IndexEntry.Canary(projection.Name, projection.Hash).Stored;

    /// <summary>Returns when a marker was created, in Unix milliseconds.</summary>
    public static long TimeOf(AlarmEntry marker) => ((IndexEntry.ProjectionMarker)IndexEntry.Of(marker)).CreatedAt;

    public AlarmEntry NewMarker(string id, long now) =>
        AlarmIndex.EntryOf(new RoomKey(projection.RoomType, id), IndexEntry.ProjectionMarker.For(projection.Hash, now).NewPosition());

    /// <summary>Lists the markers that were created between two times in Unix milliseconds.</summary>
    public IAsyncEnumerable<AlarmEntry> ListMarkersAsync(IRoomStore store, long from, long until, TimeSpan timeout, RoomClock clock) =>
        MarkerListing.ListAsync(store, RangeOf(from, until), after: null, mayLag: true, timeout, clock)
            .Where(marker => marker.Room.Type == projection.RoomType);

    // Without an upper limit, no store answers from a cache.
    public async Task<bool> HasCanaryAsync(IRoomStore store, CancellationToken cancellation) =>
        await store.ListAlarmsAsync(Canary.Shard, (Canary.Due, Canary.Token - 1), long.MaxValue, limit: 1, cancellation).ConfigureAwait(false)
            is [var first] && first == Canary;

    private IndexRange RangeOf(long from, long until) => IndexEntry.ProjectionMarker.Between(projection.Hash, from, until);
}
