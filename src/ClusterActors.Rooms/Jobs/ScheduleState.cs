using System.Text.Json.Serialization;

namespace ClusterActors.Rooms.Jobs;

/// <summary>What is stored for a schedule, and the decisions about its times. The names of all members are part of the stored format.</summary>
/// <remarks>In a state that version 0.9 has stored, the other members can be missing, or older than the parameters.</remarks>
/// <param name="Cron">The expression with which <paramref name="Next"/> was found.</param>
/// <param name="Zone">The id of its time zone.</param>
/// <param name="Next">When the next run is due; <see langword="null"/> while it is paused.</param>
/// <param name="LastDue">The time of the last scheduled run that has begun.</param>
/// <param name="LastProblem">Why the last run that has ended was given up; <see langword="null"/> if it has succeeded.</param>
internal sealed record ScheduleState(string Cron, string Zone, DateTimeOffset? Next, DateTimeOffset? LastDue, string? LastProblem)
{
    /// <summary>A run that lasts longer is reported, even if the next one is not due yet.</summary>
    public static readonly TimeSpan LongRun = TimeSpan.FromHours(1);

    /// <summary>How long a schedule that is due waits for a worker that has it, before that is reported.</summary>
    public static readonly TimeSpan ReportMissingAfter = TimeSpan.FromMinutes(1);

    /// <summary>How long it waits before it is deleted. That leaves time to repair a release that was rolled back.</summary>
    public static readonly TimeSpan ForgetAfter = TimeSpan.FromDays(7);

    /// <summary>A clock that is this much behind the last run may only differ from that of another worker.</summary>
    public static readonly TimeSpan ClockTolerance = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan ReportMissingEvery = TimeSpan.FromHours(1);

    public static ScheduleState None { get; } = new("", "", null, null, null);

    /// <summary>A random id from its creation. <c>backup import</c> reads it, to tell a schedule that a new fleet has created from a restored one.</summary>
    [JsonPropertyName("origin")]
    public string? Origin { get; init; }

    public bool IsPaused { get; init; }

    /// <summary>When the last run has begun.</summary>
    public DateTimeOffset? Began { get; init; }

    public DateTimeOffset? LastSuccess { get; init; }

    /// <summary>When a run was last given up.</summary>
    public DateTimeOffset? LastFailure { get; init; }

    /// <summary>Why that was. Unlike <see cref="LastProblem"/>, it stays after a success.</summary>
    public string? LastError { get; init; }

    /// <summary>Since when a run has been waiting for a worker that has the schedule.</summary>
    public DateTimeOffset? MissingSince { get; init; }

    /// <summary>The run that another worker than the room's own has claimed.</summary>
    public GuestRun? Guest { get; init; }

    /// <summary>Returns the state for the current expression and time.</summary>
    /// <remarks>A time that has come is never lost. One in the future is always found anew, because the clock may have been wrong.</remarks>
    /// <param name="schedule">The schedule; <see langword="null"/> if no worker is known to have it.</param>
    /// <param name="now">The current time.</param>
    /// <param name="isRunning">Whether a run has begun and not ended.</param>
    public ScheduleState Settled(Schedule? schedule, DateTimeOffset now, bool isRunning)
    {
        var state = this with { Next = IsPaused ? null : Next, Began = Began > now + ClockTolerance ? now : Began };
        if (schedule is null)
            return state with { MissingSince = !isRunning && !(state.Next <= now) ? null : MissingSince <= now ? MissingSince : now };
        return state with
        {
            Cron = schedule.Cron,
            Zone = schedule.Zone.Id,
            Next = IsPaused ? null : Next <= now ? Next : UpcomingOf(schedule, now),
            MissingSince = null,
        };
    }

    /// <summary>Takes all times that have come as one run.</summary>
    /// <returns>The next state, and the time of the run. There is none if that very time has run, before the clock was set back.</returns>
    public (ScheduleState State, DateTimeOffset? Due) TakeDue(Schedule schedule, DateTimeOffset now)
    {
        if (Next is not { } first || first > now)
            return (this, null);
        var due = schedule.LastBetween(first, now);
        var taken = this with { Next = schedule.NextAfter(now), LastDue = due };
        return due == LastDue ? (taken, null) : (taken with { Began = now }, due);
    }

    /// <param name="now">The current time.</param>
    /// <param name="error">Why the run was given up; <see langword="null"/> if it has succeeded.</param>
    public ScheduleState Ended(DateTimeOffset now, string? error) => error is null
        ? this with { LastProblem = null, LastSuccess = now, Guest = Guest is { Outcome: GuestOutcome.Running } ? Guest : null }
        : this with { LastProblem = error, LastFailure = now, LastError = error };

    /// <summary>Returns when the room must act next. During a run there is no such time, because runs do not overlap.</summary>
    public DateTimeOffset? AlarmAt(DateTimeOffset now, bool isRunning)
    {
        if (isRunning)
            return null;
        if (MissingSince + ReportMissingAfter is not { } first)
            return Next;
        return now < first ? first : first + (ReportMissingEvery * (Math.Floor((now - first) / ReportMissingEvery) + 1));
    }

    public ScheduleStatus StatusOf(string name, DateTimeOffset now, bool isRunning)
    {
        var began = !isRunning ? null : Began is null || (Began < LastDue && LastDue <= now) ? LastDue : Began;
        var lateness = new[] { now - Next, now - began - LongRun, TimeSpan.Zero }.Max()!.Value;
        var phase = now - MissingSince >= ReportMissingAfter ? SchedulePhase.Unregistered
            : isRunning ? lateness > TimeSpan.Zero ? SchedulePhase.Overrunning : SchedulePhase.Running
            : IsPaused ? SchedulePhase.Paused
            : SchedulePhase.Waiting;
        return new ScheduleStatus(name, Cron, Zone, phase)
        {
            IsPaused = IsPaused,
            Next = Next,
            LastDue = LastDue,
            RunningSince = began,
            LastSuccess = LastSuccess,
            LastFailure = LastFailure,
            LastError = LastProblem ?? LastError,
            HasFailed = LastProblem is not null,
            Lateness = lateness,
        };
    }

    private DateTimeOffset? UpcomingOf(Schedule schedule, DateTimeOffset now)
    {
        var next = schedule.NextAfter(LastDue is { } last && last > now && last - now <= ClockTolerance ? last : now);
        return next is { } time && time == LastDue ? schedule.NextAfter(time) : next;
    }
}
