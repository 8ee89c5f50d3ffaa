using ClusterActors.Actors.Tests.Harness;

namespace ClusterActors.Actors.Tests.Hosting;

public sealed class FailedStoreStartSpecs
{
    [Fact]
    public async Task A_node_that_can_start_only_some_of_its_local_stores_fails_its_start()
    {
        // The directory of another worker, which had adopted this worker's store, was copied here.
        var failure = await Assert.ThrowsAsync<StartupException>(() => TestNode.StartAsync(
            "worker.handler = data",
            prepare: settings => Directory.CreateDirectory(Path.Combine(settings.DataDirectory, settings.Node, "adopted", settings.Node))));

        Assert.Contains("cannot be started", failure.Message, StringComparison.Ordinal);
    }
}
