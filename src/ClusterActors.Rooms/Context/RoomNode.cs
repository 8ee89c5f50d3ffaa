using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Context;

/// <summary>What rooms need from their node.</summary>
/// <param name="Store">Stores records and the alarm index.</param>
/// <param name="Audience">Reaches subscribed clients.</param>
/// <param name="Clock">The application's clock, which drives alarms and timers. Deadlines, retries and idle time follow the <see cref="RoomClock"/>.</param>
internal sealed record RoomNode(IRoomStore Store, IRoomAudience Audience, TimeProvider Clock)
{
    /// <summary>Holds jobs, schedules and alarms.</summary>
    public WorkGate Gate { get; init; } = WorkGate.Open;

    /// <summary>The stored shapes; <see langword="null"/> for rooms without a node, whose store has no earlier release.</summary>
    public FleetShapes? Shapes { get; init; }

    /// <summary>The time on <see cref="Clock"/> in Unix milliseconds.</summary>
    public long Now => Clock.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>The same time in ticks since the Unix epoch.</summary>
    public long NowTicks => Clock.GetUtcNow().UtcTicks - DateTime.UnixEpoch.Ticks;
}
