using System.Net.Sockets;
using ClusterActors.Core.Configuration;
using ClusterActors.Transport.Dialing;

namespace ClusterActors.Gateway;

/// <summary>Checks whether the network leads to other nodes, without opening a link.</summary>
internal static class HostProbe
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Returns whether any of the hosts accepts or refuses a connection. A refusal shows that only its node is down.</summary>
    public static async Task<bool> IsAnyReachableAsync(IEnumerable<HostAndPort> addresses) =>
        (await Task.WhenAll(addresses.Select(IsReachableAsync)).ConfigureAwait(false)).Contains(true);

    private static async Task<bool> IsReachableAsync(HostAndPort address)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            var found = await NameLookup.Default.ResolveAsync(address.Host, Timeout, TimeProvider.System, CancellationToken.None).ConfigureAwait(false);
            using var limit = new CancellationTokenSource(Timeout);
            await socket.ConnectAsync(found, address.Port, limit.Token).ConfigureAwait(false);
            return true;
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException)
        {
            return failure is SocketException { SocketErrorCode: SocketError.ConnectionRefused };
        }
    }
}
