using Akka.Actor;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.Actors.Tests.Hosting;

public class FailedImportSpecs
{
    [Fact]
    public async Task A_failed_import_appears_among_the_events()
    {
        await using var manager = await TestNode.StartManagerAsync();
        await using var worker = await TestNode.StartWorkerAsync([manager.ClusterPort], "node = worker-1");
        await Fleet.ShowsAsync(manager.ClusterPort, "worker-1", "up");
        using var viewer = await FramePeer.OpenAsync(manager.BusinessPort);

        var failure = new HoldRequest("import", "ann") { Ends = true, IsPartial = true };
        await worker.System.ActorSelection("/user/import-hold").Ask<Reply>(failure, Eventually.Limit);

        await Eventually.HoldsAsync(
            async () => (await viewer.AskAsync("action=9&events=20"))["events"].Contains("backup import has failed", StringComparison.Ordinal),
            () => "the manager lists the event");
    }
}
