using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Jobs;

/// <summary>Runs a schedule: an alarm starts a job, and the end of the job sets the next alarm. Its id is the schedule's name.</summary>
/// <remarks>
/// It follows the expression that its own worker has registered. If that worker has none, other workers run it as <see cref="ScheduleGuests"/>.
/// Every turn ends with <see cref="Settle"/>, so the offers of the workers also repair a schedule whose job was cancelled or whose clock was wrong.
/// </remarks>
[Room(TypeName)]
internal sealed class ScheduleRoom(Schedules schedules) : Room<ScheduleState>
{
    /// <summary>Creates the schedule, or applies a changed expression. Each worker that has it repeats this, which costs no write.</summary>
    /// <param name="Cron">The caller's expression.</param>
    /// <param name="Zone">The id of its time zone.</param>
    /// <param name="Rules">The serialized time zone, if it is not one of the system's; otherwise empty.</param>
    /// <param name="Retries">The caller's policy.</param>
    public sealed record Offer(string Cron, string Zone, string Rules, ScheduleRetries Retries) : IRoomCall<Standing>;

    public sealed record Standing(ScheduleStatus Status, bool NeedsGuest);

    public sealed record RunNow : IRoomCall<ScheduleStatus>;

    public sealed record SetPaused(bool IsPaused) : IRoomCall<ScheduleStatus>;

    /// <summary>The job asks how to go on.</summary>
    public sealed record Attend(DateTimeOffset Due) : IRoomCall<Duty>;

    public enum DutyKind
    {
        RunHere,
        Wait,
        Finish,
        Fail,
        GiveUp,
    }

    public sealed record Duty(DutyKind Kind, string Error = "");

    public sealed record Finish : IRoomCall;

    /// <summary>A guest asks for a run.</summary>
    public sealed record Claim(string Id) : IRoomCall<Grant>;

    /// <param name="Due">The run that the guest now has.</param>
    /// <param name="Pause">Without a run, when to ask again. Without either, the room needs no guest.</param>
    public sealed record Grant(DateTimeOffset? Due = null, TimeSpan? Pause = null);

    /// <summary>A guest asks whether it may go on.</summary>
    public sealed record Renew(string Id) : IRoomCall<bool>;

    /// <summary>A guest's run has ended. With <see cref="GuestOutcome.Running"/> it was cancelled, and is free again.</summary>
    public sealed record Release(string Id, GuestOutcome Outcome, string Error) : IRoomCall;

    [RoomCall("fleet.schedule")]
    public sealed record Run(DateTimeOffset Due);

    /// <summary>Runs the user's job, or waits for the guest that does.</summary>
    public sealed class RunJob(Schedules schedules, IServiceProvider services) : IRoomJob<Run>
    {
        public async Task RunAsync(Run input, RoomJobContext job, CancellationToken cancel)
        {
            var duty = new Duty(DutyKind.Wait);
            await RepeatAsync(async () => (duty = await job.Room.CallAsync(new Attend(input.Due), cancel).ConfigureAwait(false)).Kind != DutyKind.Wait, cancel)
                .ConfigureAwait(false);
            if (duty.Kind == DutyKind.Fail)
                throw new GuestRunException(duty.Error);
            if (duty.Kind == DutyKind.GiveUp)
                throw new PermanentJobException(duty.Error);
            if (duty.Kind == DutyKind.RunHere)
                await schedules.Find(job.Room.Id)!.RunAsync(services, input.Due, cancel).ConfigureAwait(false);
            await RepeatAsync(FinishAsync, cancel).ConfigureAwait(false);

            async Task<bool> FinishAsync()
            {
                await job.Room.CallAsync(new Finish(), cancel).ConfigureAwait(false);
                return true;
            }
        }

