using ClusterActors.Core.Hosting;
using ClusterActors.Core.Worker;
using ClusterActors.Gateway;
using ClusterActors.Gateway.Links;
using ClusterActors.Manager.Leadership;
using ClusterActors.Membership.Hosting;
using ClusterActors.Protocol.Access;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Loops;
using ClusterActors.Worker.Hosting;
using ClusterActors.Worker.Metrics;

namespace ClusterActors.Actors.Hosting;

/// <summary>Makes a node leave its fleet gracefully when it stops, as on SIGTERM and Ctrl-C.</summary>
internal sealed class LeaveFeature : INodeFeature
{
    public void Start(StartStage stage, NodeContext node)
    {
        if (stage == StartStage.Services)
            PublishProgress(node);
        else if (stage == StartStage.Listen)
            LeaveOnStop(node);
    }

    private static void PublishProgress(NodeContext node)
    {
        var (progress, clients) = (StopProgress.Of(node.System), node.Get<WorkerClients>().Slots);
        node.System.OnStop(StopStage.HandOver, "note-the-stop", () =>
        {
            progress.Begin();
            return Task.CompletedTask;
        });
        node.Get<RequestRoutes>().Add(StoppingPeersActor.Action, AccessScope.Node, (_, source) =>
            source.IsClusterPort ? Route.Answer(Reply.Done(new Parameter("content", progress.Describe(clients.Taken > 0).ToString("D")))) : null);
    }

    private static void LeaveOnStop(NodeContext node)
    {
        var (additions, membership) = (node.Get<WorkerAdditions>(), node.Find<FleetMembership>());
        var (io, leadership, gateway) = (node.GetActor<IoActor>(), node.FindActor<LeadershipActor>(), node.GetActor<GatewayActor>());
        var worker = node.Find<StartedWorker>() is { } started
            ? new LeavingWorker(started.Actor, node.FindActor<MetricsReporterActor>(), started.Calls, started.RefreshWorkers, additions)
            : null;
        var fleet = node.Settings.ClustersSwitch ? new LeavingFleet(node.Get<LeadershipGate>(), membership, SpareTime) : null;
        node.System.OnLongLeave("leave", LeaveAsync, () => membership?.ExtraTime is { } extra && extra > SpareTime() ? extra : SpareTime());

        Task LeaveAsync() => Task.WhenAll(
            NodeStages.StepAsync(
                done => node.System.ActorOf(LeaveActor.Props(io, leadership, gateway, worker, node.Loops, done, fleet), "leave"), Timeout.InfiniteTimeSpan),
            membership?.Left ?? Task.CompletedTask);

        // The time limit of a node without a worker includes no hand-over.
        TimeSpan SpareTime()
        {
            var left = node.Settings.FleetStore.HandOverTimeout - StopProgress.Of(node.System).Elapsed;
            return node.Settings.ClustersSwitch && worker is not null && left > TimeSpan.Zero ? left : TimeSpan.Zero;
        }
    }
}
