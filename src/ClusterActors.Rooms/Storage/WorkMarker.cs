using System.Runtime.CompilerServices;
using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Storage;

/// <summary>How much work waits for an operator.</summary>
internal readonly record struct SetAsideCounts(int Jobs, int Calls, int Alarms)
{
    public static SetAsideCounts operator +(SetAsideCounts left, SetAsideCounts right) =>
        new(left.Jobs + right.Jobs, left.Calls + right.Calls, left.Alarms + right.Alarms);
}

/// <summary>An entry of the alarm index that is never due. It marks a room that has jobs or set-aside work, so that these are found without a scan.</summary>
/// <remarks>
/// The times after the year 9999 hold three ranges: rooms with only set-aside work, those with both, and those with only active jobs.
/// Within its range, a marker's time encodes its <see cref="SetAsideCounts"/>. This layout is part of the stored format.
/// Like any entry, a marker is added before the record that names it is written, and removed after the record that no longer does.
/// </remarks>
internal static class WorkMarker
{
    private const long RangeSize = 1L << 28;
    private const long OnlySetAside = 0xF000_0000_0000;
    private const long Both = OnlySetAside + RangeSize;
    private const long OnlyActive = Both + RangeSize;
    private const int MaxCalls = 0xFFF;
    private const int MaxOthers = 0xFF;
    private const int PageSize = 256;

    public static (long From, long Until) All => (OnlySetAside, OnlyActive);

    public static (long From, long Until) WithSetAside => (OnlySetAside, OnlyActive - 1);

    public static (long From, long Until) WithActiveJobs => (Both, OnlyActive);

    public static (long From, long Until) WithoutActiveJobs => (OnlySetAside, Both - 1);

    public static bool Is(AlarmEntry entry) => entry.Due >= OnlySetAside;

    /// <summary>Returns the time of the marker that a record needs; <see langword="null"/> if it needs none.</summary>
    public static long? DueOf(RoomRecord record)
    {
        var jobs = record.Jobs.IsEmpty ? 0 : record.Jobs.Count(job => job.Value.IsGivenUp);
        var calls = record.Relations.Outgoing.IsEmpty ? 0 : record.Relations.Outgoing.Count(call => call.IsSetAside);
        var alarms = record.Alarms.IsEmpty ? 0 : record.Alarms.Count(alarm => alarm.Value.IsSetAside);
        var counts = (Math.Min(jobs, MaxOthers) << 20) | (Math.Min(alarms, MaxOthers) << 12) | Math.Min(calls, MaxCalls);
        return record.HasActiveJobs ? (counts == 0 ? OnlyActive : Both + counts)
            : counts == 0 ? null
            : OnlySetAside + counts;
    }

    public static SetAsideCounts CountsOf(AlarmEntry marker)
    {
        var counts = (int)(marker.Due % RangeSize);
        return new(counts >> 20, counts & MaxCalls, (counts >> 12) & MaxOthers);
    }

    /// <summary>Lists the markers of a range, shard by shard.</summary>
    /// <param name="store">The store.</param>
    /// <param name="range">One of the ranges of this class.</param>
    /// <param name="after">Continues after this marker; <see langword="null"/> to start with the first.</param>
    /// <param name="mayLag">Whether the store may answer from a cache that lacks the markers of the last second. This suits periodic passes.</param>
    /// <param name="timeout">The limit for each read.</param>
    /// <param name="clock">Measures that limit.</param>
    /// <param name="cancellation">Ends the enumeration.</param>
    public static async IAsyncEnumerable<AlarmEntry> ListAsync(
        IRoomStore store,
        (long From, long Until) range,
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
