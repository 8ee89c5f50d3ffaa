using ClusterActors.Protocol.Rooms;

namespace ClusterActors.Node.Operator.Jobs;

/// <summary>Describes jobs and schedules. They are not tables, because a column would cut the ids and keys that commands need.</summary>
internal static class JobLines
{
    public static IEnumerable<string> Of(ListedJob job, DateTimeOffset now)
    {
        yield return $"{job.Kind} {job.Type} {job.Id} {job.Key}: {job.Name}{(job.Detail is null ? "" : $" ({job.Detail})")}";
        yield return Facts(
            $"{job.State.Replace('-', ' ')}{(job.RunningSince is { } since ? $" for {Since(since, now)}" : "")}",
            job.StartedAt is { } started ? $"age {Since(started, now)}" : null,
            job.Attempt > 0 ? $"attempt {HumanUnits.Count(job.Attempt)}" : null,
            job.Failures > 0 ? $"failures {HumanUnits.Count(job.Failures)}" : null,
            job.Crashes > 0 ? $"crashes {HumanUnits.Count(job.Crashes)}" : null,
            job.Next is null ? null : $"next attempt {RoomLines.TimeOf(job.Next)}");
        if (job.Problem is { } problem)
            yield return $"  last error: {problem}";
    }

    public static IEnumerable<string> Of(RoomSchedule schedule, DateTimeOffset now)
    {
        yield return $"schedule {schedule.Name}: {schedule.Cron} ({schedule.Zone})";
        yield return Facts(
            $"{schedule.State}{(schedule.RunningSince is { } since ? $" for {Since(since, now)}" : "")}",
            schedule is { IsPaused: true, IsRunning: true } ? "paused" : null,
            schedule.LateMs is { } late ? $"late by {HumanUnits.Duration(TimeSpan.FromMilliseconds(late))}" : null,
            schedule.Next is null ? null : $"next run {RoomLines.TimeOf(schedule.Next)}",
            $"last success {RoomLines.TimeOf(schedule.LastSuccess) ?? "none"}");
        if (schedule.Problem is { } problem)
            yield return $"  last error{(schedule.LastFailure is null ? "" : $" at {RoomLines.TimeOf(schedule.LastFailure)}")}: {problem}";
    }

    private static string Facts(params string?[] facts) => $"  {string.Join(", ", facts.OfType<string>())}";

    // The operator's clock can be behind that of the fleet.
    private static string Since(long time, DateTimeOffset now) =>
        HumanUnits.Duration(TimeSpan.FromMilliseconds(Math.Max(now.ToUnixTimeMilliseconds() - time, 0)));
}
