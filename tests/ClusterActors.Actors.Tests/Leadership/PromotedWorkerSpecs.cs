using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Core.Hosting;
using ClusterActors.Manager.Leadership;

namespace ClusterActors.Actors.Tests.Leadership;

/// <summary>A worker that a handover has made a manager, in a fleet whose only voter is its manager.</summary>
public sealed class PromotedWorkerSpecs
{
    [Fact]
    public async Task A_promoted_worker_becomes_the_only_voter_without_losing_leadership_and_the_old_manager_can_stop()
    {
        const string Lease = "authority.lease = 10s";
        await using var manager = await TestNode.StartManagerAsync($"node = m, clustersPort = {FreePort.Next()}, {Lease}");
        await using var worker = await TestNode.StartWorkerAsync([manager.ClusterPort], $"node = w, {Lease}");
        await SucceedsAsync(manager, "action=6&node=w");

        await SucceedsAsync(worker, "action=110&add=w");
        await SucceedsAsync(worker, "action=110&remove=m");
        await manager.LeaveAsync();

        await SucceedsAsync(worker, "action=0");
        Assert.DoesNotContain(worker.Log, line => line.Contains("is no longer the leader", StringComparison.Ordinal));

        // It would start an election if its lease ran out.
        Assert.NotNull(NodeContext.Of(worker.System).Get<LeadershipGate>().Newest!.State.Rank);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_other_workers_stop_reporting_to_it_after_its_restart()
    {
        const string Lease = "authority.lease = 3s";
        await using var manager = await TestNode.StartManagerAsync($"node = m, {Lease}");
        await using var other = await TestNode.StartWorkerAsync([manager.ClusterPort], $"node = b, {Lease}");
        var port = FreePort.Next();
        var settings = $"node = a, clustersPort = {port}, {Lease}";
        await using (var promoted = await TestNode.StartWorkerAsync([manager.ClusterPort], settings))
        {
            await SucceedsAsync(manager, "action=6&node=a");
            await promoted.HasLoggedAsync("Node b reports to this manager");
            await SucceedsAsync(promoted, "action=6&node=m");
        }

        await using var restarted = await TestNode.StartWorkerAsync([manager.ClusterPort], settings);

        await other.HasLoggedAsync($"No longer reporting to 127.0.0.1:{port}");
        await Eventually.HoldsAsync(
            () => !NodeContext.Of(restarted.System).Get<LeadershipGate>().Newest!.Servers.Values.Any(server => server.Status.Node == "b"), "b has hung up");

        // A second handover brings the reports back.
        await SucceedsAsync(manager, "action=6&node=a");
        await restarted.HasLoggedAsync("Node b reports to this manager");
    }

    private static async Task SucceedsAsync(TestNode node, string request)
    {
        using var peer = await FramePeer.OpenAsync(node.ClusterPort);
        var text = "";
        await Eventually.HoldsAsync(
            async () =>
            {
                var reply = await peer.AskAsync(request);
                text = reply.Text;
                Assert.False(reply.Find("code") == "bad-request", text);
                return reply["action"] == "1000";
            },
            () => text);
    }
}
