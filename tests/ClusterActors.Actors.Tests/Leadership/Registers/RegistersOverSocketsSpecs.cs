using Akka.Actor;
using Akka.Hosting;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Gateway;

namespace ClusterActors.Actors.Tests.Leadership.Registers;

/// <summary>Whole nodes: a worker asks whoever holds authority, over its link.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class RegistersOverSocketsSpecs : IAsyncLifetime
{
    private readonly int[] _ports = [FreePort.Next(), FreePort.Next(), FreePort.Next()];
    private readonly List<TestNode> _nodes = [];
    private long _tickets;

    private TestNode Worker => _nodes[^1];

    // The tests expect that only they change the leader, so its lease must outlast a pause of the process.
    private string Common => $"authority.lease = 10s, clustersServer = [{string.Join(", ", _ports.Select(port => $"\"127.0.0.1:{port}\""))}]";

    public async Task InitializeAsync()
    {
        // The first one is a worker too, and so asks itself while it holds authority.
        for (var i = 0; i < _ports.Length; i++)
            _nodes.Add(await TestNode.StartAsync($"node = m-{i}, clustersRole = {(i == 0 ? 3 : 2)}, clustersPort = {_ports[i]}, {Common}"));
        _nodes.Add(await TestNode.StartAsync($"node = w-1, clustersRole = 1, {Common}"));
    }

    public async Task DisposeAsync()
    {
        foreach (var node in _nodes)
            await node.DisposeAsync();
    }

    private static IActorRef GatewayOf(TestNode node) => ActorRegistry.For(node.System).Get<GatewayActor>();

    /// <summary>Asks until somebody answers, as whoever needs an answer does.</summary>
    private async Task<RegisterOutcome> AskAsync(TestNode node, Func<long, RegisterQuery> query)
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (true)
        {
            var ticket = ++_tickets;
            var answer = await GatewayOf(node).Ask<GatewayEvents.RegisterAnswered>(new GatewayCommands.AskRegister(query(ticket)), Eventually.Limit);
            Assert.Equal(ticket, answer.Ticket);
            if (answer.Outcome is not RegisterOutcome.Unavailable)
                return answer.Outcome;
            Assert.False(limit.IsCancellationRequested, $"never answered, but {answer.Outcome}");
            await Task.Delay(50);
        }
    }

    [Fact]
    public async Task A_register_written_by_a_worker_survives_a_change_of_leader()
    {
        var longest = string.Concat(Enumerable.Repeat("a,=%&+\n老", 400))[..3000];
        Assert.Equal(new RegisterOutcome.Value(0, null), await AskAsync(Worker, ticket => new RegisterQuery.Read(ticket, "x=1,2")));
        Assert.Equal(new RegisterOutcome.Value(1, longest), await AskAsync(Worker, ticket => new RegisterQuery.CompareAndSet(ticket, "x=1,2", 0, longest)));

        var holder = await HolderAsync();
        await _nodes[holder].DisposeAsync();
        _nodes.RemoveAt(holder);

        Assert.Equal(new RegisterOutcome.Value(1, longest), await AskAsync(Worker, ticket => new RegisterQuery.Read(ticket, "x=1,2")));
        Assert.Equal(new RegisterOutcome.Conflict(1, longest), await AskAsync(Worker, ticket => new RegisterQuery.CompareAndSet(ticket, "x=1,2", 0, "other")));
        Assert.Equal(new RegisterOutcome.Value(2, ""), await AskAsync(Worker, ticket => new RegisterQuery.CompareAndSet(ticket, "x=1,2", 1, "")));
    }

    [Fact]
    public async Task A_leader_that_is_also_a_worker_serves_its_own_requests_and_lists_the_live_workers()
    {
        using var peer = await FramePeer.OpenAsync(_ports[await HolderAsync()]);
        var moved = await peer.AskAsync("action=6&node=m-0");
        Assert.True(moved["action"] == "1000", moved.Text);

        Assert.Equal(new RegisterOutcome.Value(1, "v"), await AskAsync(_nodes[0], ticket => new RegisterQuery.CompareAndSet(ticket, "x", 0, "v")));
        foreach (var node in (TestNode[])[_nodes[0], Worker])
        {
            LivingWorker[] expected = [new("m-0", $"127.0.0.1:{_ports[0]}"), new("w-1", $"127.0.0.1:{Worker.ClusterPort}")];
            LivingWorker[] found = [];
            using var limit = new CancellationTokenSource(Eventually.Limit);
            while (!found.SequenceEqual(expected))
            {
                Assert.False(limit.IsCancellationRequested, $"found are {string.Join(", ", found.AsEnumerable())}");
                var answer = await GatewayOf(node).Ask<object>(new GatewayCommands.AskWorkers(7, "x"), Eventually.Limit);
                found = answer is GatewayEvents.WorkersAnswered { Ticket: 7 } workers ? [.. workers.Workers.OrderBy(worker => worker.Node, StringComparer.Ordinal)] : [];
            }
        }
    }

    private async Task<int> HolderAsync()
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (true)
        {
            Assert.False(limit.IsCancellationRequested, "nobody holds authority");
            for (var i = 0; i < _nodes.Count - 1; i++)
            {
                using var peer = await FramePeer.OpenAsync(_nodes[i].ClusterPort);
                if ((await peer.AskAsync("action=73&seq=1&origin=x"))["action"] == "1000")
                    return i;
            }

            await Task.Delay(50);
        }
    }
}
