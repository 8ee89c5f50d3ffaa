using System.Net;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Hosting;
using ClusterActors.Gateway;
using ClusterActors.Web.Api;

namespace ClusterActors.Web.Http;

/// <summary>The options of the HTTP server, in a node or in a standalone dashboard.</summary>
internal sealed record WebOptions
{
    public required AccessRules Access { get; init; }

    public required HostNames Names { get; init; }

    /// <summary>The proxies whose forwarded headers are trusted, if any.</summary>
    public TrustedProxies? Proxies { get; init; }

    public required ManagerPool Managers { get; init; }

    public required HistoryRecorder History { get; init; }

    public required WebIdentity Identity { get; init; }

    /// <summary>Signs in the user who started a standalone dashboard with a secret.</summary>
    public TicketEndpoint? Ticket { get; init; }

    /// <summary>The node, or <see langword="null"/> in a standalone dashboard.</summary>
    public NodeContext? Node { get; init; }

    public required TimeProvider Time { get; init; }

    /// <summary>Logs a refusal with its kind and the peer's address.</summary>
    public required Action<string, IPAddress?> Refused { get; init; }

    /// <summary>Logs that the connection of a peer was closed to make room for a new one.</summary>
    public required Action<IPAddress?> Evicted { get; init; }
}

/// <summary>Identifies the process that serves HTTP.</summary>
/// <param name="Node">The node id, or the user of a standalone dashboard.</param>
/// <param name="Role">1 worker, 2 manager, 3 both, as in reports. 0 in a standalone dashboard.</param>
internal sealed record WebIdentity(string Node, int Role)
{
    public static string Version { get; } = typeof(WebIdentity).Assembly.GetName().Version?.ToString(3) ?? "0";

    /// <summary>Whether a web application serves the dashboard, and its clients are not a handler's.</summary>
    public bool IsApplication { get; init; }

    public static WebIdentity Of(NodeSettings settings) => new(settings.Node, settings.ClustersSwitch ? (int)settings.ClustersRole : 1);
}
