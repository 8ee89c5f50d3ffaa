using ClusterActors.RoomSimulation.Tests.Application;
using ClusterActors.RoomSimulation.Tests.Engine;

namespace ClusterActors.RoomSimulation.Tests.Checks;

/// <summary>Lists the work that a fleet without faults has yet to finish.</summary>
internal static class CatchUp
{
    // An alarm that was set under a clock that was hours ahead keeps its time.
    private const long Horizon = MachineClock.Epoch + TimeSpan.MillisecondsPerHour / 2;

    public static bool IsBeyondTheRun(long time) => time > Horizon;

    /// <summary>Lists the one-way calls, alarms and jobs whose cause is durable, and that have not happened.</summary>
    public static IEnumerable<string> MissingEffects(World world) =>
        from run in world.Ledger.Runs
        where run.IsDurable
        let timeline = world.Ledger[run.Plan.Room]
        from child in run.Plan.Children
        where !world.Ledger.MayHaveHappened(child) && child.Way switch
        {
            Way.Send => !timeline.MayHaveDroppedWork,
            Way.Job => timeline.Current.Contains(run) && !timeline.MayHaveDroppedWork,
            Way.Alarm => timeline.Current.Contains(run) && !timeline.MayHaveDroppedWork && !run.Plan.Runs.Exists(each => IsBeyondTheRun(each.Time)),
            _ => false,
        }
        select $"An effect is lost: {run} is durable, and {child} has not happened.";

    public static IEnumerable<string> StaleRows(World world) =>
        from room in world.Settings.Rooms
        where room.Type == AccountRoom.Type && world.Operator.Release.HasProjection && !world.Ledger[room].NeedsRebuild
        let head = world.Ledger[room].Head
        where world.Table.RunOf(room.Id) != head?.Id
        select $"A row stays behind: {room} has {(object?)head ?? "no state"}, and its row has run {(object?)world.Table.RunOf(room.Id) ?? "none"}.";

    public static IEnumerable<string> LateSchedule(World world, long since) =>
        world.Operator.Release.HasSchedule && world.Sweeps.LastBegunAt < since ? ["The schedule no longer runs."] : [];
}
