using ClusterActors.Store.Entries;
using ClusterActors.Store.Files;
using static ClusterActors.Store.Tests.Entries.EntryExamples;

namespace ClusterActors.Store.Tests.Entries;

public sealed class DamagedEntriesSpecs : IDisposable
{
    private static readonly EntriesOptions Unverified = Options with { VerifyAtOpen = false };

    private readonly TemporaryFiles _files = new();
    private readonly string _directory;

    public DamagedEntriesSpecs()
    {
        _directory = Path.Combine(_files.Root, "entries");
        using var store = EntryStore.Create(_directory, Options);
        store.Apply([.. Enumerable.Range(0, 5000).Select(n => $"key-{n}={Guid.NewGuid()}")]);
        store.Flush();
    }

    public void Dispose() => _files.Dispose();

    private string FileOf(string pattern) => Directory.GetFiles(_directory, pattern).Single();

    private static void Flip(string file, double at)
    {
        var bytes = File.ReadAllBytes(file);
        bytes[(int)(at * (bytes.Length - 1))] ^= 1;
        File.WriteAllBytes(file, bytes);
    }

    private void AssertDamaged(string file, string reason)
    {
        var damage = Assert.Throws<EntriesDamagedException>(() => EntryStore.Open(_directory, Options));

        Assert.Equal(file, damage.FilePath);
        Assert.Contains(reason, damage.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(0.1)]
    [InlineData(0.5)]
    [InlineData(0.9)]
    [InlineData(1)]
    public void A_corrupt_byte_in_a_table_is_detected_on_open(double at)
    {
        var file = FileOf("*.sst");
        Flip(file, at);

        AssertDamaged(file, "Corruption");
    }

    [Fact]
    public void Without_verification_on_open_a_corrupt_byte_throws_on_read()
    {
        Flip(FileOf("*.sst"), 0.5);
        using var store = EntryStore.Open(_directory, Unverified);

        Assert.Throws<EntriesDamagedException>(() => All(store));
        Assert.Throws<EntriesDamagedException>(() => store.List(default, default, 10_000, int.MaxValue, 0));
        Assert.Throws<EntriesDamagedException>(() =>
        {
            for (var n = 0; n < 5000; n++)
                Assert.NotNull(store.Get(Bytes($"key-{n}")));
        });
    }

    [Fact]
    public void A_missing_or_truncated_table_is_reported_with_its_path()
    {
        var file = FileOf("*.sst");
        var bytes = File.ReadAllBytes(file);
        File.WriteAllBytes(file, bytes[..^10]);
        AssertDamaged(file, "size mismatch");

        File.Delete(file);
        AssertDamaged(file, "No such file");
    }

    [Fact]
    public void A_table_in_a_newer_format_is_reported_as_newer_and_not_as_damaged()
    {
        // The version stands in front of the last eight bytes.
        var file = FileOf("*.sst");
        var bytes = File.ReadAllBytes(file);
        bytes[^12] = 60;
        File.WriteAllBytes(file, bytes);

        var failure = Assert.Throws<NewerFormatException>(() => EntryStore.Open(_directory, Options));

        Assert.StartsWith($"{file} was written by a newer version of this program", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Corruption: Unknown Footer version. Maybe this file was created with newer version of RocksDB?: in 000012.sst", typeof(NewerFormatException))]
    [InlineData("Corruption: Corrupt or unsupported format_version 9 in 000012.sst", typeof(NewerFormatException))]
    [InlineData("Not implemented: File uses a future feature not supported in this version", typeof(NewerFormatException))]
    [InlineData("Corruption: VersionEdit: new-file4 custom field not supported in MANIFEST-000005", typeof(NewerFormatException))]
    [InlineData("Corruption: Corrupt or unsupported format_version 3405774592 in 000012.sst", typeof(EntriesDamagedException))]
    [InlineData("Corruption: block checksum mismatch in 000012.sst", typeof(EntriesDamagedException))]
    [InlineData("IO error: No such file or directory: While open a file: 000012.sst", typeof(EntriesDamagedException))]
    [InlineData("IO error: No space left on device", typeof(EntriesFailedException))]
    public void RocksDB_errors_are_translated_to_the_matching_exception_type(string said, Type expected) => Assert.IsType(expected, Rocks.Translate("open", _directory, said));

    [Fact]
    public void A_corrupt_or_missing_manifest_is_reported_as_damage()
    {
        var file = FileOf("MANIFEST-*");
        Flip(file, 0.5);
        AssertDamaged(file, "checksum mismatch");

        File.Delete(file);
        AssertDamaged(file, "No such file");
    }

    [Fact]
    public void An_empty_or_missing_CURRENT_file_is_damage_and_prevents_creating_a_new_store()
    {
        var file = Path.Combine(_directory, "CURRENT");
        File.WriteAllText(file, "");
        AssertDamaged(file, "CURRENT file");

        File.Delete(file);
        AssertDamaged(file, "does not exist");
        Assert.Throws<InvalidOperationException>(() => EntryStore.Create(_directory, Options));
        Assert.True(EntryStore.Exists(_directory));
    }

    [Fact]
    public void Opening_a_missing_store_throws_with_its_path()
    {
        var directory = Path.Combine(_files.Root, "nothing");

        Assert.False(EntryStore.Exists(directory));
        Assert.Equal(directory, Assert.Throws<EntriesDamagedException>(() => EntryStore.Open(directory, Options)).FilePath);
    }

    [Fact]
    public void Opening_a_store_twice_fails_without_reporting_damage()
    {
        using var store = EntryStore.Open(_directory, Options);

        var failure = Assert.Throws<EntriesFailedException>(() => EntryStore.Open(_directory, Options));
        Assert.Equal(("open", _directory), (failure.Operation, failure.DirectoryPath));
    }

    [Fact]
    public void Create_throws_if_the_directory_cannot_be_created() =>
        Assert.Throws<EntriesFailedException>(() => EntryStore.Create(Path.Combine(_files.Write("file", "x"), "entries"), Options));
}
