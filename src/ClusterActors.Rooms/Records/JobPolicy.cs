namespace ClusterActors.Rooms.Records;

/// <summary>The <see cref="JobOptions"/> of a job with their defaults applied. Times are in milliseconds.</summary>
internal sealed record JobPolicy(int MaxFailures, long RetryFor, long FirstDelay, long MaxDelay, TimeSpan Timeout, int MaxRunning, int MaxSetAside)
{
    /// <summary>Whether the job needs a slot of the <see cref="Jobs.JobQueue"/>.</summary>
    public bool IsQueued { get; init; } = true;

    public static JobPolicy Of(JobOptions job, RoomOptions rooms) => new(
        job.MaxFailures ?? (job.RetryFor is null ? rooms.MaxJobFailures : int.MaxValue),
        job.RetryFor is { } span ? (long)span.TotalMilliseconds : long.MaxValue,
        (long)job.FirstRetryDelay.TotalMilliseconds,
        (long)job.MaxRetryDelay.TotalMilliseconds,
        job.Timeout ?? System.Threading.Timeout.InfiniteTimeSpan,
        job.MaxRunning ?? int.MaxValue,
        job.MaxSetAside ?? int.MaxValue);

    /// <summary>Returns the pause after a number of failures.</summary>
    public long DelayAfter(int failures) => (long)Math.Min(Math.ScaleB(FirstDelay, failures - 1), MaxDelay);
}
