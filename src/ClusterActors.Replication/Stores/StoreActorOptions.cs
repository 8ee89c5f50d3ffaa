using Akka.Actor;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Primaries;
using ClusterActors.Replication.Replicas;
using ClusterActors.Replication.Rules;

namespace ClusterActors.Replication.Stores;

/// <summary>What both a <see cref="PrimaryActor"/> and a <see cref="ReplicaActor"/> need.</summary>
internal abstract record StoreActorOptions
{
    /// <summary>The origin: the node id of the worker that created the store.</summary>
    public required string Origin { get; init; }

    /// <summary>Node id of this worker.</summary>
    public required string Node { get; init; }

    public required StorePlace Disk { get; init; }

    public required BackupRules Rules { get; init; }

    /// <summary>Connects to other workers and the leader. Not set on a standalone server.</summary>
    public IActorRef Gateway { get; init; } = ActorRefs.Nobody;

    /// <summary>Puts are rejected when fewer bytes are free on the disk.</summary>
    public required long ReserveBytes { get; init; }

    /// <summary>Returns the free bytes on the disk of a directory.</summary>
    public required Func<string, long> FreeBytes { get; init; }

    /// <summary>The planner's view of full disks. Nothing changes it for a local store.</summary>
    public PartitionSpace Space { get; init; } = new();

    /// <summary>The id of the fleet store that a partition belongs to; null for a local store.</summary>
    public string? Fleet { get; init; }

    /// <summary>Monotonic clock for leases and lifetimes. It counts through suspend.</summary>
    public required TimeProvider Clock { get; init; }
}
