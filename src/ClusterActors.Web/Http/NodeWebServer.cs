using System.Net;
using Akka.Event;
using ClusterActors.Core.Certificates;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Logs;
using ClusterActors.Gateway;
using ClusterActors.Web.Api;

namespace ClusterActors.Web.Http;

/// <summary>
/// The HTTP server of a node. It is separate from <see cref="HttpPort"/>, so that ASP.NET Core loads only on first use.
/// </summary>
internal static class NodeWebServer
{
    private const string EvictedLine = "Closed an old HTTP connection from {Remote} to admit a new one: {Limit} connections are open";

    public static async Task RunAsync(
        NodeContext node, ClaimedListener listener, PortTls? tls, HistoryRecorder history, ILoggingAdapter log, CancellationToken stop)
    {
        var (settings, live) = (node.Settings, node.Live);
        await using var managers = ManagerPool.Of(node);
        var options = new WebOptions
        {
            Access = AccessRules.Of(() => live.Current.Security, settings.Http is { IsOnLoopback: true, PublicNames.IsEmpty: true }),
            Names = HostNames.Of(settings),
            Proxies = TrustedProxies.Of(settings.Security),
            Managers = managers,
            History = history,
            Identity = WebIdentity.Of(settings),
            Node = node,
            Time = node.Time,
            Refused = (what, address) =>
                LogThrottle.Of(node.System).Log(log, LogLevel.WarningLevel, what, "Refused {What} over HTTP from {Remote}", what, address ?? IPAddress.None),
            Evicted = address => LogThrottle.Of(node.System).Log(
                log, LogLevel.WarningLevel, EvictedLine, EvictedLine, address ?? IPAddress.None, WebServer.MaxConnections),
        };
        await WebServer.RunAsync(
            options, listener, tls, new WarningLoggerProvider((failure, text) => log.Warning(failure, "{Message}", text)), stop).ConfigureAwait(false);
    }
}
