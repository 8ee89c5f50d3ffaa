using System.Net;
using System.Net.Sockets;

namespace ClusterActors.Rooms.Tests;

/// <summary>Relays connections to a loopback port, and can make the open ones silent, as a failover to another machine does.</summary>
internal sealed class BlackHole : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly TaskCompletionSource _disposed = new();
    private int _generation;

    public BlackHole(int target)
    {
        Target = target;
        _listener.Start();
        _ = AcceptAsync();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>The port to which new connections lead.</summary>
    public int Target { get; set; }

    /// <summary>Whether it discards everything, also on new connections.</summary>
    public bool IsSilent { get; set; }

    /// <summary>Changes what the client sends.</summary>
    public Func<byte[], byte[]> OnRequest { get; set; } = bytes => bytes;

    /// <summary>Changes what the server sends.</summary>
    public Func<byte[], byte[]> OnReply { get; set; } = bytes => bytes;

    /// <summary>Discards everything on the connections that are open now. Later ones work.</summary>
    public void Swallow() => Interlocked.Increment(ref _generation);

    public void Dispose()
    {
        _listener.Dispose();
        _disposed.TrySetResult();
    }

    private async Task AcceptAsync()
    {
        while (true)
            _ = RelayAsync(await _listener.AcceptTcpClientAsync(), Target);
    }

    private async Task RelayAsync(TcpClient accepted, int target)
    {
        var generation = Volatile.Read(ref _generation);
        using var client = accepted;
        using var server = new TcpClient();
        await server.ConnectAsync(IPAddress.Loopback, target);
        await Task.WhenAny(
            CopyAsync(client.GetStream(), server.GetStream(), bytes => OnRequest(bytes)),
            CopyAsync(server.GetStream(), client.GetStream(), bytes => OnReply(bytes)));

        // The server does not learn that the client of a silent connection has given up.
        if (generation != Volatile.Read(ref _generation))
            await _disposed.Task;

        async Task CopyAsync(Stream from, Stream to, Func<byte[], byte[]> change)
        {
            var buffer = new byte[8192];
            while (await from.ReadAsync(buffer) is > 0 and var count)
            {
                if (generation == Volatile.Read(ref _generation) && !IsSilent)
                    await to.WriteAsync(change(buffer[..count]));
            }
        }
    }
}
