using System.Globalization;
using System.Text.Json;
using ClusterActors.Actors;
using ClusterActors.Core;
using ClusterActors.Core.Hosting;
using ClusterActors.FleetStore.Placement;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Engine;
using ClusterActors.Replication.Rules;
using ClusterActors.Store.Files;

namespace ClusterActors.FleetStore.Partitions;

/// <summary>
/// A worker's directory of the fleet store: <c>placement.json</c>, and the <see cref="StoreEngine"/> with the partitions.
/// Not thread-safe; every method but <see cref="BeginSave"/> blocks on the disk.
/// </summary>
internal sealed class PartitionFiles(string directory)
{
    private sealed record Content(int Format, string Table);

    /// <summary>The name of the directory within the node's.</summary>
    public const string Folder = "fleet";

    private const string TableName = "placement.json";
    private const int MaxBytes = 1024 * 1024;

    // The partitions are in the engine. In the format 1, which version 0.7 has stored, each has a directory.
    private const int EngineFormat = 2;

    private readonly DurableFile _file = new(Path.Combine(directory, TableName), MaxBytes);
    private readonly WorkThread _writer = new("placement");

    // The newest content that the writer has not taken yet.
    private byte[]? _next;
    private bool _hasBegun;
    private volatile bool _hasFailed;

    /// <summary>Whether the latest <see cref="BeginSave"/> has failed.</summary>
    public bool HasFailed => _hasFailed;

    public string Directory => directory;

    /// <summary>The name of a partition's store in the engine while it is the primary's. In data of version 0.7, it names a directory.</summary>
    public static string PrimaryOf(int partition) => string.Create(CultureInfo.InvariantCulture, $"primary-{partition}");

    /// <summary>The same while it is a replica.</summary>
    public static string ReplicaOf(int partition) => string.Create(CultureInfo.InvariantCulture, $"replica-{partition}");

    public static IEnumerable<string> NamesOf(int partitions) =>
        Enumerable.Range(0, partitions).SelectMany(number => new[] { PrimaryOf(number), ReplicaOf(number) });

    /// <summary>Whether the last <see cref="Load"/> found partitions without a readable table, which no newer version explains.</summary>
    public bool HasLostTable { get; private set; }

    /// <summary>Whether the file was last read or written in the format that goes with the engine.</summary>
    public bool IsInEngineFormat { get; private set; }

    /// <summary>Checks that the process may read the table and the engine.</summary>
    /// <exception cref="StartupException">It may not.</exception>
    public static void CheckAccess(string directory)
    {
        NodeFolderAccess.CheckFile(Path.Combine(directory, TableName));
        DirectoryPlace.CheckAccess(Path.Combine(directory, EngineOptions.Folder));
    }

    /// <summary>Reads the metadata of a store that has a directory of its own; null if there is none, or it is damaged.</summary>
    public StoreMetadata? MetadataOf(string name) => (StoreFile.Load(StoreFile.In(Path.Combine(directory, name))) as Stored<StoreMetadata>.Found)?.Value;

    /// <summary>Reads the last table. It says which store the partitions belong to, and where the others were.</summary>
    /// <returns>Null if this worker never had a part of a fleet store.</returns>
    /// <exception cref="InvalidDataException">There are partitions, but the file is missing or damaged.</exception>
    /// <exception cref="IOException">Access is denied, or the process lacks descriptors or memory.</exception>
    public PlacementTable? Load()
    {
        Settle();
        HasLostTable = false;
        IsInEngineFormat = false;
        if (!System.IO.Directory.Exists(directory))
            return null;
        var stored = SealedJson.Load(_file, root => new Content((int)SealedJson.FormatOf(root), root.Text("table")), Write, EngineFormat)
            .ThrowIfObstructed();
        IsInEngineFormat = stored is Stored<Content>.Found { Value.Format: EngineFormat };
        try
        {
            if (stored is Stored<Content>.Found found)
                return PlacementJson.ReadTable(found.Value.Table);
        }
        catch (JsonException error)
        {
            throw new InvalidDataException($"{_file.FilePath} cannot be used: {error.Message}", error);
        }

        var hasPartitions = System.IO.Directory.EnumerateDirectories(directory).Any();
        HasLostTable = hasPartitions && stored is not Stored<Content>.Damaged { Newer: not null };
        return !hasPartitions
            ? null
            : throw new InvalidDataException(
                $"{_file.FilePath} {(stored is Stored<Content>.Damaged damaged ? $"cannot be used: {damaged.Reason}" : "is missing")}. "
                    + "It names the store that the partitions "
                + "beside it belong to. Unless the leader recognizes them, restore it or copy it from another worker of this fleet");
    }

    /// <summary>Stores a table without its orders, which are valid only when they arrive.</summary>
    /// <exception cref="IOException">The write failed.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public void Save(PlacementTable table)
    {
        Settle();
        _file.Write(Write(table));
        IsInEngineFormat = true;
        _hasFailed = false;
    }

    /// <summary>Stores a table on another thread, so that a worker with a stalled disk still reports. A newer table replaces one that waits.</summary>
    /// <param name="table">The table.</param>
    /// <param name="failed">Receives the reason of a failure, on that thread.</param>
    public void BeginSave(PlacementTable table, Action<string> failed)
    {
        _hasBegun = true;
        _hasFailed = false;
        if (Interlocked.Exchange(ref _next, Write(table)) is not null)
            return;
        _writer.Run(() =>
        {
            try
            {
                _file.Write(Interlocked.Exchange(ref _next, null));
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                _hasFailed = true;
                failed(failure.Message);
            }
        });
    }

    /// <summary>Waits for the saves that have begun.</summary>
    public void Settle()
    {
        if (!_hasBegun)
            return;
        using var idle = new ManualResetEventSlim();
        _writer.Run(idle.Set);
        idle.Wait();
    }

    /// <summary>Waits for the saves that have begun, and ends their thread.</summary>
    public void Close() => _writer.Join();

    /// <summary>Returns a number that changes when a file is added, removed or written.</summary>
    public int Fingerprint()
    {
        Settle();
        try
        {
            return new DirectoryInfo(directory).EnumerateFiles("*", SearchOption.AllDirectories)
                .Aggregate(0, (all, file) => all ^ HashCode.Combine(file.FullName, file.Length, file.LastWriteTimeUtc));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The directory is gone or unreadable, which is a state like any other.
            return 0;
        }
    }

    private static byte[] Write(PlacementTable table) => Write(new Content(EngineFormat, PlacementJson.Write(table with
    {
        Rows = [.. table.Rows.Select(row => new PartitionRow { Primary = row.Primary, Holders = row.Holders, Register = row.Register })],
        IsRepairing = false,
        Healthy = null,
    })));

    private static byte[] Write(Content content) => SealedJson.Write(content.Format, json => json.WriteString("table", content.Table));
}
