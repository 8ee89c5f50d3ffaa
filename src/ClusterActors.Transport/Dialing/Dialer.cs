using System.Net;
using System.Net.Sockets;
using ClusterActors.Transport.Listening;

namespace ClusterActors.Transport.Dialing;

/// <summary>Opens TCP connections to other servers.</summary>
/// <remarks>
/// It does without the asynchronous calls of .NET's sockets. After one of those the runtime watches the socket for as long as it is open, and wakes two threads of
/// its own for every message, although a loop reads it.
/// </remarks>
public sealed class Dialer(ListenSettings settings, TimeProvider time)
{
    private const int LongestPauseMilliseconds = 32;

    /// <summary>Connects to a host and port; tries every address the name stands for, IPv6 and IPv4.</summary>
    /// <param name="host">Name or address.</param>
    /// <param name="port">Port.</param>
    /// <param name="timeout">How long it may take.</param>
    /// <param name="cancellation">Ends the attempt early.</param>
    /// <exception cref="SocketException">Nobody listens there, or the name is unknown.</exception>
    /// <exception cref="OperationCanceledException">The time is over, or the attempt was ended.</exception>
    public async Task<Socket> ConnectAsync(string host, int port, TimeSpan timeout, CancellationToken cancellation = default)
    {
        using var limit = new CancellationTokenSource(timeout, time);
        using var end = cancellation.UnsafeRegister(static source => ((CancellationTokenSource)source!).Cancel(), limit);
        var addresses = IPAddress.TryParse(host, out var only) ? [only] : await Dns.GetHostAddressesAsync(host, limit.Token).ConfigureAwait(false);
        var error = SocketError.HostNotFound;
        foreach (var address in addresses)
        {
            try
            {
                return await ConnectAsync(new IPEndPoint(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address, port), limit.Token).ConfigureAwait(false);
            }
            catch (SocketException failure)
            {
                error = failure.SocketErrorCode;
            }
        }

        throw new SocketException((int)error);
    }

    private static void Begin(Socket socket, IPEndPoint endpoint)
    {
        try
        {
            socket.Connect(endpoint);
        }
        catch (SocketException failure) when (failure.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress)
        {
            // The system goes on with it.
        }
    }

    private async Task<Socket> ConnectAsync(IPEndPoint endpoint, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { Blocking = false };
        try
        {
            Begin(socket, endpoint);

            // By the clock of the system: the network does not wait for one that a test moves.
            for (var pause = 1; !socket.Poll(0, SelectMode.SelectWrite) && !socket.Poll(0, SelectMode.SelectError); pause = Math.Min(pause * 2, LongestPauseMilliseconds))
                await Task.Delay(pause, cancellation).ConfigureAwait(false);
            if (socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error) is int error and not 0)
                throw new SocketException(error);

            // Asking is also how .NET learns that the socket is connected.
            if (!socket.Connected)
                throw new SocketException((int)SocketError.ConnectionReset);
            SocketOptions.Apply(socket, settings.KeepAlive);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
