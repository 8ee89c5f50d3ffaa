using System.Globalization;
using System.Text.Json;
using ClusterActors.Actors.Backup.Planner;
using ClusterActors.Actors.Backup.Rules;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Files;

namespace ClusterActors.Actors.Backup.Partitions;

/// <summary>
/// A worker's directory of the fleet store: <c>placement.json</c>, and a <c>primary-N</c> or <c>replica-N</c> store per
/// partition. Not thread-safe; every method blocks on the disk.
/// </summary>
internal sealed class PartitionFiles(string directory)
{
    private const int MaxBytes = 1024 * 1024;

    private readonly DurableFile _file = new(Path.Combine(directory, "placement.json"), MaxBytes);

    public string Directory => directory;

    public string PrimaryOf(int partition) => Path.Combine(directory, string.Create(CultureInfo.InvariantCulture, $"primary-{partition}"));

    public string ReplicaOf(int partition) => Path.Combine(directory, string.Create(CultureInfo.InvariantCulture, $"replica-{partition}"));

    /// <summary>Whether a directory holds a store, after cleaning up what a crash left there.</summary>
    public static bool HasStore(string path)
    {
        DirectoryMove.Discard(path);
        return EntryStore.Exists(path);
    }

    /// <summary>Whether the last <see cref="Load"/> found partitions without a readable table, which no newer version explains.</summary>
    public bool HasLostTable { get; private set; }

    /// <summary>Whether a table's registers name one of the stores here, which proves that they belong to its store.</summary>
    public bool IsNamedBy(PlacementTable table) => table.Rows.Index().Any(row => new[] { PrimaryOf(row.Index), ReplicaOf(row.Index) }.Any(
        path => StoreFile.Load(StoreFile.In(path)) is Stored<StoreMetadata>.Found found && row.Item.Register?.Members.Any(member => member.Store == found.Value.Store) == true));

    /// <summary>Reads the last table. It says which store the partitions belong to, and where the others were.</summary>
    /// <returns>Null if this worker never had a part of a fleet store.</returns>
    /// <exception cref="InvalidDataException">There are partitions, but the file is missing or damaged.</exception>
    public PlacementTable? Load()
    {
        HasLostTable = false;
        if (!System.IO.Directory.Exists(directory))
            return null;
        var stored = SealedJson.Load(_file, root => root.Text("table"), Write);
        try
        {
            if (stored is Stored<string>.Found found)
                return PlacementJson.ReadTable(found.Value);
        }
        catch (JsonException error)
        {
            throw new InvalidDataException($"{_file.FilePath} cannot be used: {error.Message}", error);
        }

        var hasPartitions = System.IO.Directory.EnumerateDirectories(directory).Any();
        HasLostTable = hasPartitions && stored is not Stored<string>.Damaged { Newer: not null };
        return !hasPartitions
            ? null
            : throw new InvalidDataException(
                $"{_file.FilePath} {(stored is Stored<string>.Damaged damaged ? $"cannot be used: {damaged.Reason}" : "is missing")}. It names the store that the partitions "
                + "beside it belong to. Unless the leader recognizes them, copy it from another worker of this fleet, and restart");
    }

    /// <summary>Stores a table without its orders, which are valid only when they arrive.</summary>
    /// <exception cref="IOException">The write failed.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public void Save(PlacementTable table)
    {
        DirectorySync.Create(directory);
        _file.Write(Write(PlacementJson.Write(table with
        {
            Rows = [.. table.Rows.Select(row => new PartitionRow { Primary = row.Primary, Holders = row.Holders, Register = row.Register })],
            IsRepairing = false,
        })));
    }

    private static byte[] Write(string table) => SealedJson.Write(json => json.WriteString("table", table));
}
