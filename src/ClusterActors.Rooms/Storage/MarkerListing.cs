using System.Runtime.CompilerServices;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Storage;

/// <summary>Reads the markers of the alarm index.</summary>
internal static class MarkerListing
{
    private const int PageSize = 256;

    /// <summary>Lists the markers of a range, shard by shard.</summary>
    /// <param name="store">The store.</param>
    /// <param name="range">The markers to list.</param>
    /// <param name="after">Continues after this marker; <see langword="null"/> to start with the first.</param>
    /// <param name="mayLag">Whether the store may answer from a cache that lacks the markers of the last second. This suits periodic passes.</param>
    /// <param name="timeout">The limit for each read.</param>
    /// <param name="clock">Measures that limit.</param>
    /// <remarks>
    /// Give the cancellation token to the enumerator. An iterator that also has a token of its own links the two, and never disposes of that
    /// link if it is enumerated on another thread than the one that has created it.
    /// </remarks>
    public static IAsyncEnumerable<AlarmEntry> ListAsync(
        IRoomStore store, IndexRange range, AlarmEntry? after, bool mayLag, TimeSpan timeout, RoomClock clock) =>
        ReadAsync(store, range, after, mayLag, timeout, clock, CancellationToken.None);

    private static async IAsyncEnumerable<AlarmEntry> ReadAsync(
        IRoomStore store,
        IndexRange range,
        AlarmEntry? after,
        bool mayLag,
        TimeSpan timeout,
        RoomClock clock,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        // Without an upper limit, no store answers from a cache.
        var until = mayLag ? range.Until : long.MaxValue;
        for (var shard = after?.Shard ?? 0; shard < AlarmIndex.Shards; shard++)
        {
            // No token is 0, so the first position comes before all markers of the range.
            var position = after is { } last && last.Shard == shard && last.Due >= range.From ? (last.Due, last.Token) : (range.From, 0L);
            for (var isComplete = false; !isComplete;)
            {
                using var limit = clock.NewTimeout(timeout, cancellation);
                var page = await store.ListAlarmsAsync(shard, position, until, PageSize, limit.Token).ConfigureAwait(false);
                isComplete = page.Count < PageSize || page[^1].Due > range.Until;
                foreach (var marker in page.TakeWhile(entry => entry.Due <= range.Until))
                {
                    position = (marker.Due, marker.Token);
                    yield return marker;
                }
            }
        }
    }
}
