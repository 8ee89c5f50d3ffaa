using System.Collections.Immutable;
using System.Text.Json;
using ClusterActors.Core;
using ClusterActors.Core.Configuration;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Store.Files;

namespace ClusterActors.Manager.Leadership.Files;

/// <summary>Stores a voter's ballot in <c>&lt;dataDirectory&gt;/&lt;node&gt;/ballot.json</c>.</summary>
internal sealed class BallotFile(string dataDirectory, string node)
    : SealedFile<Ballot>(NodeFolder.PathOf(dataDirectory, node, "ballot.json"), MaxBytes, BallotJson.Read, BallotJson.Write)
{
    // The largest possible table takes a few kilobytes.
    private const int MaxBytes = 64 * 1024;
}

/// <summary>The format of <c>ballot.json</c>: every field of a <see cref="Ballot"/>, with times in milliseconds.</summary>
internal static class BallotJson
{
    private const string Promised = "promised";
    private const string VotedFor = "votedFor";
    private const string Admitted = "admitted";
    private const string Incarnation = "incarnation";
    private const string LongestLease = "longestLeaseMs";
    private const string Version = "votersVersion";
    private const string Lease = "leaseMs";
    private const string Voters = "voters";
    private const string Table = "table";
    private const string Voter = "voter";
    private const string Number = "number";
    private const string Id = "id";

    public static byte[] Write(Ballot ballot) => SealedJson.Write(json =>
    {
        json.WriteNumber(Promised, ballot.Promised);
        json.WriteRun(VotedFor, ballot.VotedFor);
        json.WriteBoolean(Admitted, ballot.Admitted);
        json.WriteString(Incarnation, ballot.Incarnation);
        json.WriteNumber(LongestLease, (long)Math.Ceiling(ballot.LongestLease.TotalMilliseconds));
        json.WriteNumber(Version, ballot.Voters.Id.Version);
        json.WriteNumber(Lease, (long)ballot.Voters.Lease.TotalMilliseconds);
        json.WriteStartArray(Voters);
        foreach (var voter in ballot.Voters.Voters)
            json.WriteStringValue(voter);
        json.WriteEndArray();
        json.WriteStartArray(Table);
        foreach (var (voter, incarnation) in ballot.Table.Entries)
        {
            json.WriteStartObject();
            json.WriteString(Voter, voter);
            json.WriteNumber(Number, incarnation.Number);
            json.WriteString(Id, incarnation.Id);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    });

    /// <summary>Reads a ballot.</summary>
    /// <exception cref="FormatException">The JSON is not a valid ballot.</exception>
    public static Ballot Read(JsonElement root) => new()
    {
        Promised = root.Whole(Promised, 0, long.MaxValue),
        VotedFor = root.RunOrNull(VotedFor),
        Admitted = root.Flag(Admitted),
        Incarnation = root.Text(Incarnation),
        LongestLease = root.Lease(LongestLease),
        Voters = ReadVoters(root),
        Table = ReadTable(root),
    };

    private static VoterSet ReadVoters(JsonElement root)
    {
        ImmutableArray<string> voters = [.. root.List(Voters).Select(voter => voter.GetString() ?? "")];
        return VoterSet.Validate(voters) is { } reason
            ? throw new FormatException(reason)
            : VoterSet.Create(voters, root.Lease(Lease), root.Whole(Version, 0, long.MaxValue));
    }

    private static IncarnationTable ReadTable(JsonElement root)
    {
        var table = IncarnationTable.Empty;
        foreach (var entry in root.List(Table))
            table = table.With(entry.Text(Voter), new Incarnation((int)entry.Whole(Number, 1, int.MaxValue), entry.Text(Id)));
        return table;
    }
}

/// <summary>
/// JSON members shared by ballots and fences. A missing or invalid one throws a <see cref="FormatException"/> that names it.
/// </summary>
internal static class LeadershipMembers
{
    private const string Node = "node";
    private const string Run = "run";

    /// <summary>Reads a lease in milliseconds and checks its range.</summary>
    public static TimeSpan Lease(this JsonElement element, string name) => TimeSpan.FromMilliseconds(
        element.Whole(name, (long)LeadershipLimits.MinLease.TotalMilliseconds, (long)LeadershipLimits.MaxLease.TotalMilliseconds));

    public static ManagerRun? RunOrNull(this JsonElement element, string name) =>
        element.OrNull(name) is { } run ? new ManagerRun(run.Text(Node), run.Text(Run)) : null;

    public static void WriteRun(this Utf8JsonWriter json, string name, ManagerRun? run)
    {
        if (run is not { } present)
        {
            json.WriteNull(name);
            return;
        }

        json.WriteStartObject(name);
        json.WriteString(Node, present.Node);
        json.WriteString(Run, present.Run);
        json.WriteEndObject();
    }
}

/// <summary>Stores a worker's fence in <c>&lt;dataDirectory&gt;/&lt;node&gt;/fence.json</c>.</summary>
internal sealed class FenceFile(string dataDirectory, string node)
    : SealedFile<Fence>(NodeFolder.PathOf(dataDirectory, node, "fence.json"), MaxBytes, FenceJson.Read, FenceJson.Write)
{
    private const int MaxBytes = 16 * 1024;
}

/// <summary>The format of <c>fence.json</c>: the two fields of a <see cref="Fence"/>.</summary>
internal static class FenceJson
{
    private const string Epoch = "epoch";
    private const string Holder = "holder";

    public static byte[] Write(Fence fence) => SealedJson.Write(json =>
    {
        json.WriteNumber(Epoch, fence.Epoch);
        json.WriteRun(Holder, fence.Leader);
    });

    /// <summary>Reads a fence.</summary>
    /// <exception cref="FormatException">The JSON is not a valid fence.</exception>
    public static Fence Read(JsonElement root) => new(root.Whole(Epoch, 0, long.MaxValue), root.RunOrNull(Holder));
}
