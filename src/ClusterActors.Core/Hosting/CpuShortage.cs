namespace ClusterActors.Core.Hosting;

/// <summary>Measures how long ready work waits for a processor, and derives the interval of each <see cref="Beat"/> from it. Thread-safe.</summary>
/// <remarks>
/// It times a work item of the thread pool now and then, and only while a beat asks. That wait covers the pool's own queue, other processes
/// and the CPU limit of a container, on every platform. The interval is a multiple of it, so a hold adds to the latency only in proportion
/// to what the shortage adds anyway. Larger batches then free the CPU, and the interval shrinks again.
/// </remarks>
/// <param name="time">A monotonic clock.</param>
/// <param name="queue">Queues a work item behind all others.</param>
internal sealed class CpuShortage(TimeProvider time, Action<IThreadPoolWorkItem> queue) : IThreadPoolWorkItem
{
    /// <summary>The longest interval.</summary>
    public static readonly TimeSpan MaxInterval = TimeSpan.FromMilliseconds(Tune("MAX", 16));

    private static readonly double IntervalPerWait = Tune("GAIN", 8);

    // The weight of a probe in the average.
    private const double Weight = 1.0 / 8;

    private static readonly TimeSpan ProbeEvery = TimeSpan.FromMilliseconds(25);

    // An idle processor needs up to this long to wake.
    private static readonly TimeSpan SpareWait = TimeSpan.FromMicroseconds(Tune("SPARE", 250));

    // One long wait, as for a garbage collection, is no shortage.
    private static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(Tune("CLAMP", 4));

    // After such a pause, the average says nothing about the present.
    private static readonly TimeSpan Stale = TimeSpan.FromSeconds(1);

    private long _averageTicks;
    private long _queuedAt = time.GetTimestamp();
    private int _isQueued;

    public static CpuShortage OfProcess { get; } = new(TimeProvider.System, item => ThreadPool.UnsafeQueueUserWorkItem(item, preferLocal: false));

    private static double Tune(string name, double value) => double.TryParse(Environment.GetEnvironmentVariable("BEAT_" + name), out var tuned) ? tuned : value;

    /// <summary>Returns the least time between two batches of one sender.</summary>
    public TimeSpan BatchInterval()
    {
        var age = time.GetElapsedTime(Volatile.Read(ref _queuedAt));
        if (age >= ProbeEvery && Interlocked.Exchange(ref _isQueued, 1) == 0)
        {
            if (age >= Stale)
                Volatile.Write(ref _averageTicks, 0);
            Volatile.Write(ref _queuedAt, time.GetTimestamp());
            queue(this);
        }

        var excess = Volatile.Read(ref _averageTicks) - SpareWait.Ticks;
        return new TimeSpan((long)Math.Clamp(excess * IntervalPerWait, 0, MaxInterval.Ticks));
    }

    void IThreadPoolWorkItem.Execute()
    {
        var wait = Math.Min(time.GetElapsedTime(_queuedAt).Ticks, LongestWait.Ticks);
        Volatile.Write(ref _averageTicks, _averageTicks + (long)((wait - _averageTicks) * Weight));
        Volatile.Write(ref _isQueued, 0);
    }
}
