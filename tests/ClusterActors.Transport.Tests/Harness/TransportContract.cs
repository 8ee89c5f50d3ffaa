using System.Net;
using System.Security.Cryptography;
using Akka.Actor;
using ClusterActors.TestSupport;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Listening;
using ClusterActors.Transport.Polling;
using Xunit;

namespace ClusterActors.Transport.Tests.Harness;

/// <summary>Stands for the internal <see cref="PollEngine"/>, because test classes must be public.</summary>
public enum TestEngine
{
    Auto,
    Epoll,
    Sockets,
}

/// <summary>
/// What every engine has to fulfil. A class of specs derives from this, and holds one nested class for each engine by which it
/// is run.
/// </summary>
public abstract class TransportContract(TestEngine engine) : IAsyncLifetime
{
    private readonly List<TcpPeer> _peers = [];

    private protected PollEngine Engine { get; } = Enum.Parse<PollEngine>(engine.ToString());

    protected virtual int Loops => 1;

    protected virtual bool Reserves => false;

    private protected virtual ConnectionSettings Settings { get; } = new();

    protected TransportHost Host { get; private set; } = null!;

    protected Journal Journal { get; } = new();

    public async Task InitializeAsync() => Host = await TransportHost.StartAsync(Engine, Loops, Settings, Reserves);

    public async Task DisposeAsync()
    {
        foreach (var peer in _peers)
            peer.Dispose();
        await Host.DisposeAsync();
    }

    /// <summary>Returns the same bytes for the same seed. For megabytes, a cipher is much faster than a seeded <see cref="System.Random"/>.</summary>
    protected static byte[] Random(int length, int seed = 1)
    {
        var bytes = new byte[length];
        using var cipher = new AesGcm(SHA256.HashData(BitConverter.GetBytes(seed)), tagSizeInBytes: 16);
        cipher.Encrypt(nonce: new byte[12], bytes, bytes, tag: new byte[16]);
        return bytes;
    }

    private protected AcceptLoop ListenEcho() => Host.Listen(Echo);

    private protected Props Echo(Connection connection) => Props.Create(() => new EchoConnection(connection, Journal));

    private protected async Task<TcpPeer> ConnectAsync(AcceptLoop port, int receiveBuffer = 0) =>
        await ConnectAsync(port.Endpoint, receiveBuffer);

    protected async Task<TcpPeer> ConnectAsync(IPEndPoint endpoint, int receiveBuffer = 0)
    {
        var peer = await TcpPeer.ConnectAsync(endpoint, receiveBuffer);
        _peers.Add(peer);
        return peer;
    }

    /// <summary>Opens a port, connects, and returns both ends.</summary>
    private protected async Task<(TcpPeer Peer, ConnectionNews.Opened Server)> PairAsync(Func<Connection, Props> create, int receiveBuffer = 0)
    {
        var peer = await ConnectAsync(Host.Listen(create), receiveBuffer);
        return (peer, await Journal.NextAsync<ConnectionNews.Opened>());
    }
}
