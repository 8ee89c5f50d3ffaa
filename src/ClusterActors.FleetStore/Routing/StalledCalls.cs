namespace ClusterActors.FleetStore.Routing;

/// <summary>
/// Ends the awaited calls that the router has not ended in time, because the disk blocks the store loop. One timer on the thread
/// pool serves all calls. It stays set when they complete, so it fires about once per limit. Thread-safe.
/// </summary>
internal sealed class StalledCalls
{
    // Calls whose deadlines are close together end in one sweep.
    public static readonly TimeSpan MinSweepInterval = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private readonly Dictionary<AwaitedCall, TimeSpan> _deadlines = [];
    private readonly TimeProvider _time;
    private readonly Action<AwaitedCall> _end;
    private readonly ITimer _timer;
    private TimeSpan _sweepAt = TimeSpan.MaxValue;

    /// <param name="time">Measures the limits.</param>
    /// <param name="end">Ends a call that has exceeded its limit. The call may complete at the same time.</param>
    public StalledCalls(TimeProvider time, Action<AwaitedCall> end)
    {
        _time = time;
        _end = end;
        _timer = time.CreateTimer(_ => Sweep(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    private TimeSpan Now => _time.GetElapsedTime(0);

    /// <summary>Watches a call until <see cref="Remove"/>.</summary>
    public void Add(AwaitedCall call, TimeSpan limit)
    {
        lock (_lock)
        {
            var now = Now;
            _deadlines[call] = now + limit;
            SweepWithin(limit, now);
        }
    }

    public void Remove(AwaitedCall call)
    {
        lock (_lock)
            _deadlines.Remove(call);
    }

    private void SweepWithin(TimeSpan delay, TimeSpan now)
    {
        if (_sweepAt <= now + delay)
            return;
        _sweepAt = now + delay;
        _timer.Change(delay > MinSweepInterval ? delay : MinSweepInterval, Timeout.InfiniteTimeSpan);
    }

    private void Sweep()
    {
        var now = Now;
        List<AwaitedCall> stalled;
        lock (_lock)
        {
            stalled = [.. _deadlines.Where(watched => now >= watched.Value).Select(watched => watched.Key)];
            stalled.ForEach(call => _deadlines.Remove(call));
            _sweepAt = TimeSpan.MaxValue;
            if (_deadlines.Count > 0)
                SweepWithin(_deadlines.Values.Min() - now, now);
        }

        stalled.ForEach(_end);
    }
}
