using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Gateway;

namespace ClusterActors.Actors.Tests.Hosting;

public class StartingWorkerSpecs
{
    [Fact]
    public async Task Managers_learn_immediately_whether_a_worker_can_run_its_rooms()
    {
        await using var manager = await TestNode.StartManagerAsync("report.interval = 60s");
        await using var worker = await TestNode.StartWorkerAsync([manager.ClusterPort], "node = worker-1, report.interval = 60s");
        await Fleet.ShowsAsync(manager.ClusterPort, "worker-1", "up");

        Readiness.Of(worker.System).MemberProblem = "it has not joined";

        await Fleet.ShowsAsync(manager.ClusterPort, "worker-1", "draining");
        var view = (await Fleet.FindAsync(manager.ClusterPort, "worker-1"))!.Value;
        Assert.Equal((1, 1), (view.GetProperty("notReady").GetInt32(), view.GetProperty("lastResort").GetInt32()));

        Readiness.Of(worker.System).MemberProblem = null;

        await Fleet.ShowsAsync(manager.ClusterPort, "worker-1", "up");
    }
}
