using System.Text;
using Akka.Event;
using ClusterActors.Actors.Data;
using ClusterActors.Protocol.Data;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Stores;
using ClusterActors.Replication.Writes;
using ClusterActors.Store.Log;
using FsCheck.Xunit;

namespace ClusterActors.Replication.Tests.Writes;

/// <summary>What is committed is read in the same way whether it was applied to the store or not.</summary>
public sealed class CommittedEntriesSpecs : IDisposable
{
    // Long over, whoever wrote it.
    private const long Over = 1;

    private readonly TemporaryFiles _files = new();
    private readonly DirectoryPlace _plan;
    private readonly OpenOrigin _origin;

    public CommittedEntriesSpecs()
    {
        _plan = new DirectoryPlace(Path.Combine(_files.Root, "origin"), 4 * 1024 * 1024, 8 * 1024 * 1024);
        _origin = OpenOrigin.Begin(_plan.Create(StoreFile.New()), 1, TimeProvider.System, TimeProvider.System);
    }

    public void Dispose()
    {
        _origin.Dispose();
        _files.Dispose();
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);

    private static DataWrite Put(string key, string value) => new(DataWriteKind.Put, Bytes(key), Bytes(value), EntryCondition.Any, null);

    private void Commit(Action<WriteBatch> write)
    {
        var group = _origin.NextBatch(expected: 1);
        write(group);
        var records = group.Finish();
        _origin.Write(records);
        _origin.Entries.Commit(group, records);
    }

    private string? Read(string key) => _origin.Entries.Get(Bytes(key)) is { } entry ? Text(entry.Value) : null;

    /// <summary>Lists page by page, as a client does.</summary>
    private List<string> List(string prefix, int limit, int maxBytes)
    {
        var keys = new List<string>();
        DataListing page;
        do
        {
            page = _origin.Entries.List(new DataRange(Bytes(prefix), Bytes(keys.LastOrDefault("")), limit, maxBytes), _origin.Entries.ExpiryTracker.Now);
            Assert.InRange(page.Keys.Count, page.More ? 1 : 0, limit);
            Assert.True(page.Keys.Count <= 1 || page.Keys.Sum(key => key.Length) <= maxBytes);
            keys.AddRange(page.Keys.Select(Text));
        }
        while (page.More);
        return keys;
    }

