using System.Runtime.InteropServices;

namespace ClusterActors.FleetTests.Data;

/// <summary>A library of RocksDB's name that belongs to somebody else.</summary>
[Trait("Category", "Gate")]
public sealed class ForeignLibrarySpecs : IDisposable
{
    private readonly ScratchFolder _folder = new();

    [Fact]
    public async Task A_RocksDB_library_in_the_current_directory_is_not_loaded()
    {
        Requires.Linux("shared libraries");
        var other = Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "libSystem.Native.so");
        foreach (var name in new[] { "librocksdb.so", "librocksdb-jemalloc.so" })
            File.Copy(other, Path.Combine(_folder.Path, name));
        await using var server = new DataServer(Path.Combine(_folder.Path, "data")) { Outer = ["env", "-C", _folder.Path] };

        await server.StartAsync();

        await using var client = await DataClient.ConnectAsync(server.Port);
        Assert.True((await client.PutAsync("key", "value")).IsOk);
        Assert.DoesNotContain(File.ReadLines($"/proc/{server.Id}/maps"), line => line.Contains(Path.Combine(_folder.Path, "librocksdb"), StringComparison.Ordinal));
    }

    public void Dispose() => _folder.Dispose();
}
