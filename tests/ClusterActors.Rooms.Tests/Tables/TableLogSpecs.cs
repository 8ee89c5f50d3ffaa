using System.Text;
using System.Text.Json;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.Tests;

public class TableLogSpecs
{
    /// <summary>A log with its segments, beside the rows that it must have.</summary>
    private sealed class Tree
    {
        private readonly Dictionary<RoomKey, StoredRoom> _segments = [];
        private readonly Dictionary<string, TableSize> _sizes = [];

        public TableLog Log { get; set; } = TableLog.Empty;

        public Dictionary<(string Table, string Key), StoredRow> Model { get; } = [];

        public long Now { get; set; } = 1;

        /// <summary>The bytes of all runs so far.</summary>
        public long Written { get; private set; }

        public StoredRows Rows => new(Shelf.Key, key => Task.FromResult(_segments.GetValueOrDefault(key)));

        public IEnumerable<StoredRow> Stored => _segments.Values.SelectMany(segment => RowSegment.Read(segment.Json)).Concat(Log.Recent);

        public void Change(StoredRow change)
        {
            var size = _sizes.GetValueOrDefault(change.Table);
            var keys = change.ClearsTable ? Model.Keys.Where(key => key.Table == change.Table).ToList() : [(change.Table, change.Key)];
            foreach (var key in keys)
            {
                if (Model.Remove(key, out var old))
                    (size, change) = (new(size.Rows - 1, size.Bytes - old.Bytes), change.Hiding(Now));
            }

            if (!change.IsRemoval)
                (size, Model[(change.Table, change.Key)]) = (new(size.Rows + 1, size.Bytes + change.Bytes), change);
            if (!change.IsRemoval || change.HidesSince != 0)
                Log = Log.WithChanged([change], [new(change.Table, _sizes[change.Table] = size)]).Planned(Now);
        }

        public async Task WriteAsync(RunDraft draft, int rowsPerSegment = int.MaxValue)
        {
            var rows = await Rows.ReadAsync(draft).ToListAsync();
            var segments = rows.Chunk(rowsPerSegment).ToList();
            foreach (var (number, segment) in segments.Index())
                _segments.Add(SegmentRecords.KeyOf(Shelf.Key, draft.Id, number), new(RowSegment.Write(segment), ""));
            var bytes = rows.Sum(row => row.Entry.Length);
            Written += bytes;
            Log = Log.WithWritten(draft, segments.Count, bytes).Planned(Now);
        }

        public void RemoveGarbage()
        {
            foreach (var run in Log.Garbage)
            {
                for (var number = 0; number < run.Segments; number++)
                    Assert.True(_segments.Remove(SegmentRecords.KeyOf(Shelf.Key, run.Id, number)));
            }

            Log = Log.WithRemoved(Log.Garbage);
        }

        public async Task SettleAsync()
        {
            for (Log = Log.Planned(Now); Log.Drafts is [var draft, ..];)
                await WriteAsync(draft);
            RemoveGarbage();
        }

        public async Task AssertRowsAsync() => Assert.Equal(Texts(Model.Values.Order()), Texts(await Rows.ReadAsync(Log).ToListAsync()));
    }

