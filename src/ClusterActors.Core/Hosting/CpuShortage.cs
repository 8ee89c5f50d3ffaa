namespace ClusterActors.Core.Hosting;

/// <summary>Measures how long ready work waits for a processor, and derives the interval of each <see cref="Beat"/> from it. Thread-safe.</summary>
/// <remarks>
/// It times a work item of the thread pool now and then, and only while a beat asks. That wait covers the pool's own queue, other processes
/// and the CPU limit of a container, on every platform. The interval is a multiple of it, because a call passes many threads and waits for
/// each. Larger batches then free the CPU, and the interval shrinks again.
/// </remarks>
/// <param name="time">A monotonic clock.</param>
/// <param name="queue">Queues a work item behind all others.</param>
internal sealed class CpuShortage(TimeProvider time, Action<IThreadPoolWorkItem> queue) : IThreadPoolWorkItem
{
    /// <summary>The longest interval. A call waits for up to three beats, and longer ones add more latency than their batches save.</summary>
    public static readonly TimeSpan MaxInterval = TimeSpan.FromMilliseconds(8);

    private const int IntervalPerWait = 40;

    // The weight of a probe in the average.
    private const double Weight = 1.0 / 24;

    private static readonly TimeSpan ProbeEvery = TimeSpan.FromMilliseconds(15);

    // An idle processor needs up to this long to wake, so a shorter wait counts as none.
    private static readonly TimeSpan ShortestWait = TimeSpan.FromMicroseconds(500);

    // One long wait, as for a garbage collection, is no shortage. It counts as this, and leaves the average below SpareWait.
    private static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan SpareWait = LongestWait * Weight;

    // After such a pause, the average says nothing about the present.
    private static readonly TimeSpan Stale = TimeSpan.FromSeconds(1);

    private long _averageTicks;
    private long _queuedAt = time.GetTimestamp();
    private bool _isQueued;

    public static CpuShortage OfProcess { get; } = new(TimeProvider.System, item => ThreadPool.UnsafeQueueUserWorkItem(item, preferLocal: false));

    /// <summary>Returns the least time between two batches of one sender.</summary>
    public TimeSpan BatchInterval()
    {
        var age = time.GetElapsedTime(Volatile.Read(ref _queuedAt));
        if (age >= ProbeEvery && !Interlocked.Exchange(ref _isQueued, true))
        {
            if (age >= Stale)
                Volatile.Write(ref _averageTicks, 0);
            Volatile.Write(ref _queuedAt, time.GetTimestamp());
            queue(this);
        }

        return new TimeSpan(Math.Clamp((Volatile.Read(ref _averageTicks) - SpareWait.Ticks) * IntervalPerWait, 0, MaxInterval.Ticks));
    }

    void IThreadPoolWorkItem.Execute()
    {
        var waited = time.GetElapsedTime(_queuedAt);
        var ticks = waited < ShortestWait ? 0 : Math.Min(waited.Ticks, LongestWait.Ticks);
        Volatile.Write(ref _averageTicks, (long)(_averageTicks + ((ticks - _averageTicks) * Weight)));
        Volatile.Write(ref _isQueued, false);
    }
}
