using Akka.Actor;
using ClusterActors.Actors;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Worker;
using ClusterActors.Protocol.Messages;
using ClusterActors.Worker.Clients;
using ClusterActors.Worker.Commands;

namespace ClusterActors.Worker.Hosting;

/// <summary>
/// Makes a stopping worker close its clients gradually. This runs while the data is handed over, when the node still serves
/// everything. The stage <see cref="StopStage.Leave"/> then closes the remaining clients.
/// </summary>
internal static class SpreadShutdown
{
    // Fewer clients than this do no harm when they reconnect together.
    private const int MinClients = 100;
    private const double ClientsPerSecond = 500;

    /// <summary>Returns the time over which to close the clients, or zero to close them together.</summary>
    /// <remarks>Half of the hand-over's time is a reserve for a busy machine.</remarks>
    public static TimeSpan DurationFor(int clients, TimeSpan handOverTimeout) =>
        clients <= MinClients ? TimeSpan.Zero : TimeSpan.FromSeconds(Math.Min(clients / ClientsPerSecond, handOverTimeout.TotalSeconds / 2));

    public static void Register(NodeContext node, IActorRef worker, IActorRef mover, IActorRef reporter) =>
        node.System.OnStop(StopStage.HandOver, "move-clients", () =>
        {
            var limit = node.Settings.FleetStore.HandOverTimeout;
            var duration = DurationFor(node.Get<WorkerClients>().Slots.Taken, limit);
            if (duration == TimeSpan.Zero || CoordinatedShutdown.Get(node.System).ShutdownReason is StoreBrokenReason)
                return Task.CompletedTask;

            // The managers must not send the clients back here.
            MoveProgress.Of(node.System).IsPaced = true;
            worker.Tell(new WorkerCommands.Execute(0, new ServerCommand.Drain(true)), ActorRefs.NoSender);
            reporter.Tell(WorkerEvents.Changed.Instance, ActorRefs.NoSender);
            return NodeStages.StepAsync(done => mover.Tell(new ClientMoverActor.Leave(duration, done), ActorRefs.NoSender), limit);
        });
}
