using Akka.Actor;
using Akka.Event;
using ClusterActors.Core;
using ClusterActors.Gateway;
using ClusterActors.Manager.Leadership.Database;
using ClusterActors.Manager.Leadership.Rules;

namespace ClusterActors.Manager.Leadership;

/// <summary>
/// Announces the gate's newest state to other servers and to this node's gateway and manager. Used by one actor only.
/// </summary>
internal sealed class LeadershipAnnouncements(LeadershipOptions options, LeadershipRoutes routes, ILoggingAdapter log)
{
    // The managers that were dialed after the start. Any of them may go for good, or return without that role.
    private readonly HashSet<string> _dialed = [];
    private readonly Dictionary<string, TimeSpan> _announcedUntil = [];

    /// <summary>Dials other servers.</summary>
    public IActorRef Gateway { get; set; } = ActorRefs.Nobody;

    private LeadershipSnapshot Newest => options.Gate.Newest!;

    private LeadershipState State => Newest.State;

    public void DialVoters()
    {
        foreach (var voter in State.Voters.Voters.Where(voter => voter != State.Self.Node))
            Gateway.Tell(new GatewayCommands.DialManager(voter, Reports: false));
    }

    /// <summary>Links to the voters of a new set, and ends the links to those that were removed by command.</summary>
    public void AnnounceVoters(VoterSet before)
    {
        DialVoters();
        if (!State.Voters.IsFromChange)
            return;
        foreach (var removed in before.Voters.Except(State.Voters.Voters).Where(name => name != State.Self.Node && name != State.Leader?.Node))
            Gateway.Tell(new GatewayCommands.HangUp(removed));
        SendStatus();
    }

    /// <summary>Connects and reports to a manager that was not known before.</summary>
    public void Dial(string manager)
    {
        if (manager != State.Self.Node)
            _dialed.Add(manager);
        Gateway.Tell(new GatewayCommands.DialManager(manager, Reports: true));
    }

    /// <summary>Connects and reports to the current or next leader. The link stays until its status or the database (D11) can show that leader.</summary>
    public void DialAnnounced(string leader)
    {
        if (State.Database?.Links.Managers.Contains(leader) != false)
            _announcedUntil[leader] = options.Gate.Now + Handover.PreparationTimeout + State.Settings.Lease;
        Dial(leader);
    }

    /// <summary>
    /// Opens and ends links as the <see cref="LinkChoice"/> says. Just after an outage of the database its list is incomplete, so an
    /// open link to a manager that it lacks is kept for a while.
    /// </summary>
    public void FollowList()
    {
        var database = State.Database!;
        foreach (var expired in _announcedUntil.Where(announced => announced.Value < options.Gate.Now).ToList())
            _announcedUntil.Remove(expired.Key);
        var wanted = database.Links.Wanted(_announcedUntil.Keys);
        var isComplete = options.Gate.Now - database.ReachableSince > State.Settings.Lease;
        foreach (var name in _dialed.Where(name => !wanted.Contains(name) && (isComplete || routes.Find(name) is null)).ToList())
        {
            _dialed.Remove(name);
            Gateway.Tell(database.Links.Managers.Contains(name) ? new GatewayCommands.ReleaseLink(name) : new GatewayCommands.HangUp(name));
        }

        // A listed node is alive, so a growing pause would only delay the end of a partition.
        if (wanted.Any(name => _dialed.Contains(name) && !routes.HasDialed(name)))
            Gateway.Tell(new GatewayCommands.RedialManagers());
        foreach (var manager in wanted.Except(_dialed).ToList())
            Dial(manager);
    }

    /// <summary>In a fleet with voters, stops reporting to servers that a handover made managers, and that have stopped or restarted since.</summary>
    public void DropFormerManagers()
    {
        if (State.Database is not null || _dialed.Count == 0)
            return;
        foreach (var name in _dialed.Where(IsFormerManager).ToList())
        {
            _dialed.Remove(name);
            _announcedUntil.Remove(name);
            Gateway.Tell(new GatewayCommands.StopReporting(name, State.Voters.Voters.Contains(name)));
        }

        // A voter that is away stays linked, and its next status decides.
        bool IsFormerManager(string name) => name != State.Leader?.Node && _announcedUntil.GetValueOrDefault(name) < options.Gate.Now
            && (Newest.Servers.GetValueOrDefault(name) is { IsLinked: true } server ? !server.IsManager : !State.Voters.Voters.Contains(name));
    }

    /// <summary>
    /// Announces a handover target that was not a manager, so that all servers connect to it before it takes over.
    /// </summary>
    public void Prepare(string target)
    {
        foreach (var link in routes.Accepted.Append(routes.Find(target)!).Distinct())
            link.Tell(new PeerNotices.Announce(target, State.LeaderState!.Epoch));
        DialAnnounced(target);
    }

    /// <summary>Promotes this node to manager.</summary>
    public void BecomeManager()
    {
        if (options.Manager.Current is not null)
            return;
        options.Manager.Begin();
        log.Info("{Node} is now a manager, because leadership is being handed over to it. After a restart it returns to its configured role", options.Node);
        Dial(State.Self.Node);
        SendStatus();

        // Workers that connected earlier would take this node for one that is no longer a manager.
        foreach (var link in routes.Accepted)
            Introduce(link);
    }

    /// <summary>
    /// Logs a new leader, and notifies the gateway. On a manager, also notifies the manager actor and every server that dialed this node.
    /// </summary>
    public void AnnounceLeader(KnownLeader leader)
    {
        var isSelf = leader.Node == State.Self.Node;
        log.Info("Management authority: {Holder} ({Address}) is the leader at epoch {Epoch}{Self}",
            Newest.NodeOf(leader.Node), leader.Node, leader.Epoch, isSelf ? ", which is this node" : "");
        Gateway.Tell(new GatewayCommands.FollowLeader());
        if (options.Manager.Current is not { } manager)
            return;
        foreach (var link in routes.Accepted)
            link.Tell(new PeerNotices.Announce(leader.Node, leader.Epoch));
        manager.Tell(new LeadershipEvents.LeaderChanged(leader.Node, leader.Epoch, isSelf));
    }

