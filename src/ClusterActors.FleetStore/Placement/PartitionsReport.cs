using System.Collections.Immutable;
using System.Text.Json.Serialization;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;
using ClusterActors.Replication.Rules;

namespace ClusterActors.FleetStore.Placement;

/// <summary>What a worker holds of the fleet store, as it reports to the leader (PROTOCOL.md section 4.14).</summary>
/// <param name="Node">Node id of the worker.</param>
/// <param name="Address">Its cluster address.</param>
internal sealed record PartitionsReport(string Node, string Address)
{
    /// <summary>The store that its files belong to; null if it has none.</summary>
    public StoreIdentity? Store { get; init; }

    /// <summary>If a caller is waiting for a store that does not exist yet, the number of partitions to create; otherwise 0.</summary>
    public int Wants { get; init; }

    /// <summary>Whether it is not ready before the leader has sent a table, because its code uses the store. Only the only voter sets it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool NeedsTable { get; init; }

    /// <summary>Whether it is stopping or being decommissioned, or must hold no partitions.</summary>
    public bool IsLeaving { get; init; }

    /// <summary>Whether it leaves only because it stops, so that it may return.</summary>
    public bool IsStopping { get; init; }

    /// <summary>Whether its settings allow a second replica although <c>backup.copies</c> is 1.</summary>
    public bool Grows { get; init; }

    /// <summary>The workers that it has been unable to reach for a while.</summary>
    public string[]? Unreachable { get; init; }

    /// <summary>The <see cref="Ownership.Rank"/> of the newest entry that it knows of each partition.</summary>
    public long[]? Ranks { get; init; }

    /// <summary>Those entries, for the partitions whose registers the voters have lost.</summary>
    public RegisterClaim[]? Claims { get; init; }

    /// <summary>The workers that its entries name. Sent with claims, and while the leader has another store.</summary>
    public string[]? Named { get; init; }

    /// <summary>Whether its disk is below the reserve. A stalled disk sets it too.</summary>
    public bool IsFull { get; init; }

    /// <summary>Whether its disk does not complete writes, so that it can be neither fenced nor promoted.</summary>
    public bool IsStalled { get; init; }

    /// <summary>Free bytes on its disk; null if that is unknown.</summary>
    public long? FreeBytes { get; init; }

    /// <summary>The hash of the table that it has. The leader omits an unchanged table.</summary>
    public string? Table { get; init; }

    /// <summary>The partitions for which it is the primary, or is about to be.</summary>
    public ImmutableArray<PrimaryReport> Primaries { get; init; } = [];

    /// <summary>The partitions of which it has a replica.</summary>
    public ImmutableArray<ReplicaReport> Replicas { get; init; } = [];

    /// <summary>Returns the report as it counts for a store. The files of another store must not pass for its partitions.</summary>
    public PartitionsReport For(StoreIdentity? store) => store is null || Store is null || Store == store
        ? this
        : this with { IsLeaving = true, Primaries = [], Replicas = [], Ranks = [], Claims = null, Unreachable = null };
}

/// <summary>The state of a partition at its primary.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="State">Its state.</param>
internal sealed record PrimaryReport(int Partition, OriginState State)
{
    /// <summary>Why it is not served.</summary>
    public string? Why { get; init; }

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

    /// <summary>Whether it has lately written more removals than puts.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsShrinking { get; init; }

    /// <summary>Its replicas, including those that are not in sync yet.</summary>
    public ImmutableArray<CopyView> Copies { get; init; } = [];

    /// <summary>What the register said when the primary last changed it. Sent only if the table shows that the voters have lost it.</summary>
    public string? Register { get; init; }

    [JsonIgnore]
    public bool IsServed => State is OriginState.Serving or OriginState.Degraded;

    /// <summary>Whether a takeover has the data and has begun its term, but has no replica set yet and no replica that is catching up.</summary>
    [JsonIgnore]
    public bool AwaitsReplicas => State == OriginState.Restoring && Sequence is not null && !Copies.Any(copy => copy is { IsThere: true, BehindEntries: > 0 });
}

/// <summary>The newest entry of a partition's register that a worker knows.</summary>
internal sealed record RegisterClaim(int Partition, Ownership Entry)
{
    /// <summary>Whether the entry names this worker as a primary that needs no replica, but its store shows that it may have a successor.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsDoubted { get; init; }
}

/// <summary>The state of a partition at a replica.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Store">The id of the replica's store.</param>
/// <param name="SilentMs">Milliseconds since it last accepted a message from a primary, or since it was opened.</param>
internal sealed record ReplicaReport(int Partition, string Store, long SilentMs)
{
    /// <summary>Whether it has not caught up with a primary since its worker started.</summary>
    public bool IsUnconfirmed { get; init; }
}
