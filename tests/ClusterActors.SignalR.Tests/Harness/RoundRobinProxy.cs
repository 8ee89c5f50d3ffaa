using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace ClusterActors.SignalR.Tests.Harness;

/// <summary>A load balancer without affinity. It sends each HTTP request to the next server.</summary>
public sealed class RoundRobinProxy : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly ConcurrentDictionary<TcpClient, bool> _clients = new();
    private readonly int[] _ports;
    private int _requests;

    public RoundRobinProxy(params string[] servers)
    {
        _ports = [.. servers.Select(url => new Uri(url).Port)];
        _listener.Start();
        _ = AcceptAsync();
    }

    public string Url => $"http://{_listener.LocalEndpoint}";

    /// <summary>Ends all connections, as a failure of the network would.</summary>
    public void Cut()
    {
        foreach (var client in _clients.Keys.ToArray())
            client.Dispose();
    }

    public void Dispose()
    {
        _listener.Dispose();
        Cut();
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
                _ = ForwardAsync(await _listener.AcceptTcpClientAsync());
        }
        catch (Exception failure) when (failure is SocketException or InvalidOperationException)
        {
            // The proxy has been disposed.
        }
    }

    private async Task ForwardAsync(TcpClient client)
    {
        _clients[client] = true;
        using var server = new TcpClient();
        try
        {
            var (stream, head, next) = (client.GetStream(), "", new byte[1]);
            while (!head.EndsWith("\r\n\r\n", StringComparison.Ordinal))
            {
                await stream.ReadExactlyAsync(next);
                head += (char)next[0];
            }

            // One request per connection, so that the client's next request is balanced too.
            if (!head.Contains("websocket", StringComparison.OrdinalIgnoreCase))
                head = $"{head[..^2].Replace("Connection: keep-alive\r\n", "", StringComparison.OrdinalIgnoreCase)}Connection: close\r\n\r\n";
            await server.ConnectAsync(IPAddress.Loopback, _ports[(Interlocked.Increment(ref _requests) - 1) % _ports.Length]);
            await server.GetStream().WriteAsync(Encoding.Latin1.GetBytes(head));
            await Task.WhenAny(stream.CopyToAsync(server.GetStream()), server.GetStream().CopyToAsync(stream));
        }
        catch (Exception failure) when (failure is IOException or SocketException or InvalidOperationException)
        {
            // One side has closed its connection.
        }
        finally
        {
            _clients.TryRemove(client, out _);
            client.Dispose();
        }
    }
}
