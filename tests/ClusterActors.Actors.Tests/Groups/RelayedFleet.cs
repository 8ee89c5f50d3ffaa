using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Worker;
using ClusterActors.Worker.Groups;

namespace ClusterActors.Actors.Tests.Groups;

/// <summary>A manager and workers in this process. Each worker is reached through a <see cref="LinkRelay"/>.</summary>
internal sealed class RelayedFleet(TestNode manager, string hocon) : IAsyncDisposable
{
    private readonly List<RelayedWorker> _workers = [];

    public TestNode Manager => manager;

    public RelayedWorker One => _workers[0];

    public RelayedWorker Two => _workers[1];

    /// <summary>Starts the manager, <c>w-1</c> and <c>w-2</c>.</summary>
    /// <param name="hocon">Settings for all workers.</param>
    public static async Task<RelayedFleet> StartAsync(string hocon = "")
    {
        var fleet = new RelayedFleet(await TestNode.StartManagerAsync(), hocon);
        foreach (var worker in new[] { await fleet.AddAsync("w-1"), await fleet.AddAsync("w-2") })
            await Fleet.ShowsAsync(fleet.Manager.ClusterPort, worker.Host.Node, "up");
        return fleet;
    }

    public async Task<RelayedWorker> AddAsync(string name, int clusterPort = 0, string settings = "")
    {
        var handler = new RoomsHandler();
        var node = await TestNode.StartWorkerAsync(
            [manager.ClusterPort],
            $"node = {name}, clustersHost = \"{LinkRelay.Host}\", clustersPort = {clusterPort}, worker {{ threads = 1, readerWriters = 1 }}\n{hocon}\n{settings}",
            handler);
        _workers.Add(new RelayedWorker(node, handler));
        return _workers[^1];
    }

    /// <summary>Waits until every worker gets an answer from all others, with this number of members.</summary>
    public async Task AgreesAsync(string group, int members)
    {
        foreach (var worker in _workers)
            await worker.CountsAsync(group, found => found.Count == members && found.Unanswered.Count == 0);
    }

    public async Task RemoveAsync(RelayedWorker worker)
    {
        _workers.Remove(worker);
        await worker.Node.LeaveAsync();
        await worker.DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var worker in _workers)
            await worker.DisposeAsync();
        await manager.DisposeAsync();
    }
}

/// <summary>A worker of a <see cref="RelayedFleet"/>.</summary>
internal sealed class RelayedWorker(TestNode node, RoomsHandler handler) : IAsyncDisposable
{
    private readonly List<FramePeer> _peers = [];

    public TestNode Node => node;

    public RoomsHandler Handler => handler;

    public IBusinessHost Host => handler.Host;

    public GroupService Door => (GroupService)Host.Groups;

    /// <summary>Carries the links to this worker.</summary>
    public LinkRelay Relay { get; } = new(node.ClusterPort);

    public MeterReader Meter { get; } = new(node.System);

    public async Task<(FramePeer Peer, IClient Client)> ConnectAsync(string user = "")
    {
        var before = handler.Clients.Count;
        _peers.Add(await FramePeer.UpgradeAsync(node.BusinessPort, user.Length == 0 ? "/" : $"/?user={user}"));
        await Eventually.EqualsAsync(before + 1, () => handler.Clients.Count, "connected clients");
        return (_peers[^1], handler.Clients.Last());
    }

    public async Task<FramePeer> JoinAsync(string group)
    {
        var (peer, client) = await ConnectAsync();
        Assert.True(await Host.Groups.AddAsync(client, group));
        return peer;
    }

    public async Task CountsAsync(string group, Func<GroupMembers, bool> condition)
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (!condition(await Host.Groups.WhoIsInAsync(group)))
            await Task.Delay(10, limit.Token);
    }

    public Task CountedAsync(string series) =>
        Eventually.HoldsAsync(() => Meter.Read().GetValueOrDefault($"clusteractors.{series}") > 0, $"{series} is above 0");

    public async ValueTask DisposeAsync()
    {
        _peers.ForEach(peer => peer.Dispose());
        Meter.Dispose();
        await node.DisposeAsync();
        Relay.Dispose();
    }
}
