using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace ClusterActors.Transport.Connections;

/// <summary>
/// Probes the peer's host with TCP keep-alive, which the peer's application does not see, and checks its acknowledgements.
/// This needs Linux (<c>TCP_INFO</c>, tcp(7)). On other systems, no peer is considered lost.
/// </summary>
internal sealed class TcpProbe
{
    private const int TcpLevel = 6;
    private const int TcpInfo = 11;

    // Offsets in struct tcp_info (linux/tcp.h): packets in flight, ms since the last acknowledgement, unsent bytes.
    private const int Unacknowledged = 24;
    private const int SinceAcknowledgement = 56;
    private const int NotSent = 144;
    private const int InfoBytes = NotSent + sizeof(int);

    // Probe once a second, with enough retries that the kernel does not close the connection itself.
    private static readonly (SocketOptionName Name, int Value)[] ProbeOptions =
        [(SocketOptionName.TcpKeepAliveRetryCount, 100), (SocketOptionName.TcpKeepAliveInterval, 1), (SocketOptionName.TcpKeepAliveTime, 1)];

    private readonly Socket _socket;
    private (SocketOptionName Name, int Value)[]? _before;

    internal TcpProbe(Socket socket) => _socket = socket;

    /// <summary>Probes every second until <see cref="End"/>.</summary>
    public void Begin()
    {
        if (_before is not null || !OperatingSystem.IsLinux())
            return;
        _before = [.. ProbeOptions.Select(option => (option.Name, (int)_socket.GetSocketOption(SocketOptionLevel.Tcp, option.Name)!))];
        Set(ProbeOptions);
    }

    /// <summary>Restores the previous keep-alive settings.</summary>
    public void End()
    {
        if (_before is not null)
            Set(_before);
        _before = null;
    }

    /// <summary>Returns whether nothing has been acknowledged for the given time.</summary>
    public bool IsSilentFor(TimeSpan time) => TryRead(out _, out var silence) && silence > time;

    /// <summary>Returns whether the peer is still receiving earlier output, so that it cannot have seen the last write.</summary>
    /// <param name="time">Time within which it must have acknowledged something.</param>
    public bool IsReceiving(TimeSpan time) => TryRead(out var waits, out var silence) && waits && silence <= time;

    private bool TryRead(out bool waits, out TimeSpan silence)
    {
        waits = false;
        silence = default;
        Span<byte> info = stackalloc byte[InfoBytes];
        if (!OperatingSystem.IsLinux() || _socket.GetRawSocketOption(TcpLevel, TcpInfo, info) < InfoBytes)
            return false;
        waits = MemoryMarshal.Read<int>(info[Unacknowledged..]) > 0 || MemoryMarshal.Read<int>(info[NotSent..]) > 0;
        silence = TimeSpan.FromMilliseconds(MemoryMarshal.Read<uint>(info[SinceAcknowledgement..]));
        return true;
    }

    private void Set((SocketOptionName Name, int Value)[] options)
    {
        foreach (var (name, value) in options)
            _socket.SetSocketOption(SocketOptionLevel.Tcp, name, value);
    }
}
