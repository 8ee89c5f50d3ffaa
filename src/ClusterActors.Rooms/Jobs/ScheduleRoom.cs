using ClusterActors.Rooms.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Jobs;

/// <summary>What is stored for a schedule. The names of all members are part of the stored format.</summary>
/// <param name="Cron">The expression with which <paramref name="Next"/> was found.</param>
/// <param name="Zone">The id of its time zone.</param>
/// <param name="Next">When the next run is due.</param>
/// <param name="LastDue">The time of the last run that has begun.</param>
/// <param name="LastProblem">Why the last run that has ended was given up; <see langword="null"/> if it has succeeded.</param>
internal sealed record ScheduleState(string Cron, string Zone, DateTimeOffset? Next, DateTimeOffset? LastDue, string? LastProblem);

/// <summary>Runs a schedule: an alarm starts a job, and the end of the job sets the next alarm. Its id is the schedule's name.</summary>
/// <remarks>It follows the expression that its own worker has registered, so the new one applies when a deployment has ended.</remarks>
[Room(TypeName)]
internal sealed class ScheduleRoom(IEnumerable<Schedule> schedules) : Room<ScheduleState>
{
    /// <summary>Creates the schedule, or applies a changed expression. Each worker repeats it, which costs no write.</summary>
    public sealed record Refresh : IRoomCall;

    public sealed record Finish : IRoomCall;

    [RoomCall("fleet.schedule")]
    public sealed record Run(DateTimeOffset Due);

    /// <summary>Runs the user's job.</summary>
    public sealed class RunJob(IEnumerable<Schedule> schedules, IServiceProvider services) : IRoomJob<Run>
    {
        public async Task RunAsync(Run input, RoomJobContext job, CancellationToken cancel)
        {
            var schedule = schedules.FirstOrDefault(each => each.Name == job.Room.Id) ?? throw NotRegistered(job.Room.Id);
            await ((IScheduledJob)services.GetRequiredService(schedule.Type)).RunAsync(input.Due, cancel).ConfigureAwait(false);
            await job.Room.CallAsync(new Finish(), cancel).ConfigureAwait(false);
        }
    }

    public const string TypeName = "fleet.schedule";

    public static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(10);

    private const string RunName = "run";

    // During a deployment, the room can be on a worker that does not have the schedule yet.
    private static readonly TimeSpan ForgetAfter = TimeSpan.FromHours(1);

    private Schedule? Schedule => schedules.FirstOrDefault(each => each.Name == Id);

    /// <summary>Refreshes the schedules of this worker. A failure is counted, and the next pass repeats the call.</summary>
    public static async Task RefreshAllAsync(RoomRuntime runtime) =>
        await Task.WhenAll(runtime.Services.GetServices<Schedule>().Select(schedule => runtime.Get<ScheduleRoom>(schedule.Name).CallAsync(new Refresh())))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    public void Handle(Refresh call)
    {
        if (Schedule is not { } schedule || (schedule.Cron, schedule.Zone.Id) == (State.Cron, State.Zone))
            return;

        // A time that has come under the old expression is not lost.
        Save(State with { Cron = schedule.Cron, Zone = schedule.Zone.Id, Next = State.Next <= Now ? State.Next : schedule.NextAfter(Now) });
        if (!Jobs.IsActive(RunName))
            SetAlarm();
    }

    public void Handle(Finish call)
    {
        Jobs.Stop(RunName);
        EndRun(problem: null);
    }

    protected override ScheduleState Initial() => new("", "", null, null, null);

    protected override ValueTask OnAlarmAsync(string name, CancellationToken cancel)
    {
        if (Schedule is { } schedule && State.Next is { } next)
        {
            var due = schedule.LastUpTo(Now) is { } last && last > next ? last : next;
            Jobs.Start(RunName, new Run(due));
            Save(new ScheduleState(schedule.Cron, schedule.Zone.Id, schedule.NextAfter(due), due, State.LastProblem));
        }
        else if (Now - State.Next < ForgetAfter)
        {
            throw NotRegistered(Id);
        }
        else
        {
            Delete();
        }

        return default;
    }

    protected override ValueTask OnJobFailedAsync(string name, string error, CancellationToken cancel)
    {
        EndRun(error);
        return default;
    }

    private static InvalidOperationException NotRegistered(string name) => new(
        $"The schedule {name} is not registered on its worker. Call AddFleetSchedule on every worker. Otherwise it is deleted an hour after its time.");

    private void EndRun(string? problem)
    {
        Save(State with { LastProblem = problem });
        SetAlarm();
    }

    private void SetAlarm()
    {
        if (State.Next is { } next)
            Alarms.Set(RunName, next);
    }
}
