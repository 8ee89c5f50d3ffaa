using System.Text.Json;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.History;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Jobs;
using ClusterActors.Rooms.OneWay;
using ClusterActors.Rooms.Operations;
using ClusterActors.Rooms.Storage;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Sharding;

/// <summary>Describes jobs, histories and schedules for operators. It starts no room.</summary>
internal static class LiveReports
{
    private const int MaxEntries = 10;

    public static RoomJob[] JobsOf(RoomRecord record) =>
    [
        .. record.Jobs.OrderBy(job => job.Key, StringComparer.Ordinal).Select(each => new RoomJob(
            each.Key, each.Value.Type, each.Value.Attempt, each.Value.Failures, each.Value.RetryAt == 0 ? null : each.Value.RetryAt, each.Value.Problem)),
    ];

    /// <returns><see langword="null"/> if the room has never appended.</returns>
    public static async Task<RoomHistory?> HistoryOfAsync(RoomRuntime runtime, RoomKey room, HistoryLog log, CancellationToken cancellation)
    {
        if (log.Last == 0)
            return null;
        var newest = await new HistoryReader(runtime, room).ReadAsync<JsonElement>(before: null, MaxEntries, cancellation).ConfigureAwait(false);
        var texts = newest.ToDictionary(entry => entry.Number, entry => SetAsideCalls.StartOf(entry.Value.GetRawText()));
        var last = texts.Keys.Append(log.Last).Max();
        var count = (int)Math.Min(last - log.First + 1, MaxEntries);
        return new RoomHistory(log.First, last, [.. Enumerable.Range(0, count).Select(offset => texts.GetValueOrDefault(last - offset, "(erased)"))]);
    }

    /// <summary>Describes the schedules that this worker has registered.</summary>
    public static Task<RoomSchedule[]> SchedulesAsync(RoomRuntime runtime, CancellationToken cancellation) => Task.WhenAll(
        runtime.Services.GetServices<Schedule>().OrderBy(each => each.Name, StringComparer.Ordinal).Select(each => DescribeAsync(runtime, each, cancellation)));

    private static async Task<RoomSchedule> DescribeAsync(RoomRuntime runtime, Schedule schedule, CancellationToken cancellation)
    {
        var known = new RoomSchedule(schedule.Name, schedule.Cron, schedule.Zone.Id, IsRunning: false, HasFailed: false);
        try
        {
            var key = new RoomKey(ScheduleRoom.TypeName, schedule.Name);
            var stored = await runtime.Node.Store.ReadAsync(key, cancellation).WaitAsync(cancellation).ConfigureAwait(false);
            return stored is not null && InspectedRoom.Of(key.Id, stored, runtime.FindType(key.Type)) is { State: ScheduleState state } room
                ? known with
                {
                    IsRunning = !room.Record.Jobs.IsEmpty,
                    HasFailed = state.LastProblem is not null,
                    Next = state.Next?.ToUnixTimeMilliseconds(),
                    Last = state.LastDue?.ToUnixTimeMilliseconds(),
                }
                : known;
        }
        catch (Exception)
        {
            // The same reply has the problem of this worker's store.
            return known;
        }
    }
}
