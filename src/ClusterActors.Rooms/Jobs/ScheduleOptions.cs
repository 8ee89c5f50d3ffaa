using System.Collections.Concurrent;

namespace ClusterActors.Rooms.Jobs;

/// <summary>The policy that the application has set for the schedules of one class.</summary>
internal sealed record SchedulePolicy(Type Job, JobOptions Options);

/// <summary>The policies of the runs of schedules. Thread-safe.</summary>
internal sealed class ScheduleOptions(IEnumerable<Schedule> schedules, IEnumerable<SchedulePolicy> policies) : IJobOptionsByRoom
{
    private static readonly JobOptions Default = NewDefault();

    private readonly ConcurrentDictionary<string, JobOptions> _byName = new(
        from schedule in schedules
        join policy in policies on schedule.Type equals policy.Job
        select KeyValuePair.Create(schedule.Name, policy.Options),
        StringComparer.Ordinal);

    // A schedule that fails each time must not fill its room.
    public static JobOptions NewDefault() => new() { MaxSetAside = 1 };

    public JobOptions Find(string roomId) => _byName.GetValueOrDefault(roomId, Default);

    /// <summary>Adopts the retries that a guest has for a schedule which this worker lacks. The guest enforces the timeout itself.</summary>
    public void Adopt(string name, ScheduleRetries retries) => _byName[name] = new JobOptions
    {
        MaxFailures = retries.MaxFailures,
        RetryFor = retries.RetryFor,
        FirstRetryDelay = retries.FirstDelay,
        MaxRetryDelay = retries.MaxDelay,
        MaxSetAside = retries.MaxSetAside,
    };
}

/// <summary>The part of the <see cref="JobOptions"/> of a schedule that its room applies.</summary>
internal sealed record ScheduleRetries(TimeSpan FirstDelay, TimeSpan MaxDelay, int? MaxFailures = null, TimeSpan? RetryFor = null, int? MaxSetAside = null)
{
    public static ScheduleRetries Of(JobOptions job) => new(job.FirstRetryDelay, job.MaxRetryDelay, job.MaxFailures, job.RetryFor, job.MaxSetAside);
}
