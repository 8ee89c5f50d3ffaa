using System.Text.Json;
using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.Storage;

/// <summary>Reads the rows of a room as raw JSON. It needs neither the room's class nor a running room, and holds two segments of each run.</summary>
/// <param name="room">The room.</param>
/// <param name="read">Reads a record of the store, within a time limit.</param>
internal sealed class StoredRows(RoomKey room, Func<RoomKey, Task<StoredRoom?>> read)
{
    /// <summary>A position in the recent changes, or in a run.</summary>
    private sealed class Cursor(int age, List<StoredRow> rows, TableRun? run)
    {
        public int Age => age;

        public TableRun? Run => run;

        public List<StoredRow> Rows { get; set; } = rows;

        public int Index { get; set; }

        public int NextSegment { get; set; }

        public Task<StoredRoom?>? Reading { get; set; }
    }

    private static readonly Comparer<Cursor> Order = Comparer<Cursor>.Create(
        (first, second) => first.Rows[first.Index].CompareTo(second.Rows[second.Index]) is not 0 and var order ? order : first.Age - second.Age);

    /// <summary>Returns the rows of all tables, in their order.</summary>
    /// <exception cref="InvalidDataException">
    /// A segment is missing or damaged. Unless the caller is the room's current actor, a merge may have removed it, and the room has a newer record.
    /// </exception>
    public IAsyncEnumerable<StoredRow> ReadAsync(TableLog log) => MergeAsync(CursorsOf(log.Recent, log.Runs), keepsRemovals: false);

    /// <summary>Returns the rows of one table after a key. It reads only a few of the segments before them.</summary>
    /// <inheritdoc cref="ReadAsync(TableLog)" path="/exception"/>
    public async IAsyncEnumerable<StoredRow> ReadAsync(TableLog log, string table, string after)
    {
        var (clearing, start) = (StoredRow.Clearing(table), StoredRow.Removal(table, after));
        List<Cursor> cursors = [];

        // The merge begins after the entry that may clear the table, so it must not get the runs that this entry hides.
        foreach (var cursor in CursorsOf(log.Recent, log.Runs).OrderBy(cursor => cursor.Age))
        {
            cursors.Add(cursor);
            var first = cursor.Rows;
            if (cursor.Run is { } run)
            {
                first = await SegmentAsync(run, await FindAsync(run, clearing).ConfigureAwait(false)).ConfigureAwait(false);
                cursor.NextSegment = await FindAsync(run, start).ConfigureAwait(false);
            }

            if (first.BinarySearch(clearing) >= 0)
                break;
        }

        var rows = MergeAsync([.. cursors], keepsRemovals: false).SkipWhile(row => row.CompareTo(start) <= 0).TakeWhile(row => row.Table == table);
        await foreach (var row in rows.ConfigureAwait(false))
            yield return row;
    }

    /// <summary>Returns the entries of the run that a draft describes.</summary>
    /// <inheritdoc cref="ReadAsync(TableLog)" path="/exception"/>
    public IAsyncEnumerable<StoredRow> ReadAsync(RunDraft draft) => MergeAsync(CursorsOf(draft.Changes, draft.Inputs), keepsRemovals: !draft.IsOldest);

    private static Cursor[] CursorsOf(IEnumerable<StoredRow> changes, IReadOnlyList<TableRun> runs) =>
        [new(age: 0, [.. changes], run: null), .. runs.Select((run, index) => new Cursor(runs.Count - index, [], run))];

    /// <summary>Returns the number of the only segment that can have an entry.</summary>
    private async Task<int> FindAsync(TableRun run, StoredRow entry)
    {
        var (low, high) = (0, run.Segments - 1);
        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            var rows = await SegmentAsync(run, middle).ConfigureAwait(false);
            (low, high) = rows[0].CompareTo(entry) <= 0 ? (middle, high) : (low, middle - 1);
        }

        return low;
    }

    private async Task<List<StoredRow>> SegmentAsync(TableRun run, int number) =>
        RowsOf(await read(SegmentRecords.KeyOf(room, run.Id, number)).ConfigureAwait(false), run, number);

    private async IAsyncEnumerable<StoredRow> MergeAsync(Cursor[] cursors, bool keepsRemovals)
    {
        try
        {
            Array.ForEach(cursors, ReadAhead);
            var queue = new PriorityQueue<Cursor, Cursor>(Order);
            foreach (var cursor in cursors)
            {
                if (cursor.Rows.Count > 0 || await TryNextSegmentAsync(cursor).ConfigureAwait(false))
                    queue.Enqueue(cursor, cursor);
            }

            StoredRow? last = null;
            (string Table, int Age) cleared = ("", 0);
            while (queue.TryDequeue(out var cursor, out _))
            {
                // The newest entry for a key comes first, and so does the entry that clears a table.
                var row = cursor.Rows[cursor.Index];
                if (row.CompareTo(last) != 0 && (cursor.Age <= cleared.Age || row.Table != cleared.Table))
                {
                    if (row.ClearsTable)
                        cleared = (row.Table, cursor.Age);
                    if (keepsRemovals || !row.IsRemoval)
                        yield return row;
                }

                last = row;
                if (++cursor.Index < cursor.Rows.Count || await TryNextSegmentAsync(cursor).ConfigureAwait(false))
                    queue.Enqueue(cursor, cursor);
            }
        }
        finally
        {
            await Task.WhenAll(cursors.Select(cursor => cursor.Reading ?? Task.CompletedTask)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private void ReadAhead(Cursor cursor) =>
        cursor.Reading = cursor.Run is { } run && cursor.NextSegment < run.Segments ? read(SegmentRecords.KeyOf(room, run.Id, cursor.NextSegment)) : null;

    private async ValueTask<bool> TryNextSegmentAsync(Cursor cursor)
    {
        if (cursor.Reading is not { } reading)
            return false;

        // A store may reply immediately, and a merge must not continue in the actor that has started it.
        var stored = await reading.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var number = cursor.NextSegment++;
        ReadAhead(cursor);
        (cursor.Rows, cursor.Index) = (RowsOf(stored, cursor.Run!, number), 0);
        return true;
    }

    private List<StoredRow> RowsOf(StoredRoom? segment, TableRun run, int number)
    {
        try
        {
            return segment is not null && RowSegment.Read(segment.Json) is [_, ..] rows ? rows : throw Lost(cause: null);
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            throw Lost(failure);
        }

        InvalidDataException Lost(Exception? cause) => new(
            $"The store has {(cause is null ? "lost" : "damaged")} the rows in its record {SegmentRecords.KeyOf(room, run.Id, number)}. "
            + $"Import a backup that has the records of the type {SegmentRecords.Type}.",
            cause);
    }
}
