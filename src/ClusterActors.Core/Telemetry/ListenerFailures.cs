using System.Diagnostics.Metrics;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core.Logs;

namespace ClusterActors.Core.Telemetry;

/// <summary>What a listener of the application was given.</summary>
internal enum TelemetrySignal
{
    Traces,
    Metrics,
    Logs,
}

/// <summary>Reports the exceptions of the application's span processors, listeners and loggers, which must not stop the work that they observe.</summary>
/// <remarks>Listeners hear the whole process, so the counts are those of the process. Thread-safe.</remarks>
internal static class ListenerFailures
{
    private static readonly long[] Counts = new long[Enum.GetValues<TelemetrySignal>().Length];
    private static readonly long[] NextLines = new long[Counts.Length];

    public static long CountOf(TelemetrySignal signal) => Interlocked.Read(ref Counts[(int)signal]);

    // The instrument is observable, so that counting a failure calls no listener.
    public static void AddTo(Meter meter) => meter.CreateObservableCounter(
        "clusteractors.telemetry.failures",
        () => Enum.GetValues<TelemetrySignal>().Select(signal => Measurements.Of(CountOf(signal), "clusteractors.signal", NameOf(signal))),
        "{failure}",
        "Exceptions of the application's span processors, listeners and loggers in this process.");

    /// <summary>Counts a failure, and reports at most one for each signal in a minute.</summary>
    /// <param name="signal">What the listener was given.</param>
    /// <param name="thrown">Its exception.</param>
    /// <param name="node">The meter of the node whose log gets the line. Without one, the line goes to standard error.</param>
    public static void Report(TelemetrySignal signal, Exception thrown, Meter? node = null)
    {
        Interlocked.Increment(ref Counts[(int)signal]);
        if (node?.Scope is ActorSystem system)
        {
            LogThrottle.Of(system).Log(
                PartLogger.Of(system, system.GetType()),
                LogLevel.ErrorLevel,
                $"listener {signal}",
                "A listener of the application's {Signal} has thrown. The work goes on, and some telemetry may be missing: {Problem}",
                NameOf(signal), ThrownExceptions.Readable(thrown, "The listener"));
        }
        else if (IsLineDue(signal))
        {
            Console.Error.WriteLine(
                $"ClusterActors: A listener of the application's {NameOf(signal)} has thrown. The work goes on, and some telemetry may be missing: "
                + ThrownExceptions.Readable(thrown, "The listener"));
        }
    }

    private static string NameOf(TelemetrySignal signal) => signal.ToString().ToLowerInvariant();

    private static bool IsLineDue(TelemetrySignal signal)
    {
        var (due, now) = (Volatile.Read(ref NextLines[(int)signal]), Environment.TickCount64);
        return now >= due && Interlocked.CompareExchange(ref NextLines[(int)signal], now + (long)LogThrottle.Interval.TotalMilliseconds, due) == due;
    }
}
