using System.Security.Cryptography;
using ClusterActors.Store.Entries;
using static ClusterActors.Store.Tests.Entries.EntryExamples;

namespace ClusterActors.Store.Tests.Entries;

public sealed class CompactionSpecs : IDisposable
{
    private const int Entries = 50;
    private const int ValueBytes = 50_000;

    private readonly TemporaryFiles _files = new();
    private readonly string _directory;
    private readonly EntryStore _store;

    public CompactionSpecs()
    {
        _directory = Path.Combine(_files.Root, "entries");
        _store = EntryStore.Create(_directory, Options);
        for (var i = 0; i < Entries; i++)
            _store.Apply($"key-{i}={RandomNumberGenerator.GetHexString(ValueBytes)}");
        _store.Flush();
        _store.Apply([.. Enumerable.Range(1, Entries - 1).Select(i => $"-key-{i}")]);
    }

    private long TableBytes => new DirectoryInfo(_directory).GetFiles("*.sst").Sum(file => file.Exists ? file.Length : 0);

    public void Dispose()
    {
        _store.Dispose();
        _files.Dispose();
    }

    [Fact]
    public async Task Compaction_frees_the_space_of_removed_entries_and_keeps_the_others()
    {
        Assert.Equal(Entries - 1, _store.Removals);
        Assert.True(TableBytes > Entries * ValueBytes / 2);

        Assert.True(_store.Compact(() => false));

        await Eventually.HoldsAsync(() => TableBytes < 2 * ValueBytes, "the old files are deleted");
        Assert.Equal(ValueBytes, _store.Get("key-0"u8)!.Value.Length);
        Assert.Null(_store.Get("key-1"u8));
    }

    [Fact]
    public void A_compaction_that_meets_a_damaged_file_throws_and_so_does_the_next_one()
    {
        var table = new DirectoryInfo(_directory).GetFiles("*.sst").MaxBy(file => file.Length)!;
        using (var damaged = table.Open(FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
            damaged.Write(new byte[ValueBytes]);

        Assert.Contains(table.Name, Assert.Throws<EntriesDamagedException>(() => _store.Compact(() => false)).Message, StringComparison.Ordinal);
        Assert.Throws<EntriesDamagedException>(() => _store.Compact(() => false));
    }

    [Fact]
    public async Task A_stopped_compaction_leaves_the_store_usable_and_can_be_repeated()
    {
        Assert.False(_store.Compact(() => true));
        _store.Apply("later=1");

        Assert.True(_store.Compact(() => false));

        await Eventually.HoldsAsync(() => TableBytes < 2 * ValueBytes, "the old files are deleted");
        Assert.Equal("1", Text(_store.Get("later"u8)!.Value));
    }
}
