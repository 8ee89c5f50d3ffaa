using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace ClusterActors.Core.Telemetry;

/// <summary>
/// Times handler calls: all of them while a listener is attached to the histogram, and a few after each report for the dashboard.
/// Samples are chosen when a call starts, so slow calls are as likely as fast ones. Thread-safe.
/// </summary>
internal sealed class HandlerTimer(Histogram<double> histogram)
{
    private const int SamplesPerReport = 100;

    // The lowest bit of a timestamp marks a sample.
    private const long SampleMark = 1;

    private readonly GuardedHistogram _durations = new(histogram);
    private int _wanted = SamplesPerReport;
    private long _samples;
    private long _ticks;

    /// <summary>Returns the start timestamp for <see cref="End"/>, or 0 if this call is not timed.</summary>
    public long Begin() => _wanted > 0 && Interlocked.Decrement(ref _wanted) >= 0 ? Stopwatch.GetTimestamp() | SampleMark : _durations.Begin() & ~SampleMark;

    /// <summary>Records the time since <paramref name="begun"/>, unless that is 0.</summary>
    public void End(long begun)
    {
        if (begun == 0)
            return;
        var time = Stopwatch.GetElapsedTime(begun & ~SampleMark);
        _durations.Record(time.TotalSeconds);
        if ((begun & SampleMark) == 0)
            return;
        Interlocked.Add(ref _ticks, time.Ticks);
        Interlocked.Increment(ref _samples);
    }

    /// <summary>Returns the number and the total time of all samples so far, and starts to take the next ones.</summary>
    public (long Samples, long Microseconds) Report()
    {
        var totals = (Interlocked.Read(ref _samples), Interlocked.Read(ref _ticks) / TimeSpan.TicksPerMicrosecond);
        Volatile.Write(ref _wanted, SamplesPerReport);
        return totals;
    }
}
