using System.Runtime.InteropServices;
using ClusterActors.Store.Entries;

namespace ClusterActors.Store.Tests.Entries;

public sealed class RocksLibrarySpecs : IDisposable
{
    private readonly TemporaryFiles _files = new();

    public void Dispose() => _files.Dispose();

    private static string Refusal(params string[] places) => Assert.Throws<EntriesLibraryException>(() => RocksLibrary.Load(places)).Message;

    [Fact]
    public void A_missing_library_is_named() =>
        Assert.Contains("rocksdb", Refusal(Path.Combine(_files.Root, "a"), Path.Combine(_files.Root, "b")), StringComparison.Ordinal);

    [Theory]
    [InlineData("win-arm64", "has no library for win-arm64. Keep the data in PostgreSQL (postgreSql.connectionString), or build the program for win-x64")]
    [InlineData("linux-arm", "has no library for linux-arm. Keep the data in PostgreSQL (postgreSql.connectionString), or install RocksDB 11.12 on this system")]
    [InlineData("linux-arm64", "there is no the-file for linux-arm64 beside the program. A build has only the library of its own platform. Use dotnet publish")]
    public void The_advice_depends_on_whether_RocksDB_has_a_library_for_the_platform(string system, string expected) =>
        Assert.Contains(expected, RocksLibrary.DescribeMissing(system, "the-file"), StringComparison.Ordinal);

    [Fact]
    public void The_packaged_version_is_required_and_a_library_that_the_system_knows_does_not_replace_a_missing_one()
    {
        EntryStore.Create(Path.Combine(_files.Root, "entries"), EntryExamples.Options).Dispose();
        var options = Directory.GetFiles(Path.Combine(_files.Root, "entries"), "OPTIONS-*")[0];

        Assert.Contains($"rocksdb_version={RocksLibrary.Version}.", File.ReadAllText(options), StringComparison.Ordinal);
        Assert.Contains("is missing", Refusal(), StringComparison.Ordinal);
    }

    [Fact]
    public void An_invalid_library_file_is_reported_with_its_path()
    {
        var file = _files.Write("librocksdb.so", "no library");

        Assert.StartsWith($"RocksDB, which the embedded store needs, cannot be loaded from {file}: ", Refusal(file), StringComparison.Ordinal);
    }

    [SkippableFact]
    public void An_old_glibc_is_named()
    {
        // As on a system that does not have the glibc which the library asks for: a version that there will not be for long.
        var library = Path.Combine(AppContext.BaseDirectory, "runtimes", $"linux-{RuntimeInformation.ProcessArchitecture}".ToLowerInvariant(), "native", "librocksdb.so");
        Skip.IfNot(File.Exists(library), "only Linux with glibc has it");
        var bytes = File.ReadAllBytes(library);
        var at = bytes.AsSpan().IndexOf("GLIBC_2.34\0"u8);
        "GLIBC_2.94\0"u8.CopyTo(bytes.AsSpan(at));
        var file = _files.Write("librocksdb.so", "");
        File.WriteAllBytes(file, bytes);

        Assert.Contains("requires glibc 2.34 or newer, but this system has an older one", Refusal(file), StringComparison.Ordinal);
    }
}
