using Akka.Actor;
using Akka.Event;
using ClusterActors.FleetStore.Placement;

namespace ClusterActors.FleetStore.Partitions;

/// <summary>
/// Decides how long a stopping worker waits for its partitions to move, and logs what it leaves behind. It waits while the
/// planner is relieving it, for at most <see cref="PartitionsOptions.HandOverTimeout"/>.
/// </summary>
internal sealed class PartitionHandOver(PartitionsOptions options, Action done, TimeSpan startedAt, ILoggingAdapter log)
{
    // The last workers of a fleet always stop like this.
    private const string NoOtherWorker = "no other worker can take them";

    private readonly TimeSpan _deadline = startedAt + options.HandOverTimeout;
    private TimeSpan _answeredAt = startedAt;
    private bool _isDone;

    /// <summary>Handles the leader's reply to a report. Returns whether the hand-over continues.</summary>
    /// <param name="table">The table, if the leader knew from that report that this worker is leaving.</param>
    /// <param name="problem">Why the leader has not replied; null if it has.</param>
    /// <param name="slots">The partitions.</param>
    /// <param name="now">The lease clock.</param>
    public bool Continue(PlacementTable? table, string? problem, PartitionSlot[] slots, TimeSpan now)
    {
        if (_isDone)
            return false;
        if (problem is null)
            _answeredAt = now;
        var node = options.Stores.Node;
        var reason = table is not null && !table.Rows.Any(row => row.Relieves.Contains(node) || row.Successor == node) ? NoOtherWorker
            : now >= _deadline ?
                FormattableString.Invariant($"they did not move within {options.HandOverTimeout.TotalSeconds:0.#} s (fleetStore.handOverTimeout)")
            : now - _answeredAt > options.Planner.LiveFor ? problem
            : null;
        if (reason is null)
            return true;
        _isDone = options.Partitions.HasEndedHandOver = true;

        // The last voter has no leader to ask, but the others have already left their partitions to it.
        var isLast = reason == NoOtherWorker || (reason == problem && options.Partitions.Table.Rows.All(row => row.Primary == node));
        LogRest(slots, reason, isLast ? LogLevel.InfoLevel : LogLevel.WarningLevel);
        if (!options.Partitions.Table.Rows.Any(row => row.Primary == node || row.Successor == node))
            options.Router.Tell(new PartitionEvents.HandedOver(), ActorRefs.NoSender);
        done();
        return false;
    }

    private void LogRest(PartitionSlot[] slots, string reason, LogLevel level)
    {
        var node = options.Stores.Node;
        var rows = options.Partitions.Table.Rows;
        int[] held = [.. Enumerable.Range(0, slots.Length).Where(number => slots[number].IsHeld)];
        int[] only = [.. held.Where(number => slots[number].IsOnlyCopy || (rows[number].Primary != node && slots[number].IsWithoutPrimary))];
        int[] served = [.. held.Except(only).Where(number => rows[number].Primary == node)];
        if (only.Length > 0)
        {
            log.Log(
                level,
                null,
                "This worker stops with the only complete copy of the partitions {Partitions} of the fleet store: {Reason}. "
                    + "Keep {Directory}, and start the worker again to serve them",
                [string.Join(", ", only), reason, options.Stores.Directory]);
        }

        if (served.Length > 0)
        {
            log.Log(
                level,
                null,
                "This worker stops as the primary of the partitions {Partitions}: {Reason}. They are unavailable until a replica takes over",
                [string.Join(", ", served), reason]);
        }

        if (only.Length + served.Length == 0)
            log.Info("This worker has handed over its partitions of the fleet store");
    }
}
