using System.Collections.Immutable;

namespace ClusterActors.Rooms.Records;

/// <summary>Sorted rows and removals, in segments that are numbered from 0. A run never changes.</summary>
/// <param name="Id">Part of the keys of its segments. It is random, and only one attempt of one actor writes under it.</param>
/// <param name="Segments">The number of its segments. It is 0 for garbage that was never completed, which can have any number.</param>
/// <param name="Bytes">The size of its entries.</param>
/// <param name="HidesSince">The earliest <see cref="StoredRow.HidesSince"/> of the changes that it has; 0 if it hides no row.</param>
internal sealed record TableRun(string Id, int Segments = 0, long Bytes = 0, long HidesSince = 0);

/// <summary>A run that is being written. It flushes recent changes, or merges consecutive runs.</summary>
/// <param name="Id">The id of the run.</param>
/// <param name="Changes">The changes to flush.</param>
/// <param name="Inputs">The runs to merge, oldest first.</param>
/// <param name="IsOldest">Whether no run is older, so that it needs no removals.</param>
internal sealed record RunDraft(string Id, ImmutableSortedSet<StoredRow> Changes, ImmutableArray<TableRun> Inputs, bool IsOldest)
{
    public bool IsFlush => Inputs.IsEmpty;
}

/// <summary>How many rows a table has, and the sum of their <see cref="StoredRow.Bytes"/>.</summary>
internal readonly record struct TableSize(int Rows, long Bytes);
