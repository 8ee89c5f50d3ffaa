using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Rules;

namespace ClusterActors.Replication.Engine;

/// <summary>An open store of the worker's engine. Opening and closing it costs no disk access. Used on the store loop.</summary>
internal sealed class EngineDisk : StoreDisk
{
    private readonly StoreEngine _engine;
    private readonly EngineStore _store;
    private bool _isClosed;

    /// <exception cref="InvalidOperationException">The store is open already.</exception>
    public EngineDisk(EnginePlace place, EngineStore store)
        : base(place, StoreFile.Parse(store.Log.Metadata), store.Log, store.Entries, store.Applier)
    {
        if (store.IsOpen)
            throw new InvalidOperationException($"{place.Directory} is open already");
        _engine = place.Engine;
        _store = store;
        store.IsOpen = true;
    }

    protected override SpaceReclaimer Reclaimer => _engine.Reclaimer;

    /// <summary>Closes the store, and gives it another role with one durable frame.</summary>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public void MoveTo(EnginePlace target, StoreMetadata file) => Close(() => _engine.Save(_store, target.Name, file));

    public override bool SyncWithOthers(Action synced)
    {
        _engine.Commit.Request(synced);
        return true;
    }

    public override void CheckSynced() => _engine.ThrowIfFailed();

    public override void DropBefore(long needed, long free)
    {
        _store.Needed = needed;
        Evict(Entries.Applied.Sequence);
    }

    public override void Evict(long sequence) => _store.Log.Evict(sequence);

    public override void Delete() => Close(() => _engine.Delete(_store));

    public override void Dispose() => Close(static () => { });

    protected override void Write(StoreMetadata file) => _engine.Save(_store, _store.Log.Name!, file);

    private void Close(Action lastChange)
    {
        if (_isClosed)
            return;
        _isClosed = true;
        Applier.WaitUntilIdle();
        _store.IsOpen = false;
        _store.Needed = long.MaxValue;
        lastChange();
    }
}
