using System.Collections.Immutable;
using ClusterActors.Core.Configuration;
using ClusterActors.Gateway;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Leadership.Rules;

namespace ClusterActors.Manager.Hosting;

/// <summary>
/// Decides whether a node is a working part of its fleet, so that an orchestrator may stop the next one. A starting node must
/// pass every check. A worker that has joined fails only after a long silence, because a fault of the managers would otherwise
/// take all workers out of service at once. Pure: time is passed in.
/// </summary>
/// <param name="IsWorker">Whether the node serves clients.</param>
internal sealed record FleetContact(bool IsWorker)
{
    /// <summary>The problem before the first check.</summary>
    public const string NotJoined = "this server has not joined its fleet yet";

    /// <summary>How many leases a node may be without a leader. An election takes less than two.</summary>
    public const int GraceLeases = 4;

    private const int MaxNeighbours = 3;

    /// <summary>Why the node is not a working part of its fleet; <see langword="null"/> if it is.</summary>
    public string? Problem { get; private init; } = NotJoined;

    /// <summary>Whether the node has passed every check once.</summary>
    public bool HasJoined { get; private init; }

    /// <summary>The cluster addresses of a few other workers. They show whether this worker or its only manager is gone.</summary>
    public ImmutableArray<HostAndPort> Neighbours { get; private init; } = [];

    /// <summary>Whether none of the <see cref="Neighbours"/> could be reached since the leader last replied.</summary>
    public bool IsIsolated { get; init; }

    private Listing LastListing { get; init; }

    private TimeSpan ConfirmedAt { get; init; }

    /// <summary>Since when other nodes have been using the database, and this one has not.</summary>
    private TimeSpan? OthersWorkSince { get; init; }

    private enum Listing
    {
        NoReply,
        Missing,
        Listed,
    }

    /// <summary>Returns why a voter cannot vote now; <see langword="null"/> if it can, or if the node is no voter.</summary>
    public static string? WhyNoVote(LeadershipSnapshot newest, TimeSpan now) => newest.State switch
    {
        { IsVoter: false } => null,
        { Voter: { NeedsReadmission: true, Readmission: null } } => $"this voter has lost its ballot and cannot vote; run 'readmit {newest.Node}'",
        { Voter: null or { Ballot.Admitted: false } } => "this voter cannot vote until the other voters have admitted it",
        { Voter.SilentUntil: var until } when until > now => "this voter has just started, and cannot vote until its earlier leases have expired",
        _ => null,
    };

    /// <summary>Whether the worker should ask the leader for the list of workers.</summary>
    public bool IsQuestionDue(TimeSpan lease, TimeSpan now) => IsWorker && (LastListing != Listing.Listed || now - ConfirmedAt >= lease);

    /// <summary>Whether only the <see cref="Neighbours"/> can tell if this worker is cut off.</summary>
    public bool NeedsNeighbours(LeadershipState state, TimeSpan now) =>
        HasJoined && LastListing == Listing.NoReply && !Neighbours.IsEmpty && !ExpectsLeader(state, now) && IsOverdue(state, now);

    /// <summary>Records the leader's list of workers. Another node with the same id does not count as this one.</summary>
    public FleetContact Answered(GatewayEvents.WorkersAnswered answer, LeadershipSnapshot newest, TimeSpan now)
    {
        if (!answer.Workers.Any(worker => worker.Node == newest.Node && AddressOf(worker.Address) == AddressOf(newest.State.Self.Node)))
            return this with { LastListing = answer.Settled ? Listing.Missing : Listing.NoReply, IsIsolated = false };
        var others = answer.Workers.Where(worker => worker.Node != newest.Node).Select(worker => AddressOf(worker.Address)).OfType<HostAndPort>();
        return this with { LastListing = Listing.Listed, ConfirmedAt = now, IsIsolated = false, Neighbours = [.. others.Take(MaxNeighbours)] };
    }

    /// <summary>Records that no leader has replied.</summary>
    public FleetContact Unanswered() => this with { LastListing = Listing.NoReply };

    /// <summary>Updates <see cref="Problem"/>.</summary>
    public FleetContact Check(LeadershipSnapshot newest, TimeSpan now)
    {
        var next = !IsWorker && FollowsLeader(newest, now) ? this with { ConfirmedAt = now } : this;
        var problem = IsWorker ? next.ProblemOfWorker(newest, now) : next.ProblemOfManager(newest, now);
        var othersWorkSince = DoOthersWork(newest, now) ? OthersWorkSince ?? now : (TimeSpan?)null;
        return next with { Problem = problem, HasJoined = HasJoined || problem is null, OthersWorkSince = othersWorkSince };
    }

