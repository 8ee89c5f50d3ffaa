using System.Collections.Immutable;

namespace ClusterActors.PostgreSql.Admission;

/// <summary>What the marks of a row tell a starting node about the node that has written it.</summary>
internal enum Kinship
{
    /// <summary>The row has no marks, because version 0.10 or earlier has left it.</summary>
    Unknown,

    /// <summary>Both nodes accept a common secret.</summary>
    Own,

    /// <summary>The nodes can never link.</summary>
    Foreign,
}

/// <summary>Whether a starting node may use the schema.</summary>
internal enum Verdict
{
    /// <summary>Not yet, because a foreign node may be running.</summary>
    Wait,

    /// <summary>No, because a foreign node is running.</summary>
    Refused,

    /// <summary>Yes, but another application that is starting too may still win the lease.</summary>
    Provisional,

    /// <summary>Yes, for the rest of its life.</summary>
    Admitted,
}

/// <summary>A row of the list of nodes, which may have expired.</summary>
/// <param name="Run">The node's run.</param>
/// <param name="Node">Its node id.</param>
/// <param name="Kinship">What its marks tell.</param>
/// <param name="Heartbeat">A number that each of its heartbeats changes.</param>
/// <param name="HasLease">Whether the lease names that run.</param>
internal sealed record SeenNode(string Run, string Node, Kinship Kinship, long Heartbeat, bool HasLease);

/// <summary>
/// Decides whether another application is running on the schema (rule D12 in <c>src/ClusterActors.Manager/RULES.md</c>). Pure. Times are on
/// this node's clock.
/// </summary>
internal sealed record AdmissionState
{
    /// <param name="Heartbeat">The row's last heartbeat.</param>
    /// <param name="Since">When this node first saw that heartbeat.</param>
    /// <param name="HasChanged">Whether it has seen an earlier one.</param>
    private sealed record Watched(long Heartbeat, TimeSpan Since, bool HasChanged);

    public static readonly AdmissionState Initial = new();

    public Verdict Verdict { get; private init; } = Verdict.Wait;

    /// <summary>The id of the foreign node that is or may be running; null if there is none.</summary>
    public string? Obstacle { get; private init; }

    private ImmutableDictionary<string, Watched> ForeignRuns { get; init; } = ImmutableDictionary<string, Watched>.Empty;

    /// <summary>Records the list of nodes. A row that has not changed for a lease is that of a killed node, or part of a copy.</summary>
    public AdmissionState Observe(IReadOnlyList<SeenNode> nodes, TimeSpan lease, TimeSpan now)
    {
        var leader = nodes.FirstOrDefault(node => node.HasLease);
        if (Verdict == Verdict.Admitted || leader?.Kinship == Kinship.Own)
            return new AdmissionState { Verdict = Verdict.Admitted };
        var foreign = nodes.Where(node => node.Kinship == Kinship.Foreign).ToList();
        var watched = foreign.ToImmutableDictionary(node => node.Run, node => Watch(node, now));
        var obstacle = foreign.Where(node => now - watched[node.Run].Since < lease).MaxBy(node => watched[node.Run].HasChanged);
        var verdict = obstacle is not null ? watched[obstacle.Run].HasChanged ? Verdict.Refused : Verdict.Wait
            : leader?.Kinship == Kinship.Unknown ? Verdict.Admitted
            : Verdict.Provisional;
        return new AdmissionState { Verdict = verdict, Obstacle = obstacle?.Node, ForeignRuns = watched };
    }

    private Watched Watch(SeenNode node, TimeSpan now) => ForeignRuns.GetValueOrDefault(node.Run) is var before && before?.Heartbeat == node.Heartbeat
        ? before
        : new Watched(node.Heartbeat, now, HasChanged: before is not null);
}
