using System.Collections.Immutable;

namespace ClusterActors.Rooms.Records;

/// <summary>The part of a room's tables that is in its record (R22).</summary>
/// <remarks>
/// The tables form one log-structured merge tree. A change is saved in <see cref="Recent"/>, together with the state. A <em>flush</em> moves those
/// changes to a new run, and a <em>merge</em> replaces consecutive runs with one. Of the entries for one key, the newest counts.
/// A <em>purge</em> merges all runs, and so drops the rows that were replaced or removed.
/// </remarks>
internal sealed record TableLog
{
    /// <summary>The limit for the entries of one turn.</summary>
    public const int MaxTurnBytes = 512 * 1024;

    // Each save writes the recent changes again, and each flush takes several requests to the store.
    private const int FlushBytes = 8 * 1024;

    // A merge takes at least this many runs, and the newer ones together must be almost as many times larger than the oldest.
    private const int MergeWidth = 8;

    private const int MaxRuns = 100;

    // A purge writes all rows. It waits for 30 s, or for so long that it costs a room no more than 32 bytes per millisecond.
    private const long MinPurgeDelay = 30_000;
    private const long PurgeRate = 32;

    public static TableLog Empty { get; } = new();

    /// <summary>The tables that have rows, including those that this release lacks.</summary>
    public ImmutableSortedDictionary<string, TableSize> Sizes
    {
        get;
        init => (field, Bytes) = (value, value.Sum(table => table.Value.Bytes));
    } = ImmutableSortedDictionary.Create<string, TableSize>(StringComparer.Ordinal);

    /// <summary>The changes that are newer than all runs.</summary>
    public ImmutableSortedSet<StoredRow> Recent
    {
        get;
        init
        {
            (field, RecentBytes, RecentHidesSince) = (value, 0, 0);
            foreach (var change in value)
                (RecentBytes, RecentHidesSince) = (RecentBytes + change.Entry.Length + 1, Earlier(RecentHidesSince, change.HidesSince));
        }
    } = [];

    /// <summary>The runs, oldest first.</summary>
    public ImmutableArray<TableRun> Runs { get; init; } = [];

    /// <summary>The runs that this actor is writing. They are stored as garbage, which is what they are for the next actor.</summary>
    public ImmutableArray<RunDraft> Drafts { get; private init; } = [];

    /// <summary>The runs whose segments are yet to be removed.</summary>
    public ImmutableArray<TableRun> Garbage { get; init; } = [];

    /// <summary>Counts the turns that have changed rows. It is not stored.</summary>
    public long Revision { get; private init; }

    /// <summary>The size of all tables.</summary>
    public long Bytes { get; private init; }

    public int RecentBytes { get; private init; }

    /// <summary>The earliest <see cref="StoredRow.HidesSince"/> of the recent changes.</summary>
    public long RecentHidesSince { get; private init; }

    public bool HasRows => !Sizes.IsEmpty;

    /// <summary>Whether there are segments to write or to remove.</summary>
    public bool HasChores => !Drafts.IsEmpty || !Garbage.IsEmpty;

    /// <summary>Whether anything would be lost or left behind if the record expired.</summary>
    public bool IsInUse => HasRows || HasChores;

    /// <summary>Whether the room has work to do even if nothing calls it.</summary>
    public bool NeedsWake => HasChores || HidesSince != 0;

    /// <summary>Whether so much waits to be written, merged or removed that the room must not add more.</summary>
    public bool IsLagging => RecentBytes > 4 * FlushBytes || Garbage.Length > MaxRuns || (Runs.Length > MaxRuns && !Drafts.IsEmpty);

    private long HidesSince => Earlier(RecentHidesSince, HidesSinceOf(Runs));

    private long PurgeDelay => Math.Max(MinPurgeDelay, Bytes / PurgeRate);

    /// <summary>Returns when the room must be woken for its tables; <see cref="long.MaxValue"/> for never.</summary>
    public long NextWake(long now)
    {
        var purge = HidesSince is not 0 and var since ? since + PurgeDelay : long.MaxValue;
        return Math.Min(purge > now ? purge : now + RoomRecord.OneWayRetryDelay, HasChores ? now + RoomRecord.SubscriberCheckDelay : long.MaxValue);
    }

    /// <summary>Adds the changes of a turn.</summary>
    /// <param name="changes">The changes in their order. One that replaces or removes a row has a <see cref="StoredRow.HidesSince"/>.</param>
    /// <param name="sizes">The sizes of their tables afterwards.</param>
    public TableLog WithChanged(IEnumerable<StoredRow> changes, IEnumerable<KeyValuePair<string, TableSize>> sizes)
    {
        var recent = Recent.ToBuilder();
        var hasRuns = !Runs.IsEmpty || !Drafts.IsEmpty;
        foreach (var change in changes)
        {
            var since = change.HidesSince;
            StoredRow[] replaced = change.ClearsTable ? [.. recent.Where(row => row.Table == change.Table)]
                : recent.TryGetValue(change, out var old) ? [old]
                : [];
            foreach (var row in replaced)
            {
                recent.Remove(row);
                since = Earlier(since, row.HidesSince);
            }

            if (hasRuns || !change.IsRemoval)
                recent.Add(change.Hiding(hasRuns ? since : 0));
        }

        var changed = this with
        {
            Recent = recent.ToImmutable(),
            Sizes = sizes.Aggregate(Sizes, (all, table) => table.Value.Rows == 0 ? all.Remove(table.Key) : all.SetItem(table.Key, table.Value)),
            Revision = Revision + 1,
        };
        return changed.HasRows ? changed : changed.Deleted();
    }

