using System.Collections.Concurrent;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Worker;
using ClusterActors.TestSupport;

namespace ClusterActors.Actors.Tests.Hosting;

/// <summary>A stopping worker waits for the handler's last calls, and for what they send.</summary>
public sealed class LastCallsSpecs
{
    private sealed class Farewell(Func<IBusinessHost, Task> disconnected) : IAsyncBusinessHandler
    {
        private IBusinessHost? _host;

        public IBusinessHost Host => _host!;

        public ConcurrentQueue<string> Journal { get; } = new();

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
    [Trait("Category", "Slow")]
    public async Task A_last_call_that_never_completes_is_cut_off_and_logged()
    {
        var handler = new Farewell(_ => new TaskCompletionSource().Task);
        await using var node = await TestNode.StartAsync("clustersSwitch = 0", handler);

        await (await BeginLeavingAsync(node, handler)).WaitAsync(Eventually.Limit);

        await node.HasLoggedAsync("last calls for 1 clients did not complete in time");
    }
}
