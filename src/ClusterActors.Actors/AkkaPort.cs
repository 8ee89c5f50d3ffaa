using System.Net;
using System.Net.Sockets;

namespace ClusterActors.Actors;

/// <summary>
/// Holds the port of Akka.Remote for it until it begins, and says why that cannot be: Akka has no better word for a port that is in use than a hundred
/// lines of nested exceptions.
/// </summary>
internal sealed class AkkaPort : IDisposable
{
    private readonly Socket _socket;

    private AkkaPort(Socket socket) => _socket = socket;

    /// <summary>The port.</summary>
    public int Port { get; private init; }

    /// <summary>Opens the port, so that no other program takes it.</summary>
    /// <param name="endpoint">Where; port 0 stands for any free one.</param>
    /// <exception cref="StartupException">It cannot be opened.</exception>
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

    /// <summary>Why an actor system with Akka.Remote could not be created, in one line: the port may have been taken since it was looked at.</summary>
    /// <param name="failure">What creating the system threw.</param>
    /// <param name="endpoint">Where it was to listen.</param>
    public static string Explain(Exception failure, IPEndPoint endpoint) =>
        SocketErrorIn(failure) is { } socket ? Explain(endpoint, socket) : failure.GetBaseException().Message;

    /// <summary>Leaves the port to Akka.Remote.</summary>
    public void Dispose() => _socket.Dispose();

    private static string Explain(IPEndPoint endpoint, SocketException failure) =>
        $"cannot listen on {endpoint} (akkaPort): " + failure.SocketErrorCode switch
        {
            SocketError.AddressAlreadyInUse => "the port is in use by another program; choose another port or end that program",
            SocketError.AccessDenied => "the system does not allow this user to open it; ports below 1024 often need rights",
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
