using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text.Json.Serialization;
using ClusterActors.Replication.Primaries;
using ClusterActors.Replication.Rules;

namespace ClusterActors.FleetStore.Placement;

/// <summary>
/// Where the partitions of the fleet store are and should be: the leader's reply to a <see cref="PartitionsReport"/>
/// (PROTOCOL.md section 4.14). It is advice. Only the registers and the replication rules decide who may serve.
/// </summary>
internal sealed record PlacementTable
{
    /// <summary>The table of a fleet whose store was never used.</summary>
    public static PlacementTable Unused { get; } = new();

    /// <summary>The store; null until its first use.</summary>
    public StoreIdentity? Store { get; init; }

    /// <summary>One row per partition.</summary>
    public ImmutableArray<PartitionRow> Rows { get; init; } = [];

    /// <summary>The cluster address of each worker that the rows name.</summary>
    public IReadOnlyDictionary<string, string> Addresses { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>Whether missing replicas are being rebuilt.</summary>
    public bool IsRepairing { get; init; }

    /// <summary>The running workers that can store data; null unless the disk of one is full or stalled.</summary>
    public string[]? Healthy { get; init; }

    /// <summary>The number of replicas per partition, and whether the fleet has three workers by plan; null if that is not known.</summary>
    public Redundancy? Redundancy { get; init; }

    /// <summary>The id of a store that was created by mistake, because the voters had lost this one; otherwise null.</summary>
    public string? Replaces { get; init; }
}

/// <summary>Identifies a fleet store, so that partitions of different stores are never mixed.</summary>
/// <param name="Id">A random id.</param>
/// <param name="Partitions">The number of partitions, which never changes.</param>
internal sealed record StoreIdentity(string Id, int Partitions)
{
    public static StoreIdentity New(int partitions) => new(Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16)), partitions);
}

/// <summary>The placement of one partition.</summary>
internal sealed record PartitionRow
{
    /// <summary>The primary that the register names; null if it names none.</summary>
    public string? Primary { get; init; }

    /// <summary>The workers that should have the partition, best first. A primary replicates to the others among them.</summary>
    public ImmutableArray<string> Holders { get; init; } = [];

    /// <summary>The worker that should become the primary now; null if none should.</summary>
    public string? Successor { get; init; }

    /// <summary>Whether the current primary is alive and hands over to <see cref="Successor"/>.</summary>
    public bool IsPlanned { get; init; }

    /// <summary>The leaving workers whose part is being moved elsewhere. Other leaving workers have nothing to wait for.</summary>
    public ImmutableArray<string> Relieves { get; init; } = [];

    /// <summary>The register's entry, for the workers to remember; null until its primary has confirmed it.</summary>
    public Ownership? Register { get; init; }

    /// <summary>Whether the voters have lost the newest entry, so that the workers should send theirs.</summary>
    public bool IsRecovering { get; init; }

    /// <summary>Whether full disks leave too few copies to acknowledge a put (rule B17).</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsFull { get; init; }

    /// <summary>Whether entries are being removed while the disk of some worker is full.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsShrinking { get; init; }
}
