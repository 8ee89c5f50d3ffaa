using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterActors.Store.Files;

namespace ClusterActors.Replication.Rules;

/// <summary>The in-sync replicas, and how many must have a record before it is acknowledged (rule B2).</summary>
/// <param name="Version">Incremented with every change.</param>
/// <param name="Needed">k: 0 to the number of replicas.</param>
/// <param name="Replicas">The replicas, at most one per worker.</param>
internal sealed record ReplicaSet(long Version, int Needed, ImmutableArray<ReplicaId> Replicas)
{
    /// <summary>Maximum replicas of an origin.</summary>
    public const int MaxReplicas = 8;

    /// <summary>Creates a set without replicas.</summary>
    public static ReplicaSet WithoutReplicas(long version) => new(version, 0, []);

    public bool Has(ReplicaId replica) => Replicas.Contains(replica);

    public bool Has(string node) => Replicas.Any(replica => replica.Node == node);

    /// <summary>Whether another set has the same replicas and quorum, ignoring order and version.</summary>
    public bool IsEquivalentTo(ReplicaSet other) => Needed == other.Needed && Replicas.Length == other.Replicas.Length && Replicas.All(other.Has);

    /// <summary>
    /// How many replicas must accept a fence: n - k + 1. Then the old primary cannot commit, and one of them has every
    /// committed record.
    /// </summary>
    [JsonIgnore]
    public int FencesNeeded => Replicas.Length - Needed + 1;

    /// <inheritdoc/>
    public bool Equals(ReplicaSet? other) =>
        other is not null && Version == other.Version && Needed == other.Needed && Replicas.AsSpan().SequenceEqual(other.Replicas.AsSpan());

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Version, Needed, Replicas.Length);

    /// <inheritdoc/>
    public override string ToString() => $"{Needed} of [{string.Join(", ", Replicas.Select(replica => replica.Node))}]";
}

/// <summary>The JSON form of a replica set in registers and store metadata.</summary>
internal static class ReplicaSetJson
{
    public static void WriteSet(this Utf8JsonWriter json, string name, ReplicaSet? set)
    {
        if (set is null)
        {
            json.WriteNull(name);
            return;
        }

        json.WriteStartObject(name);
        json.WriteNumber("version", set.Version);
        json.WriteNumber("needed", set.Needed);
        json.WriteStartArray("copies");
        foreach (var replica in set.Replicas)
        {
            json.WriteStartObject();
            json.WriteString("node", replica.Node);
            json.WriteString("store", replica.Store);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteEndObject();
    }

    /// <exception cref="FormatException">The JSON is not a valid set.</exception>
    public static ReplicaSet ReadSet(this JsonElement set)
    {
        ImmutableArray<ReplicaId> replicas = [.. set.List("copies").Select(replica => new ReplicaId(replica.Text("node"), replica.Text("store")))];
        if (replicas.Length > ReplicaSet.MaxReplicas)
            throw new FormatException($"copies must be at most {ReplicaSet.MaxReplicas}");
        return new ReplicaSet(set.Whole("version", 0, long.MaxValue), (int)set.Whole("needed", 0, replicas.Length), replicas);
    }
}

/// <summary>Identifies a replica. A worker whose disk was wiped holds a different replica than before.</summary>
/// <param name="Node">Node id of the worker.</param>
/// <param name="Store">Random id of the store.</param>
internal readonly record struct ReplicaId(string Node, string Store);
