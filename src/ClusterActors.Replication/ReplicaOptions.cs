using Akka.Actor;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Rules;

namespace ClusterActors.Replication;

/// <summary>Configures a <see cref="ReplicaActor"/>.</summary>
internal sealed record ReplicaOptions
{
    public required string Origin { get; init; }

    /// <summary>Node id of this worker.</summary>
    public required string Node { get; init; }

    /// <summary>Forwards register queries to the leader.</summary>
    public required IActorRef Gateway { get; init; }

    /// <summary>How long the primary may be silent before its store is adopted; null to adopt only on command.</summary>
    public required TimeSpan? AdoptAfter { get; init; }

    public required StorePlace Disk { get; init; }

    public required BackupRules Rules { get; init; }

    /// <summary>Puts are rejected when fewer bytes are free on the disk.</summary>
    public required long ReserveBytes { get; init; }

    /// <summary>Returns the free bytes on the disk of a directory.</summary>
    public required Func<string, long> FreeBytes { get; init; }

    /// <summary>The lease clock. It counts through suspend.</summary>
    public required TimeProvider Clock { get; init; }

    /// <summary>The planner's view of full disks. Nothing changes it for a local store.</summary>
    public PartitionSpace Space { get; init; } = new();

    /// <summary>The id of the fleet store that a partition belongs to; null for a local store.</summary>
    public string? Fleet { get; init; }

    /// <summary>Receives the time of each message from the primary; null if that is not needed.</summary>
    public ReplicaPulse? Pulse { get; init; }
}

/// <summary>When a replica last heard from a primary. The replica writes it, and any thread reads it.</summary>
internal sealed class ReplicaPulse
{
    private volatile string? _store;
    private long _ticks;

    /// <summary>The id of the replica's store; null until it is open.</summary>
    public string? Store => _store;

    /// <summary>The time on the lease clock.</summary>
    public TimeSpan At => TimeSpan.FromTicks(Volatile.Read(ref _ticks));

    /// <inheritdoc cref="ReplicaState.IsConfirmed"/>
    public bool IsConfirmed
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    public void Beat(string store, TimeSpan now)
    {
        Volatile.Write(ref _ticks, now.Ticks);
        _store = store;
    }
}
