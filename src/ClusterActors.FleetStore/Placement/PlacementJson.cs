using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterActors.Core;
using ClusterActors.Core.Configuration;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Replication.Rules;

namespace ClusterActors.FleetStore.Placement;

/// <summary>The JSON of reports, tables and the store's register (PROTOCOL.md section 4.14). Unknown members are ignored.</summary>
internal static class PlacementJson
{
    /// <summary>The parameter of the leader's reply that has the table. It is omitted if the worker has that table.</summary>
    public const string TableParameter = "table";

    public static string Write(PartitionsReport report) => JsonSerializer.Serialize(report, PlacementJsonContext.Default.PartitionsReport);

    public static string Write(PlacementTable table) => JsonSerializer.Serialize(table, PlacementJsonContext.Default.PlacementTable);

    public static string Write(StoreRegister register) => JsonSerializer.Serialize(register, PlacementJsonContext.Default.StoreRegister);

    public static string Write(FleetRoster roster) => JsonSerializer.Serialize(roster, PlacementJsonContext.Default.FleetRoster);

    /// <exception cref="JsonException">The text is not a report.</exception>
    public static PartitionsReport ReadReport(string json) =>
        JsonSerializer.Deserialize(json, PlacementJsonContext.Default.PartitionsReport) is { Primaries.IsDefault: false, Replicas.IsDefault: false } report
        && NodeFolder.IsNode(report.Node)
        && HostAndPort.TryParse(report.Address, out _)
        && report.Wants is >= 0 and <= FleetPartitions.MaxCount
        && (report.Store is null || IsValid(report.Store))
        && report.Primaries.All(primary => primary is { Copies.IsDefault: false } && primary.Copies.All(copy => copy is not null))
        && (report.Claims ?? []).All(claim => claim is not null && IsValid(claim.Entry))
        && (report.Named ?? []).Concat(report.Unreachable ?? []).All(node => node is not null)
        && report.Replicas.All(replica => replica is { SilentMs: >= 0 and < long.MaxValue / TimeSpan.TicksPerMillisecond })
            ? report
            : throw new JsonException($"a report needs a node id, a cluster address, primaries, replicas and at most {FleetPartitions.MaxCount} partitions");

    /// <exception cref="JsonException">The text is not a table.</exception>
    public static PlacementTable ReadTable(string json) =>
        JsonSerializer.Deserialize(json, PlacementJsonContext.Default.PlacementTable) is { Rows.IsDefault: false, Addresses: not null } table
        && (table.Store is null || IsValid(table.Store))
        && table.Rows.Length == (table.Store?.Partitions ?? 0)
        && table.Rows.All(row => row is { Holders.IsDefault: false, Relieves.IsDefault: false } && (row.Register is null || IsValid(row.Register)))
            ? table
            : throw new JsonException("a table needs addresses and one row per partition");

    /// <exception cref="JsonException">The text is not the store's register.</exception>
    public static StoreRegister ReadRegister(string json) =>
        JsonSerializer.Deserialize(json, PlacementJsonContext.Default.StoreRegister) is { } register && IsValid(register.Store)
            ? register
            : throw new JsonException($"a store needs an id and 1 to {FleetPartitions.MaxCount} partitions");

    /// <exception cref="JsonException">The text is not a roster.</exception>
    public static FleetRoster ReadRoster(string json) =>
        JsonSerializer.Deserialize(json, PlacementJsonContext.Default.FleetRoster) is { Workers.IsDefault: false, Stopped.IsDefault: false } roster
            ? roster
            : throw new JsonException("a roster needs workers and stopped workers");

    /// <summary>Returns the short name by which a worker tells the leader which table it has.</summary>
    public static string HashOf(string table) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(table)), 0, 8);

    private static bool IsValid(Ownership entry) =>
        entry is { Number: > 0 and <= int.MaxValue, Set: { Version: >= 0, Needed: >= 0, Replicas: { IsDefault: false, Length: <= ReplicaSet.MaxReplicas } } }
        && entry.Set.Needed <= entry.Set.Replicas.Length
        && entry.Members.All(member => member is { Node: not null, Store: not null });

    private static bool IsValid(StoreIdentity store) => store is { Id.Length: > 0 and <= 64, Partitions: > 0 and <= FleetPartitions.MaxCount };
}

/// <summary>The value of the register <c>fleet</c>.</summary>
/// <param name="Store">The fleet store.</param>
/// <param name="IsRecovered">Whether a worker brought the store: the voters had lost their registers, or the worker was standalone.</param>
internal sealed record StoreRegister(StoreIdentity Store, bool IsRecovered)
{
    public const string Name = "fleet";

    /// <inheritdoc cref="PlacementTable.Replaces"/>
    public string? Replaces { get; init; }
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    UseStringEnumConverter = true,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(PartitionsReport))]
[JsonSerializable(typeof(PlacementTable))]
[JsonSerializable(typeof(StoreRegister))]
[JsonSerializable(typeof(FleetRoster))]
internal sealed partial class PlacementJsonContext : JsonSerializerContext;
