using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Jobs;

/// <summary>The intervals of schedules, on the <see cref="RoomClock"/>. A test can register shorter ones.</summary>
internal sealed record ScheduleTiming
{
    /// <summary>How often each worker offers its schedules to their rooms.</summary>
    public TimeSpan Refresh { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How often a job asks for the outcome of a guest's run, and a guest for a run that is about to be free.</summary>
    public TimeSpan Poll { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>How long a room counts on a guest that it does not hear from. It outlasts the failover of the room.</summary>
    public TimeSpan Silence { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>How long a guest relies on its claim, counted from its request. The rest of <see cref="Silence"/> is for its run to end.</summary>
    public TimeSpan Trust => Silence * 0.75;

    public TimeSpan Renewal => Silence / 20;
}

/// <summary>How far a <see cref="GuestRun"/> is. The numbers are stored.</summary>
internal enum GuestOutcome
{
    Running = 0,
    Succeeded = 1,
    Failed = 2,
    FailedPermanently = 3,
}

/// <summary>A run that a guest has claimed. The names of all members are part of the stored format.</summary>
/// <param name="Claim">A random id that the guest has chosen.</param>
/// <param name="Due">The time of the run.</param>
internal sealed record GuestRun(string Claim, DateTimeOffset Due)
{
    public GuestOutcome Outcome { get; init; }

    public string? Error { get; init; }
}

/// <summary>What a schedule's room has heard from its job and its guests since it has started. Times are on a monotonic clock.</summary>
/// <remarks>
/// A guest is a worker that has a schedule whose room is on a worker without it. The run is still that room's job, with its retries and its
/// limits, but the job only waits:
/// <list type="number">
/// <item>The job asks the room for the outcome, again and again. That makes the run free.</item>
/// <item>One guest claims it, which the room saves as a <see cref="GuestRun"/>.</item>
/// <item>The guest renews the claim, and cancels its run if that fails. No other run begins until the claim has ended or lapsed.</item>
/// <item>The guest reports the outcome, and the job ends with it.</item>
/// </list>
/// After a move, the room's next job takes up the same claim, so the run goes on.
/// </remarks>
/// <param name="Timing">The intervals.</param>
/// <param name="StartedAt">When the room has started. It counts as a sign of life from the guest and from the job.</param>
internal sealed record ScheduleGuests(ScheduleTiming Timing, TimeSpan StartedAt)
{
    private (Schedule Schedule, TimeSpan At)? Offer { get; init; }

    private (DateTimeOffset? Due, TimeSpan At)? Wanted { get; init; }

    private TimeSpan RenewedAt { get; init; } = StartedAt;

    /// <summary>Returns the schedule that a guest has offered lately.</summary>
    public Schedule? Offered(TimeSpan now) => Offer is var (schedule, at) && now - at < Timing.Refresh + Timing.Silence ? schedule : null;

    /// <summary>Notes an offer. Among guests that differ, the first one's counts for as long as it is repeated, or neither's times might come.</summary>
    public ScheduleGuests WithOffer(Schedule schedule, TimeSpan now) =>
        Offered(now) is { } other && (other.Cron, other.Zone.Id) != (schedule.Cron, schedule.Zone.Id) ? this : this with { Offer = (schedule, now) };

    /// <summary>Notes the run that the job waits for; <see langword="null"/> if it has stopped waiting.</summary>
    public ScheduleGuests WithWanted(DateTimeOffset? due, TimeSpan now) => this with { Wanted = (due, now) };

    public ScheduleGuests WithRenewal(TimeSpan now) => this with { RenewedAt = now };

    /// <summary>Returns the run that the job waits for.</summary>
    public DateTimeOffset? WantedRun(TimeSpan now) => Wanted is var (due, at) && now - at < Timing.Renewal * 5 ? due : null;

    /// <summary>Whether a run should go on. After the room has started, its job gets time to start too.</summary>
    public bool Needs(GuestRun run, TimeSpan now) => Wanted is null ? now - StartedAt < Timing.Silence : WantedRun(now) == run.Due;

    /// <summary>Whether a guest may still be running.</summary>
    public bool IsAlive(GuestRun? run, TimeSpan now) => run is { Outcome: GuestOutcome.Running } && now - RenewedAt < Timing.Silence;
}
