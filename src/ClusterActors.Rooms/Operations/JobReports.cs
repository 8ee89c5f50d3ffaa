using ClusterActors.Protocol;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.Jobs;
using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.Operations;

/// <summary>Describes jobs and schedules in the terms of the protocol. It starts no room.</summary>
internal static class JobReports
{
    public static WorkPhase PhaseOf(JobState state) => state switch
    {
        JobState.Running => WorkPhase.Running,
        JobState.Waiting => WorkPhase.Waiting,
        JobState.Failing => WorkPhase.Failing,
        _ => WorkPhase.SetAside,
    };

    public static ListedJob Describe(WorkItem item) => new(
        item.Room.Type,
        item.Room.Id,
        WireNames.Of(item.Kind),
        item.Key,
        item.Name,
        WireNames.Of(item.Phase),
        item.Attempt,
        item.Failures,
        item.Crashes,
        item.Type is "" ? null : item.Type,
        item.StartedAt,
        item.RunningSince,
        item.NextAt,
        item.Problem);

    public static RoomSchedule Describe(ScheduleStatus status) => new(
        status.Name,
        status.Cron,
        status.Zone,
        IsRunning: status.Phase is SchedulePhase.Running or SchedulePhase.Overrunning,
        status.HasFailed,
        status.Next?.ToUnixTimeMilliseconds(),
        status.LastDue?.ToUnixTimeMilliseconds(),
        WireNames.Of(status.Phase),
        status.IsPaused,
        status.Lateness > TimeSpan.Zero ? (long)status.Lateness.TotalMilliseconds : null,
        status.RunningSince?.ToUnixTimeMilliseconds(),
        status.LastSuccess?.ToUnixTimeMilliseconds(),
        status.LastFailure?.ToUnixTimeMilliseconds(),
        status.LastError);

    /// <summary>Returns the jobs of one room, ordered by name.</summary>
    public static RoomJob[] JobsOf(RoomKey room, RoomRecord record, long now) =>
    [
        .. WorkItem.AllOf(room, record, now)
            .Where(item => item.Kind == WorkKind.Job)
            .OrderBy(item => item.Name, StringComparer.Ordinal)
            .Select(item => new RoomJob(item.Name, item.Type, item.Attempt, item.Failures, item.NextAt, item.Problem, WireNames.Of(item.Phase), item.Key)),
    ];

    /// <summary>Returns the schedules without their errors. If the store cannot list them, it returns those that this worker has registered.</summary>
    public static async Task<RoomSchedule[]> SchedulesForViewersAsync(Schedules all, CancellationToken cancellation)
    {
        var listing = all.ListAsync(cancellation).WaitAsync(cancellation);
        await ((Task)listing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // The same reply has the problem of this worker's store.
        var schedules = listing.IsCompletedSuccessfully ? await listing.ConfigureAwait(false) : all.Registered;
        return [.. schedules.Select(status => Describe(status) with { Problem = null })];
    }
}
