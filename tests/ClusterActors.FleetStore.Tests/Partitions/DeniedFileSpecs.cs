using Akka.Event;
using ClusterActors.FleetStore.Partitions;
using ClusterActors.Replication.Disk;

namespace ClusterActors.FleetStore.Tests.Partitions;

/// <summary>A file that the process may not read causes an <see cref="IOException"/>, after which nothing is moved or rebuilt.</summary>
public sealed class DeniedFileSpecs : IDisposable
{
    private const string Name = "primary-0";

    private readonly TemporaryFiles _files = new();
    private readonly DirectoryPlace _place;

    public DeniedFileSpecs()
    {
        _place = new DirectoryPlace(Path.Combine(_files.Root, Name), 1 << 20, 4 << 20);
        _place.Create(StoreFile.New()).Dispose();
    }

    public void Dispose() => _files.Dispose();

    [SkippableFact]
    public void A_store_whose_metadata_may_not_be_read_is_not_damaged()
    {
        using (new DeniedAccess(StoreFile.In(_place.Directory).FilePath))
        {
            Assert.Contains("chown", Assert.Throws<IOException>(() => _place.Open(NoLogger.Instance)).Message, StringComparison.Ordinal);
            Assert.Throws<IOException>(() => new PartitionFiles(_files.Root).MetadataOf(Name));
        }

        using var store = _place.Open(NoLogger.Instance);
        Assert.NotNull(store);
    }

    [SkippableFact]
    public void A_placement_table_that_may_not_be_read_is_not_lost()
    {
        var files = new PartitionFiles(_files.Root);
        using var denied = new DeniedAccess(_files.Write("placement.json", "{}"));

        Assert.Contains("chown", Assert.Throws<IOException>(files.Load).Message, StringComparison.Ordinal);
        Assert.False(files.HasLostTable);
    }
}
