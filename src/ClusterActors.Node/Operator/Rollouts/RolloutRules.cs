using ClusterActors.Client;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Node.Operator.Rollouts;

/// <summary>A node that a rollout can restart.</summary>
/// <param name="Name">Its node id.</param>
/// <param name="Host">The host that it advertises.</param>
/// <param name="IsWorker">Whether it serves clients.</param>
internal sealed record RolloutNode(string Name, string Host, bool IsWorker)
{
    /// <summary>Its cluster port, if it is a manager.</summary>
    public ServerAddress? Manager { get; init; }

    /// <summary>Why a rollout leaves it alone, or null.</summary>
    public string? Exempt { get; init; }
}

/// <summary>The decisions of a rollout.</summary>
internal static class RolloutRules
{
    /// <summary>Returns the workers that have not left, and the voters.</summary>
    public static IReadOnlyList<RolloutNode> Nodes(ViewReply view)
    {
        var voters = view.Voters.Select(voter => (Voter: voter, Address: ServerAddress.TryParse(voter.Address, out var address, out _) ? address : default))
            .ToList();
        var workers = view.Nodes.Where(server => server.State != ServerState.Gone).Select(server => new RolloutNode(server.Node, server.Ip, IsWorker: true)
        {
            Manager = !ServerRole.IsManager(server.Role)
                ? null
                : voters.Where(each => each.Voter.Node == server.Node).Select(each => (ServerAddress?)each.Address).FirstOrDefault(),
            Exempt = server.Report.Decommissioned == true ? "it is decommissioned" : server.Report.Version is null ? "it is a CshBBrain (Java) server" : null,
        });
        var others = voters.Select(each => new RolloutNode(
            each.Voter.Node ?? each.Voter.Address, each.Address.Host, IsWorker: each.Voter.Role is ServerRole.Worker or ServerRole.Both)
        {
            Manager = each.Voter.Role == ServerRole.Worker ? null : each.Address,
        });
        return [.. workers.Concat(others).DistinctBy(node => node.Name)];
    }

    /// <summary>
    /// Orders nodes for their restart: managers, then workers, then the leader. The emptiest worker goes first, because its clients
    /// are the only ones that must move to a worker that has yet to restart.
    /// </summary>
    public static IEnumerable<RolloutNode> InOrder(IEnumerable<RolloutNode> nodes, ViewReply view) => nodes
        .OrderBy(node => node.Name == view.Authority)
        .ThenBy(node => node.IsWorker)
        .ThenBy(node => Find(view, node.Name)?.Report.ClientCount)
        .ThenBy(node => node.Name, StringComparer.Ordinal);

    /// <summary>Returns the stores that are served and have all their replicas.</summary>
    public static IReadOnlySet<string> HealthyStores(DataView data) => data.Stores
        .Where(store => store is { State: OriginState.Serving, Move: null } && store.Replicas.All(replica => replica.IsThere))
        .Select(store => store.Name)
        .ToHashSet(StringComparer.Ordinal);

    /// <summary>Returns why the fleet is not whole, or nothing.</summary>
    /// <param name="nodes">The nodes that must be up.</param>
    /// <param name="stores">The stores that must be healthy.</param>
    /// <param name="view">The leader's view.</param>
    /// <param name="data">Its view of the data.</param>
    public static IEnumerable<string> Problems(IEnumerable<RolloutNode> nodes, IEnumerable<string> stores, ViewReply view, DataView data)
    {
        if (string.IsNullOrEmpty(view.Authority))
            yield return "there is no leader";
        foreach (var node in nodes)
        {
            if (Problem(node, view) is { } problem)
                yield return $"{node.Name} {problem}";
        }

        if (data.DatabaseProblem is { } outage)
            yield return $"PostgreSQL is unavailable: {outage}";
        else if (stores.Except(HealthyStores(data)).Any())
            yield return "stores are moving or short of replicas (see 'backup status')";
    }

    /// <summary>Returns how long a worker has been running, or null if it does not report that.</summary>
    public static TimeSpan? UptimeOf(ServerView server) =>
        server.Report.Uptime is { } uptime ? TimeSpan.FromMilliseconds((double)uptime + server.LastReport) : null;

    public static ServerView? Find(ViewReply view, string node) => view.Nodes.FirstOrDefault(server => server.Node == node);

    private static string? Problem(RolloutNode node, ViewReply view) =>
        (Find(view, node.Name)?.State, view.Voters.FirstOrDefault(voter => (voter.Node ?? voter.Address) == node.Name)) switch
        {
            (null, _) when node.IsWorker => "does not report",
            ({ } and not ServerState.Up, _) => $"is {FleetServer.WordOf(Find(view, node.Name)!)}",
            (_, { Linked: false }) => "is unreachable",
            (_, { Admitted: false }) => "is not admitted as a voter",
            (_, { Silent: > 0 }) => "does not vote yet",
            _ => null,
        };
}
