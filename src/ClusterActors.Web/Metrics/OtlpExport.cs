using Akka.Event;
using Akka.Hosting;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Logs;
using OpenTelemetry;

namespace ClusterActors.Web.Metrics;

/// <summary>
/// Sends metrics to the collector that the standard OpenTelemetry variables name. The program uses it. A custom host
/// configures its own export.
/// </summary>
internal static class OtlpExport
{
    /// <summary>Starts the export after the node has been added to its actor system.</summary>
    public static AkkaConfigurationBuilder AddOtlpExport(this AkkaConfigurationBuilder builder) => builder.AddStartup((system, _) =>
    {
        if (NodeContext.In(system) is { } node
            && OtelEnvironment.OfProcess.FindCollector(warning => system.Log.Warning("{Warning}", warning)) is { } collector)
            Begin(node, collector);
    });

    private static void Begin(NodeContext node, Uri collector)
    {
        var (log, throttle) = (node.System.Log, LogThrottle.Of(node.System));
        var endpoint = collector.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped).TrimEnd('/');
        var failures = new OtlpFailureListener((kind, problem) =>
            throttle.Log(log, LogLevel.WarningLevel, kind, "The export of metrics to {Endpoint} failed: {Problem}", endpoint, problem));
        node.System.RegisterOnTermination(failures.Dispose);
        try
        {
            // Unlike AddOtlpExporter, UseOtlpExporter also reads the OTEL_EXPORTER_OTLP_METRICS_* variables.
            var sdk = OpenTelemetrySdk.Create(builder => builder.WithMetrics(metrics => metrics.AddNode(node)).UseOtlpExporter());
            node.System.RegisterOnTermination(sdk.Dispose);
            log.Info("Metrics are sent to {Endpoint}", endpoint);
        }
        catch (Exception failure)
        {
            log.Warning("Metrics are not sent to {Endpoint}. The node keeps running. Cause: {Problem}", endpoint, failure.Message);
        }
    }
}
