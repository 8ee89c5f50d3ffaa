using ClusterActors.Replication.Rules;
using ClusterActors.Replication.Stores;

namespace ClusterActors.Replication.Replicas;

/// <summary>Configures a <see cref="ReplicaActor"/>.</summary>
internal sealed record ReplicaOptions : StoreActorOptions
{
    /// <summary>How long the primary may be silent before its store is adopted; null to adopt only on command.</summary>
    public required TimeSpan? AdoptAfter { get; init; }

    /// <summary>The lease to grant; null if every primary has that of <see cref="StoreActorOptions.Rules"/>.</summary>
    public ReplicaLease? Lease { get; init; }

    /// <summary>Where the replica of a local store reports an <see cref="EarlierStore"/>, and the wall clock; null for a partition.</summary>
    public (OriginStatusTable Origins, TimeProvider Time)? Local { get; init; }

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
