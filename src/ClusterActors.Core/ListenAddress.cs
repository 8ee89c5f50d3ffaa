using System.Net;
using System.Net.Sockets;

namespace ClusterActors.Core;

/// <summary>Chooses the address on which a port listens.</summary>
internal static class ListenAddress
{
    /// <summary>Combines an address and a port. On a machine without IPv6, "any address" means any IPv4 address.</summary>
    public static IPEndPoint Endpoint(IPAddress address, int port) =>
        new(address.Equals(IPAddress.IPv6Any) && !Socket.OSSupportsIPv6 ? IPAddress.Any : address, port);
}
