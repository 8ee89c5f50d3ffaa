using ClusterActors.Store.Entries;
using static ClusterActors.Store.Tests.Entries.EntryExamples;

namespace ClusterActors.Store.Tests.Entries;

/// <summary>What removed entries cost a search, counted in the tombstones that RocksDB steps over.</summary>
public sealed class RemovedEntriesSpecs : IDisposable
{
    private const int Removed = 3000;

    private static readonly Dictionary<string, Action<EntryStore>> Searches = new()
    {
        ["list"] = store => Assert.Equal(["a", "z"], store.List([], [], 10, 1000, now: 0).Names.Keys()),
        ["expired"] = store => Assert.Equal(["a", "z"], store.Expired(long.MaxValue, 10).Keys()),
        ["snapshot"] = store => Assert.Equal(2, Read(store, view => view.Read([], 1000).Count)),
        ["hash"] = store => Assert.Equal(2, Read(store, view => view.HashNext([], 10).Count)),
    };

    private readonly TemporaryFiles _files = new();
    private readonly string _directory;
    private EntryStore _store;

    public RemovedEntriesSpecs()
    {
        _directory = Path.Combine(_files.Root, "entries");
        _store = EntryStore.Create(_directory, Options);
        _store.Apply(["a=1@100", "z=1@900", .. Enumerable.Range(0, Removed).Select(i => $"m{i}=1@500")]);
        _store.Apply([.. Enumerable.Range(0, Removed).Select(i => $"-m{i}")]);
    }

    public void Dispose()
    {
        _store.Dispose();
        _files.Dispose();
    }

    [Fact]
    public void A_search_does_not_step_over_removed_entries_beyond_its_range()
    {
        Assert.Equal(0, CostOf(store => Assert.Equal(["a"], store.List("a"u8, [], 10, 1000, now: 0).Names.Keys())));
        Assert.Equal(0, CostOf(store => Assert.Empty(store.List("b"u8, [], 10, 1000, now: 0).Names)));
        Assert.Equal(0, CostOf(store => Assert.Equal(["a"], store.Expired(499, 10).Keys())));
        Assert.Equal(0, CostOf(store => Assert.Equal(1, Read(store, view => view.HashRange([], Bytes("a")).Count))));
    }

    [Theory]
    [InlineData("list", false)]
    [InlineData("list", true)]
    [InlineData("expired", false)]
    [InlineData("expired", true)]
    [InlineData("snapshot", false)]
    [InlineData("hash", true)]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Removed_entries_inside_a_range_stop_costing_time_when_it_is_searched_repeatedly(string search, bool isOnDisk)
    {
        if (isOnDisk)
            Reopen();
        Assert.Equal(Removed, CostOf(Searches[search]));

        await Eventually.HoldsAsync(() => Enumerable.Range(0, 10).Min(_ => CostOf(Searches[search])) == 0, "the tombstones are gone");

        Reopen();
        Assert.Equal(["a=1@100#1", "z=1@900#2"], All(_store));
    }

    [Fact]
    public void A_store_can_be_opened_again_immediately_after_it_was_closed_during_a_sweep()
    {
        for (var skipped = 0; skipped < TombstoneRanges.DueAfter; skipped += Removed)
            Searches["list"](_store);

        Reopen();

        Searches["list"](_store);
    }

    [Fact]
    public void A_prefix_that_ends_with_the_highest_byte_finds_only_its_keys()
    {
        var writer = new Store.Log.GroupWriter(Term, _store.Applied.Sequence + 1);
        writer.Put([(byte)'b', 0xFF, 0xFF, 1], [], 0);
        writer.Put("c"u8, [], 0);
        _store.Apply(writer.Finish());

        Assert.Equal(4, Assert.Single(_store.List([(byte)'b', 0xFF], [], 10, 1000, now: 0).Names).Key.Length);
    }

    [Fact]
    public void Overlapping_searches_add_up_and_the_cheapest_range_is_forgotten_first()
    {
        var ranges = TombstoneRanges.None.With(new([1], [3], TombstoneRanges.DueAfter - 1));
        Assert.Empty(ranges.Due);

        ranges = ranges.With(new([2], [4], 1));
        for (var i = 0; i < 2 * TombstoneRanges.MaxRanges; i++)
            ranges = ranges.With(new([9, (byte)i], [9, (byte)i, 1], 100));

        var due = Assert.Single(ranges.Due);
        Assert.Equal((1, 4, TombstoneRanges.MaxRanges), (due.First[0], due.Last[0], ranges.Ranges.Count));
        Assert.Empty(ranges.Without([due]).Due);
    }

    private static long Read(EntryStore store, Func<EntriesView, long> read)
    {
        using var view = store.OpenView();
        return read(view);
    }

    private long CostOf(Action<EntryStore> search)
    {
        var before = Rocks.SkippedTombstones;
        search(_store);
        return Rocks.SkippedTombstones - before;
    }

    private void Reopen()
    {
        _store.Dispose();
        _store = EntryStore.Open(_directory, Options);
    }
}
