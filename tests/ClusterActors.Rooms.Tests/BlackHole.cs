using System.Net;
using System.Net.Sockets;

namespace ClusterActors.Rooms.Tests;

/// <summary>Relays connections to a loopback port, and can make the open ones silent, as a failover to another machine does.</summary>
internal sealed class BlackHole : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private int _generation;

    public BlackHole(int target)
    {
        _listener.Start();
        _ = AcceptAsync(target);
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>Discards everything on the connections that are open now. Later ones work.</summary>
    public void Swallow() => Interlocked.Increment(ref _generation);

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync(int target)
    {
        while (true)
            _ = RelayAsync(await _listener.AcceptTcpClientAsync(), target);
    }

    private async Task RelayAsync(TcpClient accepted, int target)
    {
        var generation = Volatile.Read(ref _generation);
        using var client = accepted;
        using var server = new TcpClient();
        await server.ConnectAsync(IPAddress.Loopback, target);
        await Task.WhenAny(CopyAsync(client.GetStream(), server.GetStream()), CopyAsync(server.GetStream(), client.GetStream()));

        async Task CopyAsync(Stream from, Stream to)
        {
            var buffer = new byte[8192];
            while (await from.ReadAsync(buffer) is > 0 and var count)
            {
                if (generation == Volatile.Read(ref _generation))
                    await to.WriteAsync(buffer.AsMemory(0, count));
            }
        }
    }
}
