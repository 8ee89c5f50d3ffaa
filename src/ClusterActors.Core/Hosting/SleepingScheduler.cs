using System.Collections.Concurrent;
using System.Diagnostics;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace ClusterActors.Core.Hosting;

/// <summary>
/// Runs an actor system's timers on a thread that sleeps until the next one is due. Akka's own scheduler wakes two threads at
/// every tick, which is most of the work of an idle node. It is named in <c>reference-akka.hocon</c>.
/// </summary>
/// <remarks>The thread also runs the actors of a <see cref="SleepingDispatcher"/> that its timers wake.</remarks>
internal sealed class SleepingScheduler : SchedulerBase, IDateTimeOffsetNowTimeProvider, IDisposable
{
    private sealed record Registration(Action Run, TimeSpan Interval, ICancelable? Cancelable)
    {
        public TimeSpan Due { get; set; }

        public bool IsCancelled => Cancelable?.IsCancellationRequested == true;
    }

    // A cancelled timer keeps its message alive until then.
    private static readonly TimeSpan PurgeInterval = TimeSpan.FromSeconds(10);

    // All actor systems of a process share it, so that their timers fire together.
    private static readonly long Origin = Stopwatch.GetTimestamp();

    private readonly ConcurrentQueue<Registration> _added = new();
    private readonly AutoResetEvent _wakeUp = new(initialState: false);
    private readonly TimerGrid _grid;
    private readonly TimeSpan _shutdownTimeout;
    private readonly Thread _thread;
    private PriorityQueue<Registration, (TimeSpan Due, long Order)> _timers = new();
    private long _order;
    private long _sleepsUntil;
    private volatile bool _isDisposed;

    public SleepingScheduler(Config config, ILoggingAdapter log)
        : base(config, log)
    {
        _grid = new TimerGrid(config.GetTimeSpan("akka.scheduler.tick-duration"));
        _shutdownTimeout = config.GetTimeSpan("akka.scheduler.shutdown-timeout");
        _thread = new Thread(Loop) { Name = "timers", IsBackground = true };
        _thread.UnsafeStart();
    }

    public override TimeSpan MonotonicClock => Elapsed;

    public override TimeSpan HighResMonotonicClock => Elapsed;

    protected override DateTimeOffset TimeNow => TimeProvider.System.GetUtcNow();

    private static TimeSpan Elapsed => Stopwatch.GetElapsedTime(Origin);

    /// <summary>Runs the remaining timers at once, as Akka's scheduler does, because they release dispatchers and end waits.</summary>
    public void Dispose()
    {
        _isDisposed = true;
        _wakeUp.Set();
        if (Thread.CurrentThread != _thread && !_thread.Join(_shutdownTimeout))
            Log.Warning("The timers have not stopped within {Timeout}", _shutdownTimeout);
    }

    /// <summary>Runs work on the thread, as a timer that is due. Thread-safe.</summary>
    /// <returns>False if the timers have stopped.</returns>
    public bool TryRunNow(IRunnable run) => TryAdd(TimeSpan.Zero, new Registration(run.Run, TimeSpan.Zero, Cancelable: null));

    protected override void InternalScheduleTellOnce(TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Add(delay, new Registration(() => receiver.Tell(message, sender), TimeSpan.Zero, cancelable));

    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Add(initialDelay, new Registration(() => receiver.Tell(message, sender), interval, cancelable));

    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable) =>
        Add(delay, new Registration(action, TimeSpan.Zero, cancelable));

    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
        Add(delay, new Registration(action.Run, TimeSpan.Zero, cancelable));

    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable cancelable) =>
        Add(initialDelay, new Registration(action, interval, cancelable));

    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable cancelable) =>
        Add(initialDelay, new Registration(action.Run, interval, cancelable));

    private void Add(TimeSpan delay, Registration timer)
    {
        if (!TryAdd(delay, timer))
            throw new SchedulerException("the actor system has stopped, so it cannot start a timer");
    }

    private bool TryAdd(TimeSpan delay, Registration timer)
    {
        if (_isDisposed)
            return false;
        var due = timer.Due = _grid.First(Elapsed, delay);
        _added.Enqueue(timer);

        // The thread sets the time before it checks the queue, so one of the two sees the other's change.
        Interlocked.MemoryBarrier();
        if (due.Ticks < Volatile.Read(ref _sleepsUntil))
            _wakeUp.Set();
        return true;
    }

    private void Loop()
    {
        for (var purgeAt = TimeSpan.Zero; !_isDisposed;)
        {
            TakeAdded();
            var now = Elapsed;
            if (now >= purgeAt)
            {
                _timers = new(_timers.UnorderedItems.Where(item => !item.Element.IsCancelled));
                purgeAt = _grid.First(now, PurgeInterval);
            }

            RunDue(now);
            SleepUntil(_timers.TryPeek(out var next, out _) && next.Due < purgeAt ? next.Due : purgeAt);
        }

        TakeAdded();
        while (_timers.TryDequeue(out var timer, out _))
            TryRun(timer);
    }

    private void TakeAdded()
    {
        for (var left = _added.Count; left > 0 && _added.TryDequeue(out var timer); left--)
        {
            if (!timer.IsCancelled)
                _timers.Enqueue(timer, (timer.Due, _order++));
        }
    }

    private void RunDue(TimeSpan now)
    {
        using var turn = InlineTurn.Begin();
        while (_timers.TryPeek(out var timer, out _) && (timer.Due <= now || timer.IsCancelled))
        {
            _timers.Dequeue();
            if (!TryRun(timer) || timer.Interval <= TimeSpan.Zero)
                continue;
            timer.Due = TimerGrid.Next(timer.Due, timer.Interval, now);
            _timers.Enqueue(timer, (timer.Due, _order++));
        }
    }

    private void SleepUntil(TimeSpan due)
    {
        Interlocked.Exchange(ref _sleepsUntil, due.Ticks);
        if (_added.IsEmpty && due - Elapsed is { Ticks: > 0 } left)
            _wakeUp.WaitOne((int)Math.Ceiling(left.TotalMilliseconds));
        Volatile.Write(ref _sleepsUntil, 0);
    }

    private bool TryRun(Registration timer)
    {
        if (timer.IsCancelled)
            return false;
        try
        {
            timer.Run();
            return true;
        }
        catch (SchedulerException) when (_isDisposed)
        {
            return false;
        }
        catch (Exception failure)
        {
            Log.Error(failure, "A scheduled action has failed, and is not repeated");
            return false;
        }
    }
}
