using ClusterActors.Actors.Data;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Protocol.Frames;
using ClusterActors.Transport.Connections;
using ClusterActors.Worker.Clients;

namespace ClusterActors.Actors.Tests.Metrics;

/// <summary>What a node shows in its .NET meter, held against what it really did.</summary>
public sealed class NodeInstrumentsSpecs
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Clients_and_their_messages_are_counted(bool neverBlocks)
    {
        await using var node = await TestNode.StartAsync("worker { maxClientCount = 7, threads = 2, readerWriters = 2 }", new ScriptedHandler(neverBlocks));
        using var reader = new MeterReader(node.System);
        using var staying = await FramePeer.OpenAsync(node.BusinessPort);
        using (var client = await FramePeer.OpenAsync(node.BusinessPort))
        {
            foreach (var text in new[] { "a", "hello", "" })
            {
                await client.SendTextAsync(text);
                Assert.Equal(text, await client.ReadTextAsync());
            }

            await reader.ShowsAsync("client.count", 2);
        }

        await reader.ShowsAsync("client.closed_connections client", 1);
        await reader.ShowsAsync("client.count", 1);
        await reader.ShowsAsync("client.limit", 7);
        await reader.ShowsAsync("client.accepted_connections", 2);
        await reader.ShowsAsync("client.connection.duration", 1);
        await reader.ShowsAsync("client.messages receive", 3);
        await reader.ShowsAsync("client.messages transmit", 3);
        await reader.ShowsAsync("client.io receive", 6);
        await reader.ShowsAsync("client.io transmit", 6);
        await reader.ShowsAsync("worker_thread.count", 2);
        await reader.ShowsAsync("reader_writer.count", 2);
        await reader.ShowsAsync("handler.queue.length", 0);
        Assert.InRange(reader.Read()["clusteractors.handler.duration"], 3, double.MaxValue);
        Assert.Equal(!neverBlocks, reader.Read().ContainsKey("clusteractors.handler.time_in_queue"));
    }

    [Fact]
    public async Task A_broadcast_counts_once_per_client_and_a_direct_send_counts_once()
    {
        var handler = new ScriptedHandler(neverBlocks: true);
        await using var node = await TestNode.StartAsync(handler: handler);
        using var reader = new MeterReader(node.System);
        using var one = await FramePeer.OpenAsync(node.BusinessPort);
        using var two = await FramePeer.OpenAsync(node.BusinessPort);
        await reader.ShowsAsync("client.accepted_connections", 2);
        var large = new string('x', 70_000);

        handler.Host.SendToAll(large);
        Assert.Equal([large, large], [await one.ReadTextAsync(), await two.ReadTextAsync()]);
        await Eventually.EqualsAsync(2, () => handler.Clients.Count, "clients of the handler");
        handler.Clients.First().Send("you");

        await reader.ShowsAsync("client.messages transmit", 3);
        await reader.ShowsAsync("client.io transmit", 140_003);
    }

    [Fact]
    public async Task Refusals_are_counted_by_their_reason()
    {
        await using var node = await TestNode.StartAsync("worker.maxClientCount = 1");
        using var reader = new MeterReader(node.System);
        using var first = await FramePeer.OpenAsync(node.BusinessPort);
        using var second = await FramePeer.ConnectAsync(node.BusinessPort);
        await second.Tcp.SendAsync(Wire.Request());
        using var third = await FramePeer.ConnectAsync(node.BusinessPort);
        await third.Tcp.SendAsync("what is this?\r\n\r\n"u8.ToArray());

        await reader.ShowsAsync("client.refused_connections full", 1);
        await reader.ShowsAsync("client.refused_connections bad_request", 1);
        await reader.ShowsAsync("client.refused_connections tls", 0);
    }

    [Fact]
    public async Task Handler_failures_are_counted_by_handler_and_exception_type()
    {
        var handler = new ScriptedHandler(neverBlocks: false) { Message = (_, _) => throw new InvalidOperationException("no") };
        await using var node = await TestNode.StartAsync(handler: handler);
        using var reader = new MeterReader(node.System);
        using var client = await FramePeer.OpenAsync(node.BusinessPort);
        await client.SendTextAsync("a");
        await client.ReadCloseAsync();

        await reader.ShowsAsync("handler.failures ScriptedHandler System.InvalidOperationException", 1);
        await reader.ShowsAsync("client.closed_connections handler_failure", 1);
    }

    [Fact]
    public async Task A_manager_exposes_fleet_and_leadership_metrics_and_a_worker_no_fleet_metrics()
    {
        await using var manager = await TestNode.StartManagerAsync("node = manager");
        await using var worker = await TestNode.StartWorkerAsync([manager.ClusterPort], "node = worker, worker.maxClientCount = 50");
        using var ofManager = new MeterReader(manager.System);
        using var ofWorker = new MeterReader(worker.System);
        using var client = await FramePeer.OpenAsync(worker.BusinessPort);

        await ofManager.ShowsAsync("fleet.server.count up", 1);
        await ofManager.ShowsAsync("fleet.server.count gone", 0);
        await ofManager.ShowsAsync("fleet.client.count", 1);
        await ofManager.ShowsAsync("fleet.client.limit", 50);
        await ofManager.ShowsAsync("authority.held", 1);
        await ofWorker.ShowsAsync("authority.held", 0);
        await ofWorker.ShowsAsync("authority.epoch", ofManager.Read()["clusteractors.authority.epoch"]);
        using var asking = await FramePeer.OpenAsync(manager.BusinessPort);
        Assert.Equal("worker", (await Fleet.AllocateAsync(asking))["node"]);
        await ofManager.ShowsAsync("manager.allocations granted", 1);

        // The manager does not count a lease that becomes overdue while its worker's report is late.
        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (ofManager.Read()["clusteractors.manager.unclaimed_leases"] == 0)
        {
            await Fleet.AllocateAsync(asking);
            await Task.Delay(TimeSpan.FromSeconds(1), limit.Token);
        }

        Assert.DoesNotContain("clusteractors.fleet.client.count", ofWorker.Read().Keys);
    }

    [Fact]
    public async Task Store_metrics_show_state_and_free_disk_space_and_sync_duration()
    {
        var handler = new ScriptedHandler(neverBlocks: false) { UsesData = true };
        await using var node = await TestNode.StartAsync("clustersSwitch = off, store.reserve = 0", handler);
        using var reader = new MeterReader(node.System);

        await handler.Host.Data.PutAsync("a", "1");

        await reader.ShowsAsync("data.replica.desired", 0);
        await reader.ShowsAsync("data.origin.count serving", 1);
        Assert.InRange(reader.Read()["clusteractors.data.sync.duration"], 1, double.MaxValue);
        Assert.InRange(reader.Read()["clusteractors.data.filesystem.available"], 1, double.MaxValue);
    }

    [Fact]
    public async Task Nodes_in_one_process_have_separate_meters_that_are_removed_on_shutdown()
    {
        await using var one = await TestNode.StartAsync("node = one");
        await using var two = await TestNode.StartAsync("node = two");
        using var client = await FramePeer.OpenAsync(one.BusinessPort);
        using var ofOne = new MeterReader(one.System);
        using var ofTwo = new MeterReader(two.System);

        await ofOne.ShowsAsync("client.count", 1);
        await ofTwo.ShowsAsync("client.count", 0);
        Assert.Equal([new("clusteractors.node", "one")], ofOne.Instruments["clusteractors.client.count"].Meter.Tags!);
        var system = one.System;
        await system.Terminate();
        await Eventually.HoldsAsync(
            () =>
            {
                using var late = new MeterReader(system);
                return late.Instruments.Count == 0;
            },
            "the meter is removed");
    }

    [Theory]
    [InlineData(ConnectionEnd.EndOfStream, null, false, false, "client")]
    [InlineData(ConnectionEnd.ClosedHere, null, true, false, "client")] // its close frame was answered
    [InlineData(ConnectionEnd.EndOfStreamInsideFrame, null, false, false, "lost")]
    [InlineData(ConnectionEnd.Broken, null, false, false, "lost")]
    [InlineData(ConnectionEnd.ClosedHere, CloseCode.GoingAway, false, true, "idle")]
    [InlineData(ConnectionEnd.SlowConsumer, null, false, false, "slow")]
    [InlineData(ConnectionEnd.Evicted, null, false, false, "memory")]
    [InlineData(ConnectionEnd.ClosedHere, CloseCode.TryAgainLater, false, false, "memory")]
    [InlineData(ConnectionEnd.ClosedHere, CloseCode.Normal, false, false, "handler")]
    [InlineData(ConnectionEnd.ClosedHere, CloseCode.InternalError, false, false, "failure")]
    [InlineData(ConnectionEnd.ClosedHere, CloseCode.PolicyViolation, false, false, "policy")]
    [InlineData(ConnectionEnd.ClosedHere, CloseCode.TooBig, false, false, "violation")]
    [InlineData(ConnectionEnd.ClosedHere, CloseCode.GoingAway, true, false, "leaving")]
    [InlineData(null, null, false, false, "leaving")] // the time of a port that was drained is over
    internal void A_closed_connection_is_counted_under_its_first_cause(ConnectionEnd? end, int? code, bool hasFarEndClosed, bool isLost, string why) =>
        Assert.EndsWith(why, $"{ClientCloseReasons.CountOf(end, code, hasFarEndClosed, isLost)}", StringComparison.OrdinalIgnoreCase);
}
