using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Client;

/// <summary>A server of the fleet. Without a report, it is known as a voter, as a holder of data, or from before the manager's start.</summary>
/// <param name="Node">Its node id, or its address if the manager has not learned the id.</param>
/// <param name="State">Its state.</param>
/// <param name="Address">Its cluster port as host:port, if that is known.</param>
internal sealed record FleetServer(string Node, ServerState State, string? Address)
{
    public ServerView? Reported { get; init; }

    public VoterView? Voter { get; init; }

    /// <summary>For a server that is gone: whether it has shut down gracefully. Null if that is unknown.</summary>
    public bool? HasLeft { get; init; }

    /// <summary>Whether only the manager's earlier run knows it. It may have been removed while the manager was down.</summary>
    public bool IsOnlyRemembered { get; init; }

    /// <summary>Whether its last report is stale.</summary>
    public bool IsLost => State is ServerState.Unreachable or ServerState.Gone;

    /// <summary>Whether it serves clients only through its own ports, and has none open. Such a worker reports no capacity.</summary>
    public bool LacksPort => Reported?.Report is { Port: 0, Hosted: false, MaxClientCount: 0 };

    /// <summary>Whether it is an instance of an application, which needs no client port.</summary>
    public bool IsApplication => Reported is { Report.Port: 0, Report.Release: not null } && !LacksPort;

    /// <summary>The state as operators read it.</summary>
    public string StateWord => HasLeft == false ? "lost" : Reported is { } server ? WordOf(server) : State.ToString().ToLowerInvariant();

    /// <summary>Names the state of a report. On the wire, <c>draining</c> stands for every reason why a worker wants no new clients.</summary>
    public static string WordOf(ServerView server) => server switch
    {
        { State: ServerState.Draining, Report.Starting: true } => "starting",
        { State: ServerState.Draining, Report.NotReady: true } => "not ready",
        _ => server.State.ToString().ToLowerInvariant(),
    };
}

/// <summary>Lists every server that the views mention, each once, except the lost workers that were decommissioned and hold no data. Pure.</summary>
internal static class FleetServers
{
    /// <summary>The silence after which a voter is late. Voters send their status once a second.</summary>
    public const long VoterLateAfterMs = 3000;

    /// <summary>Returns the servers, ordered by node id.</summary>
    public static IReadOnlyList<FleetServer> Of(ViewReply view, DataView? data)
    {
        var dismissed = (data?.Dismissed ?? []).Except(HoldersOf(data)).ToHashSet(StringComparer.Ordinal);
        bool Remains(FleetServer server) => !server.IsLost || !dismissed.Contains(server.Node);
        List<FleetServer> servers = [.. view.Nodes.Select(Of).Where(Remains)];
        var listed = servers.Select(server => server.Node).ToHashSet(StringComparer.Ordinal);
        var absent = Absent(view, data).Where(Remains).ToList();
        var hasNamelessVoter = false;
        foreach (var voter in view.Voters)
        {
            // A manager learns a voter's id from the voter itself, so after a restart it knows only the address of a dead one.
            var node = voter.Node ?? servers.Concat(absent).FirstOrDefault(server => server.Address == voter.Address)?.Node;
            hasNamelessVoter |= node is null;
            if (listed.Add(node ?? voter.Address))
                servers.Add(new FleetServer(node ?? voter.Address, StateOf(voter), voter.Address) { Voter = voter });
        }

        // A server without an address may be the voter without a name.
        servers.AddRange(absent.Where(server => (server.Address is not null || !hasNamelessVoter) && listed.Add(server.Node)));
        return [.. servers.OrderBy(server => server.Node, StringComparer.Ordinal)];
    }

    /// <summary>Returns the state of a voter. The link to a frozen process or a cut-off machine stays open for a long time.</summary>
    public static ServerState StateOf(VoterView voter) =>
        !voter.Linked ? ServerState.Unreachable : voter.Seen > VoterLateAfterMs ? ServerState.Late : ServerState.Up;

    private static FleetServer Of(ServerView server) =>
        new(server.Node, server.State, server.ClustersPort > 0 ? new ServerAddress(server.Ip, server.ClustersPort).ToString() : null)
        {
            Reported = server,
            HasLeft = server.State == ServerState.Gone ? server.Left : null,
        };

    private static HashSet<string> HoldersOf(DataView? data) => (data?.Stores ?? []).SelectMany(store => store.Holders).ToHashSet(StringComparer.Ordinal);

    private static IEnumerable<FleetServer> Absent(ViewReply view, DataView? data)
    {
        var holders = HoldersOf(data);
        var remembered = view.Missing.Select(server =>
            new FleetServer(server.Node, ServerState.Unreachable, server.Address) { IsOnlyRemembered = !holders.Contains(server.Node) });
        return remembered.Concat(
            from worker in data?.Workers ?? []
            where !worker.IsLive && holders.Contains(worker.Node)
            select new FleetServer(worker.Node, ServerState.Unreachable, worker.Address));
    }
}
