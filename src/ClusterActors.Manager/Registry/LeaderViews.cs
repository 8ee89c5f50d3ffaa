using System.Collections.Immutable;
using System.Globalization;
using ClusterActors.Core;
using ClusterActors.Core.Configuration;
using ClusterActors.Gateway;
using ClusterActors.Manager.Leadership;
using ClusterActors.Protocol.Messages;
using static ClusterActors.Manager.Registry.ManagerQueries;
using ManagerSettings = ClusterActors.Manager.Registry.ManagerSettings;

namespace ClusterActors.Manager.Registry;

/// <summary>Builds this node's view of leadership (PROTOCOL.md section 4.3).</summary>
internal static class LeaderViews
{
    /// <summary>Returns the leader's node id (empty if no live leader is known), the epoch and the details.</summary>
    public static (string Node, long Epoch, HolderView View) Of(LeadershipGate gate)
    {
        var now = gate.Now;
        if (gate.Newest is not { } newest)
            return ("", 0, HolderView.None);
        var state = newest.State;
        var voters = state.Voters.Voters.Select(name => WithLoad(View(name, newest, now), LoadOf(name))).ToImmutableArray();
        var epoch = state.Leader?.Epoch ?? 0;
        return state.HasLiveLeader(now)
            ? (newest.NodeOf(state.Leader!.Node), epoch, new HolderView(state.Leader.Node, Milliseconds(now - state.Leader.Since), null, voters))
            : ("", epoch, new HolderView(null, null, NoLeader.Why(newest, now), voters));

        // The last load of a manager that is lost or silent is stale.
        ManagerLoad? LoadOf(string name) => name == state.Self.Node
            ? gate.Load
            : newest.Servers.GetValueOrDefault(name) is { } server && server.IsCurrent(now) ? server.Status.Load : null;
    }

    private static VoterView WithLoad(VoterView view, ManagerLoad? load) => load is null ? view : view with
    {
        CpuUsage = load.CpuUsage,
        ProcessCpuUsage = load.ProcessCpuUsage,
        MemoryTotal = load.MemoryTotal,
        MemoryUsed = load.MemoryUsed,
        ProcessMemory = load.ProcessMemory,
    };

    private static VoterView View(string name, LeadershipSnapshot newest, TimeSpan now)
    {
        if (name == newest.State.Self.Node)
            return Own(name, newest, now);
        if (newest.Servers.GetValueOrDefault(name) is not { } server)
            return new VoterView(name);
        var view = new VoterView(name)
        {
            Node = server.Status.Node,
            Role = server.Status.Role,
            Release = server.Status.Release,
            Uptime = server.IsLinked ? server.Status.Uptime + Milliseconds(now - server.At) : null,
            Dashboard = server.Status.Dashboard,
            Linked = server.IsLinked,
            Seen = Milliseconds(now - server.At),
        };
        return server.Status.Voter is not { } voter ? view : view with
        {
            Promised = voter.Promised,
            Admitted = voter.Admitted,
            Silent = Milliseconds(Remaining(voter.Silent, now - server.At)),
            Lease = Milliseconds(Remaining(voter.Lease, now - server.At)),
            Holder = voter.Leader,
            Epoch = voter.Epoch,
        };
    }

    private static VoterView Own(string name, LeadershipSnapshot newest, TimeSpan now)
    {
        var state = newest.State;
        var view = new VoterView(name) { Node = newest.Node, Linked = true, Seen = 0 };
        return state.Voter is not { } voter ? view : view with
        {
            Promised = voter.Ballot.Promised,
            Admitted = voter.Ballot.Admitted,
            Silent = Milliseconds(Remaining(voter.SilentUntil, now)),
            Lease = Milliseconds(Remaining(voter.LeaseUntil, now)),
            Holder = voter.LeaseHolder?.Node,
            Epoch = state.Leader?.Epoch ?? 0,
        };
    }

    private static TimeSpan Remaining(TimeSpan until, TimeSpan past) => until > past ? until - past : TimeSpan.Zero;

    private static long Milliseconds(TimeSpan time) => (long)time.TotalMilliseconds;
}

