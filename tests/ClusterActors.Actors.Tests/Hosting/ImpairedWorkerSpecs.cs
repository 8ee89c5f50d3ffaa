using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Gateway;

namespace ClusterActors.Actors.Tests.Hosting;

public class ImpairedWorkerSpecs
{
    [Fact]
    public async Task A_worker_that_fails_its_probes_gets_clients_only_when_all_workers_do()
    {
        var fault = new Impairment("the disk is full", IsLocal: true);
        await using var manager = await TestNode.StartManagerAsync("report.interval = 60s");
        await using var first = await TestNode.StartWorkerAsync([manager.ClusterPort], "node = first");
        await using var second = await TestNode.StartWorkerAsync([manager.ClusterPort], "node = second");
        await Fleet.ShowsAsync(manager.ClusterPort, "second", "up");
        using var client = await FramePeer.OpenAsync(manager.BusinessPort);

        await ImpairAsync(first);
        for (var request = 0; request < 30; request++)
            Assert.Equal("second", (await client.AskAsync("action=0"))["node"]);

        await ImpairAsync(second);
        Assert.Matches("first|second", (await client.AskAsync("action=0"))["node"]);

        Readiness.Of(first.System).Report("test", null);
        await Fleet.ShowsAsync(manager.ClusterPort, "first", "up");

        Task ImpairAsync(TestNode worker)
        {
            Readiness.Of(worker.System).Report("test", fault);
            return Fleet.ShowsAsync(manager.ClusterPort, worker.Settings.Node, "draining");
        }
    }
}
