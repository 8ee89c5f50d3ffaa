using System.Net;
using System.Net.Sockets;
using ClusterActors.TestSupport;
using ClusterActors.Transport.Connections;
using Xunit;

namespace ClusterActors.Transport.Tests.Connections;

public sealed class TcpProbeSpecs : IDisposable
{
    private static readonly TimeSpan Long = TimeSpan.FromHours(1);

    private readonly Socket _near = new(SocketType.Stream, ProtocolType.Tcp);
    private readonly Socket _far;

    public TcpProbeSpecs()
    {
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = 4096 };
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        _near.Connect(listener.LocalEndPoint!);
        _far = listener.Accept();
    }

    public void Dispose()
    {
        _near.Dispose();
        _far.Dispose();
    }

    [Fact]
    public void Ending_a_probe_restores_the_keepalive_settings()
    {
        _near.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 60);
        _near.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 10);
        _near.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 3);
        var probe = new TcpProbe(_near);

        probe.Begin();
        probe.Begin();
        Assert.Equal((1, 1), (Option(SocketOptionName.TcpKeepAliveTime), Option(SocketOptionName.TcpKeepAliveInterval)));

        probe.End();
        Assert.Equal(
            (60, 10, 3),
            (Option(SocketOptionName.TcpKeepAliveTime), Option(SocketOptionName.TcpKeepAliveInterval), Option(SocketOptionName.TcpKeepAliveRetryCount)));
    }

    [Fact]
    public async Task IsReceiving_is_true_until_the_peer_has_acknowledged_all_output()
    {
        var probe = new TcpProbe(_near);
        Assert.False(probe.IsReceiving(Long));

        // More than its buffer takes, so that the rest waits on this side.
        var sent = new byte[256 * 1024];
        var sending = _near.SendAsync(sent);
        if (OperatingSystem.IsLinux())
            await Eventually.HoldsAsync(() => probe.IsReceiving(Long), "output that waits for the far end");

        for (var received = 0; received < sent.Length;)
            received += await _far.ReceiveAsync(new byte[64 * 1024]);
        await sending;
        await Eventually.HoldsAsync(() => !probe.IsReceiving(Long), "everything is acknowledged");
        Assert.False(probe.IsSilentFor(Long));
    }

    private int Option(SocketOptionName name) => (int)_near.GetSocketOption(SocketOptionLevel.Tcp, name)!;
}
