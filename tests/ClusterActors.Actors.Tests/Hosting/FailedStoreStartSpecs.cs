using Akka.Actor;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Core.Hosting;

namespace ClusterActors.Actors.Tests.Hosting;

public sealed class FailedStoreStartSpecs
{
    /// <summary>Creates an actor in a late stage, after the actor system has terminated.</summary>
    private sealed class LateFeature(CoordinatedShutdown.Reason? stopsFor = null) : INodeFeature
    {
        public void Start(StartStage stage, NodeContext node)
        {
            if (stage != StartStage.Services)
                return;
            if (stopsFor is not null)
                _ = CoordinatedShutdown.Get(node.System).Run(stopsFor);
            Assert.True(node.System.WhenTerminated.Wait(Eventually.Limit));
            node.System.ActorOf(Props.Empty);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_node_that_can_start_only_some_of_its_local_stores_fails_its_start(bool stopsBeforeLastFeature)
    {
        // The directory of another worker, which had adopted this worker's store, was copied here.
        var failure = await Assert.ThrowsAsync<StartupException>(() => TestNode.StartAsync(
            "worker.handler = data",
            prepare: settings => Directory.CreateDirectory(Path.Combine(settings.DataDirectory, settings.Node, "adopted", settings.Node)),
            feature: stopsBeforeLastFeature ? new LateFeature() : null));

        Assert.Contains("cannot be started", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_store_that_breaks_while_features_are_starting_is_the_cause_of_the_failure()
    {
        var failure = await Assert.ThrowsAsync<StoreBrokenException>(() => TestNode.StartAsync(feature: new LateFeature(new StoreBrokenReason("no disk"))));

        Assert.Equal("no disk", failure.Message);
    }
}
