using System.Net;
using System.Net.Sockets;
using ClusterActors.TestSupport;

namespace ClusterActors.Client.Tests;

/// <summary>A manager name with several addresses.</summary>
public class ManagerAddressSpecs
{
    [SkippableTheory]
    [InlineData(true)] // drops connection requests
    [InlineData(false)] // accepts them and never answers, like a frozen process
    public async Task The_second_address_is_tried_when_the_first_is_silent(bool dropsRequests)
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "needs a second loopback address");
        await using var manager = ScriptedServer.Start(async connection => await connection.AcceptAsync());
        var silent = new IPEndPoint(IPAddress.Parse("127.0.0.2"), manager.Address.Port);
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(silent);
        listener.Listen(dropsRequests ? 0 : 8);
        using var occupant = await TcpPeer.ConnectAsync(silent);
        var dialer = new LinkDialer(new ClientSettings { HandshakeTimeout = Eventually.Limit }, 1024, TimeProvider.System)
        {
            Resolve = (_, _) => Task.FromResult<IPAddress[]>([silent.Address, IPAddress.Loopback]),
        };

        var connection = await dialer.DialAsync(new ServerAddress("managers", silent.Port), Eventually.Limit, CancellationToken.None);

        connection.Abort();
        await manager.PlayedAsync();
        Assert.False(connection.IsCshBBrain);
    }
}
