using Akka.Actor;
using ClusterActors.Core.Hosting;
using ClusterActors.Gateway;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Leadership.Rules;

namespace ClusterActors.Actors.Hosting;

/// <summary>
/// Moves a node's duties to others as soon as its host begins to stop. The node itself stops after the web server, which may wait for
/// an open request until the process is killed.
/// </summary>
internal static class EarlyHandOver
{
    // A node that leaves sooner hands leadership over itself.
    private static readonly TimeSpan LeadershipAfter = TimeSpan.FromSeconds(3);

    public static async Task RunAsync(NodeContext node)
    {
        StopProgress.Of(node.System).Begin();

        // A local store is written until its clients have left, so its copies must be checked then.
        if (!node.Startup.Ready.IsCompletedSuccessfully || node.Handler is { UsesData: true })
            return;
        Readiness.Of(node.System).BeginHandOver();

        // The shutdown logs a task that has failed.
        await node.System.HandOverAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.Delay(LeadershipAfter).ConfigureAwait(false);
        if (!node.System.WhenTerminated.IsCompleted && CoordinatedShutdown.Get(node.System).ShutdownReason is null
            && node.Find<LeadershipGate>() is { Epoch: not null, Newest: { } newest } gate && Successor.Of(newest, gate.Now) is { } successor)
        {
            node.GetActor<LeadershipActor>().Tell(new LeadershipInput.HandOver(successor), ActorRefs.NoSender);
        }
    }
}
