using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace ClusterActors.PackageTests.Tracker;

/// <summary>Passes each TCP connection to the next port of loopback that accepts it. It can make the network slow.</summary>
internal sealed class Balancer : IDisposable
{
    private const int SlowBytesPerSecond = 250_000;
    private static readonly TimeSpan SlowLatency = TimeSpan.FromMilliseconds(100);

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly IReadOnlyList<int> _targets;
    private volatile bool _isSlow;
    private int _connections;

    public Balancer(IReadOnlyList<int> targets)
    {
        _targets = targets;
        _listener.Start();
        _ = AcceptAsync();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>Whether each direction of each connection has a delay of 100 ms, and carries 2 Mbit/s.</summary>
    public bool IsSlow
    {
        get => _isSlow;
        set => _isSlow = value;
    }

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
                _ = PassAsync(await _listener.AcceptSocketAsync());
        }
        catch (Exception failure) when (failure is SocketException or InvalidOperationException)
        {
            // The listener is disposed.
        }
    }

    private async Task PassAsync(Socket accepted)
    {
        using var client = accepted;
        client.NoDelay = true;
        var first = Interlocked.Increment(ref _connections);
        for (var attempt = 0; attempt < _targets.Count; attempt++)
        {
            using var server = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            try
            {
                await server.ConnectAsync(IPAddress.Loopback, _targets[(first + attempt) % _targets.Count]);
            }
            catch (SocketException)
            {
                continue;
            }

            // When one direction ends, both sockets close and the bytes in flight are lost.
            using var closed = new CancellationTokenSource();
            var (up, down) = (Channel.CreateBounded<Packet>(64), Channel.CreateBounded<Packet>(64));
            await Task.WhenAny(
                ReadAsync(client, up, closed.Token), WriteAsync(up, server, closed.Token),
                ReadAsync(server, down, closed.Token), WriteAsync(down, client, closed.Token));
            await closed.CancelAsync();
            return;
        }
    }

    private async Task ReadAsync(Socket from, ChannelWriter<Packet> packets, CancellationToken closed)
    {
        var buffer = new byte[16_384];
        while (await from.ReceiveAsync(buffer, closed) is > 0 and var count)
            await packets.WriteAsync(new(buffer[..count], IsSlow ? Task.Delay(SlowLatency, closed) : Task.CompletedTask), closed);
    }

    private async Task WriteAsync(ChannelReader<Packet> packets, Socket to, CancellationToken closed)
    {
        await foreach (var (bytes, arrival) in packets.ReadAllAsync(closed))
        {
            await arrival;
            if (IsSlow)
                await Task.Delay(TimeSpan.FromSeconds((double)bytes.Length / SlowBytesPerSecond), closed);
            await to.SendAsync(bytes, closed);
        }
    }

    private sealed record Packet(byte[] Bytes, Task Arrival);
}