        // An outage of the store is no failure of the run, and must not repeat one that has succeeded.
        private async Task RepeatAsync(Func<Task<bool>> isDone, CancellationToken cancel)
        {
            while (true)
            {
                try
                {
                    if (await isDone().ConfigureAwait(false))
                        return;
                }
                catch (RoomException failure) when (failure.Error is RoomError.Timeout or RoomError.Overloaded)
                {
                    // The call is counted as an error, and the schedule is reported if it gets late.
                }

                await schedules.Clock.DelayAsync(schedules.Timing.Poll, cancel).ConfigureAwait(false);
            }
        }
    }

    public const string TypeName = RoomNames.ScheduleType;

    /// <summary>The name of its job and of its alarm.</summary>
    public const string RunName = "run";

    private static readonly TimeSpan WarnEvery = TimeSpan.FromMinutes(10);

    private ScheduleGuests _guests = new(schedules.Timing, schedules.Clock.Since(0));
    private (string Text, TimeSpan At)? _warned;

    private TimeSpan Elapsed => schedules.Clock.Since(0);

    private Schedule? Own => schedules.Find(Id);

    private Schedule? Current => Own ?? _guests.Offered(Elapsed);

    private bool IsRunning => Jobs.IsActive(RunName);

    // As precise as an alarm, so that one that is set can be compared with the one that is needed.
    private DateTimeOffset Time => DateTimeOffset.FromUnixTimeMilliseconds(Now.ToUnixTimeMilliseconds());

    private ScheduleStatus Status => State.StatusOf(Id, Time, IsRunning);

    public Standing Handle(Offer offer)
    {
        if (Own is null)
        {
            _guests = _guests.WithOffer(new Schedule(Id, Type: null, offer.Cron, ZoneOf(offer)), Elapsed);
            schedules.Options.Adopt(Id, offer.Retries);
        }

        Settle();
        return new Standing(Status, NeedsGuest: Own is null);
    }

    public ScheduleStatus Handle(RunNow call)
    {
        RequireSchedule();
        Settle();
        if (Status.Phase == SchedulePhase.Unregistered)
            throw Refuse($"No instance has the schedule {Id}. Deploy one that calls AddFleetSchedule for it.", "unregistered");
        if (IsRunning)
            throw Refuse($"The schedule {Id} is running, and runs do not overlap. Wait for its end, or cancel its job.", "running");
        Jobs.Start(RunName, new Run(Time));
        Save(State with { Began = Time });
        Settle();
        return Status;
    }

    // It saves even if nothing changes. Only a write notices that an import has replaced the record.
    public ScheduleStatus Handle(SetPaused call)
    {
        RequireSchedule();
        Save(State with { IsPaused = call.IsPaused });
        Settle();
        return Status;
    }

    public Duty Handle(Attend call)
    {
        var duty = DutyFor(call.Due);
        _guests = _guests.WithWanted(duty.Kind == DutyKind.Wait ? call.Due : null, Elapsed);

        // A success stays until the job has finished, in case the job is interrupted before.
        if (State.Guest is not null && duty.Kind != DutyKind.Finish && !_guests.IsAlive(State.Guest, Elapsed))
            Save(State with { Guest = null });
        SettleOrForget();
        return duty;
    }

    public void Handle(Finish call)
    {
        Warn(Status.Warning());
        Jobs.Stop(RunName);
        Save(State.Ended(Time, error: null));
        Settle();
    }

    public Grant Handle(Claim claim)
    {
        var timing = _guests.Timing;
        if (Own is not null)
            return new Grant();
        if (!IsRunning)
            return new Grant(Pause: TimeSpan.FromTicks(Math.Clamp((State.Next - Now ?? timing.Refresh).Ticks, timing.Poll.Ticks, timing.Refresh.Ticks)));
        if (State.Guest is not null || _guests.WantedRun(Elapsed) is not { } due)
            return new Grant(Pause: State.Guest is null ? timing.Poll : timing.Renewal);
        _guests = _guests.WithRenewal(Elapsed);
        Save(State with { Guest = new GuestRun(claim.Id, due) });
        return new Grant(due);
    }

