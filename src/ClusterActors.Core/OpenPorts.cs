using System.Collections.Immutable;
using System.Globalization;
using Akka.Actor;
using Akka.Event;

namespace ClusterActors.Core;

/// <summary>The ports a node listens on.</summary>
/// <param name="ClusterPort">Its cluster port, when it has one.</param>
/// <param name="BusinessPorts">Its client ports, in the configured order.</param>
internal sealed record OpenPorts(int? ClusterPort, ImmutableArray<int> BusinessPorts)
{
    /// <summary>The Akka.Remote port, which opens right after the others; null if the node is not in an Akka.Cluster.</summary>
    public int? AkkaPort { get; init; }

    /// <summary>Logs the <c>ready:</c> line of a node.</summary>
    /// <param name="system">Its actor system.</param>
    /// <param name="node">Its id.</param>
    /// <param name="page">The URL of its web page, if any. It is logged on a separate line.</param>
    public void LogReady(ActorSystem system, string node, string? page = null)
    {
        ArgumentNullException.ThrowIfNull(system);
        system.Log.Info(
            "ready: node {Node}, business ports {Ports}, cluster port {ClustersPort}, akka port {AkkaPort}",
            node,
            BusinessPorts.IsEmpty ? "none" : string.Join(',', BusinessPorts),
            ClusterPort?.ToString(CultureInfo.InvariantCulture) ?? "none",
            AkkaPort?.ToString(CultureInfo.InvariantCulture) ?? "none");
        if (page is not null)
            system.Log.Info("Open it in a browser: {Page}", page);
    }
}
