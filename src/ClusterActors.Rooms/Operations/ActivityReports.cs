using ClusterActors.Core.Telemetry;
using ClusterActors.Protocol.Activity;
using ClusterActors.Rooms.Features;
using ClusterActors.Rooms.Projections;
using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Operations;

/// <summary>Describes what the hubs and rooms of this worker have done recently. It reads only counters in memory.</summary>
/// <param name="node">The worker's node id.</param>
/// <param name="hubs">Its hubs.</param>
/// <param name="rooms">Its rooms; <see langword="null"/> if none is registered.</param>
internal sealed class ActivityReports(string node, HubMetrics hubs, RoomFeatures? rooms)
{
    private RoomClock Clock => rooms?.Context.Clock ?? RoomClock.System;

    public ActivityView Create(ActivityRequest request)
    {
        var now = Clock.Timestamp;
        var types = rooms?.Context.Types.All.Where(type => rooms.Schedules.IsShown(type.Counts)).ToList() ?? [];
        var monitor = rooms?.Context.MonitorOrNull;
        RecentError[] errors = [.. hubs.Errors.Read(now, node, request.WithDetails), .. monitor?.Errors.Read(now, node, request.WithDetails) ?? []];
        return new ActivityView(
            [node],
            Silent: [],
            hubs.Read(now),
            hubs.ReadTimeline(now),
            [.. types.Select(type => new RoomActivity(type.Name, node, type.Calls.Read(now)))],
            Timeline.Sum(types.Select(type => type.Calls.ReadTimeline(now))),
            new JobActivity(rooms?.Jobs.Running ?? 0, rooms?.Jobs.Waiting ?? 0),
            [.. rooms?.Projections.All.Select(Describe) ?? []],
            request.WithDetails ? BusiestRooms() : [],
            RecentError.Merge(errors));
    }

    private static ProjectionActivity Describe(Projection projection)
    {
        var backlog = projection.Backlog;
        return new ProjectionActivity(projection.Name, backlog.Pending, (long)backlog.Lag.TotalMilliseconds, backlog.Failing, projection.Keeper.IsRebuilding);
    }

    private BusyRoom[] BusiestRooms()
    {
        var now = Clock.Uptime;
        return
        [
            .. (rooms?.Context.Types.All ?? [])
                .SelectMany(type => type.Live, (type, room) => (Type: type.Name, Id: room.Key, Rate: room.Value.CallsPerSecond(now)))
                .Where(room => room.Rate > 0)
                .OrderByDescending(room => room.Rate)
                .Take(ActivityView.MaxBusyRooms)
                .Select(room => new BusyRoom(room.Type, room.Id, node, room.Rate)),
        ];
    }
}
