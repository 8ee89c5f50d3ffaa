namespace ClusterActors.RoomSimulation.Tests.Engine;

/// <summary>The clock of one machine. Its time of day can be wrong. Its timers follow the true time, as monotonic ones do.</summary>
/// <param name="scheduler">Runs the timers.</param>
/// <param name="machine">The machine; <see langword="null"/> for a page, which never freezes.</param>
internal sealed class MachineClock(Scheduler scheduler, Machine? machine) : TimeProvider
{
    private sealed class VirtualTimer(Scheduler scheduler, Machine? machine, TimerCallback callback, object? state) : ITimer
    {
        private readonly ExecutionContext? _context = ExecutionContext.Capture();
        private int _changes;
        private bool _isDisposed;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            var change = ++_changes;
            if (dueTime != Timeout.InfiniteTimeSpan && !_isDisposed)
                scheduler.After((long)dueTime.TotalMilliseconds, machine, () => Fire(period), () => _changes != change);
            return !_isDisposed;
        }

        public void Dispose()
        {
            _isDisposed = true;
            _changes++;
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }

        private void Fire(TimeSpan period)
        {
            if (period > TimeSpan.Zero)
                Change(period, period);
            if (_context is not null)
                ExecutionContext.Restore(_context);
            callback(state);
        }
    }

    /// <summary>The true time of day at the start of a run, in Unix milliseconds.</summary>
    public const long Epoch = 1_900_000_000_000;

    /// <summary>By how many milliseconds the time of day is ahead.</summary>
    public long Error { get; set; }

    public override long TimestampFrequency => 1000;

    public override long GetTimestamp() => scheduler.Now;

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(Epoch + scheduler.Now + Error);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new VirtualTimer(scheduler, machine, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }
}