    public bool Handle(Renew call)
    {
        if (State.Guest is not { } run || run.Claim != call.Id)
            return false;
        _guests = _guests.WithRenewal(Elapsed);
        return IsRunning && _guests.Needs(run, Elapsed);
    }

    public void Handle(Release call)
    {
        if (State.Guest is { } run && run.Claim == call.Id)
            Save(State with { Guest = call.Outcome == GuestOutcome.Running ? null : run with { Outcome = call.Outcome, Error = call.Error } });
    }

    protected override ScheduleState Initial() => ScheduleState.None;

    protected override ValueTask OnAlarmAsync(string name, CancellationToken cancel)
    {
        if (Current is { } schedule && !IsRunning)
        {
            var (state, due) = State.Settled(schedule, Time, isRunning: false).TakeDue(schedule, Time);
            Save(state);
            if (due is { } time)
                Jobs.Start(RunName, new Run(time));
        }

        SettleOrForget();
        return default;
    }

    protected override ValueTask OnJobFailedAsync(string name, string error, CancellationToken cancel)
    {
        Save(State.Ended(Time, error));
        Settle();
        return default;
    }

    private static TimeZoneInfo ZoneOf(Offer offer) =>
        offer.Rules.Length > 0 ? TimeZoneInfo.FromSerializedString(offer.Rules) : TimeZoneInfo.FindSystemTimeZoneById(offer.Zone);

    private Duty DutyFor(DateTimeOffset due) => State.Guest switch
    {
        { } run when _guests.IsAlive(run, Elapsed) => new(DutyKind.Wait),
        { Outcome: GuestOutcome.Succeeded } run when run.Due == due => new(DutyKind.Finish),
        { Outcome: GuestOutcome.FailedPermanently } run when run.Due == due => new(DutyKind.GiveUp, run.Error!),
        { } run when run.Due == due => new(DutyKind.Fail, run.Error ?? "The instance that was running it has stopped replying."),
        _ => new(Own is null ? DutyKind.Wait : DutyKind.RunHere),
    };

    private void RequireSchedule()
    {
        if (State == ScheduleState.None && Current is null)
            throw Refuse($"The fleet has no schedule named {Id}.", "no-schedule");
    }

    private void SettleOrForget()
    {
        if (Current is null && Time - State.MissingSince >= ScheduleState.ForgetAfter)
        {
            Warn($"The schedule {Id} is deleted, because no instance has had it for {ScheduleState.ForgetAfter.Days} days.");
            Delete();
        }
        else
        {
            Settle();
        }
    }

    /// <summary>Brings the state and the alarm in line with the expression, the clock and the job, and reports what is wrong.</summary>
    private void Settle()
    {
        var now = Time;
        var state = State.Settled(Current, now, IsRunning);
        if (state.Next < State.Next && (state.Cron, state.Zone) == (State.Cron, State.Zone))
            Warn(FormattableString.Invariant($"The clock was set back, so the schedule {Id} is next due at {state.Next:u} instead of {State.Next:u}."));
        if (state != State)
            Save(State.Cron.Length == 0 ? state with { Origin = RandomId.Next() } : state);
        if (state.AlarmAt(now, IsRunning) is not { } alarm)
            Alarms.Cancel(RunName);
        else if (Alarms.Get(RunName) != alarm)
            Alarms.Set(RunName, alarm);
        Warn(Status.Warning());
    }

    private void Warn(string? text)
    {
        if (text is null || (_warned is var (last, at) && last == text && Elapsed - at < WarnEvery))
            return;
        _warned = (text, Elapsed);
        schedules.Warn(Id, text);
    }
}

/// <summary>Fails the job of a schedule whose run has failed on another worker, which has logged the exception.</summary>
internal sealed class GuestRunException(string message) : Exception(message);
