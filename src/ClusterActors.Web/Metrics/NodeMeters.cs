using ClusterActors.Core.Hosting;
using ClusterActors.Core.Telemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;

namespace ClusterActors.Web.Metrics;

/// <summary>The meters that a node exports: its own and that of the .NET runtime.</summary>
internal static class NodeMeters
{
    private const string Runtime = "System.Runtime";
    private const string Service = "cluster-actors";

    /// <summary>Adds the meters and the resource of a node. Other nodes in this process are excluded.</summary>
    public static MeterProviderBuilder AddNode(this MeterProviderBuilder builder, NodeContext node) => builder
        .ConfigureResource(resource => Describe(resource, node.Settings.Node))
        .AddMeter(NodeMetrics.MeterName, Runtime)
        .AddView(instrument => instrument.Meter.Name == Runtime || instrument.Meter.Scope == node.System ? null : MetricStreamConfiguration.Drop);

    // Later values win. OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES override the defaults, but the instance is always
    // the node id, which dashboards and alert rules rely on.
    private static ResourceBuilder Describe(ResourceBuilder resource, string node) => resource
        .AddService(Service, serviceVersion: typeof(NodeMetrics).Assembly.GetName().Version?.ToString(3), autoGenerateServiceInstanceId: false)
        .AddEnvironmentVariableDetector()
        .AddAttributes([new("service.instance.id", node)]);
}
