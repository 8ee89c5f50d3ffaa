using System.Collections.Immutable;
using ClusterActors.Actors.Gateway;
using ClusterActors.Actors.Leadership;
using ClusterActors.Actors.Manager.Commands;
using ClusterActors.Protocol.Messages;
using static ClusterActors.Actors.Manager.ManagerEvents;

namespace ClusterActors.Actors.Manager;

/// <summary>
/// Everything the manager knows. Immutable; the functions that decide (<see cref="ReportIntake"/>, <see cref="Departures"/>,
/// <see cref="Allocation"/>, <see cref="CommandOrders"/>, <see cref="CommandAnswers"/>, <see cref="Housekeeping"/>) turn one state and a message into the next.
/// </summary>
/// <remarks>
/// Every time is on the manager's clock: time since the manager started, which does not jump when the time of day is set.
/// It never runs backwards from one call to the next.
/// </remarks>
internal sealed record ManagerState
{
    /// <summary>What the manager is configured with.</summary>
    public required ManagerSettings Settings { get; init; }

    /// <summary>The servers.</summary>
    public ServerRegistry Registry { get; init; } = ServerRegistry.Empty;

    /// <summary>The servers that are members of the Akka.Cluster, by node id; of some there may be no report yet.</summary>
    public ImmutableDictionary<string, Membership> Members { get; init; } =
        ImmutableDictionary.Create<string, Membership>(StringComparer.Ordinal);

    /// <summary>
    /// Every lease given out in the last lease time, in order of expiry. Whether one is outstanding is what
    /// <see cref="ServerEntry.Leases"/> says.
    /// </summary>
    public ImmutableQueue<Lease> LeasesByExpiry { get; init; } = [];

    /// <summary>Servers that are linked and have not reported, by link, and since when.</summary>
    public ImmutableDictionary<LinkId, SilentServer> Silent { get; init; } = ImmutableDictionary<LinkId, SilentServer>.Empty;

    /// <summary>What is concluded from leases that are claimed or not.</summary>
    public ClaimWatch Claims { get; init; } = ClaimWatch.Empty;

    /// <summary>Commands that are not answered yet, by the link of the worker they are for.</summary>
    public ImmutableDictionary<LinkId, CommandQueue> Commands { get; init; } = ImmutableDictionary<LinkId, CommandQueue>.Empty;

    /// <summary>What happened and was not logged yet, in order.</summary>
    public ImmutableList<ManagerNotice> Notices { get; init; } = [];

    /// <summary>What happened lately, for people to see.</summary>
    public FleetEvents Events { get; init; } = FleetEvents.Empty;

    /// <summary>Who held management authority when last looked at; null before anybody did.</summary>
    public SeenLeader? Leader { get; init; }

    /// <summary>When it was last logged that the registry is full.</summary>
    public TimeSpan? FullLoggedAt { get; init; }

    /// <summary>With one more thing to log.</summary>
    public ManagerState Note(ManagerNotice notice) => this with { Notices = Notices.Add(notice) };

    /// <summary>With nothing to log.</summary>
    public ManagerState WithoutNotices() => Notices.IsEmpty ? this : this with { Notices = [] };

    /// <summary>With what is to be logged among the events, at a moment by the clock of the day.</summary>
    public ManagerState Remember(DateTimeOffset at) => Notices.IsEmpty ? this : this with { Events = Events.Add(Notices, at) };

    /// <summary>With the entry, judged at <paramref name="now"/>; a change of its state is noted.</summary>
    public ManagerState Put(ServerEntry entry, TimeSpan now)
    {
        var standing = entry.Judge(Settings, now);
        var judged = standing == entry.Standing && standing != Standing.Gone ? entry : entry with
        {
            Standing = standing,
            Leases = standing == Standing.Gone ? [] : entry.Leases,
        };
        var before = Registry.Find(entry.Node)?.Standing.ToState();
        var next = this with { Registry = Registry.Put(judged) };
        var state = standing.ToState();
        return before == state
            ? next
            : next.Note(new ManagerNotice.StateChanged(
                judged.Node, judged.Server.Link, before, state, StandingReason.Of(judged, Settings, now))
            { Cause = StandingReason.OfAbsence(judged) });
    }

    /// <summary>With the server judged again if time alone has changed its standing.</summary>
    public ManagerState Refresh(ServerEntry entry, TimeSpan now) =>
        entry.Judge(Settings, now) == entry.Standing ? this : Put(entry, now);

    /// <summary>Without a server that is gone.</summary>
    public ManagerState Drop(ServerEntry entry) =>
        (this with { Registry = Registry.Remove(entry) }).Note(new ManagerNotice.Dropped(entry.Node, entry.Server.Link));

