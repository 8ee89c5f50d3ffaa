using System.Text.Json;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;
using ClusterActors.RoomSimulation.Tests.Application;

namespace ClusterActors.RoomSimulation.Tests.Checks;

/// <summary>Checks the stored rows after each change of the store (R22). A crash or a backup at that moment would then have exactly the saved rows.</summary>
internal sealed class TableContents(World world)
{
    private readonly Dictionary<StoredRoom, List<StoredRow>> _parsed = new(ReferenceEqualityComparer.Instance);

    /// <summary>Whether a record is a segment of rows, or its claim. Only the id of a run has 16 digits.</summary>
    public static bool IsOfRows(RoomKey segment) => segment.Type == SegmentRecords.Type && segment.Id.Split('/')[^2].Length == 16;

    public void Check(RoomKey room)
    {
        var log = world.Contents.RecordOf(room).Tables;
        Dictionary<string, int> rows = [];
        foreach (var row in log.Runs.SelectMany(run => RowsOf(room, run)).Concat(log.Recent))
        {
            if (row.ClearsTable)
                rows.Clear();
            else if (row.IsRemoval)
                rows.Remove(row.Key);
            else
                rows[row.Key] = RunOf(row);
        }

        if (Run.Differences(rows, world.Ledger[room].Head) is { } differences)
            world.Scheduler.Fail($"The stored rows of {room} are not those of its state: {differences}.");

        var known = log.Runs.Concat(log.Garbage).SelectMany(run => KeysOf(room, run)).ToHashSet();
        foreach (var (key, _) in SegmentsOf(room).Where(segment => !known.Contains(segment.Key) && Parse(segment.Value).Count > 0))
            world.Scheduler.Fail($"No purge or deletion would find a segment of rows: {key}{RecordText.Of(world.Contents.RecordOf(room))}.");
        if (log.Runs.Any(run => run.Segments > 1))
            world.Paths.Add(RarePath.RunOfSeveralSegments);
        if (log.HasRows && log.Garbage.Count(run => run.Segments > 0) > 1)
            world.Paths.Add(RarePath.MergedRuns);
    }

    /// <summary>Lists the stored rows that were replaced, removed or deleted.</summary>
    public IEnumerable<string> Leftovers(RoomKey room) =>
        from segment in SegmentsOf(room)
        from row in Parse(segment.Value)
        where row.IsRemoval || world.Ledger[room].Head?.Rows.GetValueOrDefault(row.Key) != RunOf(row)
        select $"the row {row.Key} in {segment.Key}";

    private static int RunOf(StoredRow row)
    {
        var reader = new Utf8JsonReader(row.Json.Span);
        while (reader.TokenType != JsonTokenType.Number)
            reader.Read();
        return reader.GetInt32();
    }

    private IEnumerable<KeyValuePair<RoomKey, StoredRoom>> SegmentsOf(RoomKey room) =>
        world.Store.Records.Where(record => IsOfRows(record.Key) && world.Settings.RoomOfSegment(record.Key) == room);

    /// <summary>The segments of a run that was never completed are found up to the first gap.</summary>
    private IEnumerable<RoomKey> KeysOf(RoomKey room, TableRun run) => Enumerable.InfiniteSequence(0, 1)
        .Select(number => SegmentRecords.KeyOf(room, run.Id, number))
        .TakeWhile((key, number) => run.Segments > 0 ? number < run.Segments : world.Store.Read(key) is { } stored && !SegmentRecords.IsRemoved(stored));

    private IEnumerable<StoredRow> RowsOf(RoomKey room, TableRun run) => KeysOf(room, run).SelectMany(key =>
    {
        var rows = world.Store.Read(key) is { } stored ? Parse(stored) : [];
        if (rows.Count == 0)
            world.Scheduler.Fail($"The store lacks a segment of rows that the record of {room} names: {key}.");
        return rows;
    });

    private List<StoredRow> Parse(StoredRoom segment) =>
        _parsed.TryGetValue(segment, out var rows) ? rows : _parsed[segment] = RowSegment.Read(segment.Json);
}
