using System.Diagnostics.Metrics;
using Akka.Actor;
using ClusterActors.Core.Hosting;

namespace ClusterActors.Core.Telemetry;

/// <summary>
/// A node's .NET meter <c>ClusterActors</c>. Components keep their own counters, which observable instruments read on
/// collection. Only durations are recorded as they happen, and only while a listener is attached. Each node in a process has
/// its own meter, with the tag <c>clusteractors.node</c> and the actor system as its scope.
/// </summary>
internal sealed class NodeMetrics : IDisposable
{
    public const string MeterName = "ClusterActors";

    // Bucket bounds in seconds: from an echo to a noticeable delay, and from one request to a day.
    private static readonly double[] ShortTimes = [0.00001, 0.0001, 0.0005, 0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10];
    private static readonly double[] LongTimes = [0.1, 1, 10, 60, 300, 1800, 3600, 4 * 3600, 24 * 3600];

    private readonly GuardedCounter _repairs;

    private NodeMetrics(string node, ActorSystem system)
    {
        Meter = new Meter(new MeterOptions(MeterName) { Tags = [new("clusteractors.node", node)], Scope = system });
        ConnectionDuration = new(Durations("clusteractors.client.connection.duration", "Duration of client connections.", LongTimes));
        HandlerDuration = new HandlerTimer(
            Durations("clusteractors.handler.duration", "Time the handler took for the messages of one read from a client.", ShortTimes));
        TimeInQueue = new(
            Durations("clusteractors.handler.time_in_queue", "Time the messages of one read from a client waited for a worker thread.", ShortTimes));
        SyncDuration = new(Durations("clusteractors.data.sync.duration", "Time taken to sync a batch of writes to disk.", ShortTimes));
        _repairs = Counter("clusteractors.data.repairs", "{repair}", "Repairs of stored data, by their cause.");
        Reloads = Counter("clusteractors.settings.reloads", "{reload}", "Reloads of the configuration or of changed secret files, by their result.");
        TokenKeyLoads = Counter("clusteractors.token_keys.loads", "{load}", "Attempts to load the keys that verify tokens, by their result.");
        AkkaDrops = Counter("clusteractors.akka.dropped", "{message}", "Messages of actors that Akka.Remote could not send or read.");
        Hubs = new HubMetrics(Meter);
        ListenerFailures.AddTo(Meter);
    }

    public Meter Meter { get; }

    public HubMetrics Hubs { get; }

    public GuardedHistogram ConnectionDuration { get; }

    public HandlerTimer HandlerDuration { get; }

    public GuardedHistogram TimeInQueue { get; }

    public GuardedHistogram SyncDuration { get; }

    public GuardedCounter TokenKeyLoads { get; }

    public GuardedCounter AkkaDrops { get; }

    /// <summary>Reloads of the configuration or of secret files.</summary>
    public GuardedCounter Reloads { get; }

    public static NodeMetrics Of(ActorSystem system) => NodeParts.GetOrAdd(system, static system => new NodeMetrics(system.Name, system));

    /// <summary>Sets the node id of an actor system's meter. Call it before the meter is first used.</summary>
    public static NodeMetrics Install(ActorSystem system, string node) => NodeParts.GetOrAdd(system, system => new NodeMetrics(node, system));

    public void CountRepair(StoreRepair cause) =>
        _repairs.Add(1, KeyValuePair.Create<string, object?>("clusteractors.cause", cause.ToString().ToLowerInvariant()));

    /// <inheritdoc/>
    public void Dispose() => Meter.Dispose();

    private GuardedCounter Counter(string name, string unit, string description) => new(Meter.CreateCounter<long>(name, unit, description));

    private Histogram<double> Durations(string name, string description, double[] bounds) =>
        Meter.CreateHistogram(name, "s", description, tags: null, new InstrumentAdvice<double> { HistogramBucketBoundaries = bounds });
}

/// <summary>Why stored data was repaired.</summary>
internal enum StoreRepair
{
    /// <summary>Damaged files were set aside.</summary>
    Damaged,

    /// <summary>A primary lacked records that a replica had.</summary>
    Outdated,

    /// <summary>Records that the current primary lacks were set aside.</summary>
    Diverged,

    /// <summary>The voters had lost a register, or its newest value.</summary>
    Register,
}
