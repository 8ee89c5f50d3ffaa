using System.Collections.Immutable;
using ClusterActors.Gateway;
using ClusterActors.Manager.Commands;
using ClusterActors.Manager.Leadership;
using ClusterActors.Protocol.Messages;
using static ClusterActors.Manager.Registry.ManagerEvents;

namespace ClusterActors.Manager.Registry;

/// <summary>
/// The manager's immutable state. <see cref="ReportIntake"/>, <see cref="Departures"/>, <see cref="Allocation"/>,
/// <see cref="CommandDispatch"/>, <see cref="CommandCompletion"/> and <see cref="Housekeeping"/> compute the next state from a
/// message.
/// </summary>
/// <remarks>All times are on the manager's clock, which is the monotonic time since the manager started.</remarks>
internal sealed record ManagerState
{
    public required ManagerSettings Settings { get; init; }

    public ServerRegistry Registry { get; init; } = ServerRegistry.Empty;

    /// <summary>The Akka.Cluster members by node id. Some may not have reported yet.</summary>
    public ImmutableDictionary<string, Membership> Members { get; init; } =
        ImmutableDictionary.Create<string, Membership>(StringComparer.Ordinal);

    /// <summary>All unexpired leases in order of expiry. <see cref="ServerEntry.Leases"/> has the outstanding ones.</summary>
    public ImmutableQueue<Lease> LeasesByExpiry { get; init; } = [];

    /// <summary>Servers that are connected but have not reported.</summary>
    public ImmutableDictionary<LinkId, SilentServer> Silent { get; init; } = ImmutableDictionary<LinkId, SilentServer>.Empty;

    public ClaimWatch Claims { get; init; } = ClaimWatch.Empty;

    /// <summary>Pending commands, by the link of their worker.</summary>
    public ImmutableDictionary<LinkId, CommandQueue> Commands { get; init; } = ImmutableDictionary<LinkId, CommandQueue>.Empty;

    /// <summary>Notices that are not logged yet, in order.</summary>
    public ImmutableList<ManagerNotice> Notices { get; init; } = [];

    public FleetEvents Events { get; init; } = FleetEvents.Empty;

    public LostInstances Lost { get; init; } = LostInstances.None;

    /// <summary>The leader at the last check, or null before the first leader.</summary>
    public SeenLeader? Leader { get; init; }

    /// <summary>When it was last logged that the registry is full.</summary>
    public TimeSpan? FullLoggedAt { get; init; }

    public ManagerState Note(ManagerNotice notice) => this with { Notices = Notices.Add(notice) };

    public ManagerState WithoutNotices() => Notices.IsEmpty ? this : this with { Notices = [] };

    /// <summary>Adds the pending notices to the fleet events, with a wall-clock time.</summary>
    public ManagerState Remember(DateTimeOffset at) => Notices.IsEmpty ? this : this with { Events = Events.Add(Notices, at) };

    /// <summary>Evaluates and stores an entry, and adds a notice if its state changed. It removes one of the <see cref="LostInstances"/>.</summary>
    public ManagerState Put(ServerEntry entry, TimeSpan now)
    {
        if (LostInstances.IsLost(entry, Settings, now))
        {
            return (this with { Registry = Registry.Remove(entry), Lost = Lost.With(entry) })
                .Note(new ManagerNotice.InstanceLost(entry.Node, entry.Server.Link, EligibilityReason.OfAbsence(entry)));
        }

        var standing = entry.Judge(Settings, now);
        var judged = standing == entry.Eligibility && standing != Eligibility.Gone ? entry : entry with
        {
            Eligibility = standing,
            Leases = standing == Eligibility.Gone ? [] : entry.Leases,
        };
        var before = Registry.Find(entry.Node)?.Eligibility;
        var next = this with { Registry = Registry.Put(judged), Lost = before is null ? Lost.Without(entry) : Lost };
        return before?.ToName() == standing.ToName()
            ? next
            : next.Note(new ManagerNotice.StateChanged(
                judged.Node, judged.Server.Link, before, standing, EligibilityReason.Of(judged, Settings, now))
            { Cause = EligibilityReason.OfAbsence(judged), HasLeft = judged.Presence == Presence.Left });
    }

    /// <summary>Updates an entry if elapsed time has changed its standing.</summary>
    public ManagerState Refresh(ServerEntry entry, TimeSpan now) =>
        entry.Judge(Settings, now) == entry.Eligibility && !LostInstances.IsLost(entry, Settings, now) ? this : Put(entry, now);

    /// <summary>Removes a server that is gone.</summary>
    public ManagerState Drop(ServerEntry entry) =>
        (this with { Registry = Registry.Remove(entry) }).Note(new ManagerNotice.Dropped(entry.Node, entry.Server.Link));

    /// <summary>Reserves a connection slot on a worker, and starts tracking the lease (<see cref="AwaitedClaim"/>).</summary>
    public ManagerState Reserve(ServerEntry worker, string token, string from, ImmutableArray<string> skipped, TimeSpan now)
    {
        var lease = new Lease(token, worker.Node, now + Settings.LeaseTime);
        return (this with { LeasesByExpiry = LeasesByExpiry.Enqueue(lease), Claims = Claims.Await(new AwaitedClaim(token, worker.Node, from, now, skipped)) })
            .Put(worker with { Leases = worker.Leases.Add(token), Rotation = worker.Rotation + 1 }, now);
    }

