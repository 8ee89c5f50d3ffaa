using System.Collections.Immutable;
using ClusterActors.Actors.Data;
using ClusterActors.FleetStore.Placement;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Replication.Stores;

namespace ClusterActors.FleetStore.Partitions;

/// <summary>
/// The partitions as the rest of this worker sees them. Each has a store for the life of the node, which refuses requests
/// unless this worker is its primary. Thread-safe.
/// </summary>
/// <param name="node">Node id of this worker.</param>
/// <param name="clock">The lease clock.</param>
internal sealed class PartitionStores(string node, TimeProvider clock)
{
    private readonly OriginStore?[] _stores = new OriginStore?[FleetPartitions.MaxCount];
    private volatile PlacementTable _table = PlacementTable.Unused;
    private volatile bool _isUsed;
    private volatile bool _hasHeld;

    public string Node => node;

    /// <summary>The status of the partitions whose primary is on this worker.</summary>
    public OriginStatusTable Statuses { get; } = new();

    /// <summary>The latest placement. Only the <see cref="PartitionsActor"/> sets it.</summary>
    public PlacementTable Table
    {
        get => _table;
        set => _table = value;
    }

    /// <summary>Whether code on this worker has asked for the fleet store. The worker is then ready only when the store is.</summary>
    public bool IsUsed
    {
        get => _isUsed;
        set => _isUsed = value;
    }

    /// <summary>Whether this worker has opened a partition, so that it needs time to hand over when it stops.</summary>
    public bool HasHeld
    {
        get => _hasHeld;
        set => _hasHeld = value;
    }

    /// <summary>Whether this worker stops with the partitions that it has now, because its hand-over has ended.</summary>
    public bool HasEndedHandOver
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>The free bytes on the disk when the engine last measured them.</summary>
    public long FreeBytes
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = long.MaxValue;

    /// <summary>The workers with partitions that the router has been unable to reach, and since when. Only the router sets it.</summary>
    public ImmutableDictionary<string, TimeSpan> Unreachable
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = ImmutableDictionary<string, TimeSpan>.Empty;

    public OriginStore this[int partition] => Volatile.Read(ref _stores[partition]) ?? Create(partition);

    /// <summary>Returns the current <see cref="Statuses"/> by the number of their partition.</summary>
    public Dictionary<int, OriginView> StatusByNumber() => Statuses.Current.ToDictionary(view => FleetPartitions.NumberOf(view.Origin)!.Value);

    private OriginStore Create(int partition)
    {
        var store = new OriginStore(clock);
        store.Refuse(DataRefusal.NotOwner($"{node} is not the primary of {FleetPartitions.NameOf(partition)}"));
        return Interlocked.CompareExchange(ref _stores[partition], store, null) ?? store;
    }
}
