using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.History;

/// <summary>What the <see cref="HistoryArchivist"/> does next. It acts only on changes that are durable.</summary>
/// <param name="Log">The log when the step begins.</param>
/// <param name="Durable">The number of its newest durable entry.</param>
internal sealed record ArchiveStep(HistoryLog Log, long Durable)
{
    public const int MaxBlocks = 16;

    private const int MaxWrites = 64;

    /// <summary>The segments to write.</summary>
    public required HistorySegment[] Segments { get; init; }

    /// <summary>The blocks to remove.</summary>
    public required HistoryRange[] Garbage { get; init; }

    /// <summary>The edits to make in segments, by the numbers of their entries in ascending order.</summary>
    public required KeyValuePair<long, HistoryItem>[] Edits { get; init; }

    /// <summary>Whether to look for entries that are too old.</summary>
    public required bool Trims { get; init; }

    public required bool BeginsPurge { get; init; }

    /// <summary>Whether to write the segment at <see cref="HistoryLog.NextOrigin"/>.</summary>
    public required bool EndsPurge { get; init; }

    public bool HasWork => Segments.Length > 0 || Garbage.Length > 0 || Edits.Length > 0 || Trims || BeginsPurge || EndsPurge;

    /// <param name="log">The log, whether or not it is written yet.</param>
    /// <param name="committed">The log of the last write.</param>
    /// <param name="now">The current time.</param>
    public static ArchiveStep Next(HistoryLog log, HistoryLog committed, long now)
    {
        var saved = log.Id == committed.Id ? committed : HistoryLog.Empty;

        // A trim can move the start of the first segment. If that trim were lost, the next actor would not find the segment.
        var segments = log.Origin > Math.Max(saved.Origin, log.Archived) ? [] : log.SegmentsToWrite();
        return new(log, saved.Last)
        {
            Segments = [.. segments.TakeWhile(segment => segment.Last <= saved.Last && segment.Revision <= saved.Revision).Take(MaxWrites)],
            Garbage =
            [
                .. log.Garbage.Where(range => committed.Garbage.Exists(each => (each.Id, each.To) == (range.Id, range.To)))
                    .SelectMany(range => range.Blocks())
                    .Take(MaxBlocks),
            ],
            Edits = log.Edits is { Pending: { IsEmpty: false } pending }
                ? [.. pending.Where(edit => edit.Value.Revision <= saved.Revision)
                    .GroupBy(edit => HistoryLog.BlockOf(edit.Key))
                    .Take(MaxBlocks)
                    .SelectMany(block => block)]
                : [],
            Trims = log.Ages && log.First <= saved.Last && log.TrimAt <= now,
            BeginsPurge = log.IsPurgeDue(now),
            EndsPurge = log.NextOrigin != 0 && log.NextOrigin == saved.NextOrigin,
        };
    }

    /// <summary>Notes in the current log what the step has written and removed. Turns may have changed that log meanwhile.</summary>
    public HistoryLog Complete(HistoryLog log)
    {
        log = Segments.Aggregate(log, (all, segment) => all.WithWritten(segment));
        log = Garbage.Aggregate(log, (all, block) => all.WithRemoved(block));
        if (Edits.Length > 0)
            log = log with { Edits = log.Edits?.WithApplied(Edits) };
        return EndsPurge ? log.WithPurgeEnded(Log.Id, Log.NextOrigin) : log;
    }
}
