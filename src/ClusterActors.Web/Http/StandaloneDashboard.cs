using System.Net;
using System.Net.Sockets;
using ClusterActors.Client;
using ClusterActors.Core.Configuration;
using ClusterActors.Protocol.Access;
using ClusterActors.Web.Api;

namespace ClusterActors.Web.Http;

/// <summary>The standalone dashboard: the page and the API in a process that is not a node.</summary>
/// <param name="managers">Cluster ports, in the order in which they are tried.</param>
/// <param name="settings">Limits and credentials.</param>
/// <param name="by">The user who started it.</param>
/// <param name="time">The clock.</param>
internal sealed class StandaloneDashboard(IReadOnlyList<ServerAddress> managers, ClientSettings settings, string by, TimeProvider time)
{
    /// <summary>
    /// Serves on loopback until canceled, on a free port if <paramref name="port"/> is in use. Passes the URL to
    /// <paramref name="opened"/>.
    /// </summary>
    public async Task RunAsync(int port, Action<Uri> opened, Action<string> warn, CancellationToken stop)
    {
        using var socket = Listen(port);
        var key = settings.Key;
        var ticket = key is null ? null : TicketEndpoint.New();
        await using var pool = new ManagerPool(managers, settings, time);
        var plan = new WebOptions
        {
            Access = RulesOf(key),
            Names = new HostNames([]),
            Managers = pool,
            History = new HistoryRecorder(time),
            Identity = new WebIdentity(by, 0),
            Ticket = ticket is null ? null : new TicketEndpoint(ticket, new WebUser(key!.Scope, by, IsAuthenticated: true)),
            Time = time,
            Refused = (what, address) => warn($"Refused {what} from {address}."),
            Evicted = address => warn($"Closed an old connection from {address}: {WebServer.MaxConnections} connections are open."),
        };
        opened(new Uri($"http://127.0.0.1:{((IPEndPoint)socket.LocalEndPoint!).Port}/{(ticket is null ? "" : $"enter/{ticket}")}"));
        await WebServer.RunAsync(
            plan, new ClaimedListener(socket, first: null), tls: null, new WarningLoggerProvider((_, text) => warn(text)), stop).ConfigureAwait(false);
    }

    /// <summary>
    /// Other users of this machine can reach the port too, so access that needs a secret in the fleet needs it here.
    /// </summary>
    private static AccessRules RulesOf(AccessKey? key) => key switch
    {
        null => new AccessRules { AnonymousScope = AccessScope.Operator },
        _ => new AccessRules
        {
            AnonymousScope = AccessScope.Anonymous,
            Secrets = kind => kind == (key.Scope == AccessScope.Viewer ? SecretKind.Viewer : SecretKind.Operator) ? [key.Secret] : [],
            WrongSecret = key.Scope == AccessScope.Viewer
                ? "This dashboard was started with --viewer, so it accepts only that viewer secret. To send commands, restart it with the operator secret."
                : "This dashboard accepts only the secret with which it was started. Use the content of the file in --secret-file.",
        },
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
