using Akka.Actor;
using ClusterActors.Actors;
using ClusterActors.Replication.Hosting;
using ClusterActors.Replication.Replicas;
using ClusterActors.Replication.Rules;

namespace ClusterActors.Replication.Stores;

/// <summary>What all stores of a worker share, both local stores and partitions.</summary>
internal sealed record StoreOptions
{
    /// <summary>Node id of this worker.</summary>
    public required string Node { get; init; }

    /// <summary>The host that this worker advertises.</summary>
    public required string Host { get; init; }

    /// <summary>The data directory of this worker.</summary>
    public required string Directory { get; init; }

    /// <summary>Size of each log segment.</summary>
    public required long SegmentBytes { get; init; }

    /// <summary>Memory for the entries of the local store.</summary>
    public required long MemoryBytes { get; init; }

    /// <summary>Puts are rejected when fewer bytes are free on the disk.</summary>
    public required long ReserveBytes { get; init; }

    /// <summary>How long a disk operation may take before the disk counts as stalled; null turns the watchdog off.</summary>
    public TimeSpan? StallTimeout { get; init; }

    /// <summary>Maximum bytes of log to retain for an unreachable replica.</summary>
    public required long KeepBytes { get; init; }

    /// <summary>Interval between scrubs; null to scrub only on command.</summary>
    public required TimeSpan? ScrubInterval { get; init; }

    public required BackupRules Rules { get; init; }

    /// <summary>Whether an operator has said that the fleet is new.</summary>
    public NewFleet NewFleet { get; init; } = new();

    /// <inheritdoc cref="ReplicaOptions.Lease"/>
    public ReplicaLease? ReplicaLease { get; init; }

    /// <summary>How long a primary may be away before its store is adopted; null to adopt only on command.</summary>
    public required TimeSpan? AdoptAfter { get; init; }

    /// <summary>The stores that handlers read and write.</summary>
    public required OriginStores Stores { get; init; }

    /// <summary>Receives the status of each origin.</summary>
    public required OriginStatusTable Origins { get; init; }

    /// <summary>The event loop that runs the local store; null for a dedicated thread.</summary>
    public IStoreLoop? Loop { get; init; }

    /// <summary>Notified when the store prevents the server from starting.</summary>
    public required Startup Startup { get; init; }

    /// <summary>Returns the free bytes on the disk of a directory.</summary>
    public required Func<string, long> FreeBytes { get; init; }

    /// <summary>Wall clock, for the expiry of entries that an earlier primary wrote.</summary>
    public required TimeProvider Time { get; init; }

    /// <summary>Monotonic clock for leases and lifetimes. It counts through suspend.</summary>
    public required TimeProvider Clock { get; init; }

    /// <summary>Opens links and sends requests to the leader. A standalone server needs neither.</summary>
    public IActorRef Gateway { get; init; } = ActorRefs.Nobody;
}
