using System.Collections.Concurrent;
using Akka.Actor;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Core.Hosting;
using ClusterActors.Gateway.Links;
using ClusterActors.Protocol.Access;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Actors.Tests.Hosting;

/// <summary>A feature that the node does not know plugs in with a request, start stages and stop stages.</summary>
public sealed class NodeFeatureSpecs
{
    private const int Greet = 900;

    private sealed class GreeterActor : UntypedActor
    {
        protected override void OnReceive(object message) => Sender.Tell(Reply.Done(new Parameter("greeting", $"Hello {message}")));
    }

    private sealed class GreeterFeature : INodeFeature
    {
        public ConcurrentQueue<StartStage> Started { get; } = new();

        public ConcurrentQueue<StopStage> Stopped { get; } = new();

        public void Start(StartStage stage, NodeContext node)
        {
            Started.Enqueue(stage);
            if (stage != StartStage.Services)
                return;
            var greeter = node.System.ActorOf(Props.Create<GreeterActor>(), "greeter");
            node.Get<RequestRoutes>().Add(Greet, AccessScope.Operator, (request, _) => request.Values is [{ Name: "name" } name]
                ? new Route(greeter, name.Value)
                : Route.Refuse(Reply.Failed(FailureCode.BadRequest, "name is missing")));
            foreach (var stop in Enum.GetValues<StopStage>().Reverse())
                node.System.OnStop(stop, $"greeter-{stop}", () => Task.Run(() => Stopped.Enqueue(stop)));
        }
    }

    private readonly GreeterFeature _feature = new();

    [Fact]
    public async Task A_feature_runs_in_every_start_stage_and_every_stop_stage_in_order()
    {
        await using var node = await TestNode.StartAsync(feature: _feature);
        Assert.Equal(Enum.GetValues<StartStage>(), _feature.Started);
        Assert.Empty(_feature.Stopped);

        await node.LeaveAsync();

        Assert.Equal(Enum.GetValues<StopStage>(), _feature.Stopped);
    }

    [Fact]
    public async Task A_request_of_a_feature_is_served_on_the_cluster_port_in_order_with_other_requests()
    {
        await using var node = await TestNode.StartAsync(feature: _feature);
        using var peer = await FramePeer.OpenAsync(node.ClusterPort);

        await peer.SendAsync(Wire.Text($"action={Greet}&name=Bo&seq=1"), Wire.Text($"action={Greet}&seq=2"), Wire.Text($"action={Greet + 1}&seq=3"), Wire.Text("action=9&seq=4"));

        var greeting = new Parameters(await peer.ReadTextAsync());
        Assert.Equal(("1", "Hello Bo"), (greeting["seq"], greeting["greeting"]));
        Assert.Equal(FailureCode.BadRequest, new Parameters(await peer.ReadTextAsync())["code"]);
        Assert.Equal(FailureCode.UnknownAction, new Parameters(await peer.ReadTextAsync())["code"]);
        Assert.Equal("4", new Parameters(await peer.ReadTextAsync())["seq"]);
    }

    [Fact]
    public async Task A_request_of_a_feature_is_refused_if_the_caller_has_not_proven_its_scope()
    {
        using var files = new TemporaryFiles();
        var secret = files.Write("fleet.secret", Convert.ToHexString(System.Security.Cryptography.RandomNumberGenerator.GetBytes(32))).Replace('\\', '/');
        await using var node = await TestNode.StartAsync($"security.secretFile = \"{secret}\"", feature: _feature);
        using var peer = await FramePeer.OpenAsync(node.ClusterPort);

        var reply = await peer.AskAsync($"action={Greet}&name=Bo");

        Assert.Equal(FailureCode.NotAuthorized, reply["code"]);
        Assert.Contains("only an operator", reply["msg"], StringComparison.Ordinal);
    }
}
