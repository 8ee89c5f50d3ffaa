using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetTests.Nodes;

/// <summary>Nodes that keep their Akka ports from start to start, and what the managers see of their Akka.Cluster.</summary>
internal sealed class AkkaFleet : ProcessFleet
{
    private readonly Dictionary<string, int> _akkaPorts = [];

    /// <param name="nodes">The names of the nodes. The first letter is the role: m manager, w worker, b both.</param>
    public AkkaFleet(params string[] nodes)
        : base(network: null, settings: [])
    {
        foreach (var node in nodes)
            AddMember(node, RoleOf(node)).Settings.Add($"akkaPort={_akkaPorts[node] = FreePort.Next()}");
    }

    /// <summary>How many of the running nodes have formed a cluster in their newest run.</summary>
    public int Formed => Members.Count(node => node.IsRunning && node.Newest.Contains("forming one as", StringComparison.Ordinal));

    public int AkkaPortOf(string node) => _akkaPorts[node];

    public Task StartAllAsync() => StartAsync(Members);

    /// <summary>Waits until a manager sees a node in this state of its Akka.Cluster.</summary>
    public async Task<ServerView> SeesAsync(string manager, string node, MemberState member)
    {
        ServerView? seen = null;
        await Eventually.HoldsAsync(
            async () => (seen = await LookAsync(manager, node))?.Member == member,
            () => $"{manager} sees {node} as {member}; last seen: {seen?.Member.ToString() ?? "nothing"}\n{Context()}");
        return seen!;
    }

    /// <summary>Returns what a manager reports about a node.</summary>
    public async Task<ServerView?> LookAsync(string manager, string node) =>
        (await Fleet.ViewAsync(this[manager].Address))?.Nodes.SingleOrDefault(server => server.Node == node);
}
