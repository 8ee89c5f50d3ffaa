using System.Diagnostics.Metrics;

namespace ClusterActors.Core.Telemetry;

/// <summary>A counter that never throws. The application's listeners run inside <see cref="Add"/>.</summary>
internal sealed class GuardedCounter(Counter<long> counter)
{
    public void Add(long delta, params ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        try
        {
            counter.Add(delta, tags);
        }
        catch (Exception failure)
        {
            ListenerFailures.Report(TelemetrySignal.Metrics, failure, counter.Meter);
        }
    }
}
