namespace ClusterActors.FleetTests.Data;

/// <summary>A node with the heap that .NET allows in a container of 256 MiB.</summary>
public sealed class SmallMemorySpecs : IDisposable
{
    private readonly ScratchFolder _folder = new();

    [Theory]
    [InlineData("store.segmentSize=1MiB", 16 << 20)]
    [InlineData("store.memory=64MiB", 64 << 20)]
    public async Task The_memory_of_a_store_shrinks_unless_it_is_set(string setting, int memory)
    {
        Requires.Linux("env");
        await using var server = new DataServer(_folder.Path, setting) { Outer = ["env", $"DOTNET_GCHeapHardLimit={192 << 20:X}"] };

        await server.StartAsync();

        // A quarter of the memory is the write buffer, which is also the size of a file.
        var options = Directory.GetFiles(Path.Combine(DataServer.OriginIn(_folder.Path), "entries"), "OPTIONS-*").Max(StringComparer.Ordinal)!;
        Assert.Contains($"target_file_size_base={memory / 4}\n", await File.ReadAllTextAsync(options), StringComparison.Ordinal);
    }

    public void Dispose() => _folder.Dispose();
}
