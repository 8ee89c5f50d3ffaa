using System.Collections.Frozen;
using System.Diagnostics;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Telemetry;
using ClusterActors.Rooms.Types;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Jobs;

/// <summary>Runs the attempts of a worker's jobs. Thread-safe.</summary>
/// <remarks>
/// <list type="number">
/// <item>A job that was running when a process ended passes the <see cref="SuspectGate"/>.</item>
/// <item>It waits for a slot of the <see cref="JobQueue"/>.</item>
/// <item>Its room begins the attempt, and stores that.</item>
/// <item>Its code runs. After a cancellation, it has <see cref="StopTimeout"/> to end.</item>
/// <item>The room learns the outcome, wherever it is by then.</item>
/// </list>
/// Steps 3 and 5 are requests to the room. Both are therefore durable, and in order with the room's calls.
/// </remarks>
internal sealed class JobRunner
{
    private sealed record Known(JobClass Class, JsonCarrier Carrier, JobPolicy Policy, IJobOptionsByRoom? ByRoom);

    private const int MaxErrorLength = 2000;

    private static readonly TimeSpan UnknownDelay = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan YieldInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxYield = TimeSpan.FromMinutes(10);

    private readonly RoomContext _context;
    private readonly Func<RoomType, string, JobAttempt, IRoomRef> _referenceOf;
    private readonly JobPolicy _defaultPolicy;
    private readonly JobQueue _queue;
    private readonly SuspectGate _suspects = new();
    private FrozenDictionary<string, Known> _byName;
    private FrozenDictionary<Type, Known> _byInput;
    private int _waiting;

    /// <param name="context">The worker's rooms.</param>
    /// <param name="classes">The registered jobs.</param>
    /// <param name="referenceOf">Creates the reference through which an attempt calls its room.</param>
    public JobRunner(RoomContext context, IEnumerable<JobClass> classes, Func<RoomType, string, JobAttempt, IRoomRef> referenceOf)
    {
        _referenceOf = referenceOf;
        _context = context;
        Executing = new ExecutingJobs(context.Clock);
        _queue = new JobQueue(context.Options.MaxRunningJobs);
        _defaultPolicy = JobPolicy.Of(new JobOptions(), context.Options);
        _byName = classes.ToFrozenDictionary(job => job.Name, Describe, StringComparer.Ordinal);
        _byInput = _byName.Values.ToFrozenDictionary(job => job.Class.Input);

        Known Describe(JobClass job) => new(
            job,
            context.Types.Json.InputCarrierOf(job.Input),
            JobPolicy.Of(job.Options, context.Options),
            (context.Services as IKeyedServiceProvider)?.GetKeyedService<IJobOptionsByRoom>(job.Type));
    }

    public ExecutingJobs Executing { get; }

    public LeaseBoundWork LeaseBound { get; } = new();