    /// <summary>With a place on the worker held under <paramref name="token"/>.</summary>
    /// <param name="worker">The worker.</param>
    /// <param name="token">What the client presents.</param>
    /// <param name="from">Address of the client; empty when it is not known.</param>
    /// <param name="skipped">Workers that were skipped because of unclaimed leases of that address.</param>
    /// <param name="now">On the manager's clock.</param>
    public ManagerState Hold(ServerEntry worker, string token, string from, ImmutableArray<string> skipped, TimeSpan now)
    {
        var lease = new Lease(token, worker.Node, now + Settings.LeaseTime);
        return (this with { LeasesByExpiry = LeasesByExpiry.Enqueue(lease), Claims = Claims.Await(new AwaitedClaim(token, worker.Node, from, now, skipped)) })
            .Put(worker with { Leases = worker.Leases.Add(token), Rotation = worker.Rotation + 1 }, now);
    }

    /// <summary>With the places free again whose lease has expired. Amortised O(1) per lease ever given.</summary>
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

/// <summary>What the manager is configured with. The defaults are in <c>reference.hocon</c>.</summary>
public sealed record ManagerSettings
{
    /// <summary>A server that is silent for more than this many report intervals is late.</summary>
    public const int IntervalsUntilLate = 3;

    /// <summary>Commands that wait for one worker at most, behind the one that is under way.</summary>
    public const int MaxWaitingCommands = 64;

    /// <summary>Node id of this manager.</summary>
    public required string Node { get; init; }

    /// <summary>Random id of this start of the server, as its own reports carry it; null while it is not known.</summary>
    public string? Run { get; init; }

    /// <summary>How long a place is held for a client that has not connected yet. <c>allocation.leaseTime</c>.</summary>
    public required TimeSpan LeaseTime { get; init; }

    /// <summary>How often servers report, and how often this manager looks for changes to log. <c>report.interval</c>.</summary>
    public required TimeSpan ReportInterval { get; init; }

    /// <summary>Silence after which a CshBBrain server is late (PROTOCOL.md section 5). <c>compat.lateAfter</c>.</summary>
    public required TimeSpan CshBBrainLateAfter { get; init; }

    /// <summary>Clients that a server takes at most when its reports do not say. <c>compat.maxClientCount</c>.</summary>
    public required int CshBBrainMaxClientCount { get; init; }

    /// <summary>A server that is unreachable for longer than this is taken to have left.</summary>
    public required TimeSpan ForgetAfter { get; init; }

    /// <summary>A server that is gone for longer than this is no longer listed.</summary>
    public required TimeSpan KeepGone { get; init; }

    /// <summary>Servers in the registry at most, the gone ones included.</summary>
    public required int MaxServers { get; init; }

    /// <summary>How long a command may wait for its turn, and how long a worker may take to answer it. <c>manager.commandTimeout</c>.</summary>
    public required TimeSpan CommandTimeout { get; init; }

    /// <summary>The longest silence at which a server of that kind is not yet late.</summary>
    /// <param name="kind">What the server is.</param>
    public TimeSpan LateAfter(PeerKind kind) =>
        kind == PeerKind.CshBBrain ? CshBBrainLateAfter : ReportInterval * IntervalsUntilLate;
}

/// <summary>Takes what the Akka.Cluster says of a server into the registry.</summary>
internal static class MemberNews
{
    /// <summary>The server is marked at once; one that has not reported yet is marked when it does.</summary>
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

/// <summary>What the Akka.Cluster says of a server.</summary>
/// <param name="State">Its state there.</param>
/// <param name="Since">When it was told so.</param>
internal sealed record Membership(MemberState State, TimeSpan Since)
{
    /// <summary>It is no member.</summary>
    public static Membership None { get; } = new(MemberState.None, TimeSpan.Zero);
}

/// <summary>What a change of the holder of management authority means for the servers of the registry.</summary>
internal static class LeaderNews
{
    /// <summary>Existing CshBBrain servers report to one manager and stay with it (PROTOCOL.md section 5): the operator has to be told.</summary>
    public static IEnumerable<ManagerNotice> Of(ManagerState state, LeadershipEvents.LeaderChanged changed) => changed.IsSelf
        ? []
        : state.Registry.Servers
            .Where(server => server is { Presence: Presence.Linked, Server.Kind: PeerKind.CshBBrain })
            .OrderBy(server => server.Node, StringComparer.Ordinal)
            .Select(server => new ManagerNotice.CannotFollow(server.Node, server.Server.Link, changed.Holder));

    /// <summary>The same for such a server that reports for the first time, to a manager that may not command; null for all others.</summary>
    public static ManagerNotice? Of(ManagerState state, ManagerEvents.ServerReported reported, LeadershipGate gate) =>
        reported.Server.Kind == PeerKind.CshBBrain && state.Registry.NodeOf(reported.Server.Link) is null && gate.Epoch is null
            ? new ManagerNotice.CannotFollow(ReportIntake.NodeOf(reported), reported.Server.Link, gate.Holder?.Node)
            : null;
}