    /// <summary>
    /// Announces the leader to a newly connected server. Skipped if that server is the named leader, as after its restart,
    /// because it would take the announcement as an order to become a manager.
    /// </summary>
    public void AnnounceLeader(IActorRef link, string name)
    {
        if (options.Manager.Current is not null && State.HasLiveLeader(options.Gate.Now) && State.Leader!.Node != name)
            link.Tell(new PeerNotices.Announce(State.Leader.Node, State.Leader.Epoch));
    }

    /// <summary>Sends this node's status to voters and managers, or on a database to all nodes. It is how non-voting managers learn of the leader.</summary>
    /// <remarks>A host that is locked out gets it too, because its readiness depends on whether another host serves (M7).</remarks>
    public void SendStatus()
    {
        var status = new PeerNotices.Introduce(OwnStatus.Of(State, options, options.Gate.Now));
        var recipients = Newest.Servers.Values
            .Where(server => server.IsManager || State.Database is not null || server.Status.Host == HostState.LockedOut)
            .Select(server => server.Status.Address);
        foreach (var name in State.Voters.Voters.Union(recipients).Where(name => name != State.Self.Node))
            routes.Find(name)?.Tell(status);
    }

    /// <summary>Sends this node's status to the peer of a new link.</summary>
    public void Introduce(IActorRef link) => link.Tell(new PeerNotices.Introduce(OwnStatus.Of(State, options, options.Gate.Now)));
}

/// <summary>
/// The links to other servers, by name. A server may briefly have several, and the newest is used. Used by one actor only.
/// </summary>
internal sealed class LeadershipRoutes
{
    private sealed record Route(IActorRef Link, bool Accepted);

    private readonly Dictionary<string, List<Route>> _routes = [];
    private readonly Dictionary<IActorRef, string> _names = [];

    /// <summary>The links that servers opened to this one.</summary>
    public IEnumerable<IActorRef> Accepted =>
        _routes.Values.SelectMany(routes => routes).Where(route => route.Accepted).Select(route => route.Link);

    /// <summary>Records the server of a link. Returns false if that was already known.</summary>
    public bool Add(string name, IActorRef link, bool accepted)
    {
        if (_names.TryGetValue(link, out var known))
        {
            if (known == name)
                return false;
            Remove(link);
        }

        _names[link] = name;
        if (!_routes.TryGetValue(name, out var routes))
            _routes[name] = routes = [];
        routes.Add(new Route(link, accepted));
        return true;
    }

    /// <summary>Removes a closed link. Returns the name of its server, or null if the link is unknown.</summary>
    public string? Remove(IActorRef link)
    {
        if (!_names.Remove(link, out var name))
            return null;
        var routes = _routes[name];
        routes.RemoveAll(route => route.Link.Equals(link));
        if (routes.Count == 0)
            _routes.Remove(name);
        return name;
    }

    /// <summary>The newest link to a server; null when there is none.</summary>
    public IActorRef? Find(string name) => _routes.TryGetValue(name, out var routes) ? routes[^1].Link : null;

    /// <summary>Whether the server has dialed a link to this one.</summary>
    public bool HasAccepted(string name) => _routes.TryGetValue(name, out var routes) && routes.Exists(route => route.Accepted);

    /// <summary>Whether this node has dialed a link to the server.</summary>
    public bool HasDialed(string name) => _routes.TryGetValue(name, out var routes) && routes.Exists(route => !route.Accepted);

    /// <summary>Returns the name of a link's server, or null if the server has not sent it.</summary>
    public string? NameOf(IActorRef link) => _names.GetValueOrDefault(link);
}

/// <summary>Builds the status that this node sends to other servers.</summary>
internal static class OwnStatus
{
    public static PeerStatus Of(LeadershipState state, LeadershipOptions options, TimeSpan now)
    {
        var role = (options.IsWorker ? 1 : 0) | (options.Manager.Current is null ? 0 : 2);
        return Of(state, options.Node, role, now) with
        {
            Release = RunningProgram.Release,
            Uptime = RunningProgram.UptimeMs,
            Dashboard = options.Dashboard?.Url,
            Database = state.Database?.Standing.InUse(state.Settings.Lease, now),
            NextDatabase = state.Database?.Standing.Candidate,
            Host = options.Gate.Host,
            Load = options.Gate.Load,
        };
    }

    public static PeerStatus Of(LeadershipState state, string node, int role, TimeSpan now) => new(
        state.Self.Node, state.Self.Run, state.Voters.Id, node, role, state.Workers.Count, state.ReportsAsVoter ? Of(state, state.Voter!, now) : null)
    {
        Lease = TimeSpan.FromMilliseconds((long)state.ConfiguredLease.TotalMilliseconds),
    };

    private static VoterReport Of(LeadershipState state, VoterState voter, TimeSpan now)
    {
        // Report the epoch only together with its leader, because a vote may have bound the voter to a candidate.
        var bound = voter.LeaseHolder?.Node;
        var epoch = state.Leader is { } leader && leader.Node == bound ? leader.Epoch : 0;
        return new VoterReport(voter.Ballot.Promised, voter.Ballot.Admitted, Remaining(voter.SilentUntil, now), Remaining(voter.LeaseUntil, now), bound, epoch);
    }

    private static TimeSpan Remaining(TimeSpan until, TimeSpan now) => until > now ? until - now : TimeSpan.Zero;
}