    /// <summary>Returns why this node cannot use the fleet's database. That is local if another node could after this one last did.</summary>
    public Impairment? DatabaseImpairment(LeadershipSnapshot newest, TimeSpan now)
    {
        var lease = newest.State.Settings.Lease;
        if (newest.State.Database is not { Standing: var standing } database
            || (database.Failure ?? (standing.WorkedAt is null ? null : database.View?.StoreProblem)) is not { } cause
            || !standing.IsOverdue(lease, now))
            return null;

        // After an outage of all nodes, the last one to reconnect gets a moment.
        return standing.Witness is not null || now - OthersWorkSince > lease * 0.6
            ? new Impairment($"this node cannot use the fleet's database, although other nodes can: {cause}", IsLocal: true)
            : new Impairment($"the fleet's database cannot be used: {cause}", IsLocal: false);
    }

    /// <summary>Returns an impairment if the database shows a working leader that this node has not reached for a lease.</summary>
    public static Impairment? NetworkImpairment(LeadershipSnapshot newest, TimeSpan now) =>
        newest.State.Database is { Standing.CutOff: { } cutOff } database && now - cutOff.Since > newest.State.Settings.Lease
            ? new Impairment(
                database.LoopbackHint ?? $"this node reaches the fleet's database, but not the leader at {cutOff.Leader}; check the network and the secret",
                IsLocal: true)
            : null;

    private static HostAndPort? AddressOf(string text) => HostAndPort.TryParse(text, out var address) ? address : null;

    /// <summary>Whether a missing leader points to a fault of this node, and not to that of a single voter or of the database.</summary>
    private static bool ExpectsLeader(LeadershipState state, TimeSpan now) => state.Database is { } database
        ? now - database.ReachableSince > state.Settings.Lease * GraceLeases
        : state.Voters.Voters.Length > state.Voters.Majority;

    private static bool IsLinked(LeadershipSnapshot newest, string address) =>
        address == newest.State.Self.Node || newest.Servers.GetValueOrDefault(address) is { IsLinked: true };

    private static bool FollowsLeader(LeadershipSnapshot newest, TimeSpan now) =>
        newest.State.HasLiveLeader(now) && IsLinked(newest, newest.State.Leader!.Node);

    private static string? WhyNoMajority(LeadershipSnapshot newest)
    {
        if (newest.State.Database is { } database)
            return database.Problem;
        var voters = newest.State.Voters;
        var missing = voters.Voters.Where(voter => !IsLinked(newest, voter)).Select(newest.NodeOf).ToList();
        return voters.Voters.Length - missing.Count >= voters.Majority
            ? null
            : $"this server cannot reach a majority of the voters; it has no link to {string.Join(", ", missing)}";
    }

    /// <summary>Whether the database works for other nodes. A peer reports its database, and a leader that replies has one.</summary>
    private bool DoOthersWork(LeadershipSnapshot newest, TimeSpan now) =>
        newest.State is { Database: { Standing.WorkedAt: { } workedAt } database, Settings.Lease: var lease }
        && (newest.Servers.Values.Any(peer => peer.Status.Database is not null && now - peer.At < lease && peer.At - workedAt > lease)
            || (database.Failure is not null && LastListing == Listing.Listed && ConfirmedAt - workedAt > lease));

    private bool IsOverdue(LeadershipState state, TimeSpan now) => now - ConfirmedAt > state.Settings.Lease * GraceLeases;

    private string? ProblemOfManager(LeadershipSnapshot newest, TimeSpan now) =>
        WhyNoMajority(newest)
        ?? WhyNoVote(newest, now)
        ?? (FollowsLeader(newest, now) || (HasJoined && !IsOverdue(newest.State, now)) ? null : "this manager has no link to a leader");

    private string? ProblemOfWorker(LeadershipSnapshot newest, TimeSpan now) => LastListing switch
    {
        Listing.Listed => HasJoined ? null : WhyNoVote(newest, now),
        _ when HasJoined && !IsOverdue(newest.State, now) => null,
        Listing.Missing => "the leader does not list this worker; see 'status', and check that no other node has the same id",
        _ when !HasJoined || ExpectsLeader(newest.State, now) =>
            WhyNoMajority(newest) ?? newest.State.Database?.LoopbackHint ?? "this worker has no contact with a leader",
        _ => IsIsolated ? "this worker can reach neither a leader nor other workers" : null,
    };
}
