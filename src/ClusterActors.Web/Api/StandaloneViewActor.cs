using Akka.Actor;
using ClusterActors.Client;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Worker;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Messages;
using ClusterActors.Replication.Stores;
using ClusterActors.Worker.Hosting;
using ClusterActors.Worker.Metrics;

namespace ClusterActors.Web.Api;

/// <summary>Builds the fleet view of a standalone server (<c>clustersSwitch</c> 0), which has no manager, and passes on commands for its clients.</summary>
internal sealed class StandaloneViewActor(NodeContext node, IMachineSampler sampler) : UntypedActor
{
    private sealed record GetView(TaskCompletionSource<ViewReply> Answer) : INoSerializationVerificationNeeded;

    private sealed record RunCommand(CommandRequest Request, TaskCompletionSource<Reply> Answer) : INoSerializationVerificationNeeded;

    private readonly Dictionary<CommandRequest, TaskCompletionSource<Reply>> _commands = new(ReferenceEqualityComparer.Instance);
    private readonly List<TaskCompletionSource<ViewReply>> _waiting = [];
    private GatewayCommands.Status _links = new(0, 0, 0);

    public static Props Props(NodeContext node, IMachineSampler sampler) => Akka.Actor.Props.Create(() => new StandaloneViewActor(node, sampler));

    /// <summary>Requests a view from an actor of this type.</summary>
    public static Task<ViewReply> ViewAsync(IActorRef server, CancellationToken cancellation)
    {
        var answer = new TaskCompletionSource<ViewReply>(TaskCreationOptions.RunContinuationsAsynchronously);
        server.Tell(new GetView(answer), ActorRefs.NoSender);
        return answer.Task.WaitAsync(cancellation);
    }

    /// <summary>Has an actor of this type run a command. The reply has the form of a manager's.</summary>
    public static async Task<ManagerReply> CommandAsync(IActorRef server, CommandRequest request, CancellationToken cancellation)
    {
        var answer = new TaskCompletionSource<Reply>(TaskCreationOptions.RunContinuationsAsynchronously);
        server.Tell(new RunCommand(request, answer), ActorRefs.NoSender);
        return new ManagerReply(new ServerAddress("localhost", 0), await answer.Task.WaitAsync(cancellation).ConfigureAwait(false), IsCshBBrain: false);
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
            case RunCommand run when node.FindActor<WorkerContracts.ICommands>() is { } commands:
                _commands.Add(run.Request, run.Answer);
                commands.Tell(new CommandEvents.Received(run.Request, "the HTTP API"));
                break;
            case RunCommand run:
                run.Answer.SetResult(Reply.Failed(FailureCode.Unreachable, "this server is still starting; try again in a moment"));
                break;
            case CommandEvents.Answered answered when _commands.Remove(answered.Request, out var caller):
                caller.SetResult(answered.Reply);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private ViewReply Build(WorkerQueries.Status worker)
    {
        var report = ProgramStatistics.Of(Context.System).AddTo(ReportStatistics.Of(worker, _links, sampler.Sample()));
        report = report with
        {
            FreeBytes = NodeParts.Find<OriginStatusTable>(Context.System)?.Disk.FreeBytes,
            Hosted = node.Get<BusinessHost>().Hosted is { IsUsed: true },
        };
        var settings = node.Settings;
        var state = worker.Draining ? ServerState.Draining : ServerState.Up;
        return new ViewReply(
            1,
            null, 0, settings.Node, [new ServerView(settings.Node, state, settings.Host, ClustersPort: 0, Role: ServerRole.Worker, LastReport: 0, report)]);
    }
}
