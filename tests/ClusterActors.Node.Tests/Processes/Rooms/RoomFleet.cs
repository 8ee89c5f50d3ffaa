using ClusterActors.Client;
using ClusterActors.Node.Tests.Processes.Authority;
using ClusterActors.Protocol.Rooms;
using ClusterActors.TestRooms;

namespace ClusterActors.Node.Tests.Processes.Rooms;

/// <summary>Real nodes with counter rooms. The first letter of a node's name is its role: m manager, w worker, b both.</summary>
internal sealed class RoomFleet : IAsyncDisposable
{
    private readonly ScratchFolder _folder = new();
    private readonly IsolatedNetwork? _network;

    /// <param name="nodes">The names of the nodes.</param>
    /// <param name="network">Has a namespace for each node. Without it, the nodes use loopback.</param>
    public RoomFleet(string[] nodes, IsolatedNetwork? network = null)
    {
        _network = network;
        Members = [.. nodes.Select((node, index) => new FleetMember(node, network?.Hosts[index] ?? "127.0.0.1", _folder.Path, () => Settings(node)) { Outer = network?.Within(index) ?? [] })];
    }

    public IReadOnlyList<FleetMember> Members { get; }

    /// <summary>The setting <c>worker.handler</c>.</summary>
    public string Handler { get; init; } = $"{typeof(CounterHandler).FullName}, {typeof(CounterHandler).Assembly.GetName().Name}";

    /// <summary>The end of every node's log.</summary>
    public string Output => string.Join('\n', Members.Select(member => $"--- {member.Node}\n{string.Join('\n', member.Output.Split('\n').TakeLast(60))}"));

    public FleetMember this[string node] => Members.Single(member => member.Node == node);

    private IEnumerable<FleetMember> Managers => Members.Where(member => member.Node[0] != 'w');

    /// <summary>Sends a request to the first manager that replies; returns null if none does.</summary>
    public async Task<RoomsView?> AskAsync(RoomsRequest request)
    {
        await using var client = new ManagerClient([.. Managers.Where(member => member.IsAwake).Select(member => member.Address)]);
        try
        {
            return await client.RoomsAsync(request, CancellationToken.None);
        }
        catch (FleetException)
        {
            return null;
        }
    }

    /// <summary>Waits until exactly the running workers hold leases, and returns the shard coordinator's node.</summary>
    public async Task<FleetMember> IsWholeAsync()
    {
        string[] workers = [.. Members.Where(member => member.IsRunning && member.Node[0] != 'm').Select(member => member.Node).Order(StringComparer.Ordinal)];
        RoomsView? view = null;
        await Fleet.HoldsAsync(
            async () => (view = await AskAsync(new RoomsRequest())) is { Silent: [] } && view.Workers.Where(worker => worker.HasLease).Select(worker => worker.Node).SequenceEqual(workers),
            () => $"{string.Join(", ", workers)} run rooms; last seen: {view?.ToJson()}\n{Output}");
        return this[view!.Coordinator!];
    }

    /// <summary>Waits until a manager reports that it is the leader.</summary>
    public async Task<FleetMember> LeaderAsync()
    {
        FleetMember? leader = null;
        await Fleet.HoldsAsync(FindAsync, () => $"there is a leader\n{Output}");
        return leader!;

        async Task<bool> FindAsync()
        {
            foreach (var manager in Managers.Where(member => member.IsAwake))
                leader ??= (await Fleet.ViewAsync(manager.Address))?.Authority == manager.Node ? manager : null;
            return leader is not null;
        }
    }

    /// <summary>Drops all packets between a node and the other nodes. Its clients still reach it.</summary>
    public async Task IsolateAsync(FleetMember member)
    {
        var place = Members.ToList().IndexOf(member);
        foreach (var other in Enumerable.Range(0, Members.Count).Where(other => other != place))
        {
            await _network!.CutAsync(place, other);
            await _network.CutAsync(other, place);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var member in Members)
            await member.DisposeAsync();
        _folder.Dispose();
    }

    private IEnumerable<string> Settings(string node) =>
    [
        $"clustersRole={node[0] switch { 'm' => 2, 'w' => 1, _ => 3 }}",
        $"clustersServer=[{string.Join(',', Managers.Select(manager => $"\"{manager.Address}\""))}]",
        $"worker.handler=\"{Handler}\"",
        $"security.insecure={(_network is null ? "off" : "on")}",
        "store.reserve=0",
        "links.redialMax=1s",
    ];
}
