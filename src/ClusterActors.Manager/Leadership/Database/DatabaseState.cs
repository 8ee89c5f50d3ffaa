using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using ClusterActors.Core.Configuration;
using ClusterActors.Manager.Leadership.Rules;

namespace ClusterActors.Manager.Leadership.Database;

/// <summary>What a node knows of the database that holds the lease. Times are on the node's own clock.</summary>
/// <param name="Self">This node's row.</param>
/// <param name="Leases">The leases of the nodes that it knows, including its own.</param>
internal sealed record DatabaseState(ListedNode Self, FleetLeases Leases)
{
    /// <summary>Precedes the reason of a failed request in <see cref="Problem"/>.</summary>
    public const string CannotBeUsed = "the fleet's database cannot be used: ";

    /// <summary>The newest reply; null before the first.</summary>
    public DatabaseView? View { get; init; }

    /// <summary>The duration of the lease in the last reply that lacked no write.</summary>
    public TimeSpan CurrentDuration { get; init; }

    /// <summary>When the first reply with the present server and token arrived.</summary>
    public TimeSpan UnchangedSince { get; init; }

    /// <summary>When the request of the newest reply was sent.</summary>
    public TimeSpan AskedAt { get; init; }

    /// <summary>The request in flight. There is at most one.</summary>
    public SentRequest? Pending { get; init; }

    /// <summary>When the next heartbeat is due.</summary>
    public TimeSpan NextAt { get; init; }

    /// <summary>Why the last request failed; null if it succeeded.</summary>
    public string? Failure { get; init; }

    /// <summary>Since when all requests have succeeded on one server; null after a failure and before the first reply.</summary>
    public TimeSpan? ReachableSince { get; init; }

    /// <summary>How this node stands among the others.</summary>
    public DatabaseStanding Standing { get; init; } = DatabaseStanding.None;

    /// <summary>The nodes that this one dials.</summary>
    public LinkChoice Links { get; init; } = LinkChoice.None;

    /// <summary>Whether another run with this node's address has been seen to renew the lease.</summary>
    public bool SharesAddress { get; init; }

    /// <summary>Whether this node has removed its row and released its lease.</summary>
    public bool HasLeft { get; init; }

    /// <summary>What keeps this node from its fleet, as far as the database shows; null if nothing does.</summary>
    public string? Problem => this switch
    {
        { Failure: { } failure } => CannotBeUsed + failure,
        { View: null } => "the fleet's database has not replied yet",
        { SharesAddress: true } => $"the leader has the same address as this node, {Self.Run.Node}; give each node its own host",
        _ => null,
    };

    /// <summary>A remedy for a node that cannot reach a leader whose address is valid only on the leader's own machine.</summary>
    public string? LoopbackHint =>
        View?.Lease?.Holder is { } leader && leader != Self.Run
        && HostAndPort.TryParse(leader.Node, out var address) && IPAddress.TryParse(address.Host, out var ip) && IPAddress.IsLoopback(ip)
            ? $"this node has no contact with the leader at {leader.Node}; "
                + "if that is on another machine, both need security.secretFile, and a host that is no loopback address"
            : null;

    /// <summary>Returns the epoch of the lease, and a moment at which its holder was late and had no successor; null if none is known (M4).</summary>
    public (long Epoch, TimeSpan At)? LateLeader(LeadershipSettings settings) =>
        View?.Lease is { } lease && lease.Duration == settings.Lease && Standing.Candidate is null && AskedAt - UnchangedSince >= settings.ProvenLateAfter
            ? (lease.Epoch, AskedAt)
            : null;

    /// <summary>Explains why there is no leader, without a final period.</summary>
    public string WhyNoLeader(TimeSpan now) => Problem ?? (View!.Lease is { } lease && UnchangedSince + lease.Duration - now is { Ticks: > 0 } left
        ? string.Create(CultureInfo.InvariantCulture, $"the lease of epoch {lease.Epoch} expires in {left.TotalSeconds:0.#} s")
        : "no manager has taken the lease yet");
}

/// <summary>A request to the database that has no outcome yet.</summary>
/// <param name="Request">The request.</param>
/// <param name="At">Read from the clock before it was sent.</param>
/// <param name="IsRenewal">Whether it only extends this node's epoch.</param>
internal sealed record SentRequest(DatabaseRequest Request, TimeSpan At, bool IsRenewal);