/// <summary>Builds the view of the registry (PROTOCOL.md section 4, action 9).</summary>
internal static class FleetViews
{
    /// <summary>Returns the leader and every server at <paramref name="now"/>, ordered by node id.</summary>
    public static FleetView Of(ManagerState state, TimeSpan now, LeadershipGate gate)
    {
        var (authority, epoch, holder) = LeaderViews.Of(gate);
        var servers = state.ExpireLeases(now).Registry.Servers
            .Select(server => View(server, state.Settings, now, gate))
            .Concat(SilentServers.Views(state, now))
            .OrderBy(server => server.Node, StringComparer.Ordinal);
        return new FleetView(state.Settings.Node, authority, epoch, WithCrashes([.. servers], state), holder);
    }

    /// <summary>Adds the warning about crashes to the manager's own row, because the instances that it is about have none.</summary>
    private static ImmutableArray<ServerView> WithCrashes(ImmutableArray<ServerView> servers, ManagerState state)
    {
        if (state.Lost.Note is not { } note)
            return servers;
        var witness = servers.FirstOrDefault(server => server.Node == state.Settings.Node)
            ?? servers.FirstOrDefault(server => server.State != ServerState.Gone);
        return witness is null ? servers : servers.Replace(witness, witness with { Notes = [.. witness.Notes, note] });
    }

    private static ServerView View(ServerEntry server, ManagerSettings settings, TimeSpan now, LeadershipGate gate) => new(
        server.Node,
        server.Judge(settings, now).ToState(),
        server.Server.Ip,
        server.Server.ClustersPort,
        server.Role,
        (long)server.Silence(now).TotalMilliseconds,
        server.Report)
    {
        OutstandingLeases = server.Leases.Count,
        Member = server.Membership.State,
        Left = server.Judge(settings, now) == Eligibility.Gone ? server.Presence == Presence.Left : null,
        Notes = [.. ServerNotes.Of(server, settings, now, gate)],
    };
}

/// <summary>Finds the primary of a worker's local store in the latest reports.</summary>
internal static class StorePrimaries
{
    private sealed record StoreReport(ServerEntry Server, OriginView Data);

    /// <summary>
    /// Returns the primary if it has room, otherwise null. Leases must have been expired up to <paramref name="now"/>.
    /// </summary>
    public static Choice? Choose(ManagerState state, string origin, TimeSpan now) =>
        ReportsOf(state, origin, now).FirstOrDefault(reported => Serves(reported) && AcceptsClients(reported.Server, state.Settings, now)) is { } owner
            ? new Choice(owner.Server, null, ChoiceReason.Origin)
            : null;

    /// <summary>Explains why no worker was chosen, without a final period.</summary>
    public static string ExplainNoPrimary(ManagerState state, string origin, TimeSpan now) => ReportsOf(state, origin, now).FirstOrDefault() switch
    {
        null => $"this manager knows of no store named {origin}; 'backup status' lists the stores",
        { Data.State: OriginState.Elsewhere, Data.Owner: var owner } =>
            $"{owner ?? "another worker"} is the primary for {origin} but has not reported that to this manager; see 'backup status {origin}'",
        var reported when Serves(reported) =>
            $"{reported.Server.Node} has the data of {origin} but accepts no clients now: {EligibilityReason.Of(reported.Server, state.Settings, now)}"
            + (IsSilent(reported.Server, state.Settings, now) ? $"; 'backup adopt {origin} --by NODE' moves it to another worker" : ""),
        var reported => $"the data of {origin} is {reported.Data.State.ToWord()} at "
            + $"{reported.Server.Node}{(reported.Data.Why is { } why ? $": {why}" : "")}; see 'backup status {origin}'",
    };

    /// <summary>Lists the reports on a store: reachable servers that have it first, then by best state, then newest.</summary>
    private static IEnumerable<StoreReport> ReportsOf(ManagerState state, string origin, TimeSpan now) =>
        from server in state.Registry.Servers
        from data in server.Report.Origins
        where data.Origin == origin
        orderby data.State == OriginState.Elsewhere, IsSilent(server, state.Settings, now), data.State, server.ReportedAt descending
        select new StoreReport(server, data);

    /// <summary>
    /// Includes a worker that drains only because its own store is not served there, since the requested store is available
    /// nowhere
    /// else. A worker that an operator has drained accepts no clients.
    /// </summary>
    private static bool AcceptsClients(ServerEntry server, ManagerSettings settings, TimeSpan now)
    {
        var lacksItsOwn = server.Report.Origins.Any(data => data.Origin == server.Node && data.State is not (OriginState.Serving or OriginState.Degraded));
        return (lacksItsOwn || server.Report is { Draining: false } or { LastResort: true }) && server.HasCapacityDespiteDraining(settings, now);
    }

