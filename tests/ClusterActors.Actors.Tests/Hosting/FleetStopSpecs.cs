using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Worker;

namespace ClusterActors.Actors.Tests.Hosting;

/// <summary>A manager that stops together with a worker, whose last call the test holds.</summary>
public sealed class FleetStopSpecs
{
    private sealed class HeldHandler : IAsyncBusinessHandler
    {
        public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
        {
            client.Send(message.Text);
            return default;
        }

        public async ValueTask OnDisconnectedAsync(IClient client) => await Released.Task;
    }

    private readonly HeldHandler _handler = new();

    [Fact]
    public async Task A_worker_gets_no_clients_during_its_last_calls_and_the_manager_stays_until_they_end()
    {
        await using var manager = await TestNode.StartManagerAsync();
        await using var worker = await TestNode.StartWorkerAsync([manager.ClusterPort], "node = slow", _handler);
        await Fleet.ShowsAsync(manager.ClusterPort, "slow", "up");
        await worker.HasJoinedAsync();
        using var asker = await FramePeer.OpenAsync(worker.ClusterPort);
        Assert.Equal("0", (await asker.AskAsync("action=86"))["content"]);
        Task workerLeft;
        using (var client = await FramePeer.OpenAsync(worker.BusinessPort))
        {
            await client.AskTextAsync("hello");
            Assert.Equal("1", (await asker.AskAsync("action=86"))["content"]);
            workerLeft = worker.LeaveAsync();
            await client.ReadCloseAsync();
        }

        var managerLeft = manager.LeaveAsync();

        await manager.HasLoggedAsync("Waiting for the last calls and writes of slow");
        await Fleet.ShowsAsync(manager.ClusterPort, "slow", "draining");
        Assert.Equal("2", (await asker.AskAsync("action=86"))["content"]);
        Assert.False(managerLeft.IsCompleted);
        asker.Dispose();
        _handler.Released.SetResult();
        await Task.WhenAll(workerLeft, managerLeft).WaitAsync(Eventually.Limit);
        Assert.DoesNotContain(manager.Log, line => line.Contains("cannot wait any longer", StringComparison.Ordinal));
    }
}
