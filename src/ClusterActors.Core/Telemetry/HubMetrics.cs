using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using ClusterActors.Protocol.Activity;

namespace ClusterActors.Core.Telemetry;

/// <summary>The calls, streams and messages of a node's SignalR hubs, for its instruments and for the dashboard. Thread-safe.</summary>
internal sealed class HubMetrics
{
    public const string HubTag = "clusteractors.hub";
    public const string MethodTag = "clusteractors.method";

    private static readonly double[] Buckets = [0.0001, 0.0005, 0.001, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30];

    private readonly ConcurrentDictionary<(string Hub, string Method), HubMethodMeter> _methods = new();
    private readonly ConcurrentDictionary<string, CallWindow> _messages = new(StringComparer.Ordinal);
    private readonly GuardedHistogram _duration;

    public HubMetrics(Meter meter)
    {
        meter.CreateObservableCounter("clusteractors.hub.calls", MeasureCalls, "{call}", "Calls and streams of hub methods that have ended, by their result.");
        meter.CreateObservableUpDownCounter("clusteractors.hub.streams", MeasureStreams, "{stream}", "Open streams of hub methods.");
        meter.CreateObservableCounter(
            "clusteractors.hub.messages",
            () => _messages.Select(hub => Measurements.Of(hub.Value.Total(CallResult.Success), HubTag, hub.Key)),
            "{message}",
            "Messages and stream items that hubs have sent. A send to many clients counts once.");
        _duration = new(meter.CreateHistogram(
            "clusteractors.hub.call.duration",
            "s",
            "Time in a hub method that is no stream.",
            tags: null,
            new InstrumentAdvice<double> { HistogramBucketBoundaries = Buckets }));
    }

    public ErrorLog Errors { get; } = new();

    /// <summary>The calls that have arrived through the application's server. The worker's own count of messages lacks them.</summary>
    public long HostedCalls => _methods.Sum(method => method.Value.IsHosted ? method.Value.Total : 0);

    /// <summary>Returns the meter of a hub's method. Both names must come from the code, so that their number is bounded.</summary>
    /// <param name="hub">The name of the hub's class.</param>
    /// <param name="method">The name under which clients call the method.</param>
    /// <param name="isHosted">Whether the application's server holds the hub's connections.</param>
    public HubMethodMeter MethodOf(string hub, string method, bool isHosted) => _methods.GetOrAdd(
        (hub, method), _ => new HubMethodMeter(hub, method, _duration, Errors) { IsHosted = isHosted, Messages = MessagesOf(hub) });

    /// <summary>Returns the window that counts each message of a hub as a successful call.</summary>
    public CallWindow MessagesOf(string hub) => _messages.GetOrAdd(hub, static _ => new CallWindow());

    /// <summary>Returns the figures of the minute before a <see cref="Stopwatch"/> timestamp.</summary>
    public HubActivity[] Read(long now)
    {
        var methods = _methods.Values.ToLookup(method => method.Hub, method => new MethodActivity(method.Name, method.Streams, method.Calls.Read(now)));
        return [.. _messages.Select(hub => new HubActivity(hub.Key, hub.Value.Read(now).PerSecond, [.. methods[hub.Key]]))];
    }

    public Timeline ReadTimeline(long now) => Timeline.Sum(_methods.Values.Select(method => method.Calls.ReadTimeline(now)));

    // All results begin at zero, so that a query for their increase sees the first error.
    private IEnumerable<Measurement<long>> MeasureCalls() =>
        from method in _methods.Values
        from result in Enum.GetValues<CallResult>()
        select new Measurement<long>(method.Calls.Total(result), [.. method.Tags, new(Measurements.Result, result.ToString().ToLowerInvariant())]);

    private IEnumerable<Measurement<long>> MeasureStreams() =>
        _methods.Values.Where(method => method.HasStreamed).Select(method => new Measurement<long>(method.Streams, method.Tags));
}

/// <summary>Measures one method of a hub. Thread-safe.</summary>
internal sealed class HubMethodMeter(string hub, string name, GuardedHistogram durations, ErrorLog errors)
{
    private static readonly CallResult[] Results = Enum.GetValues<CallResult>();

    private long _openedStreams;
    private long _closedStreams;

    public string Hub => hub;

    public string Name => name;

    public KeyValuePair<string, object?>[] Tags { get; } = [new(HubMetrics.HubTag, hub), new(HubMetrics.MethodTag, name)];

    public required bool IsHosted { get; init; }

    /// <summary>The messages of the whole hub.</summary>
    public required CallWindow Messages { get; init; }

    public CallWindow Calls { get; } = new();

    public long Total => Results.Sum(Calls.Total);

    public bool HasStreamed => Volatile.Read(ref _openedStreams) > 0;

    // In this order, a stream that opens and closes between the two reads cannot make the result negative.
    public long Streams => -Volatile.Read(ref _closedStreams) + Volatile.Read(ref _openedStreams);

    /// <summary>Counts a call that has begun at a <see cref="Stopwatch"/> timestamp.</summary>
    public void CallEnded(long started, CallResult result, Exception? failure)
    {
        var now = Stopwatch.GetTimestamp();
        var duration = Stopwatch.GetElapsedTime(started, now);
        Count(now, result, failure, duration);
        if (durations.Enabled)
            durations.Record(duration.TotalSeconds, Tags);
    }

    public void StreamOpened() => Interlocked.Increment(ref _openedStreams);

    public void StreamEnded(CallResult result, Exception? failure)
    {
        Interlocked.Increment(ref _closedStreams);
        Count(Stopwatch.GetTimestamp(), result, failure, duration: null);
    }

    private void Count(long now, CallResult result, Exception? failure, TimeSpan? duration)
    {
        if (result == CallResult.Error && failure is not null)
            errors.Add(now, new ErrorKind("hub", hub, name, TypeNames.Of(failure.GetType())), failure);
        Calls.Add(now, result, duration);
    }
}
