using System.Text;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;
using ClusterActors.Testing;

namespace ClusterActors.Rooms.Tests;

public sealed class TableScanSpecs
{
    private static readonly RoomKey Key = new("shelf", "a");
    private static readonly string[] Tables = ["a", "b", "c"];

    private readonly MemoryRoomStore _store = new();
    private int _reads;

    private TableScan Scan => new(Key, key =>
    {
        Interlocked.Increment(ref _reads);
        return _store.ReadAsync(key, default);
    });

    [Fact]
    public async Task A_scan_from_any_key_has_the_rows_that_a_whole_read_has_there()
    {
        for (var seed = 0; seed < 30; seed++)
        {
            var random = new Random(seed);
            List<TableRun> runs = [];
            for (var run = 0; run < 4; run++)
                runs.Add(await WriteRunAsync($"{seed}-{run}", EntriesOf(random, version: run + 1), random.Next(1, 6)));
            var log = await WriteLogAsync(runs, EntriesOf(random, version: 9));
            var all = await new StoredRows(Key, key => _store.ReadAsync(key, default)).ReadAsync(log).ToListAsync();

            foreach (var (table, after) in Tables.SelectMany(_ => new[] { "", $"{random.Next(20):D2}" }, (table, after) => (table, after)))
            {
                Assert.Equal(
                    all.Where(row => row.Table == table && string.CompareOrdinal(row.Key, after) > 0).Select(TextOf),
                    await Scan.ReadAsync(table, after).Select(TextOf).ToListAsync());
            }
        }

        static List<StoredRow> EntriesOf(Random random, int version) =>
        [
            .. Tables.SelectMany(table => Enumerable.Range(0, 20).Where(_ => random.Next(2) == 0)
                .Select(key => random.Next(4) == 0 ? StoredRow.Removal(table, $"{key:D2}") : StoredRow.Of(table, $"{key:D2}", version, "1"u8))
                .Concat(random.Next(5) == 0 ? [StoredRow.Clearing(table)] : []))
                .Order(),
        ];
    }

    [Fact]
    public async Task A_page_at_the_end_reads_few_of_the_segments()
    {
        await WriteLogAsync([await WriteRunAsync("long", RowsOf(256), rowsPerSegment: 1)], []);

        Assert.Equal(["254", "255"], await Scan.ReadAsync("a", "253").Select(row => row.Key).ToListAsync());
        Assert.InRange(_reads, 1, 24);
    }

    [Fact]
    public async Task A_scan_continues_after_a_merge_and_fails_for_a_lost_segment()
    {
        var old = await WriteRunAsync("old", RowsOf(10), rowsPerSegment: 1);
        await WriteLogAsync([old], []);
        List<string> keys = [];

        await foreach (var row in Scan.ReadAsync("a"))
        {
            keys.Add(row.Key);
            if (keys.Count > 1)
                continue;
            await WriteLogAsync([await WriteRunAsync("new", RowsOf(10), rowsPerSegment: 3)], []);
            await WriteAsync(SegmentRecords.KeyOf(Key, old.Id, 5), RowSegment.Claim);
        }

        Assert.Equal(RowsOf(10).Select(row => row.Key), keys);
        await WriteAsync(SegmentRecords.KeyOf(Key, "new", 3), RowSegment.Claim);
        await Assert.ThrowsAsync<InvalidDataException>(async () => await Scan.ReadAsync("a").ToListAsync());
    }

    private static string TextOf(StoredRow row) => Encoding.UTF8.GetString(row.Entry.Span);

    private static List<StoredRow> RowsOf(int count) => [.. Enumerable.Range(0, count).Select(key => StoredRow.Of("a", $"{key:D3}", 1, "1"u8))];

    private async Task<TableRun> WriteRunAsync(string id, List<StoredRow> rows, int rowsPerSegment)
    {
        var segments = rows.Chunk(rowsPerSegment).ToList();
        foreach (var (number, segment) in segments.Index())
            await WriteAsync(SegmentRecords.KeyOf(Key, id, number), RowSegment.Write(segment));
        return new(id, segments.Count, Bytes: 1);
    }

    private async Task<TableLog> WriteLogAsync(List<TableRun> runs, List<StoredRow> recent)
    {
        var sizes = TableLog.Empty.Sizes.AddRange(Tables.Select(table => KeyValuePair.Create(table, new TableSize(1, 1))));
        var log = TableLog.Empty with { Runs = [.. runs], Recent = [.. recent], Sizes = sizes };
        await WriteAsync(Key, RoomRecordJson.Write(RoomRecord.Empty with { Tables = log }, new CallReceipts()));
        return log;
    }

    private async Task WriteAsync(RoomKey key, ReadOnlyMemory<byte> json) =>
        await _store.TryWriteAsync(key, json, (await _store.ReadAsync(key, default))?.Version, null, default);
}
