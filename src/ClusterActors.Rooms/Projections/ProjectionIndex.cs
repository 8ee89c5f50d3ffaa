using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Projections;

/// <summary>The entries of one projection in the alarm index. Their layout is part of the stored format.</summary>
/// <remarks>
/// A <em>marker</em> says that a room may have a change that is not delivered. It is never due: its time lies after those of <see cref="WorkMarker"/>,
/// and encodes 11 bits of the projection's hash and the Unix second of its creation. No record names it.
/// </remarks>
internal sealed class ProjectionIndex(ProjectionClass projection)
{
    private const long FirstRange = 0xF800_0000_0000;
    private const long RangeMask = 0x7FF;

    private readonly long _range = FirstRange + (((projection.Hash >> 8) & RangeMask) << 32);

    /// <summary>
    /// An entry that is always due, and that only the scanners of workers with this projection leave alone. If it is missing, a worker
    /// without the projection has run since it was added, and may have changed rooms.
    /// </summary>
    public AlarmEntry Witness { get; } = AlarmIndex.EntryOf(new RoomKey("fleet.projection", projection.Name), new IndexPosition(Due: 1, projection.Hash));

    /// <summary>Returns when a marker was created, in Unix milliseconds.</summary>
    public static long TimeOf(AlarmEntry marker) => (marker.Due & uint.MaxValue) * 1000;

    public AlarmEntry NewMarker(string id, long now) =>
        AlarmIndex.EntryOf(new RoomKey(projection.RoomType, id), new IndexPosition(DueOf(now), Random.Shared.NextInt64(1, long.MaxValue)));

    /// <summary>Lists the markers that were created between two times in Unix milliseconds.</summary>
    public IAsyncEnumerable<AlarmEntry> ListMarkersAsync(
        IRoomStore store, long from, long until, TimeSpan timeout, RoomClock clock, CancellationToken cancellation) =>
        WorkMarker.ListAsync(store, (DueOf(from), DueOf(until)), after: null, mayLag: true, timeout, clock, cancellation)
            .Where(marker => marker.Room.Type == projection.RoomType);

    // Without an upper limit, no store answers from a cache.
    public async Task<bool> HasWitnessAsync(IRoomStore store, CancellationToken cancellation) =>
        await store.ListAlarmsAsync(Witness.Shard, (Witness.Due, Witness.Token - 1), long.MaxValue, limit: 1, cancellation).ConfigureAwait(false)
            is [var first] && first == Witness;

    private long DueOf(long time) => _range + Math.Clamp(time / 1000, 0, uint.MaxValue);
}
