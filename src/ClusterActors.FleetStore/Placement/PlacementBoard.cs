using System.Collections.Immutable;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetStore.Placement;

/// <summary>Publishes the planner's latest view for operators and metrics. Thread-safe.</summary>
internal sealed class PlacementBoard
{
    private PlacementStatus? _current;

    /// <summary>The latest view; null unless this node is the leader and has read the registers.</summary>
    public PlacementStatus? Current
    {
        get => Volatile.Read(ref _current);
        set => Volatile.Write(ref _current, value);
    }
}

/// <summary>The fleet store as the leader sees it.</summary>
/// <param name="Store">The store; null until its first use.</param>
/// <param name="Copies">The configured number of replicas per partition.</param>
/// <param name="Partitions">One status per partition.</param>
/// <param name="Workers">The workers that have reported to this leader, by node id.</param>
internal sealed record PlacementStatus(StoreIdentity? Store, int Copies, ImmutableArray<PartitionStatus> Partitions, ImmutableArray<HolderStatus> Workers)
{
    /// <summary>Whether the only voter needs the store, but must not create it yet (rule B19).</summary>
    public bool AwaitsWorkers { get; init; }
}

/// <summary>The status of one partition.</summary>
/// <param name="Number">The partition.</param>
/// <param name="State">Serving or degraded while it accepts writes; restoring during a takeover; otherwise waiting or broken.</param>
internal sealed record PartitionStatus(int Number, OriginState State)
{
    /// <summary>The primary that the register names, even if it is gone; null before the first.</summary>
    public string? Primary { get; init; }

    /// <summary>The replicas. Those that the register names count, even if they are gone.</summary>
    public ImmutableArray<CopyView> Replicas { get; init; } = [];

    /// <summary>How many replicas must confirm a write. With 0, only the primary is sure to have every acknowledged write.</summary>
    public int Needed { get; init; }

    /// <summary>The durability of a write that is acknowledged now.</summary>
    public AckLevel? Acks { get; init; }

    /// <summary>Sequence of the last record.</summary>
    public long? Sequence { get; init; }

    /// <summary>Milliseconds since the last scrub ended; null before the first.</summary>
    public long? ScrubbedMs { get; init; }

    /// <summary>The number of damaged replicas that the last scrub had rebuilt.</summary>
    public int? Repaired { get; init; }

    /// <summary>Entries compared so far; null unless a scrub is running.</summary>
    public long? Scrubbing { get; init; }

    /// <summary>The change in progress, such as "moving the primary from worker-1 to worker-2"; null if there is none.</summary>
    public string? Move { get; init; }

    /// <summary>What is wrong, or why a change has to wait, and what an operator can do; null if there is nothing to say.</summary>
    public string? Why { get; init; }
}

/// <summary>A worker as the planner sees it.</summary>
/// <param name="Node">Its node id.</param>
/// <param name="Address">Its cluster address.</param>
/// <param name="IsLive">Whether it has reported recently.</param>
/// <param name="IsLeaving">Whether it is being emptied.</param>
/// <param name="FreeBytes">Free bytes on its disk; null if that is unknown.</param>
internal sealed record HolderStatus(string Node, string Address, bool IsLive, bool IsLeaving, long? FreeBytes);