    /// <summary>Frees the slots of expired leases. Amortised O(1) per lease.</summary>
    public ManagerState ExpireLeases(TimeSpan now)
    {
        var next = ClaimWatch.Expire(this, now);
        while (!next.LeasesByExpiry.IsEmpty && next.LeasesByExpiry.Peek() is var lease && lease.ExpiresAt <= now)
        {
            next = next with { LeasesByExpiry = next.LeasesByExpiry.Dequeue() };
            if (next.Registry.Find(lease.Node) is { } worker && worker.Leases.Contains(lease.Token))
                next = next.Put(worker with { Leases = worker.Leases.Remove(lease.Token) }, now);
        }
        return next;
    }
}

/// <summary>The manager's settings. The defaults are in <c>reference.hocon</c>.</summary>
internal sealed record ManagerSettings
{
    /// <summary>A server that is silent for more than this many report intervals is late.</summary>
    public const int IntervalsUntilLate = 3;

    /// <summary>The maximum number of queued commands per worker, in addition to the one in flight.</summary>
    public const int MaxWaitingCommands = 64;

    /// <summary>Node id of this manager.</summary>
    public required string Node { get; init; }

    /// <summary>The random id of this run of the server, as in its own reports. Null until it is known.</summary>
    public string? Run { get; init; }

    /// <summary>How long a connection slot stays reserved for a client. <c>allocation.leaseTime</c>.</summary>
    public required TimeSpan LeaseTime { get; init; }

    /// <summary>How often servers report, and how often this manager checks for changes to log. <c>report.interval</c>.</summary>
    public required TimeSpan ReportInterval { get; init; }

    /// <summary>Silence after which a CshBBrain server is late (PROTOCOL.md section 5). <c>compat.lateAfter</c>.</summary>
    public required TimeSpan CshBBrainLateAfter { get; init; }

    /// <summary>The client limit of a server that does not report one. <c>compat.maxClientCount</c>.</summary>
    public required int CshBBrainMaxClientCount { get; init; }

    /// <summary>A server that is unreachable for longer than this counts as gone.</summary>
    public required TimeSpan ForgetAfter { get; init; }

    /// <summary>A server that is gone for longer than this is no longer listed.</summary>
    public required TimeSpan KeepGone { get; init; }

    /// <summary>The maximum number of servers in the registry, including gone ones.</summary>
    public required int MaxServers { get; init; }

    /// <summary>How long a command may wait for its turn, and how long a worker may take to answer it. <c>manager.commandTimeout</c>.</summary>
    public required TimeSpan CommandTimeout { get; init; }

    /// <summary>Whether the leader rebalances clients without a command. <c>allocation.rebalance</c>.</summary>
    internal bool RebalancesSlowly { get; init; }

    /// <summary>Whether the fleet runs on PostgreSQL, so that its nodes hold no data.</summary>
    internal bool IsOnDatabase { get; init; }

    /// <summary>Stores the <see cref="Roster"/>; null if this manager remembers no workers over a restart.</summary>
    internal RosterFile? RosterFile { get; init; }

    /// <summary>The content of that file at the start.</summary>
    internal ImmutableArray<NamedServer> Remembered { get; init; } = [];

    /// <summary>The longest silence at which a server of that kind is not yet late.</summary>
    /// <param name="kind">The kind of server.</param>
    public TimeSpan LateAfter(PeerKind kind) =>
        kind == PeerKind.CshBBrain ? CshBBrainLateAfter : ReportInterval * IntervalsUntilLate;
}

/// <summary>Applies Akka.Cluster membership events to the registry.</summary>
internal static class MemberEventRules
{
    /// <summary>Updates the server immediately, or at its first report if it has not reported yet.</summary>
    public static ManagerState Apply(ManagerState state, IMemberEvent news, TimeSpan now)
    {
        var membership = new Membership(StateOf(news), now);
        var next = state with
        {
            Members = membership.State == MemberState.None
                ? state.Members.Remove(news.Node)
                : state.Members.SetItem(news.Node, membership),
        };
        return next.Registry.Find(news.Node) is { } entry ? next.Put(entry with { Membership = membership }, now) : next;
    }

    private static MemberState StateOf(IMemberEvent news) => news switch
    {
        MemberReachable => MemberState.Up,
        MemberUnreachable => MemberState.Unreachable,
        MemberLeaving => MemberState.Leaving,
        _ => MemberState.None,
    };
}

/// <summary>A server's Akka.Cluster membership state, and when the manager learned of it.</summary>
internal sealed record Membership(MemberState State, TimeSpan Since)
{
    public static Membership None { get; } = new(MemberState.None, TimeSpan.Zero);
}

/// <summary>Finds the servers that cannot follow a change of leader.</summary>
internal static class LeaderChangeRules
{
    /// <summary>Warns about each CshBBrain server, because it stays with one manager (PROTOCOL.md section 5).</summary>
    public static IEnumerable<ManagerNotice> Of(ManagerState state, LeadershipEvents.LeaderChanged changed) => changed.IsSelf
        ? []
        : state.Registry.Servers
            .Where(server => server is { Presence: Presence.Linked, Server.Kind: PeerKind.CshBBrain })
            .OrderBy(server => server.Node, StringComparer.Ordinal)
            .Select(server => new ManagerNotice.CannotFollow(server.Node, server.Server.Link, changed.Leader));

    /// <summary>Warns if a CshBBrain server sends its first report to a manager that is not the leader.</summary>
    public static ManagerNotice? Of(ManagerState state, ManagerEvents.ServerReported reported, LeadershipGate gate) =>
        reported.Server.Kind == PeerKind.CshBBrain && state.Registry.NodeOf(reported.Server.Link) is null && gate.Epoch is null
            ? new ManagerNotice.CannotFollow(ReportIntake.NodeOf(reported), reported.Server.Link, gate.Leader?.Node)
            : null;
}
