using ClusterActors.Core;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;
using ClusterActors.Replication.Rules;
using ClusterActors.Replication.Stores;
using ClusterActors.Store.Files;

namespace ClusterActors.Backup.LocalStores;

/// <summary>
/// The stores that this worker keeps as custodian. Such a store is an adopted store with a marker file in <c>custody</c>. Its
/// primary replicates it as usual, but handlers cannot reach it, and reports show it as not served. Not thread-safe; changes
/// block on the disk.
/// </summary>
/// <param name="directory">The data directory of this worker.</param>
internal sealed class CustodyStores(string directory)
{
    private readonly string _markers = Path.Combine(directory, "custody");
    private readonly HashSet<string> _origins = [];

    /// <summary>Receives the status from the primaries of these stores. <see cref="Publish"/> translates it for reports.</summary>
    public OriginStatusTable Status { get; } = new();

    public bool IsEmpty => _origins.Count == 0;

    /// <summary>
    /// Returns the rules of a custodian. It has no clients, so it can afford to have a replica confirm everything, which lets
    /// another worker take over without <c>--force</c>. It also continues without a replica.
    /// </summary>
    public static BackupRules RulesOf(BackupRules rules) => rules with { Acks = rules.Acks == AckLevel.Local ? AckLevel.One : rules.Acks, Degrades = true };

    public bool Contains(string origin) => _origins.Contains(origin);

    /// <summary>Reads the markers at the start, and deletes those whose takeover left no store.</summary>
    /// <param name="adopted">The adopted stores on the disk.</param>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public void Load(IReadOnlyCollection<string> adopted)
    {
        foreach (var marker in Directory.Exists(_markers) ? Directory.GetFiles(_markers) : [])
        {
            if (NodeFolder.NodeOf(Path.GetFileName(marker)) is var origin && adopted.Contains(origin))
                _origins.Add(origin);
            else
                File.Delete(marker);
        }
    }

    /// <summary>Marks a store before its takeover starts.</summary>
    /// <exception cref="IOException">The write failed.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public void Add(string origin)
    {
        MarkerOf(origin).Set(true);
        _origins.Add(origin);
    }

    /// <exception cref="IOException">The deletion failed.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public void Remove(string origin)
    {
        if (!Contains(origin))
            return;
        MarkerOf(origin).Set(false);
        _origins.Remove(origin);
    }

    /// <summary>Copies the status of each store to the table that reports read.</summary>
    public void Publish(OriginStatusTable reported)
    {
        foreach (var view in Status.Current.Where(view => view.State != OriginState.Elsewhere))
            reported.Publish(AsReported(view));
    }

    // Names no primary, because managers of every version send the clients of a waiting store to its primary for reads.
    private static OriginView AsReported(OriginView view) => view.State is OriginState.Restoring or OriginState.Broken
        ? view with { IsInCustody = true, Owner = null, Acks = null }
        : view with
        {
            IsInCustody = true,
            Owner = null,
            Acks = null,
            State = OriginState.Waiting,
            Why = "its worker is gone, and this worker only keeps it replicated",
        };

    private MarkerFile MarkerOf(string origin) => new(Path.Combine(_markers, NodeFolder.NameOf(origin)));
}

/// <summary>A flag that survives a restart: an empty file that exists or does not.</summary>
/// <param name="Path">The absolute path.</param>
internal sealed record MarkerFile(string Path)
{
    public bool IsSet => File.Exists(Path);

    /// <summary>Creates or deletes the file durably.</summary>
    /// <exception cref="IOException">A disk operation failed.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public void Set(bool isSet)
    {
        if (isSet)
        {
            new DurableFile(Path, maxBytes: 0).Write([]);
        }
        else if (IsSet)
        {
            File.Delete(Path);
            DirectorySync.Sync(System.IO.Path.GetDirectoryName(Path)!);
        }
    }
}
