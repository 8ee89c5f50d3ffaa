namespace ClusterActors.FleetStore.Routing;

/// <summary>
/// Ends the awaited calls that the router has not ended in time, because the disk blocks the store loop. One timer checks all calls
/// on the thread pool, and runs only while there are any. Thread-safe.
/// </summary>
internal sealed class StalledCalls
{
    public static readonly TimeSpan SweepInterval = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private readonly Dictionary<AwaitedCall, TimeSpan> _deadlines = [];
    private readonly TimeProvider _time;
    private readonly Action<AwaitedCall> _end;
    private readonly ITimer _timer;
    private bool _isSweepDue;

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
        var deadline = Now + limit;
        lock (_lock)
        {
            _deadlines[call] = deadline;
            ScheduleSweep();
        }
    }

    public void Remove(AwaitedCall call)
    {
        lock (_lock)
            _deadlines.Remove(call);
    }

    private void ScheduleSweep()
    {
        if (_isSweepDue || _deadlines.Count == 0)
            return;
        _isSweepDue = true;
        _timer.Change(SweepInterval, Timeout.InfiniteTimeSpan);
    }

    private void Sweep()
    {
        var now = Now;
        List<AwaitedCall> stalled;
        lock (_lock)
        {
            stalled = [.. _deadlines.Where(watched => now >= watched.Value).Select(watched => watched.Key)];
            stalled.ForEach(call => _deadlines.Remove(call));
            _isSweepDue = false;
            ScheduleSweep();
        }

        stalled.ForEach(_end);
    }
}
