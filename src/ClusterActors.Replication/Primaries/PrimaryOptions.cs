using Akka.Actor;
using ClusterActors.Actors;
using ClusterActors.Core.Telemetry;
using ClusterActors.Replication.Engine;
using ClusterActors.Replication.Hosting;
using ClusterActors.Replication.Replicas;
using ClusterActors.Replication.Rules;
using ClusterActors.Replication.Stores;

namespace ClusterActors.Replication.Primaries;

/// <summary>Configures a <see cref="PrimaryActor"/>.</summary>
internal sealed record PrimaryOptions : StoreActorOptions
{
    /// <summary>The host that this worker advertises. Replicas on other hosts are preferred.</summary>
    public required string Host { get; init; }

    /// <summary>Maximum bytes of log to retain for an unreachable replica. A replica that lags more gets a snapshot.</summary>
    public required long KeepBytes { get; init; }

    /// <summary>Interval between scrubs; null to scrub only on command.</summary>
    public required TimeSpan? ScrubInterval { get; init; }

    /// <summary>The store that handlers use.</summary>
    public required OriginStore Store { get; init; }

    /// <summary>Receives the status of the origin.</summary>
    public required OriginStatusTable Origins { get; init; }

    /// <summary>The event loop that runs the primary of a local store and its replica links; otherwise null.</summary>
    public IStoreLoop? Loop { get; init; }

    /// <summary>Opens channels on the shared links to other workers; null if each replica has a link of its own.</summary>
    public IActorRef? SharedLinks { get; init; }

    /// <summary>The replica that this worker had when the actor started; null if it had none, or this is a local store.</summary>
    public LocalReplica? LocalReplica { get; init; }

    /// <summary>Where the store goes when it continues as a replica; null for a local store.</summary>
    public EnginePlace? ReplicaPlace { get; init; }

    /// <summary>The command that started an adoption; null for the local store or one that was adopted earlier.</summary>
    public PrimaryCommands.TakeOver? Order { get; init; }

    /// <summary>Notified when the store prevents the server from starting; null if the server can start without it.</summary>
    public Startup? Startup { get; init; }

    /// <summary>Whether an operator has said that the fleet is new.</summary>
    public NewFleet NewFleet { get; init; } = new();

    /// <summary>Receives the sync duration of each batch.</summary>
    public Action<TimeSpan> Synced { get; init; } = static _ => { };

    /// <summary>Counts a repair.</summary>
    public Action<StoreRepair> Repaired { get; init; } = static _ => { };

    /// <summary>Wall clock, for the expiry of entries that an earlier primary wrote.</summary>
    public required TimeProvider Time { get; init; }
}

/// <summary>A partition's replica on the worker that takes the partition over.</summary>
/// <param name="Actor">Its <see cref="ReplicaActor"/>.</param>
/// <param name="Store">Its store id.</param>
/// <param name="IsConfirmed">Whether it has caught up with a primary since it was opened.</param>
internal sealed record LocalReplica(IActorRef Actor, string Store, bool IsConfirmed);
