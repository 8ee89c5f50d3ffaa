using Akka.Actor;
using ClusterActors.Gateway;
using ClusterActors.Replication.Primaries;

namespace ClusterActors.Backup.LocalStores;

/// <summary>What this worker holds of one origin: its primary, a replica, or both while the primary changes.</summary>
internal sealed record HeldStore
{
    public static readonly HeldStore None = new();

    public IActorRef? Primary { get; init; }

    /// <summary>Whether the primary has opened its store.</summary>
    public bool IsOpen { get; init; }

    /// <summary>Whether the primary has opened its store, but is not known to be named by the register.</summary>
    public bool IsUnconfirmed { get; init; }

    /// <summary>Whether the primary is fenced or replaced, so that this worker may hold a replica for the next one.</summary>
    public bool IsDemoted { get; init; }

    /// <summary>Whether a takeover was ordered, until the register names the primary.</summary>
    public bool IsTakingOver { get; init; }

    /// <summary>Set while the primary is being stopped on purpose.</summary>
    public StoreEnding? Ending { get; init; }

    /// <summary>The link from the next primary that waits until the fenced primary has seeded the replica.</summary>
    public PeerLinkEvents.Offered? Seeding { get; init; }

    public IActorRef? Replica { get; init; }

    /// <summary>Whether the replica is being stopped, so that its files can be deleted.</summary>
    public bool IsReleased { get; init; }

    public ReplicaFeed? Feed { get; init; }

    public HeldStore WithoutPrimary() => new() { Seeding = Seeding, Replica = Replica, IsReleased = IsReleased, Feed = Feed };

    public HeldStore WithoutReplica() => this with { Replica = null, IsReleased = false, Feed = null };
}

/// <summary>The link on which a primary replicates to this worker. <c>EndedAt</c> is null while it is open.</summary>
internal sealed record ReplicaFeed(IActorRef Link, string Node, TimeSpan? EndedAt);

/// <summary>What follows when an adopted store has been stopped on purpose. By default, nothing.</summary>
internal sealed record StoreEnding(PrimaryCommands.TakeOver? Restart = null, bool Deletes = false);
