using ClusterActors.Core.Telemetry;

namespace ClusterActors.Rooms.Jobs;

/// <summary>The exceptions with which an attempt fails, whether its room's worker runs it or a <see cref="ScheduleGuest"/>.</summary>
internal static class JobFailures
{
    /// <summary>Returns the failure for what a job's code has thrown. Its text can be read without a further exception.</summary>
    /// <remarks>Code that blocks on tasks, or uses <see cref="Parallel"/>, throws a <see cref="PermanentJobException"/> inside of another one.</remarks>
    public static Exception Of(Exception thrown)
    {
        var failure = ThrownExceptions.Readable(thrown, "The job");
        return (failure as AggregateException)?.Flatten().InnerExceptions is [var first, ..] all && all.All(each => each is PermanentJobException)
            ? first
            : failure;
    }

    public static TimeoutException TimedOut(TimeSpan limit, Exception? cause) =>
        new($"The attempt has run for longer than JobOptions.Timeout ({limit}).", cause);
}
