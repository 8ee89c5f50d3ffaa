using Akka.Actor;
using Akka.Event;
using ClusterActors.Core;
using ClusterActors.Core.Hosting;
using ClusterActors.Gateway;
using ClusterActors.Membership.Hosting;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.Hosting;

/// <summary>A node ends because its release cannot read what an earlier one has stored.</summary>
internal sealed class ShapeRefusedReason(string why) : CoordinatedShutdown.Reason
{
    public string Why => why;

    public override int ExitCode => 1;
}

/// <summary>Makes the <see cref="ShapeCheck"/> the last step of a node's start.</summary>
/// <remarks>The ports and the host do not wait for it, because the store of a fleet needs the ports of several nodes before it replies.</remarks>
internal static class ShapeStart
{
    /// <summary>Runs the check, and ends the node if it fails. It never throws.</summary>
    /// <param name="node">The node.</param>
    /// <param name="runtime">Its rooms.</param>
    /// <param name="shapes">The stored shapes.</param>
    /// <param name="canFail">Whether the store may have rooms. The node is then not ready until the check has passed.</param>
    /// <param name="ended">Cancelled when the node has ended.</param>
    public static async Task RunAsync(NodeContext node, RoomRuntime runtime, FleetShapes shapes, bool canFail, CancellationToken ended)
    {
        var readiness = Readiness.Of(node.System);
        var log = Logging.GetLogger(node.System, typeof(Room));
        if (canFail)
            Report();
        var check = new ShapeCheck(runtime, shapes, log, ended) { Passed = PassedOf(node, runtime, log) }.RunAsync(Report);
        await ((Task)check).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (ended.IsCancellationRequested)
            return;
        var refusal = await check.ConfigureAwait(false);
        shapes.EndCheck(refusal);
        Report();
        if (refusal is null)
            return;
        log.Error("The node cannot start: {Reason}", refusal);
        node.Startup.Failed(refusal);

        // An application ends with its node, and its service manager must see a failure.
        var reason = new ShapeRefusedReason(refusal);
        Environment.ExitCode = reason.ExitCode;
        _ = CoordinatedShutdown.Get(node.System).Run(reason);

        void Report() => readiness.ShapeProblem = shapes.Problem;
    }

    // Only the fleet store of a fleet can be down in part. A worker without partitions must leave no data in its folder.
    private static PassedRelease? PassedOf(NodeContext node, RoomRuntime runtime, ILoggingAdapter log) =>
        runtime.Node.Store is FleetRoomStore && node.Find<FleetMembership>() is not null && node.Settings.FleetStore.HoldsPartitions
            ? new(NodeFolder.PathOf(node.Settings.DataDirectory, node.Settings.Node, PassedRelease.FileName), log)
            : null;
}
