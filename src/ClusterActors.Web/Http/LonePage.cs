using System.Net;
using System.Net.Sockets;
using ClusterActors.Client;
using ClusterActors.Protocol.Access;
using ClusterActors.Web.Api;

namespace ClusterActors.Web.Http;

/// <summary>The page and the API in a process that is no server of the fleet, for who has started it.</summary>
/// <param name="managers">Managers to ask, in the order in which they are tried.</param>
/// <param name="settings">Limits, and by what the user proves who he is.</param>
/// <param name="by">Who has started it.</param>
/// <param name="time">The clock.</param>
internal sealed class LonePage(IReadOnlyList<ServerAddress> managers, ClientSettings settings, string by, TimeProvider time)
{
    /// <summary>Serves on loopback until it is told to stop.</summary>
    /// <param name="port">The port; where it is taken any free one is.</param>
    /// <param name="opened">Takes the address to open.</param>
    /// <param name="warn">Takes what goes wrong.</param>
    /// <param name="stop">Ends it.</param>
    public async Task RunAsync(int port, Action<Uri> opened, Action<string> warn, CancellationToken stop)
    {
        using var socket = Listen(port);
        var key = settings.Key;
        var ticket = key is null ? null : TicketEndpoint.New();
        await using var pool = new ManagerPool(managers, settings, time);
        var plan = new WebPlan
        {
            Access = RulesOf(key),
            Names = new HostNames([]),
            Managers = pool,
            History = new HistoryKeeper(time),
            Identity = new WebIdentity(by, 0),
            Ticket = ticket is null ? null : new TicketEndpoint(ticket, new WebUser(key!.Scope, by, HasProven: true)),
            Time = time,
            Refused = (what, address) => warn($"Refused {what} from {address}."),
            Evicted = address => warn($"Closed an old connection from {address}: {WebServer.MaxConnections} connections are open."),
        };
        opened(new Uri($"http://127.0.0.1:{((IPEndPoint)socket.LocalEndPoint!).Port}/{(ticket is null ? "" : $"enter/{ticket}")}"));
        await WebServer.RunAsync(plan, new ClaimedListener(socket, first: null), tls: null, new WarningLoggerProvider((_, text) => warn(text)), stop).ConfigureAwait(false);
    }

    /// <summary>Other users of this machine reach the port too: what the secret of this one opens is closed to them.</summary>
    private static AccessRules RulesOf(AccessKey? key) => key switch
    {
        null => new AccessRules { Everyone = AccessScope.Operator },
        { Scope: AccessScope.Viewer } => new AccessRules { Everyone = AccessScope.Anonymous, Viewers = [key.Secret] },
        _ => new AccessRules { Everyone = AccessScope.Anonymous, Operators = [key.Secret] },
    };

    private static Socket Listen(int port)
    {
        try
        {
            return HttpPort.Listen(IPAddress.Loopback, port);
        }
        catch (SocketException) when (port > 0)
        {
            return HttpPort.Listen(IPAddress.Loopback, 0);
        }
    }
}