    /// <summary>How long a cancelled attempt is waited for. A node sets it to its limit for the hand-over before any job runs.</summary>
    public TimeSpan StopTimeout { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>Until when a room waits for the report of an attempt that is cancelled now.</summary>
    public long LeaveDeadline => _context.Node.Now + (long)(StopTimeout + ExecutingJobs.ReportTimeout).TotalMilliseconds;

    public int Running => Executing.Count;

    /// <summary>The jobs that are due and wait for others.</summary>
    public int Waiting => Volatile.Read(ref _waiting);

    private RoomMonitor Monitor => _context.Monitor;

    /// <summary>Replaces the JSON contracts of the inputs after a hot reload.</summary>
    public void UseJson(RoomJson json)
    {
        _byName = _byName.ToFrozenDictionary(
            job => job.Key, job => job.Value with { Carrier = json.InputCarrierOf(job.Value.Class.Input) }, StringComparer.Ordinal);
        _byInput = _byName.Values.ToFrozenDictionary(job => job.Class.Input);
    }

    /// <summary>Returns the carrier of the inputs that have a stored name; <see langword="null"/> if no registered job takes them.</summary>
    public JsonCarrier? CarrierOf(string name) => _byName.GetValueOrDefault(name)?.Carrier;

    /// <summary>Returns the stored name and the JSON of an input.</summary>
    public (string Type, byte[] Json) Serialize(object input) => _byInput.TryGetValue(input.GetType(), out var known)
        ? (known.Class.Name, known.Carrier.Write(input, _context.Options.MaxCallBytes))
        : throw new InvalidOperationException(
            $"No registered job takes {input.GetType().Name}. Implement IRoomJob<{input.GetType().Name}>, "
            + "and call services.AddRoomJob for it on every worker.");

    /// <summary>Returns the policy of a job, or the default one if this worker cannot run the job.</summary>
    public JobPolicy PolicyOf(RoomKey room, Job job) => Find(room, job)?.Policy ?? _defaultPolicy;

    /// <summary>Returns for how many milliseconds a job can wait for its next attempt. That has no known limit if this worker cannot run the job.</summary>
    public long LongestPauseOf(RoomKey room, Job job) => Math.Max(Find(room, job)?.Policy.MaxDelay ?? long.MaxValue, LeaveDeadline - _context.Node.Now);

    /// <summary>Whether the last attempt of a job is in this process, and will report its end.</summary>
    public bool IsExecuting(Job job) => Array.Exists(Executing.ToArray(), entry => entry.Execution.Job.Run == job.Run && entry.Execution.Number == job.Attempt);

    /// <summary>Cancels all attempts, begins no more, and waits for them up to <see cref="StopTimeout"/>.</summary>
    public Task StopAsync()
    {
        Executing.Close();
        Array.ForEach(Executing.ToArray(), entry => entry.Execution.Interrupt());
        return Executing.WaitForCancelledAsync();
    }

    /// <summary>Runs the next attempt of a job, and tells its room how it has ended. It throws only if it is cancelled.</summary>
    public async Task RunAsync(JobExecution execution)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var job = execution.Job;
        if (Find(execution.Room, job) is not { } known)
        {
            Warn(execution, $"The job {execution.Name} waits, because no job on this worker takes {job.Type}. Call AddRoomJob for it on every worker.");
            await _context.Clock.DelayAsync(UnknownDelay, execution.Token).ConfigureAwait(false);
            return;
        }

        using var suspicion = job.Crashes > 0 ? await WaitAsync(_suspects.EnterAsync(job.MaxCompany, execution.Token)).ConfigureAwait(false) : null;
        using var entry = await WaitAsync(EnterAsync(execution, known)).ConfigureAwait(false);
        var code = Task.FromResult<Exception?>(null);
        try
        {
            execution.Number = await NotifyAsync<int>(execution, new BeginJobRequest(job.Run), execution.Token).ConfigureAwait(false);
            if (execution.Number == 0)
                return;
            if (!execution.Token.IsCancellationRequested)
            {
                using var lease = execution.BindTo(LeaseBound);
                using var timeout = After(known.Policy.Timeout, () => execution.Cancel(CancelReason.TimedOut));
                using var probation = suspicion is null ? null : After(TimeSpan.FromMilliseconds(job.Probation), () => _ = ClearAsync(execution, suspicion));
                code = InvokeAsync(execution, known);
                await WaitForCodeAsync(code, execution.Name, problem => Warn(execution, problem), execution.Token).ConfigureAwait(false);
            }
        }
        finally
        {
            _ = LeaveAfterAsync(code, known);
        }

        var outcome = OutcomeOf(execution, code.IsCompleted ? await code.ConfigureAwait(false) : null, known.Policy);
        entry.CodeEnded.SetResult();
        if (outcome is not null)
            await NotifyAsync<NoReply>(execution, outcome, CancellationToken.None).ConfigureAwait(false);
    }

