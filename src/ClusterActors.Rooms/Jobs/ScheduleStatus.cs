namespace ClusterActors.Rooms.Jobs;

/// <summary>What a schedule is doing.</summary>
internal enum SchedulePhase
{
    /// <summary>It waits for its next time.</summary>
    Waiting,

    /// <summary>A run has begun, and has neither succeeded nor been given up.</summary>
    Running,

    /// <summary>A run has outlasted the next time, or <see cref="ScheduleState.LongRun"/>.</summary>
    Overrunning,

    Paused,

    /// <summary>It is due, and no worker has it.</summary>
    Unregistered,
}

/// <summary>A schedule at one moment, for operators.</summary>
/// <param name="Name">Its name, which is the id of its room.</param>
/// <param name="Cron">Its expression.</param>
/// <param name="Zone">The id of its time zone.</param>
/// <param name="Phase">What it is doing.</param>
internal sealed record ScheduleStatus(string Name, string Cron, string Zone, SchedulePhase Phase)
{
    /// <summary>Whether an operator has paused it. A run can be in progress all the same.</summary>
    public bool IsPaused { get; init; }

    /// <summary>When the next run is due; <see langword="null"/> while it is paused.</summary>
    public DateTimeOffset? Next { get; init; }

    /// <summary>The time of the last scheduled run that has begun.</summary>
    public DateTimeOffset? LastDue { get; init; }

    public DateTimeOffset? RunningSince { get; init; }

    public DateTimeOffset? LastSuccess { get; init; }

    /// <summary>When a run was last given up.</summary>
    public DateTimeOffset? LastFailure { get; init; }

    /// <summary>Why that was. It is the application's text, so viewers must not see it.</summary>
    public string? LastError { get; init; }

    /// <summary>Whether the last run that has ended was given up.</summary>
    public bool HasFailed { get; init; }

    /// <summary>By how much <see cref="Next"/> has passed, or a run has exceeded <see cref="ScheduleState.LongRun"/>; otherwise zero.</summary>
    public TimeSpan Lateness { get; init; }

    /// <summary>Returns what an operator should know of, or <see langword="null"/>. The text stays the same for as long as its cause does.</summary>
    public string? Warning() => Phase switch
    {
        SchedulePhase.Overrunning when RunningSince + ScheduleState.LongRun < Next || Next is null => FormattableString.Invariant(
            $"The run of the schedule {Name} that began at {RunningSince:u} has lasted for over an hour. If it hangs, cancel it with 'clusteractors jobs'."),
        SchedulePhase.Overrunning => FormattableString.Invariant(
            $"The run of the schedule {Name} that began at {RunningSince:u} has outlasted the next time, {Next:u}. ")
            + "No other run begins until it ends. If it hangs, cancel it with 'clusteractors jobs'.",
        SchedulePhase.Unregistered =>
            $"The schedule {Name} is due, and no instance has it. Deploy one that calls AddFleetSchedule for it, or delete it with "
            + $"'clusteractors rooms delete {ScheduleRoom.TypeName} {Name}'. Otherwise it is deleted after {ScheduleState.ForgetAfter.Days} days.",
        _ => null,
    };
}
