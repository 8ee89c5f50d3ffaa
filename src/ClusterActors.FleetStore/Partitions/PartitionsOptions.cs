using Akka.Actor;
using Akka.Event;
using ClusterActors.FleetStore.Placement;
using ClusterActors.Replication.Hosting;
using ClusterActors.Replication.Primaries;
using ClusterActors.Replication.Rules;
using ClusterActors.Replication.Stores;

namespace ClusterActors.FleetStore.Partitions;

/// <summary>Configures a <see cref="PartitionsActor"/>.</summary>
internal sealed record PartitionsOptions
{
    /// <summary>The settings that partitions share with local stores.</summary>
    public required StoreOptions Stores { get; init; }

    /// <summary>Receives the stores and the table.</summary>
    public required PartitionStores Partitions { get; init; }

    /// <summary>The number of partitions, if the first use of the store is on this worker.</summary>
    public required int Count { get; init; }

    /// <summary>Memory for the entries of all partitions together.</summary>
    public required long MemoryBytes { get; init; }

    /// <summary>Whether this worker accepts partitions. Otherwise it only forwards requests.</summary>
    public required bool Holds { get; init; }

    /// <summary>How long a stopping worker waits for its partitions to move.</summary>
    public required TimeSpan HandOverTimeout { get; init; }

    /// <summary>Receives <see cref="PartitionEvents.Placed"/>, and the links on which other workers forward requests.</summary>
    public required IActorRef Router { get; init; }

    /// <summary>Returns this worker's cluster address; null until its cluster port is open.</summary>
    public required Func<string?> Address { get; init; }

    /// <summary>Called before the first file is touched. Returns why the directory cannot be locked yet, or null.</summary>
    public required Func<string?> LockDirectory { get; init; }

    /// <summary>Sets why this worker is not ready yet; null once it is.</summary>
    public required Action<string?> SetReadiness { get; init; }

    /// <summary>Called once, when the directory exists. Starts to detect a stalled disk, and to measure it.</summary>
    public required Action WatchDisk { get; init; }

    /// <summary>Runs the primaries and replicas.</summary>
    public required StoreLoopDispatcher Loop { get; init; }

    /// <summary>Opens channels on the shared links to other workers.</summary>
    public required IActorRef Links { get; init; }

    /// <summary>Whether <c>backup.copies</c> is not set, so that partitions get a second replica in a fleet of three workers.</summary>
    public required bool Grows { get; init; }

    /// <summary>Whether <c>backup.whenShort</c> is not set, so that a write needs two disks in a fleet of three workers.</summary>
    public required bool KeepsReplica { get; init; }

    public BackupRules Rules => Stores.Rules with { IsPlaced = true };

    public PlannerRules Planner => new(Stores.Rules.Lease, Stores.Rules.Replicas);

    /// <summary>Whether a primary refuses writes rather than continue without a replica.</summary>
    public bool NeedsTwoDisks(Redundancy redundancy) => redundancy.KeepsReplica || !Stores.Rules.Degrades;

    /// <summary>Returns what this worker's settings leave of the planner's aim. A table that version 0.7 has stored has none.</summary>
    public Redundancy RedundancyOf(PlacementTable? table) => table?.Redundancy is { } planned
        ? new Redundancy(Grows ? Math.Clamp(planned.Replicas, 1, ReplicaSet.MaxReplicas) : Stores.Rules.Replicas, KeepsReplica && planned.KeepsReplica)
        : new Redundancy(Stores.Rules.Replicas, KeepsReplica: false);
}

/// <summary>Commands for the <see cref="PartitionsActor"/>.</summary>
internal static class PartitionCommands
{
    /// <summary>A request is waiting for a partition. Fetches a newer table soon, and creates the store if there is none.</summary>
    public sealed record Refresh : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The node is stopping. Moves the partitions away as far as that is possible in time, and then calls <c>Done</c>.</summary>
    public sealed record HandOver(Action Done) : INoSerializationVerificationNeeded;
}

/// <summary>Events from the <see cref="PartitionsActor"/>.</summary>
internal static class PartitionEvents
{
    /// <summary>The placement has changed, or the reason why it cannot be refreshed.</summary>
    /// <param name="Table">The latest table.</param>
    /// <param name="Problem">Why the leader has not confirmed it; null if it has.</param>
    /// <param name="IsRefused">Whether the problem lasts until the files are repaired or the disk has space, so that requests need not wait.</param>
    public sealed record Placed(PlacementTable Table, string? Problem, bool IsRefused) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>This worker is stopping, and all its primaries have moved.</summary>
    public sealed record HandedOver : INoSerializationVerificationNeeded, IDeadLetterSuppression;
}
