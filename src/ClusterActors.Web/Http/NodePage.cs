using System.Net;
using Akka.Event;
using ClusterActors.Actors.Gateway;
using ClusterActors.Actors.Gateway.Certificates;
using ClusterActors.Actors.Hosting;
using ClusterActors.Actors.Logs;
using ClusterActors.Web.Api;

namespace ClusterActors.Web.Http;

/// <summary>What a node serves over http. Apart from <see cref="HttpPort"/>, so that a node nobody looks at does not load ASP.NET Core.</summary>
internal static class NodePage
{
    private const string EvictedLine = "Closed an old HTTP connection from {Remote} to admit a new one: {Limit} connections are open";

    /// <summary>Serves until it is told to stop.</summary>
    /// <param name="node">The node.</param>
    /// <param name="listener">The open port.</param>
    /// <param name="tls">How it is encrypted.</param>
    /// <param name="history">What the last hour of the fleet was like.</param>
    /// <param name="log">The log of the node.</param>
    /// <param name="stop">Ends it.</param>
    public static async Task RunAsync(RunningNode node, ClaimedListener listener, PortTls? tls, HistoryKeeper history, ILoggingAdapter log, CancellationToken stop)
    {
        var settings = node.Settings;
        await using var managers = ManagerPool.Of(node);
        var plan = new WebPlan
        {
            Access = AccessRules.Of(settings.Security, settings.Http is { IsOnLoopback: true, PublicNames.IsEmpty: true }),
            Names = HostNames.Of(settings),
            Proxies = TrustedProxies.Of(settings.Security),
            Managers = managers,
            History = history,
            Identity = new WebIdentity(settings.Node, settings.ClustersSwitch ? (int)settings.ClustersRole : 1),
            Node = node,
            Time = node.Time,
            Refused = (what, address) => LogThrottle.Of(node.System).Log(log, LogLevel.WarningLevel, what, "Refused {What} over http from {Remote}", what, address ?? IPAddress.None),
            Evicted = address => LogThrottle.Of(node.System).Log(
                log, LogLevel.WarningLevel, EvictedLine, EvictedLine, address ?? IPAddress.None, WebServer.MaxConnections),
        };
        await WebServer.RunAsync(plan, listener, tls, new WarningLoggerProvider((failure, text) => log.Warning(failure, "{Message}", text)), stop).ConfigureAwait(false);
    }
}
