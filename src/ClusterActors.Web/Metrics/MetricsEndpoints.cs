using ClusterActors.Core.Hosting;
using ClusterActors.Protocol.Messages;
using ClusterActors.Web.Http;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;

namespace ClusterActors.Web.Metrics;

/// <summary>Serves metrics in the Prometheus text format.</summary>
internal static class MetricsEndpoints
{
    private const string Path = "/metrics";

    /// <summary>
    /// Maps <c>/metrics</c>. To save memory, OpenTelemetry starts with the first scrape, which includes earlier counts.
    /// </summary>
    public static void MapMetrics(this IEndpointRouteBuilder routes, NodeContext node)
    {
        if (OtelEnvironment.OfProcess.IsDisabled)
        {
            routes.MapRead(Path, context => Problem.WriteAsync(
                context, StatusCodes.Status404NotFound, FailureCode.UnknownAction, "Metrics are turned off by OTEL_SDK_DISABLED=true."));
            return;
        }

        var scrape = new Lazy<RequestDelegate>(() => Begin(routes.CreateApplicationBuilder(), node));
        routes.MapRead(Path, context => scrape.Value(context));
    }

    private static RequestDelegate Begin(IApplicationBuilder app, NodeContext node)
    {
        var provider = Sdk.CreateMeterProviderBuilder().AddNode(node).AddPrometheusExporter(Configure).Build();
        node.System.RegisterOnTermination(provider.Dispose);
        return app.UseOpenTelemetryPrometheusScrapingEndpoint(provider, predicate: null, Path, configureBranchedPipeline: null, optionsName: null).Build();
    }

    private static void Configure(PrometheusAspNetCoreOptions exporter)
    {
        // Each scrape returns current values, and each series names its node.
        exporter.ScrapeResponseCacheDurationMilliseconds = 0;
        exporter.ResourceConstantLabels = static attribute => attribute == "service.instance.id";
        exporter.ScopeInfoEnabled = false;
    }
}