    private static bool IsSilent(ServerEntry server, ManagerSettings settings, TimeSpan now) =>
        server.Judge(settings, now) is Eligibility.Late or Eligibility.Unreachable or Eligibility.Gone;

    // A primary that rejects writes still serves reads.
    private static bool Serves(StoreReport reported) =>
        reported.Data.State is OriginState.Serving or OriginState.Degraded
            || (reported.Data.State == OriginState.Waiting && reported.Data.Owner == reported.Server.Node);
}

/// <summary>Lists the live workers, from which a primary chooses its replicas (PROTOCOL.md section 4.9).</summary>
internal static class LiveWorkers
{
    /// <summary>The maximum number of workers in a reply.</summary>
    public const int MaxWorkers = 256;

    /// <summary>The uptime after which all workers have had time to connect to this manager.</summary>
    public static readonly TimeSpan SettledAfter = TimeSpan.FromSeconds(10);

    /// <summary>Returns the workers that are up, late or draining and have an address that others can dial.</summary>
    public static Workers Of(ManagerState state, ListWorkers request, TimeSpan now, LeadershipGate gate)
    {
        var origin = Rendezvous.Hash(request.Origin);
        var names = NamesOf(gate);
        var live = state.Registry.Servers
            .Where(server => IsLiveWorker(server, state.Settings, now))
            .OrderByDescending(server => server.Node == request.Origin)
            .ThenByDescending(server => Rendezvous.Score(origin, server.Hash))
            .Select(server => KeyValuePair.Create(server.Node, AddressOf(server, names)))
            .Where(worker => worker.Value is not null)
            .Take(MaxWorkers + 1)
            .ToList();
        return new Workers(now >= SettledAfter && !PartialRegistry.AwaitsReports(state, gate), [.. live.Take(MaxWorkers)!])
        {
            IsCut = live.Count > MaxWorkers,
            Leaving = [.. state.Registry.Servers.Where(server => server.Report.Decommissioned == true).Select(server => server.Node)],
        };
    }

    /// <summary>Returns a function that gives the cluster address of a server, or null if it has no valid one.</summary>
    public static Func<ServerEntry, string?> Addresses(LeadershipGate gate)
    {
        var names = NamesOf(gate);
        return server => AddressOf(server, names);
    }

    private static bool IsLiveWorker(ServerEntry server, ManagerSettings settings, TimeSpan now) =>
        server.Role != ServerRole.Manager
        && server.Server.Kind == PeerKind.ClusterActors
        && server.Judge(settings, now).ToState() is ServerState.Up or ServerState.Late or ServerState.Draining;

    /// <summary>Maps node ids to advertised addresses. Unlike the source address of a link, these can be dialed.</summary>
    private static ILookup<string, string> NamesOf(LeadershipGate gate)
    {
        IEnumerable<KeyValuePair<string, string>> names = gate.Newest is { } newest
            ? newest.Servers.Values
                .OrderByDescending(server => server.IsLinked)
                .Select(server => KeyValuePair.Create(server.Status.Node, server.Status.Address))
                .Prepend(KeyValuePair.Create(newest.Node, newest.State.Self.Node))
            : [];
        return names.ToLookup(name => name.Key, name => name.Value, StringComparer.Ordinal);
    }

    // If two servers share a node id, use the one in the registry. The other must not receive its data.
    private static string? AddressOf(ServerEntry server, ILookup<string, string> names)
    {
        var (own, reported) = (AddressOf(server.Server), names[server.Node]);
        return own is not null && reported.Contains(own) ? own : reported.FirstOrDefault() ?? own;
    }

    // The address from a handshake may be invalid.
    private static string? AddressOf(LinkedServer server)
    {
        var host = server.Ip.Contains(':', StringComparison.Ordinal) ? $"[{server.Ip}]" : server.Ip;
        return HostAndPort.TryParse(string.Create(CultureInfo.InvariantCulture, $"{host}:{server.ClustersPort}"), out var address) ? address.ToString() : null;
    }
}
