using System.Diagnostics;
using System.Diagnostics.Metrics;
using Akka.Actor;
using ClusterActors.Actors.Hosting;

namespace ClusterActors.Actors.Telemetry;

/// <summary>
/// The .NET meter <c>ClusterActors</c> of the node that runs in an actor system. Its parts count in numbers of their own, which <see cref="NodeInstruments"/> shows when
/// somebody looks; only durations are recorded as they happen, and only while somebody listens. Nodes of one process have a meter each: the tag
/// <c>clusteractors.node</c> tells them apart, and the actor system is the scope.
/// </summary>
internal sealed class NodeMetrics : IExtension, IDisposable
{
    private sealed class Id(string? node) : ExtensionIdProvider<NodeMetrics>
    {
        public static Id Instance { get; } = new(null);

        public override NodeMetrics CreateExtension(ExtendedActorSystem system)
        {
            var metrics = new NodeMetrics(node ?? system.Name, system);
            system.RegisterOnTermination(metrics.Dispose);
            return metrics;
        }
    }

    /// <summary>Name of the meter.</summary>
    public const string MeterName = "ClusterActors";

    // In seconds: from what an echo takes to what keeps a client waiting, and from the length of a request to a day.
    private static readonly double[] ShortTimes = [0.00001, 0.0001, 0.0005, 0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10];
    private static readonly double[] LongTimes = [0.1, 1, 10, 60, 300, 1800, 3600, 4 * 3600, 24 * 3600];

    private NodeMetrics(string node, ActorSystem system)
    {
        Meter = new Meter(new MeterOptions(MeterName) { Tags = [new("clusteractors.node", node)], Scope = system });
        ConnectionDuration = Durations("clusteractors.client.connection.duration", "How long connections of clients lasted.", LongTimes);
        HandlerDuration = Durations("clusteractors.handler.duration", "Time that business code took for the messages of one read of a client.", ShortTimes);
        TimeInQueue = Durations("clusteractors.handler.time_in_queue", "Time that the messages of one read of a client waited for a worker thread.", ShortTimes);
        SyncDuration = Durations("clusteractors.data.sync.duration", "Time that the disk took to make a group of writes durable.", ShortTimes);
        TokenKeyLoads = Meter.CreateCounter<long>("clusteractors.token_keys.loads", "{load}", "Attempts to load the keys that verify tokens, by their result.");
    }

    /// <summary>The meter.</summary>
    public Meter Meter { get; }

    /// <summary>How long connections of clients lasted.</summary>
    public Histogram<double> ConnectionDuration { get; }

    /// <summary>Time that business code took for the messages of one read of a client.</summary>
    public Histogram<double> HandlerDuration { get; }

    /// <summary>Time that those waited for a worker thread.</summary>
    public Histogram<double> TimeInQueue { get; }

    /// <summary>Time that the disk took to make a group of writes durable.</summary>
    public Histogram<double> SyncDuration { get; }

    /// <summary>Attempts to load the keys that verify tokens.</summary>
    public Counter<long> TokenKeyLoads { get; }

    /// <summary>The one of an actor system.</summary>
    public static NodeMetrics Of(ActorSystem system) => Id.Instance.Apply(system);

    /// <summary>Says which node runs in an actor system; to be called before anything else asks for its meter.</summary>
    public static NodeMetrics Install(ActorSystem system, string node) => new Id(node).Apply(system);

    /// <inheritdoc/>
    public void Dispose() => Meter.Dispose();

    private Histogram<double> Durations(string name, string description, double[] bounds) =>
        Meter.CreateHistogram(name, "s", description, tags: null, new InstrumentAdvice<double> { HistogramBucketBoundaries = bounds });
}

/// <summary>Measures how long something takes, if somebody wants to know.</summary>
internal static class Durations
{
    /// <summary>It begins.</summary>
    /// <returns>What <see cref="End"/> needs; 0 while nobody listens.</returns>
    public static long Begin(this Histogram<double> durations) => durations.Enabled ? Stopwatch.GetTimestamp() : 0;

    /// <summary>It has ended.</summary>
    /// <param name="durations">Where to record it.</param>
    /// <param name="begun">When it began; 0: nobody listened.</param>
    public static void End(this Histogram<double> durations, long begun)
    {
        if (begun != 0)
            durations.Record(Stopwatch.GetElapsedTime(begun).TotalSeconds);
    }
}
