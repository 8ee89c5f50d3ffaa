using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors;
using ClusterActors.Core;
using ClusterActors.Core.Certificates;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Hosting;
using ClusterActors.Web.Api;

namespace ClusterActors.Web.Http;

/// <summary>
/// Opens the HTTP port when the node is ready. To save memory and startup time, Kestrel starts with
/// the first connection. A failure here does not affect the node.
/// </summary>
internal sealed class HttpPort
{
    private const int Backlog = 512;

    // A normal start opens all other ports well within this time.
    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromSeconds(5);

    private readonly TaskCompletionSource<Uri?> _address = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly NodeContext _node;
    private readonly ILoggingAdapter _log;

    private HttpPort(NodeContext node)
    {
        _node = node;
        _log = Logging.GetLogger(node.System, "http");
    }

    /// <summary>Returns the URL of a node's HTTP port when it has opened, or <see langword="null"/> if there is none.</summary>
    public static Task<Uri?> AddressIn(ActorSystem system) =>
        NodeParts.Find<HttpPort>(system)?._address.Task ?? Task.FromResult<Uri?>(null);

    /// <summary>Opens the port when the node is ready. Returns immediately.</summary>
    public static void Begin(NodeContext node)
    {
        var port = node.Add(new HttpPort(node));
        var end = new CancellationTokenSource();
        var run = port.RunAsync(end.Token);
        node.System.OnStop(StopStage.Last, "http", async () =>
        {
            await end.CancelAsync().ConfigureAwait(false);
            await run.ConfigureAwait(false);
            end.Dispose();
        });
    }

    private async Task RunAsync(CancellationToken end)
    {
        try
        {
            // A node may wait a long time for its hosted services or its data, and liveness probes must work meanwhile.
            var ready = _node.Startup.Ready;
            if (await Task.WhenAny(ready, Task.Delay(ReadyTimeout, _node.Time, end)).ConfigureAwait(false) == ready)
                await ready.ConfigureAwait(false);
            end.ThrowIfCancellationRequested();
            var settings = _node.Settings.Http;
            using var listener = Listen(settings);
            var url = Url((IPEndPoint)listener.LocalEndPoint!);
            DashboardAddress.Of(_node.System).Opened(url, _node.Settings.Host);
            _address.TrySetResult(url);
            var tls = settings.Tls is null ? null : new PortTls(settings.Tls);
            if (tls is not null)
                _node.System.StartVital(CertificateActor.Props([tls], _node.Time), "http-certificate");
            var history = new HistoryRecorder(_node.Time);
            _node.System.StartVital(HistoryActor.Props(history), "http-history");
            var first = await listener.AcceptAsync(end).ConfigureAwait(false);
            await NodeWebServer.RunAsync(_node, new ClaimedListener(listener, first), tls, history, _log, end).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // The node is shutting down.
        }
        catch (Exception failure) when (failure is StartupException or StoreBrokenException)
        {
            // The node failed to start and reports that itself.
        }
        catch (Exception failure)
        {
            _log.Warning("The HTTP port is unavailable. The node runs without dashboard, health probes and /metrics. Cause: {Problem}", failure.Message);
        }
        finally
        {
            _address.TrySetResult(null);
        }
    }

    private Socket Listen(HttpSettings settings)
    {
        string problem;
        try
        {
            if (settings.Port == 0 || !IsReserved(settings.Port))
                return Listen(settings.Host, settings.Port);
            problem = "this node uses it for another purpose";
        }
        catch (SocketException failure) when (settings.Port > 0 && failure.SocketErrorCode is SocketError.AddressAlreadyInUse or SocketError.AccessDenied)
        {
            problem = failure.Message;
        }

        var other = Listen(settings.Host, 0);
        _log.Info("HTTP port {Port} is unavailable ({Problem}). Using port {Other} instead", settings.Port, problem, ((IPEndPoint)other.LocalEndPoint!).Port);
        return other;
    }

    private bool IsReserved(int port) =>
        _node.Settings.Ports.Contains(port) || (_node.Settings.ClustersSwitch && (port == _node.Settings.ClustersPort || port == _node.Settings.AkkaPort));

    /// <summary>Opens a listening socket. Port 0 selects a free port. <c>::</c> takes both IPv4 and IPv6.</summary>
    /// <exception cref="SocketException">The port is unavailable.</exception>
    public static Socket Listen(IPAddress host, int port)
    {
        var endpoint = ListenAddress.Endpoint(host, port);
        var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (endpoint.Address.Equals(IPAddress.IPv6Any))
                socket.DualMode = true;
            socket.Bind(endpoint);
            socket.Listen(Backlog);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private Uri Url(IPEndPoint open)
    {
        var settings = _node.Settings;
        var host = open.Address.Equals(IPAddress.Any) || open.Address.Equals(IPAddress.IPv6Any) ? settings.Host : open.Address.ToString();
        return new UriBuilder(settings.Http.Tls is null ? "http" : "https", host, open.Port).Uri;
    }
}
