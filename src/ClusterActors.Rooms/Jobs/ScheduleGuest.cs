using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Telemetry;
using ClusterActors.Rooms.Time;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Jobs;

/// <summary>Runs a schedule of this worker for a room whose own worker lacks it. <see cref="ScheduleGuests"/> lists the steps.</summary>
internal sealed class ScheduleGuest(RoomContext context, JobRunner runner, Schedules schedules, Schedule schedule, IRoomRef room)
{
    private const int MaxErrorLength = 1000;

    private readonly ScheduleTiming _timing = schedules.Timing;

    /// <summary>Claims runs until the room needs no guest or cannot be reached, or this worker stops. It never throws.</summary>
    public async Task ServeAsync(CancellationToken stop)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            while (!context.Node.Gate.IsOpen)
                await context.Clock.DelayAsync(_timing.Renewal, stop).ConfigureAwait(false);
            while (!stop.IsCancellationRequested)
            {
                var claim = RandomId.Next();
                var askedAt = context.Clock.Timestamp;
                var grant = await room.CallAsync(new ScheduleRoom.Claim(claim), CancellationToken.None).ConfigureAwait(false);
                if (grant.Due is { } due)
                    await room.CallAsync(await RunAsync(claim, due, askedAt, stop).ConfigureAwait(false), CancellationToken.None).ConfigureAwait(false);
                else if (grant.Pause is { } pause)
                    await context.Clock.DelayAsync(pause, stop).ConfigureAwait(false);
                else
                    return;
            }
        }
        catch (Exception failure) when (failure is RoomException or OperationCanceledException)
        {
            // The next offer starts this again, or reports that the room cannot be reached. A claim that is left behind lapses.
        }
    }

    private async Task<ScheduleRoom.Release> RunAsync(string claim, DateTimeOffset due, long askedAt, CancellationToken stop)
    {
        var limit = schedules.Options.Find(schedule.Name).Timeout ?? Timeout.InfiniteTimeSpan;
        using var timeout = new CancellationTokenSource(limit, context.Node.Clock);
        using var interrupted = CancellationTokenSource.CreateLinkedTokenSource(stop, timeout.Token);
        using var cancel = context.Clock.NewTimeout(Timeout.InfiniteTimeSpan, interrupted.Token);
        using var ended = new CancellationTokenSource();
        using var bound = runner.LeaseBound.Add(cancel);
        var renewing = RenewAsync(claim, askedAt, cancel, ended.Token);
        try
        {
            var code = InvokeAsync(due, cancel.Token, stop);
            await runner.WaitForCodeAsync(code, ScheduleRoom.RunName, Warn, cancel.Token).ConfigureAwait(false);
            var failure = code.IsCompleted ? await code.ConfigureAwait(false) : null;
            if (timeout.IsCancellationRequested)
                return Failed(claim, JobFailures.TimedOut(limit, failure));

            // A run can return early because it was cancelled, so that does not complete it.
            if (cancel.IsCancellationRequested)
                return new(claim, GuestOutcome.Running, "");
            return failure is null ? new(claim, GuestOutcome.Succeeded, "") : Failed(claim, failure);
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            await renewing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Runs the user's code, and returns what it has thrown.</summary>
    private async Task<Exception?> InvokeAsync(DateTimeOffset due, CancellationToken cancel, CancellationToken stop)
    {
        // The code may block before its first await.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        using var asServer = JobScope.Enter();
        var key = new RoomKey(ScheduleRoom.TypeName, schedule.Name);
        using var logScope = JobLogScope.Begin(context, key, ScheduleRoom.RunName);
        using var activity = context.Monitor.Traces.StartJob(key, ScheduleRoom.RunName, attempt: null, origin: null);
        try
        {
            cancel.ThrowIfCancellationRequested();
            var scope = context.Services.CreateAsyncScope();
            await using (scope.ConfigureAwait(false))
                await schedule.RunAsync(scope.ServiceProvider, due, cancel).ConfigureAwait(false);
            return null;
        }
        catch (Exception thrown)
        {
            var failure = JobFailures.Of(thrown);
            if (!stop.IsCancellationRequested)
                activity?.Fail(failure);
            return failure;
        }
    }

    private void Warn(object problem) => context.Monitor.Failed(context.Types.Of(typeof(ScheduleRoom)), schedule.Name, "job", problem);

    private ScheduleRoom.Release Failed(string claim, Exception failure)
    {
        Warn(failure);
        var isPermanent = failure is PermanentJobException;
        var error = isPermanent ? failure.Message : $"{failure.GetType().Name}: {failure.Message}";
        return new(claim, isPermanent ? GuestOutcome.FailedPermanently : GuestOutcome.Failed, string.Concat(error.EnumerateRunes().Take(MaxErrorLength)));
    }

    /// <summary>Renews a claim for as long as its run is waited for, also after a cancellation, so that the next run waits too.</summary>
    private async Task RenewAsync(string claim, long askedAt, ClockTimeout run, CancellationToken ended)
    {
        for (var isHeld = true; ;)
        {
            var left = _timing.Trust - context.Clock.Since(askedAt);
            if (isHeld && left > TimeSpan.Zero)
                run.Restart(left);
            else
                _ = run.CancelAsync();
            await context.Clock.DelayAsync(_timing.Renewal, ended).ConfigureAwait(false);
            try
            {
                var now = context.Clock.Timestamp;
                isHeld = await room.CallAsync(new ScheduleRoom.Renew(claim), ended).ConfigureAwait(false);
                askedAt = now;
            }
            catch (RoomException)
            {
                // The run is cancelled unless a later renewal succeeds in time.
            }
        }
    }
}
