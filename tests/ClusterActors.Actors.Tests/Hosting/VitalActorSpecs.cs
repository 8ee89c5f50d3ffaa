using Akka.Actor;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Core.Hosting;

namespace ClusterActors.Actors.Tests.Hosting;

/// <summary>What a node does when one of its actors fails or stops.</summary>
public sealed class VitalActorSpecs
{
    private sealed class MembershipSystems : INodeFeature
    {
        public TaskCompletionSource<ActorSystem> First { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>The actor that watches the others. It handles no message until the test resumes it.</summary>
        public IInternalActorRef Watch { get; private set; } = ActorRefs.Nobody;

        public void Start(StartStage stage, NodeContext node)
        {
            if (stage != StartStage.Probes)
                return;
            node.System.EventStream.Subscribe(node.System.ActorOf(Props.Create(() => new Observer(First))), typeof(ActorSystem));
            Watch = ((ActorRefWithCell)((ExtendedActorSystem)node.System).SystemGuardian).GetSingleChild("vital-actors");
            Watch.Suspend();
        }
    }

    private sealed class Observer(TaskCompletionSource<ActorSystem> first) : UntypedActor
    {
        protected override void OnReceive(object message) => first.TrySetResult((ActorSystem)message);
    }

    [Theory]
    [InlineData("/user/worker/port-0")]
    [InlineData("/user/worker/thread-0")]
    [InlineData("/user/metrics-reporter")]
    [InlineData("/user/manager")]
    [InlineData("/user/authority/registers")]
    [InlineData("/user/gateway/cluster-port")]
    [InlineData("/user/gateway/manager-0")]
    [InlineData("/user/gateway/exchanges")]
    [InlineData("/user/io/lane-0")]
    public async Task A_node_ends_and_names_the_actor_that_has_stopped(string path)
    {
        await using var node = await TestNode.StartAsync();

        await StopAsync(node.System, path);

        await EndsAsync(node, path);
    }

    // The shutdown waits for these actors until its steps time out.
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("/user/worker")]
    [InlineData("/user/authority")]
    public Task A_node_also_ends_without_an_actor_that_its_shutdown_needs(string path) => A_node_ends_and_names_the_actor_that_has_stopped(path);

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_node_ends_when_an_actor_of_its_membership_has_stopped()
    {
        var systems = new MembershipSystems();
        await using var node = await TestNode.StartAsync("akkaMember = on", feature: systems);
        var membership = await systems.First.Task.WaitAsync(Eventually.Limit);

        await StopAsync(membership, "/user/fleet-membership");
        systems.Watch.Resume();

        await EndsAsync(node, "/user/fleet-membership");
        ((ExtendedActorSystem)membership).Abort();
        await membership.WhenTerminated.WaitAsync(Eventually.Limit);
    }

    [Fact]
    public async Task Ports_and_threads_that_a_command_ends_and_actors_of_the_application_do_not_end_the_node()
    {
        await using var node = await TestNode.StartAsync("port = [0, 0], worker.threads = 3");
        using var manager = await FramePeer.OpenAsync(node.ClusterPort);
        await node.HasLoggedAsync("reports to this manager");
        node.System.ActorOf(Props.Empty, "own");

        await StopAsync(node.System, "/user/own");
        foreach (var command in new[] { $"action=8&port={node.BusinessPorts[1]}", "action=3&count=2" })
            Assert.Equal("1000", (await manager.AskAsync($"{command}&node=node-1"))["action"]);

        // The first loss is the one that the node reports.
        await StopAsync(node.System, "/user/groups");
        await EndsAsync(node, "/user/groups");
    }

    [Theory]
    [InlineData("/user/manager", "ManagerActor at /user/manager failed and was resumed with its state. ActorKilledException: Kill")]
    [InlineData("/user/gateway/questions", "QuestionsActor at /user/gateway/questions failed and was restarted. ActorKilledException: Kill")]
    public async Task A_supervised_failure_is_logged_with_its_actor_and_its_outcome(string path, string line)
    {
        await using var node = await TestNode.StartAsync();

        node.System.ActorSelection(path).Tell(Kill.Instance);

        await node.HasLoggedAsync(line);
        await node.System.ActorSelection(path).ResolveOne(Eventually.Limit);
        Assert.Null(CoordinatedShutdown.Get(node.System).ShutdownReason);
    }

    private static async Task StopAsync(ActorSystem system, string path)
    {
        var actor = await system.ActorSelection(path).ResolveOne(Eventually.Limit);
        Assert.True(await actor.GracefulStop(Eventually.Limit));
    }

    private static async Task EndsAsync(TestNode node, string path)
    {
        await Eventually.HoldsAsync(() => ActorLostReason.Of(node.System) is not null, "the node is ending");
        await node.HasLoggedAsync($"The node is stopping: the actor {path} has stopped");
        Assert.Equal(1, Environment.ExitCode);
    }
}
