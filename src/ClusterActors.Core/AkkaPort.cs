using System.Net;
using System.Net.Sockets;
using ClusterActors.Actors;

namespace ClusterActors.Core;

/// <summary>
/// Reserves the port of Akka.Remote until it starts. This gives a short error for a port in use, where Akka reports a
/// hundred lines of nested exceptions.
/// </summary>
internal sealed class AkkaPort : IDisposable
{
    private readonly Socket _socket;

    private AkkaPort(Socket socket) => _socket = socket;

    public int Port { get; private init; }

    /// <summary>Binds the port, so that no other program can. Port 0 selects any free port.</summary>
    /// <exception cref="StartupException">The port cannot be opened.</exception>
    public static AkkaPort Hold(IPEndPoint endpoint)
    {
        var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (endpoint.Address.Equals(IPAddress.IPv6Any))
                socket.DualMode = true;
            socket.Bind(endpoint);
            socket.Listen();
            return new AkkaPort(socket) { Port = ((IPEndPoint)socket.LocalEndPoint!).Port };
        }
        catch (SocketException failure)
        {
            socket.Dispose();
            throw new StartupException(Explain(endpoint, failure));
        }
    }

    /// <summary>
    /// Describes in one line why Akka.Remote could not open the port, or returns null if it failed for another reason. Another
    /// program may have bound the port since its release.
    /// </summary>
    public static string? Explain(Exception failure, IPEndPoint endpoint) => SocketErrorIn(failure) is { } socket ? Explain(endpoint, socket) : null;

    /// <summary>Releases the port for Akka.Remote.</summary>
    public void Dispose() => _socket.Dispose();

    private static string Explain(IPEndPoint endpoint, SocketException failure) =>
        $"cannot listen on {endpoint} (akkaPort): " + failure.SocketErrorCode switch
        {
            SocketError.AddressAlreadyInUse => "the port is in use by another program; choose another port or end that program",
            SocketError.AccessDenied => "the system does not allow this user to open it; ports below 1024 often need privileges",
            _ => failure.Message,
        };

    private static SocketException? SocketErrorIn(Exception failure) => failure switch
    {
        SocketException socket => socket,
        AggregateException many => many.InnerExceptions.Select(SocketErrorIn).FirstOrDefault(socket => socket is not null),
        { InnerException: { } inner } => SocketErrorIn(inner),
        _ => null,
    };
}
