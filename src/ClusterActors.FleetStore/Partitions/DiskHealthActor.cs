using Akka.Actor;
using Akka.Event;
using ClusterActors.FleetStore.Placement;
using ClusterActors.Gateway;
using ClusterActors.Replication.Disk;

namespace ClusterActors.FleetStore.Partitions;

/// <summary>
/// Reports a stalled or full disk of the fleet store to the health checks. It reads only memory, so no disk can block it. It has one
/// behavior and no children.
/// </summary>
internal sealed class DiskHealthActor(PartitionsOptions options) : UntypedActor, IWithTimers
{
    private sealed record Check : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private readonly Readiness _readiness = Readiness.Of(Context.System);

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(PartitionsOptions options) => Akka.Actor.Props.Create(() => new DiskHealthActor(options));

    /// <summary>Decides how a worker's disk, and those of the others, impair it. It leaves the load balancer only if the others can do its work.</summary>
    /// <param name="node">The worker.</param>
    /// <param name="table">Its latest table.</param>
    /// <param name="stall">Why its disk counts as stalled, or null.</param>
    /// <param name="full">Why its disk counts as full, or null.</param>
    /// <param name="needsTwoDisks">Whether a primary refuses to write without a replica.</param>
    public static Impairment? Judge(string node, PlacementTable table, string? stall, string? full, bool needsTwoDisks)
    {
        var others = (table.Healthy ?? table.Addresses.Keys).Count(other => other != node);
        if (stall is not null)
            return new Impairment(stall, IsLocal: others > 0);
        if (full is not null)
            return new Impairment(full, IsLocal: others > (needsTwoDisks ? 1 : 0));
        return needsTwoDisks && table.Rows.Any(row => row.IsFull)
            ? new Impairment("the fleet store refuses puts, because the disks of other workers are full", IsLocal: false)
            : null;
    }

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(Check), new Check(), StoreTicks.MaintenanceInterval);

    protected override void OnReceive(object message)
    {
        if (message is not Check)
        {
            Unhandled(message);
            return;
        }

        var partitions = options.Partitions;
        var reserve = options.Stores.ReserveBytes;
        var table = partitions.Table;
        var disk = options.Stores.Origins.Disk;
        partitions.Statuses.Disk = disk;
        var full = partitions.FreeBytes < reserve
            ? FormattableString.Invariant($"the disk of this server is full: fewer than {reserve} bytes are free (store.reserve)")
            : null;
        _readiness.Report("disk", Judge(partitions.Node, table, disk.Stall, full, options.NeedsTwoDisks(options.RedundancyOf(table))));
    }
}
