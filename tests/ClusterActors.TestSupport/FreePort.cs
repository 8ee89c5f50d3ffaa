using System.Net;
using System.Net.Sockets;

namespace ClusterActors.TestSupport;

/// <summary>Ports for programs that must be told theirs. Where a test opens the port itself, port 0 is better.</summary>
/// <remarks>
/// A port is not in use before its node has started, or while that node is down. Several test hosts run at once, so each takes its ports
/// from blocks of its own. It claims a block by listening on the block's first port until it exits.
/// </remarks>
public static class FreePort
{
    // Below the ports of outgoing connections (Linux: 32768 and up). Blocks are claimed from the top, because "dev" picks its ports below 30,100.
    private const int First = 20_000;
    private const int End = 32_700;
    private const int BlockSize = 50;

    private static readonly Lock Gate = new();
    private static readonly List<Socket> Claims = [];
    private static readonly Queue<int> Unused = new();

    /// <summary>A port on which nobody listens now, and which no other call gets, in this process or in another that is running.</summary>
    public static int Next()
    {
        lock (Gate)
        {
            while (true)
            {
                if (!Unused.TryDequeue(out var port))
                    ClaimBlock();
                else if (CanListen(port))
                    return port;
            }
        }
    }

    private static void ClaimBlock()
    {
        for (var block = End - BlockSize; block >= First; block -= BlockSize)
        {
            if (TryListen(block) is not { } claim)
                continue;
            Claims.Add(claim);
            for (var port = block + 1; port < block + BlockSize; port++)
                Unused.Enqueue(port);
            return;
        }

        throw new InvalidOperationException($"no free port from {First} to {End}");
    }

    private static Socket? TryListen(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            socket.Listen();
            return socket;
        }
        catch (SocketException)
        {
            socket.Dispose();
            return null;
        }
    }

    private static bool CanListen(int port)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Any, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
