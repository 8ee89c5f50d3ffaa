using ClusterActors.Protocol.Backup;
using ClusterActors.Replication.Disk;

namespace ClusterActors.Replication.Transfer;

/// <summary>Builds a store from the parts that <see cref="SnapshotSender"/> sends. Not thread-safe.</summary>
internal sealed class SnapshotReceiver(StorePlace place) : IDisposable
{
    private IncomingStore? _store;
    private long _next;

    /// <summary>Accepts the snapshot whose first part comes next.</summary>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public void Begin()
    {
        Dispose();
        _store = place.Receive();
    }

    /// <summary>Loads a part, unless its snapshot was not accepted.</summary>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public void Append(BackupMessage.Snapshot part)
    {
        if (_store is not { } store || part.Part != _next)
            return;
        store.Load(part.Records);
        _next++;
        if (part.IsLast)
            store.EndEntries(part.Point.ToLog());
    }

    /// <summary>Returns the store once its final part is loaded, for the caller to complete; otherwise null.</summary>
    public IncomingStore? TakeLoaded()
    {
        if (_store is not { Last: not null } store)
            return null;
        _store = null;
        _next = 0;
        return store;
    }

    /// <summary>Abandons the current snapshot. Its remaining parts are ignored.</summary>
    public void Dispose()
    {
        if (_store is { } store)
            place.Offload(store.Dispose);
        _store = null;
        _next = 0;
    }
}
