using System.Collections.Concurrent;
using ClusterActors.Actors.Data;
using ClusterActors.Actors.Tests.Groups;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Hosting;

namespace ClusterActors.Actors.Tests.Hosting;

/// <summary>A stopping worker waits for the handler's last calls, and for what they send.</summary>
public sealed class LastCallsSpecs
{
    private sealed class Farewell(Func<IBusinessHost, Task> disconnected) : IAsyncBusinessHandler
    {
        private IBusinessHost? _host;

        public IBusinessHost Host => _host!;

        public ConcurrentQueue<string> Journal { get; } = new();

        public bool UsesData { get; init; }

        public void Start(IBusinessHost host) => _host = host;

        public ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
        {
            client.Send(message.Text);
            return default;
        }

        public async ValueTask OnDisconnectedAsync(IClient client)
        {
            Journal.Enqueue("begun");
            await disconnected(Host);
            Journal.Enqueue("completed");
        }
    }

    /// <summary>Stops a node that has one client, and returns once the client's last call has begun.</summary>
    private static async Task<Task> BeginLeavingAsync(TestNode node, Farewell handler)
    {
        Task leaving;
        using (var client = await FramePeer.OpenAsync(node.BusinessPort))
        {
            await client.AskTextAsync("hello");
            leaving = node.LeaveAsync();
            Assert.Equal(1001, (await client.ReadCloseAsync()).CloseCode);
        }

        await Eventually.HoldsAsync(() => !handler.Journal.IsEmpty, "the last call has begun");
        return leaving;
    }

    [Theory]
    [InlineData("auto")]
    [InlineData("threads")]
    public async Task The_node_waits_for_a_last_call_that_awaits(string execution)
    {
        // Without the wait the node would be gone long before this delay is over.
        var handler = new Farewell(_ => Task.Delay(500));
        await using var node = await TestNode.StartAsync($"clustersSwitch = 0, worker.execution = {execution}", handler);

        await await BeginLeavingAsync(node, handler);

        Assert.Equal(["begun", "completed"], handler.Journal);
        Assert.DoesNotContain(node.Log, line => line.Contains("cut off", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Group_messages_sent_by_OnDisconnected_during_shutdown_reach_another_worker()
    {
        const int Messages = 2000;
        var rooms = new RoomsHandler();
        var handler = new Farewell(async host =>
        {
            await Task.Yield();
            for (var i = 0; i < Messages; i++)
                Assert.True(host.SendToGroup("lobby", $"left {i}"));
        });
        await using var manager = await TestNode.StartManagerAsync();
        await using var staying = await TestNode.StartWorkerAsync([manager.ClusterPort], "node = staying", rooms);
        await Fleet.ShowsAsync(manager.ClusterPort, "staying", "up");
        using var member = await FramePeer.OpenAsync(staying.BusinessPort);
        await member.AskTextAsync("join lobby");

        // This worker has not used groups before its last call.
        await using var node = await TestNode.StartWorkerAsync([manager.ClusterPort], "node = leaving", handler);
        await Fleet.ShowsAsync(manager.ClusterPort, "leaving", "up");
        await node.HasJoinedAsync();
        await await BeginLeavingAsync(node, handler);

        for (var i = 0; i < Messages; i++)
            Assert.Equal($"left {i}", await member.ReadTextAsync());
    }

    [Fact]
    public async Task Writes_that_a_last_call_does_not_await_are_committed()
    {
        var writes = new List<Task<DataOutcome>>();
        var handler = new Farewell(async host =>
        {
            await Task.Yield();
            writes.AddRange(Enumerable.Range(0, 500).Select(i => host.Data.PutAsync($"key {i}", new byte[32 * 1024])));
        })
        { UsesData = true };
        await using var node = await TestNode.StartAsync("clustersSwitch = 0", handler);

        await await BeginLeavingAsync(node, handler);

        Assert.Equal(500, (await Task.WhenAll(writes)).Count(outcome => outcome.Result == DataResult.Written));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_last_call_that_never_completes_is_cut_off_and_logged()
    {
        var handler = new Farewell(_ => new TaskCompletionSource().Task);
        await using var node = await TestNode.StartAsync("clustersSwitch = 0", handler);

        await (await BeginLeavingAsync(node, handler)).WaitAsync(Eventually.Limit);

        await node.HasLoggedAsync("last calls for 1 clients did not complete in time");
        Assert.NotNull(StopProgress.Of(node.System).Loss);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_stop_fails_only_if_a_last_call_does(bool fails)
    {
        var handler = new Farewell(_ => fails ? Task.FromException(new IOException("The save has failed.")) : Task.CompletedTask);
        await using var node = await TestNode.StartAsync("clustersSwitch = 0", handler);

        await await BeginLeavingAsync(node, handler);

        Assert.Equal(fails, StopProgress.Of(node.System).Loss is not null);
    }
}
