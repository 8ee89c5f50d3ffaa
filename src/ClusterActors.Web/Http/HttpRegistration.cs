using Akka.Hosting;
using ClusterActors.Actors.Hosting;
using ClusterActors.Core.Hosting;

namespace ClusterActors.Web.Http;

/// <summary>Adds the HTTP port to a node: dashboard, API, health probes and metrics.</summary>
public static class HttpRegistration
{
    private sealed class Feature : INodeFeature
    {
        public void Start(StartStage stage, NodeContext node)
        {
            if (stage == StartStage.Probes && node.Settings.Http.Enabled && node.Find<HttpPort>() is null)
                HttpPort.Begin(node);
        }
    }

    /// <summary>
    /// Adds the port that the <c>http</c> settings describe. Call it after <c>AddClusterActors</c>. The port opens when the node
    /// is ready, or after 5 seconds of a slow start. If it cannot open, the node logs a warning and keeps running.
    /// </summary>
    /// <param name="builder">The builder of the actor system that contains the node.</param>
    public static AkkaConfigurationBuilder AddClusterActorsHttp(this AkkaConfigurationBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.AddNodeFeature(new Feature()).AddStartup((system, _) =>
        {
            if (NodeContext.In(system) is null)
                throw new InvalidOperationException($"{nameof(AddClusterActorsHttp)} requires a node. Call AddClusterActors first.");
        });
    }
}