    public TableLog Deleted() => Empty with { Garbage = [.. Garbage, .. Runs, .. Drafts.Select(draft => new TableRun(draft.Id))], Revision = Revision };

    /// <summary>Adds the flush and the merge that are due. It returns the same object if none is.</summary>
    public TableLog Planned(long now)
    {
        if (!HasRows)
            return this;
        var drafts = Drafts;
        if ((RecentBytes >= FlushBytes || IsPurgeDue(RecentHidesSince, now)) && !Drafts.Any(draft => draft.IsFlush))
            drafts = drafts.Add(new(NewId(), Recent, [], IsOldest: Runs.IsEmpty));
        if (FirstToMerge(now) is { } first)
            drafts = drafts.Add(new(NewId(), [], Runs[first..], IsOldest: first == 0));
        return drafts == Drafts ? this : this with { Drafts = drafts };
    }

    /// <summary>Replaces the changes or the inputs of a draft with its run, unless the draft has become garbage.</summary>
    public TableLog WithWritten(RunDraft draft, int segments, long bytes)
    {
        if (!Drafts.Contains(draft))
            return this;
        var since = draft.IsOldest ? 0 : draft.Changes.Aggregate(HidesSinceOf(draft.Inputs), (first, change) => Earlier(first, change.HidesSince));
        var index = draft.IsFlush ? Runs.Length : Runs.Select(run => run.Id).ToList().IndexOf(draft.Inputs[0].Id);
        var others = Runs.RemoveRange(index, draft.Inputs.Length);
        return this with
        {
            Recent = Recent.Except(draft.Changes.Where(change => Recent.TryGetValue(change, out var present) && present.Entry.Equals(change.Entry))),
            Runs = segments == 0 ? others : others.Insert(index, new(draft.Id, segments, bytes, since)),
            Drafts = Drafts.Remove(draft),
            Garbage = Garbage.AddRange(draft.Inputs),
        };
    }

    /// <summary>Turns a draft that has failed into garbage.</summary>
    public TableLog WithAbandoned(RunDraft draft) =>
        Drafts.Contains(draft) ? this with { Drafts = Drafts.Remove(draft), Garbage = Garbage.Add(new(draft.Id)) } : this;

    public TableLog WithRemoved(IEnumerable<TableRun> garbage) => this with { Garbage = Garbage.RemoveRange(garbage) };

    /// <summary>Takes back the times that a clock which was ahead has set. It returns the same object if the next purge is not late for that.</summary>
    public TableLog NoLaterThan(long now, long tolerance) => HidesSince <= now + tolerance ? this : this with
    {
        Recent = [.. Recent.Select(change => change.Hiding(Math.Min(change.HidesSince, now)))],
        Runs = [.. Runs.Select(run => run with { HidesSince = Math.Min(run.HidesSince, now) })],
    };

    private static string NewId() => Random.Shared.GetHexString(16, lowercase: true);

    private static long Earlier(long first, long second) => first == 0 || second == 0 ? first + second : Math.Min(first, second);

    private static long HidesSinceOf(ImmutableArray<TableRun> runs) => runs.Aggregate(0L, (first, run) => Earlier(first, run.HidesSince));

    private bool IsPurgeDue(long hidesSince, long now) => hidesSince != 0 && hidesSince + PurgeDelay <= now;

    /// <summary>Returns the oldest of the runs to merge now. Those are always the newest runs, and no other merge has any of them.</summary>
    private int? FirstToMerge(long now)
    {
        var lastBusy = Drafts.LastOrDefault(draft => !draft.IsFlush)?.Inputs[^1].Id;
        var (newer, chosen, index) = (0L, (int?)null, Runs.Length - 1);
        for (; index >= 0 && Runs[index].Id != lastBusy; newer += Runs[index--].Bytes)
        {
            if (Runs.Length - index >= MergeWidth && newer >= (MergeWidth - 2) * Runs[index].Bytes)
                chosen = index;
        }

        var needsPurge = IsPurgeDue(HidesSinceOf(Runs), now) || (Runs.Length > 1 && Runs.Sum(run => run.Bytes) > 2 * Math.Max(Bytes, MergeWidth * FlushBytes));
        if (!needsPurge || Drafts.Any(draft => draft is { IsOldest: true, IsFlush: false }))
            return chosen;

        // A purge waits for the other merges, and lets no further one begin.
        return lastBusy is null ? 0 : null;
    }
}
