using Akka.Actor;
using Akka.Hosting;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Core.Worker;
using ClusterActors.Worker;

namespace ClusterActors.Actors.Tests.Hosting;

/// <summary>The tests play the local store of real workers, and ask a real manager for allocations.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public class UnwritableWorkerSpecs
{
    private static readonly Dictionary<string, object> Statuses = new()
    {
        ["loading"] = new LocalStoreStatus(Serves: false, "it is loading"),
        ["alone"] = new LocalStoreStatus(Serves: true, "no replica is in sync"),
        ["serving"] = new LocalStoreStatus(Serves: true, Refusal: null),
        ["full"] = new LocalStoreStatus(Serves: true, "the disk is full") { IsFull = true },
        ["lapsed"] = new LocalStoreStatus(Serves: false, "no replica has renewed the lease"),
        ["adopted"] = new LocalStoreStatus(Serves: false, "it has moved", IsSettled: true),
        ["stalled"] = new DiskStatus("the disk is stalled", FreeBytes: null),
    };

    [Theory]
    [InlineData("loading full", true)]
    [InlineData("serving stalled lapsed", true)]
    [InlineData("loading alone stalled", false)]
    [InlineData("serving adopted loading stalled", false)]
    public async Task A_worker_that_cannot_write_is_a_last_resort_unless_its_store_is_starting_or_has_moved(string statuses, bool isLastResort)
    {
        await using var manager = await TestNode.StartManagerAsync("report.interval = 60s");
        await using var first = await TestNode.StartWorkerAsync([manager.ClusterPort], "node = first");
        await using var second = await TestNode.StartWorkerAsync([manager.ClusterPort], "node = second");
        await Fleet.ShowsAsync(manager.ClusterPort, "second", "up");
        using var client = await FramePeer.OpenAsync(manager.BusinessPort);

        await ReportAsync(first);
        for (var request = 0; request < 30; request++)
            Assert.Equal("second", (await client.AskAsync("action=0"))["node"]);

        await ReportAsync(second);
        var reply = await client.AskAsync("action=0");
        Assert.Matches(isLastResort ? "first|second" : "no-capacity", reply[isLastResort ? "node" : "code"]);

        async Task ReportAsync(TestNode worker)
        {
            foreach (var status in statuses.Split(' '))
                ActorRegistry.For(worker.System).Get<WorkerActor>().Tell(Statuses[status], ActorRefs.NoSender);
            await Eventually.HoldsAsync(
                async () => await Fleet.FindAsync(manager.ClusterPort, worker.Settings.Node) is { } view
                    && view.TryGetProperty("notReady", out _) && !view.TryGetProperty("starting", out _),
                () => $"the manager knows that {worker.Settings.Node} cannot write");
        }
    }
}
