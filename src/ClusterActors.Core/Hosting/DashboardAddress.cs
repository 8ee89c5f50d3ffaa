using System.Net;
using System.Text;
using Akka.Actor;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Core.Hosting;

/// <summary>The address of this node's dashboard, which the dashboards of other nodes offer when their own node has gone. Thread-safe.</summary>
internal sealed class DashboardAddress
{
    private volatile string? _url;

    /// <summary>The URL; null if the HTTP port is not open, or not reachable from the fleet's other machines.</summary>
    public string? Url => _url;

    public static DashboardAddress Of(ActorSystem system) => NodeParts.GetOrAdd(system, static _ => new DashboardAddress());

    /// <summary>Records that the HTTP port is open.</summary>
    /// <param name="url">Its URL.</param>
    /// <param name="host">The address that the node advertises.</param>
    public void Opened(Uri url, string host)
    {
        var isOneMachine = host == "localhost" || (IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));
        if ((isOneMachine || !url.IsLoopback) && Encoding.UTF8.GetByteCount(url.AbsoluteUri) <= ReportReader.MaxTextLength)
            _url = url.AbsoluteUri;
    }
}
