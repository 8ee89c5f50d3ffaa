using System.Net.Sockets;
using ClusterActors.Transport.Listening;
using Xunit;

namespace ClusterActors.Transport.Tests.Listening;

public sealed class SocketOptionsSpecs
{
    [Fact]
    public void A_socket_that_lacks_the_options_for_keep_alive_times_is_still_used()
    {
        Requires.Linux("a UDP socket that refuses them with the same error as an old Windows");
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        var refusal = Assert.Throws<SocketException>(() => socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 60));
        Assert.Equal(SocketError.ProtocolOption, refusal.SocketErrorCode);

        Assert.Null(Record.Exception(() => SocketOptions.SetKeepAliveTimes(socket, TimeSpan.FromMinutes(1))));
    }
}