    [Property(MaxTest = 30)]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public void Get_and_List_return_committed_entries_whether_or_not_they_are_applied(int seed)
    {
        var random = new Random(seed);
        var expected = new SortedDictionary<string, string>(StringComparer.Ordinal);
        string Key() => $"{(char)('a' + random.Next(3))}{random.Next(12)}";
        foreach (var key in _origin.Entries.List(new DataRange(default, default, 1000, int.MaxValue / 2), _origin.Entries.ExpiryTracker.Now).Keys)
            expected[Text(key)] = Read(Text(key))!;

        for (var i = 0; i < 60; i++)
        {
            Commit(group =>
            {
                for (var left = random.Next(1, 6); left > 0; left--)
                {
                    var key = Key();
                    var kind = random.Next(4);
                    var value = $"{seed}.{i}.{left}";
                    expected.Remove(key);
                    if (kind == 0)
                        group.Remove(Bytes(key), DataChangeKind.Remove);
                    else
                        group.Put(Put(key, value), kind == 1 ? Over : 0);
                    if (kind > 1)
                        expected[key] = value;
                }
            });
            if (random.Next(4) == 0)
                _origin.Entries.Apply();
            else
                _origin.Entries.ApplyIfDue();

            var asked = Key();
            if (_origin.Entries.Get(Bytes(asked)) is not { ExpiresAt: > 0 })
                Assert.Equal(expected.GetValueOrDefault(asked), Read(asked));
            var prefix = random.Next(2) == 0 ? "" : asked[..1];
            Assert.Equal(expected.Keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal)), List(prefix, random.Next(1, 8), random.Next(1, 30)));
        }
    }

    [Fact]
    public void A_concurrent_reader_never_sees_an_older_value_after_a_newer_one()
    {
        const int Groups = 5000;
        var wrong = new List<string>();
        using var hasBegun = new CountdownEvent(2);
        Commit(group => group.Put(Put("key", "0"), 0));
        void Follow()
        {
            hasBegun.Signal();
            for (var last = 0; last < Groups;)
            {
                var value = int.Parse(Read("key")!, null);
                if (value < last)
                    wrong.Add($"{value} after {last}");
                last = Math.Max(last, value);
            }
        }

        Thread[] readers = [new Thread(Follow), new Thread(Follow)];
        foreach (var reader in readers)
            reader.Start();
        Assert.True(hasBegun.Wait(Eventually.Limit));
        for (var i = 1; i <= Groups; i++)
        {
            Commit(group =>
            {
                group.Put(Put($"other-{i % 7}", "x"), 0);
                group.Put(Put("key", $"{i}"), 0);
            });
            _origin.Entries.ApplyIfDue();
        }

        Assert.All(readers, reader => Assert.True(reader.Join(Eventually.Limit)));
        Assert.Empty(wrong);
    }

    [Fact]
    public void A_writer_may_reuse_its_memory_after_the_commit()
    {
        var value = Bytes("first");
        Commit(group => group.Put(Put("key", "") with { Value = value }, 0));

        value.AsSpan().Clear();

        Assert.Equal("first", Read("key"));
        _origin.Entries.Apply();
        Assert.Equal("first", Read("key"));
    }

    [Fact]
    public void A_condition_finds_the_version_and_expiry_of_an_applied_entry_without_copying_its_value()
    {
        const long Expiry = long.MaxValue / 2;
        var (key, value, version) = (Bytes("key"), new string('v', 100_000), default(EntryVersion));
        Commit(group => version = group.Put(Put("key", value), Expiry));
        _origin.Entries.Apply();
        Assert.Null(_origin.Entries.Find(Bytes("other"), needsValue: false));

        var before = GC.GetAllocatedBytesForCurrentThread();
        var found = _origin.Entries.Find(key, needsValue: false);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, value.Length / 10);
        Assert.Equal(new PresentEntry(version, Expiry), found);
        Assert.Equal(value, Text(_origin.Entries.Find(key, needsValue: true)!.Value.Value));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(100)]
    public void A_batch_of_any_size_finds_the_last_write_to_a_key_and_knows_its_length(int writes)
    {
        var group = new WriteBatch(new LogTerm(0, 1), first: 10);
        for (var i = 0; i < writes; i++)
        {
            var version = group.Put(Put($"key{i % 2}", $"{i}"), 0);
            var found = group.Find(Bytes($"key{i % 2}"))!.Value;
            Assert.Equal((10L + i, version), (found.Sequence, found.Entry!.Value.Version));
        }

        group.Remove(Bytes("key0"), DataChangeKind.Remove);

        Assert.Equal(group.Length, group.Finish().Bytes.Length);
        Assert.Equal(new UncommittedEntry(10 + writes, null), group.Find(Bytes("key0")));
        Assert.Null(group.Find(Bytes("key2")));
    }

    [Fact]
    public void Small_batches_allocate_little_memory_after_a_large_batch()
    {
        const int Rounds = 1000;
        var newest = new NewestWrites();
        var (large, small) = (GroupOf(50_000), GroupOf(1));
        newest.Add(large);
        newest = newest.Next();
        newest.Add(small);
        newest = newest.Next();

        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var i = 0; i < Rounds; i++)
        {
            newest.Add(small);
            newest = newest.Next();
        }

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Rounds * 4096);

        static WriteBatch GroupOf(int writes)
        {
            var group = new WriteBatch(new LogTerm(0, 1), 1);
            for (var i = 0; i < writes; i++)
                group.Put(Put($"{i}", ""), 0);
            return group;
        }
    }

    [Fact]
    public void A_file_of_the_log_is_deleted_only_after_the_entries_have_flushed_past_it()
    {
        var disk = _origin.Disk;
        var value = new string('v', 900_000);
        void FillFile()
        {
            for (var files = disk.Log.SegmentCount; disk.Log.SegmentCount == files;)
                Commit(group => group.Put(Put("key", value), 0));
            _origin.Sync();
            _origin.Entries.Apply();
        }

        FillFile();
        disk.DropBefore(long.MaxValue, long.MaxValue);
        Assert.Equal(2, disk.Log.SegmentCount);

        // The second file ends with records that came behind the flush.
        FillFile();
        disk.DropBefore(long.MaxValue, long.MaxValue);
        Assert.Equal(2, disk.Log.SegmentCount);

        disk.DropBefore(long.MaxValue, long.MaxValue);
        Assert.Equal(1, disk.Log.SegmentCount);
        Assert.Equal(disk.Log.Index.Last, disk.Entries.Flushed);
    }

    [Fact]
    public void A_replica_applies_in_the_background_only_up_to_the_committed_sequence()
    {
        var group = _origin.NextBatch(expected: 1);
        var committed = group.Put(Put("committed", "yes"), 0).Sequence;
        group.Put(Put("written", "only"), 0);
        _origin.Write(group.Finish());

        _origin.Disk.ApplyIfBacklogged(committed, written: 200_000);
        _origin.Disk.Applier.Wait();

        Assert.Equal(("yes", null), (Read("committed"), Read("written")));
    }

    [Theory]
    [InlineData(10_000)]
    [InlineData(900_000)]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public void A_replica_under_continuous_writes_applies_to_within_a_megabyte_of_its_log(int bytes)
    {
        var value = new string('v', bytes);
        for (var written = 0; written < 10_000_000; written += bytes)
        {
            var group = _origin.NextBatch(expected: 1);
            var committed = group.Put(Put($"key-{written}", value), 0).Sequence;
            _origin.Write(group.Finish());

            _origin.Disk.ApplyIfBacklogged(committed, bytes);

            Assert.InRange((committed - _origin.Disk.Entries.Applied.Sequence) * bytes, 0, 1_100_000);
        }
    }

    [Fact]
    public void Unapplied_writes_are_replayed_from_the_log_at_the_next_start()
    {
        Commit(group => group.Put(Put("key", "value"), 0));
        _origin.Sync();
        Assert.Null(_origin.Disk.Entries.Get("key"u8));
        _origin.Dispose();

        using var disk = _plan.Open(NoLogger.Instance)!;
        disk.ApplyThrough(disk.Log.Index.Last.Sequence);

        Assert.Equal("value", Text(disk.Entries.Get("key"u8)!.Value));
    }
}
