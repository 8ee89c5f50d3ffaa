using ClusterActors.Actors.Tests.Harness;

namespace ClusterActors.Actors.Tests.Gateway.Links;

[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public class StoppingManagerSpecs
{
    [Fact]
    public async Task A_stopping_manager_logs_no_loss_of_a_worker_that_is_still_running()
    {
        await using var manager = await TestNode.StartManagerAsync("report.interval = 10s");
        await using var staying = await TestNode.StartWorkerAsync([manager.ClusterPort], "node = staying");
        await using var leaving = await TestNode.StartWorkerAsync([manager.ClusterPort], "node = leaving");
        await manager.HasLoggedAsync("Node staying reports to this manager");
        await manager.HasLoggedAsync("Node leaving reports to this manager");
        await leaving.LeaveAsync().WaitAsync(Eventually.Limit);
        await manager.HasLoggedAsync("it has left the fleet");

        await manager.LeaveAsync().WaitAsync(Eventually.Limit);

        await staying.HasLoggedAsync("it is shutting down");
        Assert.DoesNotContain(
            manager.Log,
            line => line.Contains("Node staying is Gone", StringComparison.Ordinal) || line.Contains("Node staying is Unreachable", StringComparison.Ordinal));
    }
}
