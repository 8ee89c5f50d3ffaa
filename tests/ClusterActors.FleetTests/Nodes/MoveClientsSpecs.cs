using System.Diagnostics.CodeAnalysis;
using ClusterActors.Actors.Worker;
using ClusterActors.Client;
using ClusterActors.Node.Tests.Operator;
using ClusterActors.Protocol.Messages;
using ClusterActors.Testing;

namespace ClusterActors.FleetTests.Nodes;

[SuppressMessage("Design", "CA1001", Justification = "IAsyncLifetime disposes the fields.")]
public sealed class MoveClientsSpecs : IAsyncLifetime
{
    public sealed class PayingHandler : IBusinessHandler
    {
        public bool NeverBlocks => true;

        public void OnMessage(IClient client, in ClientMessage message)
        {
            client.MoveLast = message.Text.StartsWith("paying", StringComparison.Ordinal);
            client.Send(message.Text);
        }
    }

    private TestFleet _fleet = null!;
    private Crowd _crowd = null!;

    private ServerAddress Manager => new("127.0.0.1", _fleet.ManagerPort);

    public async Task InitializeAsync()
    {
        // After three of its own intervals without a report, the manager leaves a worker out of a rebalance and sends it no clients.
        _fleet = await TestFleet.StartAsync<PayingHandler>(workers: 0, settings: ["akkaMember=off", "report.interval=2s"]);
        _crowd = new Crowd([Manager]);
        await AddWorkerAsync();
    }

    public async Task DisposeAsync()
    {
        await _crowd.DisposeAsync();
        await _fleet.DisposeAsync();
    }

    [Fact]
    public async Task Rebalance_and_drain_move_clients_that_reconnect_immediately()
    {
        _crowd.Add("paying", 2);
        _crowd.Add("keyed", 8, isKeyed: true);
        await ConnectedAsync(10);
        _crowd.Add("free", 30);
        await ConnectedAsync(40);
        await ExpectAsync(1, "the other workers have room for 0. Nothing was changed.", "drain", "worker-1", "--over", "1s");
        await AddWorkerAsync();
        await Fleet.SeesAsync(Manager, "worker-2", ServerState.Up);

        await ExpectAsync(0, "worker-1  40 clients, share 20, move 20", "rebalance", "--dry-run");
        Assert.Empty(_crowd.Closes);
        await ExpectAsync(0, "The workers are balanced.", "rebalance", "--over", "1s");
        await ConnectedAsync(40);

        Assert.Equal(20, _crowd.Closes.Count);
        Assert.All(_crowd.Closes, close => Assert.StartsWith("free", close.Client, StringComparison.Ordinal));
        Assert.All(_crowd.Closes, close => Assert.InRange(close.Pause.TotalMilliseconds, 0, 100));

        await ExpectAsync(0, "no client and no outstanding lease left", "drain", "worker-1", "--rate", "20");
        await Eventually.EqualsAsync(40, () => _crowd.At("worker-2"), "clients of worker-2");
    }

    [Fact]
    public async Task Ctrl_C_and_undrain_stop_a_move_and_a_stopping_worker_closes_gradually()
    {
        _crowd.Add("free", 120);
        await ConnectedAsync(120);
        await AddWorkerAsync();
        await Fleet.SeesAsync(Manager, "worker-2", ServerState.Up);

        using (var interrupt = new CancellationTokenSource())
        {
            var rebalance = RunAsync(interrupt.Token, "rebalance", "--over", "100h");
            await MovingAsync(60);
            await interrupt.CancelAsync();
            Assert.Contains("The rebalance was stopped.", (await rebalance).Output, StringComparison.Ordinal);
            await MovingAsync(null);
        }

        var drain = ExpectAsync(1, "accepts clients again", "drain", "worker-1", "--over", "100h");
        await MovingAsync(120);
        await ExpectAsync(0, "accepts clients again", "undrain", "worker-1");
        await drain;
        Assert.Empty(_crowd.Closes);

        await _fleet.Workers[0].StopAsync();
        await Eventually.EqualsAsync(120, () => _crowd.At("worker-2"), "clients of worker-2");
        Assert.All(_crowd.Closes.DistinctBy(close => close.Client), close =>
            Assert.EndsWith("code 1001: this server is leaving; reconnect-within=100.", close.Reason, StringComparison.Ordinal));
    }

    private Task<TestFleetWorker> AddWorkerAsync() => _fleet.AddWorkerAsync("report.interval=250ms");

    private async Task ConnectedAsync(int count)
    {
        await Eventually.EqualsAsync(count, () => _crowd.Connected, "connected clients");
        await Eventually.HoldsAsync(
            async () => await Fleet.ViewAsync(Manager) is { } view && view.Nodes.All(server => server.State == ServerState.Up) && view.Nodes.Sum(server => server.Report.ClientCount) == count,
            () => "the workers report their clients");
    }

    private Task MovingAsync(int? count) => Eventually.HoldsAsync(
        async () => await Fleet.ViewAsync(Manager) is { } view && view.Nodes[0].Report.Moving == count, () => $"worker-1 moves {count} clients");

    private async Task<(int Code, string Output)> RunAsync(CancellationToken cancellation, params string[] arguments)
    {
        var captured = CapturedConsole.WithRealTime();
        var console = captured.Console with { WatchInterval = TimeSpan.FromMilliseconds(100) };
        var code = await Node.Operator.CommandLine.RunAsync([.. arguments, "--manager", Manager.ToString()], console, (_, _) => throw new InvalidOperationException(), cancellation);
        return (code, captured.Output + captured.Errors);
    }

    private async Task ExpectAsync(int code, string text, params string[] arguments)
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        var result = await RunAsync(limit.Token, arguments);
        Assert.True(result.Code == code && result.Output.Contains(text, StringComparison.Ordinal), $"{string.Join(' ', arguments)}: {result}");
    }
}
