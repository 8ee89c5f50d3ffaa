using System.Net;
using System.Net.Sockets;
using ClusterActors.Transport.Listening;

namespace ClusterActors.Transport.Dialing;

/// <summary>Opens TCP connections to other servers.</summary>
/// <remarks>
/// It avoids the asynchronous socket calls of .NET. After one of them, the runtime watches the socket until it closes
/// and wakes two of its own threads for every message, although an event loop reads it.
/// </remarks>
internal sealed class Dialer(ListenSettings settings, TimeProvider time)
{
    private const int MaxPauseMilliseconds = 32;

    internal NameLookup Names { get; init; } = NameLookup.Default;

    /// <summary>Index of the address to try first, modulo the number of addresses.</summary>
    internal int FirstAddress { get; init; }

    /// <summary>
    /// Connects to a host with a timeout that begins after the lookup of its name. If the name has several addresses, the next one is tried
    /// when one fails or stays silent for 250 ms.
    /// </summary>
    /// <exception cref="SocketException">The connection failed, or the name cannot be resolved.</exception>
    /// <exception cref="OperationCanceledException">The attempt timed out or was cancelled.</exception>
    internal async Task<Socket> ConnectAfterLookupAsync(string host, int port, TimeSpan timeout, CancellationToken cancellation = default)
    {
        var addresses = await Names.ResolveAsync(host, timeout, time, cancellation).ConfigureAwait(false);
        using var limit = new CancellationTokenSource(timeout, time);
        using var end = cancellation.UnsafeRegister(static source => ((CancellationTokenSource)source!).Cancel(), limit);
        return await ConnectAsync(addresses, port, limit.Token).ConfigureAwait(false);
    }

    /// <summary>Connects to whichever address of a host answers first.</summary>
    internal Task<Socket> ConnectAsync(IPAddress[] addresses, int port, CancellationToken cancellation)
    {
        var first = FirstAddress % Math.Max(1, addresses.Length);
        return AddressRace.RunAsync(
            [.. addresses[first..], .. addresses[..first]],
            AddressRace.AttemptDelay,
            (address, stop) => ConnectAsync(new IPEndPoint(address, port), stop),
            socket => socket.Dispose(),
            cancellation);
    }

    private static void Begin(Socket socket, IPEndPoint endpoint)
    {
        try
        {
            socket.Connect(endpoint);
        }
        catch (SocketException failure) when (failure.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress)
        {
            // The connect continues in the background.
        }
    }

    private async Task<Socket> ConnectAsync(IPEndPoint endpoint, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { Blocking = false };
        try
        {
            Begin(socket, endpoint);

            // Use the system clock, because the network does not follow a test's fake clock.
            for (var pause = 1; !socket.Poll(0, SelectMode.SelectWrite) && !socket.Poll(0, SelectMode.SelectError); pause = Math.Min(
                pause * 2, MaxPauseMilliseconds))
                await Task.Delay(pause, cancellation).ConfigureAwait(false);
            if (socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error) is int error and not 0)
                throw new SocketException(error);

            // Reading this property also makes .NET notice that the socket is connected.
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