    /// <summary>Has the room's code learn that a job was given up. It repeats that while the code throws.</summary>
    public Task AnnounceAsync(JobExecution execution) => NotifyAsync<NoReply>(execution, new JobGivenUpRequest(execution.Job.Run), execution.Token);

    /// <summary>Waits until a job's code has ended, or has ignored its cancellation for <see cref="StopTimeout"/>.</summary>
    public async Task WaitForCodeAsync(Task code, string name, Action<string> warn, CancellationToken cancel)
    {
        await code.WaitAsync(cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _context.Clock.WaitAsync(code, StopTimeout, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!code.IsCompleted)
            warn($"The job {name} is still running {StopTimeout.TotalSeconds:0.#} s after its cancellation, and is no longer waited for.");
    }

    private static string TextOf(Exception failure)
    {
        var error = $"{failure.GetType().Name}: {failure.Message}";
        return string.Concat(error[..Math.Min(error.Length, MaxErrorLength)].EnumerateRunes());
    }

    private Known? Find(RoomKey room, Job job) => _byName.GetValueOrDefault(job.Type) switch
    {
        { ByRoom: { } byRoom } known =>
            byRoom.Find(room.Id) is { } options ? known with { Policy = JobPolicy.Of(options, _context.Options) with { IsQueued = false } } : null,
        var known => known,
    };

    private async Task<T> WaitAsync<T>(Task<T> admission)
    {
        Interlocked.Increment(ref _waiting);
        try
        {
            return await admission.ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }

    private async Task<ExecutingJobs.Entry> EnterAsync(JobExecution execution, Known known)
    {
        if (known.Policy.IsQueued)
            await TakeSlotAsync(execution, known.Class.Type, known.Policy.MaxRunning).ConfigureAwait(false);
        if (Executing.TryAdd(execution) is { } entry)
            return entry;

        // This worker is stopping, so the job waits for its room's move.
        await LeaveAfterAsync(Task.CompletedTask, known).ConfigureAwait(false);
        await _context.Clock.DelayAsync(Timeout.InfiniteTimeSpan, execution.Token).ConfigureAwait(false);
        throw new UnreachableException();
    }

    /// <summary>Waits for a slot. A job whose shard should move lets others go first, because a shard with running jobs stays where it is.</summary>
    private async Task TakeSlotAsync(JobExecution execution, Type type, int maxRunning)
    {
        var isSuspect = execution.Job.Crashes > 0;
        await _queue.EnterAsync(type, maxRunning, isFirst: isSuspect, execution.Token).ConfigureAwait(false);
        if (isSuspect || !ShouldYield())
            return;
        _queue.Leave(type);
        var started = _context.Clock.Timestamp;
        do
            await _context.Clock.DelayAsync(YieldInterval, execution.Token).ConfigureAwait(false);
        while (ShouldYield() && _context.Clock.Since(started) < MaxYield);
        await _queue.EnterAsync(type, maxRunning, isFirst: true, execution.Token).ConfigureAwait(false);

        bool ShouldYield() => Executing.IsDraining(execution.Room) && _queue.HasWaiting(type);
    }

    // Code that ignores its cancellation keeps its slot, because the limits protect what that code uses.
    private async Task LeaveAfterAsync(Task code, Known known)
    {
        await code.ConfigureAwait(false);
        if (known.Policy.IsQueued)
            _queue.Leave(known.Class.Type);
    }

    /// <summary>Runs the user's code, and returns what it has thrown.</summary>
    private async Task<Exception?> InvokeAsync(JobExecution execution, Known known)
    {
        // The code may block before its first await.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var job = execution.Job;
        var room = _referenceOf(execution.Type, execution.Room.Id, new JobAttempt(job.Run, execution.Number));
        var context = new RoomJobContext(room, execution.Name, execution.Number);
        using var asServer = JobScope.Enter();
        using var logScope = JobLogScope.Begin(_context, execution.Room, execution.Name);
        using var activity = Monitor.Traces.StartJob(execution.Room, execution.Name, execution.Number, job.Trace);
        try
        {
            var input = known.Carrier.Read(job.Input, out var unknown);
            if (_context.Node.Shapes is { } shapes)
            {
                await shapes.RequireExplainedAsync(execution.Room.Type, ShapeRecord.Job + job.Type, Shape.LacksIn(unknown), execution.Token)
                    .ConfigureAwait(false);
            }

            var scope = _context.Services.CreateAsyncScope();
            await using (scope.ConfigureAwait(false))
                await known.Class.RunAsync(scope.ServiceProvider, input, context, execution.Token).ConfigureAwait(false);
            if (execution.Reason == CancelReason.TimedOut)
                activity?.Fail(JobFailures.TimedOut(known.Policy.Timeout, cause: null));
            return null;
        }
        catch (Exception thrown)
        {
            var failure = JobFailures.Of(thrown);
            if (execution.Reason == CancelReason.TimedOut)
                activity?.Fail(JobFailures.TimedOut(known.Policy.Timeout, failure));
            else if (execution.Reason == CancelReason.None)
                activity?.Fail(failure);
            return failure;
        }
    }

    private ITimer? After(TimeSpan delay, Action action) =>
        delay == Timeout.InfiniteTimeSpan ? null : _context.Node.Clock.CreateTimer(_ => action(), null, delay, Timeout.InfiniteTimeSpan);

    /// <summary>Ends the probation of a suspect. Others enter only when that is durable, because they may kill the process.</summary>
    private async Task ClearAsync(JobExecution execution, IDisposable suspicion)
    {
        var survived = new AttemptRequest(new AttemptReport(execution.Job.Run, execution.Number, AttemptEvent.Survived));
        using (suspicion)
            await NotifyAsync<NoReply>(execution, survived, CancellationToken.None).ConfigureAwait(false);
    }

    /// <summary>Returns what to tell the room, and logs a failure. A job can return early because it was cancelled, so that does not complete it.</summary>
    private RequestBody? OutcomeOf(JobExecution execution, Exception? failure, JobPolicy policy)
    {
        var attempt = new JobAttempt(execution.Job.Run, execution.Number);
        switch (execution.Reason)
        {
            case CancelReason.Obsolete:
                return null;
            case CancelReason.Interrupted:
                return new AttemptRequest(new AttemptReport(attempt.Run, attempt.Number, AttemptEvent.Released));
            case CancelReason.TimedOut:
                failure = JobFailures.TimedOut(policy.Timeout, failure);
                break;
        }

        if (failure is null)
            return new CompleteJobRequest(attempt);
        Warn(execution, failure);
        return failure is PermanentJobException
            ? new AttemptRequest(new AttemptReport(attempt.Run, attempt.Number, AttemptEvent.FailedPermanently, TextOf(failure)))
            : new FailJobRequest(attempt, TextOf(failure));
    }

    private void Warn(JobExecution execution, object problem) => Monitor.Failed(execution.Type, execution.Room.Id, "job", problem);

    /// <summary>Sends a request until the room has handled it, or no longer waits for it. It returns the default unless the room has accepted it.</summary>
    private async Task<TReply?> NotifyAsync<TReply>(JobExecution execution, RequestBody body, CancellationToken cancel)
    {
        for (var failures = 0; ; failures++)
        {
            try
            {
                return await _context.Caller.AskAsync<TReply>(execution.Room, body, execution.Job.Trace, cancel).ConfigureAwait(false);
            }
            catch (RoomException failure) when (failure.Code == Job.EndedCode || execution.IsOrphaned)
            {
                return default;
            }
            catch (RoomException failure)
            {
                Warn(execution, $"{failure.Message} It is tried again.");
            }

            await _context.Clock.DelayAsync(TimeSpan.FromMilliseconds(RoomRecord.RetryDelay(failures)), cancel).ConfigureAwait(false);
        }
    }
}
