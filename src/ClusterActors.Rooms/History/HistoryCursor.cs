using System.Collections.Immutable;
using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.History;

/// <summary>Finds the entries of a history in its log and its segments. It repeats no failed read.</summary>
internal sealed class HistoryCursor(SegmentStore segments, RoomKey room)
{
    private sealed record Boundary(string Id, long Number);

    // Where the next segment begins, which saves going through its block again.
    private Boundary _boundary = new("", 0);

    /// <summary>Reads from an entry to the end of its segment. It returns nothing if the segment is gone.</summary>
    public async Task<IReadOnlyList<HistoryItem>> ReadFromAsync(HistoryLog log, long number)
    {
        if (number > log.Archived)
            return RecentFrom(log, number);
        var known = _boundary is var (id, boundary) && id == log.Id && boundary <= number ? boundary : 0;
        for (var start = Math.Max(log.ChainOf(number), known); start <= number;)
        {
            // After a segment that is lost, any number may begin the next one.
            var items = await segments.ReadAsync(room, log, start).ConfigureAwait(false);
            var next = start + Math.Max(items.Count, 1);
            _boundary = new(log.Id, next);
            if (number < start + items.Count)
                return [.. items.Skip((int)(number - start)).Select((item, offset) => log.Edits?.Current(number + offset, item) ?? item)];
            start = next;
        }

        return [];
    }

    /// <summary>Returns the entries from one that is in the log.</summary>
    public ImmutableList<HistoryItem> RecentFrom(HistoryLog log, long number)
    {
        _boundary = new(log.Id, log.Archived + 1);
        return log.Recent.GetRange((int)(number - log.Archived - 1), (int)(log.Last - number + 1));
    }
}
