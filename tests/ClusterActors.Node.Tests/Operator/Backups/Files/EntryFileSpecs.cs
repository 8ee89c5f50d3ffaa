using ClusterActors.Node.Operator.Backups.Files;
using ClusterActors.Protocol.Data;
using ClusterActors.Store.Log;
using ClusterActors.TestSupport;
using static ClusterActors.Node.Tests.Operator.Backups.Files.ExportFiles;

namespace ClusterActors.Node.Tests.Operator.Backups.Files;

public sealed class EntryFileSpecs : IDisposable
{
    private static readonly EntryFileHeader Header = new("worker-1", new EntryVersion(3, 1, 17), new DateTimeOffset(2026, 1, 2, 12, 0, 0, TimeSpan.Zero));

    private readonly ScratchFolder _folder = new();

    private string FilePath => Path.Combine(_folder.Path, "entries");

    public void Dispose() => _folder.Dispose();

    private async Task WriteAsync(params ReadOnlyMemory<byte>[] parts)
    {
        File.Delete(FilePath);
        await using var writer = EntryFileWriter.Create(FilePath);
        await writer.BeginAsync(Header, default);
        foreach (var part in parts)
            await writer.AddAsync(part, default);
        await writer.EndStoreAsync(default);
        await writer.CompleteAsync(default);
    }

    private async Task<List<FileEntry>> ReadAsync()
    {
        var file = await ExportFile.VerifyAsync(FilePath, default);
        Assert.Equal(Header, Assert.Single(file.Stores).Header);
        return await file.ReadAsync(file.Stores[0], default).ToListAsync();
    }

    [Fact]
    public async Task Written_entries_are_read_back_unchanged()
    {
        var large = new byte[RecordLimits.MaxValueBytes];
        new Random(5).NextBytes(large);

        await WriteAsync(Records(("a", [], 0), ("käse", [0, 255, 10], 77)), Records(("large", large, 0)), Records(("larger", large, 0), ("z", [1], 0)));

        var entries = await ReadAsync();
        Assert.Equal([("a", 0L), ("käse", 77), ("large", 0), ("larger", 0), ("z", 0)], entries.Select(entry => (entry.Key, entry.Expiry)));
        Assert.Equal([0, 255, 10], entries[1].Value.ToArray());
        Assert.True(large.AsSpan().SequenceEqual(entries[3].Value.Span));
        Assert.Equal([FilePath], Directory.GetFiles(_folder.Path));
    }

    [Fact]
    public async Task An_export_without_entries_is_a_valid_file()
    {
        await WriteAsync();

        Assert.Empty(await ReadAsync());
        Assert.StartsWith("clusteractors-entries=1&origin=worker-1&point=3.1.17&date=2026-01-02T12:00:00Z\n", await File.ReadAllTextAsync(FilePath), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_fleet_file_with_a_store_removed_or_swapped_is_refused()
    {
        await WriteFleetAsync(FilePath, ("fleet/0", [("a", "1", 0)]), ("fleet/1", [("b", "2", 0)]));
        var good = await File.ReadAllBytesAsync(FilePath);
        var (first, second) = (await ExportFile.VerifyAsync(FilePath, default)).Stores.Select(store => (int)store.Offset).ToArray() is [var one, var two] ? (one, two) : default;
        var end = second + (second - first);

        foreach (var bad in new byte[][] { [.. good[..first], .. good[second..]], [.. good[..first], .. good[second..end], .. good[first..second], .. good[end..]] })
        {
            await File.WriteAllBytesAsync(FilePath, bad);
            await Assert.ThrowsAsync<EntryFileException>(() => ExportFile.VerifyAsync(FilePath, default));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Every_byte_that_is_changed_or_missing_is_noticed(bool isFleet)
    {
        if (isFleet)
            await WriteFleetAsync(FilePath, ("fleet/0", [("a", "1", 99)]), ("fleet/1", []), ("worker-2", null));
        else
            await WriteAsync(Records(("a", [1, 2, 3], 0), ("b", [], 99)));
        var good = await File.ReadAllBytesAsync(FilePath);

        for (var i = 0; i < good.Length; i++)
        {
            byte[] changed = [.. good];
            changed[i] ^= 0x04;
            foreach (var bad in new[] { changed, good[..i] })
            {
                await File.WriteAllBytesAsync(FilePath, bad);
                var failure = await Assert.ThrowsAsync<EntryFileException>(() => ExportFile.VerifyAsync(FilePath, default));
                Assert.StartsWith($"{FilePath}, byte ", failure.Message, StringComparison.Ordinal);
            }
        }

        await File.WriteAllBytesAsync(FilePath, [.. good, 0]);
        await Assert.ThrowsAsync<EntryFileException>(() => ExportFile.VerifyAsync(FilePath, default));
    }

    [Theory]
    [InlineData("", "byte 0: an export file begins with a line like clusteractors-entries=1&origin=")]
    [InlineData("a,b\n", "byte 0: an export file begins with a line like")]
    [InlineData("PK\u0003\u0004\n", "byte 0: the file is compressed; unpack it first.")]
    [InlineData("\uFEFFclusteractors-entries=1&origin=w&point=1.1.1&date=2026-01-02T12:00:00Z\n", "byte 0: an editor has saved the file as text, which corrupts the entries;")]
    [InlineData("clusteractors-entries=1&origin=w&point=1.1.1&date=2026-01-02T12:00:00Z\r\n", "byte 0: the line endings were changed, probably by a transfer in text mode; copy it again as a binary file.")]
    [InlineData("clusteractors-entries=3&x=y\n", "byte 0: the file has format 3, but this program reads only formats 1 and 2; use a newer version.")]
    [InlineData("clusteractors-entries=2&partitions=1&sections=1&date=2026-01-02T12:00:00Z\n", "byte 74: the file is truncated; export it again.")]
    [InlineData("clusteractors-entries=2&partitions=1&sections=1&date=2026-01-02T12:00:00Z\nx\n", "byte 74: expected the first line of a store;")]
    [InlineData("clusteractors-skipped=w\n", "byte 0: an export file begins with a line like")]
    [InlineData("clusteractors-entries=1&origin=w&point=1.1.1&date=2026-01-02T12:00:00Z\n", "byte 71: the file is truncated; export it again.")]
    public async Task An_invalid_file_is_reported_with_the_cause_and_the_byte_offset(string content, string sentence)
    {
        await File.WriteAllTextAsync(FilePath, content);
        var console = new CapturedConsole();

        Assert.Equal(1, await console.RunAsync("backup", "import", FilePath, "--manager", "127.0.0.1:1"));

        Assert.StartsWith($"{FilePath}, {sentence}", console.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_incomplete_export_leaves_no_file_and_an_existing_file_is_not_overwritten()
    {
        await using (var writer = EntryFileWriter.Create(FilePath))
        {
            await writer.BeginAsync(Header, default);
            await writer.AddAsync(Records(("a", [1], 0)), default);
        }

        Assert.Empty(Directory.GetFiles(_folder.Path));

        await File.WriteAllTextAsync(FilePath, "mine");
        var console = new CapturedConsole();
        Assert.Equal(1, await console.RunAsync("backup", "export", FilePath, "--origin", "w-1", "--manager", "127.0.0.1:1"));
        Assert.Equal($"{FilePath} already exists; choose another name or delete the file.\n", console.Errors);
        Assert.Equal("mine", await File.ReadAllTextAsync(FilePath));
    }
}
