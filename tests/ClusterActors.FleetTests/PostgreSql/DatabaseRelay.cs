using System.Net;
using System.Net.Sockets;

namespace ClusterActors.FleetTests.PostgreSql;

/// <summary>One instance's way to PostgreSQL. It stands for a host name that a test points at any server, and for the network in between.</summary>
internal sealed class DatabaseRelay : IDisposable
{
    private readonly TcpListener _listener;
    private volatile Route _route;

    /// <param name="address">Where it listens.</param>
    /// <param name="port">The server's port on loopback.</param>
    public DatabaseRelay(IPAddress address, int port)
    {
        (_listener, _route) = (new TcpListener(address, 0), new Route(port));
        _listener.Start();
        _ = AcceptAsync();
    }

    public string ConnectionString =>
        $"Host={((IPEndPoint)_listener.LocalEndpoint).Address};Port={((IPEndPoint)_listener.LocalEndpoint).Port};Username=postgres;Database=postgres";

    /// <summary>Drops all bytes from now on, without closing a connection.</summary>
    public void Silence() => _route.IsSilent = true;

    /// <summary>Leads new connections to a server. The open ones end, or else stay where they are.</summary>
    public void PointAt(int port, bool endsConnections = true)
    {
        var old = _route;
        _route = new Route(port);
        if (endsConnections)
            old.Ended.TrySetResult();
        else
            _ = _route.Ended.Task.ContinueWith(_ => old.Ended.TrySetResult(), TaskScheduler.Default);
    }

    public void Dispose()
    {
        _listener.Dispose();
        _route.Ended.TrySetResult();
    }

    private static async Task PassAsync(TcpClient accepted, Route route)
    {
        using var instance = accepted;
        using var server = new TcpClient { NoDelay = true };
        try
        {
            instance.NoDelay = true;
            if (!route.IsSilent)
            {
                await server.ConnectAsync(IPAddress.Loopback, route.Port);
                await Task.WhenAny(CopyAsync(instance, server, route), CopyAsync(server, instance, route), route.Ended.Task);
            }
        }
        catch (SocketException)
        {
            // The server is down, and the instance learns it by being closed.
        }

        if (route.IsSilent)
            await route.Ended.Task;
    }

    private static async Task CopyAsync(TcpClient from, TcpClient to, Route route)
    {
        var buffer = new byte[16 * 1024];
        while (await from.GetStream().ReadAsync(buffer) is > 0 and var count && !route.IsSilent)
            await to.GetStream().WriteAsync(buffer.AsMemory(0, count));
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
                _ = PassAsync(await _listener.AcceptTcpClientAsync(), _route);
        }
        catch (Exception failure) when (failure is SocketException or InvalidOperationException)
        {
            // Disposed.
        }
    }

    private sealed class Route(int port)
    {
        private volatile bool _isSilent;

        public int Port => port;

        public bool IsSilent { get => _isSilent; set => _isSilent = value; }

        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
