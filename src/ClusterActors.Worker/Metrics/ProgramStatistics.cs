using System.Reflection;
using Akka.Actor;
using ClusterActors.Actors.Worker;
using ClusterActors.Core;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Telemetry;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Worker.Metrics;

/// <summary>The part of a worker's report that is about its program and its handler. Thread-safe.</summary>
internal sealed class ProgramStatistics
{
    private sealed record Handler(string? Version, HandlerFailures Failures, HandlerTimer Timer);

    private volatile Handler? _handler;

    public static ProgramStatistics Of(ActorSystem system) => NodeParts.GetOrAdd(system, static _ => new ProgramStatistics());

    /// <summary>Names the handler of a starting worker.</summary>
    public void Watch(IBusinessHandler handler, HandlerFailures failures, HandlerTimer timer) =>
        _handler = new Handler(CodeOf(handler) is { } code ? RunningProgram.VersionOf(code) : null, failures, timer);

    /// <summary>Adds the figures to a report, once the handler is known.</summary>
    public ServerReport AddTo(ServerReport report)
    {
        if (_handler is not { } handler)
            return report;
        var (samples, microseconds) = handler.Timer.Report();
        return report with
        {
            Release = RunningProgram.Release,
            HandlerVersion = handler.Version,
            Uptime = RunningProgram.UptimeMs,
            FailureTotal = handler.Failures.Count,
            HandlerSamples = samples,
            HandlerTime = microseconds,
        };
    }

    // A handler from one of our own packages runs the code of the application that hosts it, such as its hubs, or no user code at all.
    private static Assembly? CodeOf(IBusinessHandler handler) =>
        new[] { handler.GetType().Assembly, Assembly.GetEntryAssembly() }
            .FirstOrDefault(assembly => assembly?.GetName().Name is { } name && !name.StartsWith("ClusterActors.", StringComparison.Ordinal));
}
