using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace ClusterActors.Core.Telemetry;

/// <summary>A histogram of durations that never throws. The application's listeners run inside <see cref="Record"/>.</summary>
internal sealed class GuardedHistogram(Histogram<double> histogram)
{
    /// <summary>Whether a listener is attached.</summary>
    public bool Enabled => histogram.Enabled;

    /// <summary>Returns the start timestamp for <see cref="End"/>, or 0 if there is no listener.</summary>
    public long Begin() => Enabled ? Stopwatch.GetTimestamp() : 0;

    /// <summary>Records the time since <paramref name="begun"/>, unless that is 0.</summary>
    public void End(long begun)
    {
        if (begun != 0)
            Record(Stopwatch.GetElapsedTime(begun).TotalSeconds);
    }

    public void Record(double seconds, params ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        try
        {
            histogram.Record(seconds, tags);
        }
        catch (Exception failure)
        {
            ListenerFailures.Report(TelemetrySignal.Metrics, failure, histogram.Meter);
        }
    }
}