    private static readonly string[] Keys =
        ["a", "A", "a\"b", "a\\", "é", "\uFFFD", "😀", "<&>", "]", " ", .. Enumerable.Range(0, 150).Select(key => $"{key}")];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task After_any_order_of_steps_a_log_has_the_last_change_of_each_row_and_a_purge_leaves_nothing_else(int seed)
    {
        var random = new Random(seed);
        var tree = new Tree();
        var (merges, concurrent) = (0, 0);
        for (var step = 0; step < 2500; step++)
        {
            var (table, key) = (random.GetItems(["t", "t", "t.2", "u"], 1)[0], Keys[random.Next(Keys.Length)]);
            tree.Change(random.Next(400) switch
            {
                0 => StoredRow.Clearing(table),
                < 80 => StoredRow.Removal(table, key),
                _ => StoredRow.Of(table, key, random.Next(1, 12), Encoding.UTF8.GetBytes($"[{step},{{\"a\":\"{new string('x', random.Next(1500))}\"}}]")),
            });
            tree.Now += random.Next(50);
            concurrent = Math.Max(concurrent, tree.Log.Drafts.Length);

            // Merges take longer than flushes.
            if (tree.Log.Drafts.Where(draft => random.Next(draft.IsFlush ? 2 : 60) == 0).ToList() is [var ended, ..])
            {
                merges += ended.IsFlush ? 0 : 1;
                if (random.Next(10) == 0)
                    tree.Log = tree.Log.WithAbandoned(ended);
                else
                    await tree.WriteAsync(ended, rowsPerSegment: random.Next(5, 100));
            }

            if (random.Next(20) == 0)
                tree.RemoveGarbage();
            if (random.Next(300) == 0)
                tree.Log = Reloaded(tree.Log);
            if (step % 100 == 0)
                await tree.AssertRowsAsync();
        }

        tree.Now += 30_000;
        await tree.SettleAsync();

        await tree.AssertRowsAsync();
        Assert.Equal(Texts(tree.Model.Values.Order()), Texts(tree.Stored.Order()));
        Assert.False(tree.Log.NeedsWake);
        Assert.True(merges > 5 && concurrent > 1, $"{merges} merges, and {concurrent} drafts at a time");
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task An_edit_among_many_rows_writes_little_more_than_one_among_few()
    {
        Assert.InRange(await BytesPerEditAsync(rows: 10_000) / await BytesPerEditAsync(rows: 100), 0.8, 1.4);

        static async Task<double> BytesPerEditAsync(int rows)
        {
            var (tree, random, json) = (new Tree(), new Random(1), Encoding.UTF8.GetBytes($"\"{new string('x', 200)}\""));
            var (records, before) = (0L, 0L);
            for (var number = 0; number < rows + 10_000; number++)
            {
                if (number == rows)
                    before = tree.Written;
                tree.Change(StoredRow.Of("t", $"{(number < rows ? number : random.Next(rows))}", 1, json));
                records += number < rows ? 0 : tree.Log.RecentBytes + (40 * tree.Log.Runs.Length);
                if (tree.Log.HasChores)
                    await tree.SettleAsync();
                Assert.InRange(tree.Log.Runs.Length, 0, 30);
            }

            return records + tree.Written - before;
        }
    }

    [Theory]
    [InlineData(10, 30_000)]
    [InlineData(100, 187_000)]
    public async Task A_purge_is_due_after_half_a_minute_or_later_for_large_tables(int rows, long delay)
    {
        var tree = new Tree();
        for (var key = 0; key <= rows; key++)
            tree.Change(StoredRow.Of("t", $"{key}", 1, Encoding.UTF8.GetBytes($"\"{new string('x', 60_000)}\"")));
        await tree.SettleAsync();
        Assert.Equal(long.MaxValue, tree.Log.NextWake(tree.Now));

        tree.Change(StoredRow.Removal("t", "0"));

        var due = Reloaded(tree.Log).NextWake(tree.Now);
        Assert.InRange(due - tree.Now, delay, delay + 1000);
        Assert.Equal((false, true), (tree.Log.Planned(due - 1).HasChores, tree.Log.Planned(due).HasChores));
    }

    [Fact]
    public async Task A_purge_that_a_wrong_clock_has_postponed_is_taken_back()
    {
        var tree = new Tree { Now = 1_000_000_000 };
        tree.Change(StoredRow.Of("t", "a", 1, Encoding.UTF8.GetBytes($"\"{new string('x', 10_000)}\"")));
        await tree.SettleAsync();
        tree.Change(StoredRow.Of("t", "a", 1, "1"u8));

        var corrected = ClockCorrection.Apply(RoomRecord.Empty with { Tables = tree.Log }, now: 5000, _ => 0);

        Assert.Equal(35_000, corrected.Tables.NextWake(5000));
    }

    [Fact]
    public void Only_a_record_with_tables_has_the_format_that_version_0_17_refuses()
    {
        var log = TableLog.Empty.WithChanged([StoredRow.Of("t", "k", 2, "{}"u8)], [new("t", new(1, 46))]);

        Assert.Equal(
            """{"format":6,"tables":{"sizes":{"t":[1,46]},"recent":[["t","k",2,{}]],"hidesSince":0,"runs":[],"garbage":[]},"calls":[]}""", TextOf(log));
        Assert.Equal("""{"format":5,"calls":[]}""", TextOf(log.Deleted()));
    }

    [Theory]
    [InlineData("""[["t","b",1,1],["t","a",1,1]]""")]
    [InlineData("""[["t","a",1,1],["t","a",1,1]]""")]
    [InlineData("""[["t","",1,1]]""")]
    [InlineData("""[["t","a",1]]""")]
    [InlineData("""[["t","a","1",1]]""")]
    [InlineData("""[["t",1]]""")]
    [InlineData("""[["t","a"],2]""")]
    [InlineData("""[["t","a",1,1]""")]
    [InlineData("{}")]
    public void Damaged_rows_are_not_read(string rows) =>
        Assert.ThrowsAny<JsonException>(() => RowSegment.Read(Encoding.UTF8.GetBytes($"{{\"rows\":{rows}}}")));

    private static string TextOf(TableLog log) => Encoding.UTF8.GetString(RoomRecordJson.Write(RoomRecord.Empty with { Tables = log }, new()).Span);

    private static TableLog Reloaded(TableLog log) => RoomRecordJson.Read(Encoding.UTF8.GetBytes(TextOf(log)), out _).Tables;

    private static List<string> Texts(IEnumerable<StoredRow> rows) =>
        [.. rows.Select(row => $"{row.Table} {row.Key} {row.Version} {Encoding.UTF8.GetString(row.Json.Span)}")];
}
