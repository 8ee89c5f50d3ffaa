using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Core.Worker;
using ClusterActors.Gateway;
using ClusterActors.Worker;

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
        Assert.Equal(1, view.GetProperty("starting").GetInt32());
        await manager.HasLoggedAsync("is Starting (was Up): starting: ");

        Readiness.Of(worker.System).MemberProblem = null;

        await Fleet.ShowsAsync(manager.ClusterPort, "worker-1", "up");
    }

    [Fact]
    public async Task A_worker_that_hands_over_its_work_is_not_called_starting()
    {
        await using var manager = await TestNode.StartManagerAsync("report.interval = 60s");
        await using var worker = await TestNode.StartWorkerAsync([manager.ClusterPort], "node = worker-1, report.interval = 60s");
        await Fleet.ShowsAsync(manager.ClusterPort, "worker-1", "up");

        Readiness.Of(worker.System).BeginHandOver();

        await manager.HasLoggedAsync("is NotReady (was Up)");
    }

    [Fact]
    public void A_store_without_replicas_counts_as_starting_only_until_it_has_first_accepted_writes()
    {
        var alone = new LocalStoreStatus(Serves: true, "no replica is in sync");
        var starting = LocalWrites.Unknown.After(new LocalStoreStatus(Serves: false, "it is loading")).After(alone);

        Assert.Equal(LocalWrites.NotYet, starting);
        Assert.Equal(LocalWrites.Rejected, starting.After(new LocalStoreStatus(Serves: true, Refusal: null)).After(alone));
    }

    [Fact]
    public void A_store_that_has_moved_or_has_a_full_disk_does_not_count_as_starting()
    {
        Assert.Equal(LocalWrites.Rejected, LocalWrites.Unknown.After(new LocalStoreStatus(Serves: false, "it has moved", IsSettled: true)));
        Assert.Equal(LocalWrites.Rejected, LocalWrites.Unknown.After(new LocalStoreStatus(Serves: true, "the disk is full") { IsFull = true }));
    }
}
