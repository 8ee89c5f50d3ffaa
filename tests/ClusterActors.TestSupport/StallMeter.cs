using System.Diagnostics;

namespace ClusterActors.TestSupport;

/// <summary>Measures how late a sleeping thread wakes up. That shows a paused or overloaded machine, but not a slow disk.</summary>
internal sealed class StallMeter : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private long _awake = Stopwatch.GetTimestamp();
    private (TimeSpan Length, DateTime End) _longest = (TimeSpan.Zero, DateTime.UtcNow);
    private volatile bool _isDisposed;

    public StallMeter() => new Thread(Run) { IsBackground = true, Name = "stall-meter" }.Start();

    public void Reset()
    {
        lock (_lock)
            _longest = (TimeSpan.Zero, DateTime.UtcNow);
    }

    public void Dispose() => _isDisposed = true;

    public override string ToString()
    {
        // After a stall, the failing test can run before the thread does.
        var (length, end) = Measure();
        return $"The longest stall of the machine took {length.TotalMilliseconds:0} ms, until {end:HH:mm:ss.fff}.";
    }

    private void Run()
    {
        for (; !_isDisposed; Measure())
            Thread.Sleep(Interval);
    }

    private (TimeSpan Length, DateTime End) Measure()
    {
        lock (_lock)
        {
            var late = Stopwatch.GetElapsedTime(_awake) - Interval;
            _awake = Stopwatch.GetTimestamp();
            if (late > _longest.Length)
                _longest = (late, DateTime.UtcNow);
            return _longest;
        }
    }
}
