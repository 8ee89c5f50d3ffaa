using Akka.Actor;
using ClusterActors.Actors.Backup;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Gateway;
using ClusterActors.Actors.Metrics;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Hosting;
using ClusterActors.Protocol.Messages;
using ClusterActors.Worker.Metrics;

namespace ClusterActors.Web.Api;

/// <summary>Builds the fleet view of a standalone server (<c>clustersSwitch</c> 0), which has no manager.</summary>
internal sealed class StandaloneViewActor(NodeSettings settings, IMachineSampler sampler) : UntypedActor
{
    private sealed record GetView(TaskCompletionSource<ViewReply> Answer) : INoSerializationVerificationNeeded;

    private readonly List<TaskCompletionSource<ViewReply>> _waiting = [];
    private GatewayCommands.Status _links = new(0, 0, 0);

    public static Props Props(NodeSettings settings, IMachineSampler sampler) => Akka.Actor.Props.Create(() => new StandaloneViewActor(settings, sampler));

    /// <summary>Requests a view from an actor of this type.</summary>
    public static Task<ViewReply> ViewAsync(IActorRef server, CancellationToken cancellation)
    {
        var answer = new TaskCompletionSource<ViewReply>(TaskCreationOptions.RunContinuationsAsynchronously);
        server.Tell(new GetView(answer), ActorRefs.NoSender);
        return answer.Task.WaitAsync(cancellation);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case GetView request:
                _waiting.Add(request.Answer);
                Context.ActorSelection("/user/gateway").Tell(GatewayCommands.Describe.Instance);
                break;
            case GatewayCommands.Status links:
                _links = links;
                Context.ActorSelection("/user/worker").Tell(WorkerQueries.Describe.Instance);
                break;
            case WorkerQueries.Status worker:
                var view = Build(worker);
                _waiting.ForEach(answer => answer.TrySetResult(view));
                _waiting.Clear();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private ViewReply Build(WorkerQueries.Status worker)
    {
        var report = ProgramStatistics.Of(Context.System).AddTo(ReportStatistics.Of(worker, _links, sampler.Sample()));
        report = report with { FreeBytes = NodeParts.Find<OriginStatusTable>(Context.System)?.Disk.FreeBytes };
        var state = worker.Draining ? ServerState.Draining : ServerState.Up;
        return new ViewReply(
            1,
            null, 0, settings.Node, [new ServerView(settings.Node, state, settings.Host, ClustersPort: 0, Role: ServerRole.Worker, LastReport: 0, report)]);
    }
}
