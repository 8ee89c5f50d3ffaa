using System.Diagnostics;

namespace ClusterActors.Rooms.Time;

/// <summary>The clock and the scheduler of one instance. It measures deadlines, retries, idle time and periodic work. Thread-safe.</summary>
/// <remarks>
/// This is real time, except in a simulation, which registers its own clock as a service. The application's <see cref="TimeProvider"/> is
/// another clock. That one drives alarms, timers and schedules, and a user's test may stop it without stopping any deadline.
/// </remarks>
/// <param name="time">The source of time and timers. Its timestamps may start anywhere, and have any frequency.</param>
internal class RoomClock(TimeProvider time)
{
    // The first reading of a clock that is not real. A field that is still 0 must be long ago, as it is on a machine that has been up for a while.
    private static readonly TimeSpan FirstReading = TimeSpan.FromDays(1);

    private readonly bool _isReal = time == TimeProvider.System;
    private readonly long _origin = time.GetTimestamp();

    /// <summary>Real time and the real thread pool.</summary>
    public static RoomClock System { get; } = new(TimeProvider.System);

    /// <summary>The same time, for code that takes a <see cref="TimeProvider"/>.</summary>
    public TimeProvider Provider => time;

    /// <summary>The time of day. It can jump in both directions.</summary>
    public DateTimeOffset UtcNow => time.GetUtcNow();

    /// <summary>The time of day in Unix milliseconds, as in the deadlines of requests.</summary>
    public long Now => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>A monotonic reading in milliseconds. It is positive, coarse and cheap, and means nothing to another instance.</summary>
    public long Uptime => _isReal ? Environment.TickCount64 : Elapsed.Ticks / TimeSpan.TicksPerMillisecond;

    /// <summary>A precise monotonic reading. It is positive, and always has the <see cref="Stopwatch.Frequency"/>, which the telemetry expects.</summary>
    public long Timestamp => _isReal ? Stopwatch.GetTimestamp() : (long)((Int128)Elapsed.Ticks * Stopwatch.Frequency / TimeSpan.TicksPerSecond);

    private TimeSpan Elapsed => FirstReading + time.GetElapsedTime(_origin);

    /// <summary>Returns the time since a <see cref="Timestamp"/>.</summary>
    public TimeSpan Since(long timestamp) => Stopwatch.GetElapsedTime(timestamp, Timestamp);

    /// <summary>Completes after a delay.</summary>
    public Task DelayAsync(TimeSpan delay, CancellationToken cancellation = default) => Task.Delay(delay, time, cancellation);

    /// <summary>Waits for a task, and fails with a <see cref="TimeoutException"/> after a limit.</summary>
    public Task WaitAsync(Task task, TimeSpan limit, CancellationToken cancellation = default) => task.WaitAsync(limit, time, cancellation);

    /// <summary>Returns a source that is cancelled after a limit, or together with a token.</summary>
    public ClockTimeout NewTimeout(TimeSpan limit, CancellationToken cancellation = default) => new(limit, time, cancellation);

    /// <summary>Returns a timer that waits for <see cref="ITimer.Change"/>.</summary>
    public ITimer NewTimer(Action elapsed) =>
        time.CreateTimer(static elapsed => ((Action)elapsed!)(), elapsed, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

    /// <summary>Runs work on the thread pool, without the caller's execution context.</summary>
    public virtual void Queue(IThreadPoolWorkItem work) => ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: true);
}
