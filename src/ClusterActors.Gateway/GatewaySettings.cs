using System.Buffers;
using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using ClusterActors.Core.Certificates;
using ClusterActors.Core.Configuration;
using ClusterActors.Gateway.Links;
using ClusterActors.Protocol.Handshake;
using ClusterActors.Transport.Listening;
using ClusterActors.Transport.Tls;

namespace ClusterActors.Gateway;

/// <summary>Settings of the gateway and its connections. The defaults are in <c>reference.hocon</c>.</summary>
internal sealed record GatewaySettings
{
    internal const int DefaultMaxMessageBytes = 1028 * 1024;

    /// <summary>
    /// How many links this node may dial for its stores: one per replica, and one to each worker that is the primary of a
    /// partition. More indicate a leak.
    /// </summary>
    internal int MaxStoreLinks { get; init; } = 4096;

    /// <summary>Node id of this server.</summary>
    public required string Node { get; init; }

    /// <summary>Address advertised to other servers and clients. <c>host</c>.</summary>
    public required string Host { get; init; }

    /// <summary>Address advertised for the cluster port; null means <see cref="Host"/>. <c>clustersHost</c>.</summary>
    public string? ClusterHost { get; init; }

    /// <summary>Address the cluster port listens on; <see langword="null"/> for a standalone server.</summary>
    public IPEndPoint? ClusterEndpoint { get; init; }

    /// <summary>Addresses of the client ports of a manager-only server (PROTOCOL.md section 7).</summary>
    public IReadOnlyList<IPEndPoint> PortalEndpoints { get; init; } = [];

    /// <summary>Cluster addresses of the managers. They receive reports and elect the leader. <c>clustersServer</c>.</summary>
    public IReadOnlyList<HostAndPort> Managers { get; init; } = [];

    /// <summary>Workers that vote too. <c>clustersWitness</c>.</summary>
    public IReadOnlyList<HostAndPort> Witnesses { get; init; } = [];

    /// <summary>Whether this server runs a handler and reports to its managers.</summary>
    public bool IsWorker { get; init; }

    /// <summary>Whether this server starts as a manager. If it is also a worker, it reports to itself too.</summary>
    public bool IsManager { get; init; }

    /// <summary>Where a non-manager redirects requests for a manager: the first entry of <c>clustersServer</c>.</summary>
    public HostAndPort? OtherManager { get; init; }

    /// <summary>Options of listening sockets.</summary>
    public ListenSettings Listen { get; init; } = new();

    /// <summary>Timeout of the handshake, from the start of the connection. <c>connection.handshakeTimeout</c>.</summary>
    public TimeSpan HandshakeTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Largest handshake in bytes. <c>connection.maxHandshakeBytes</c>.</summary>
    public int MaxHandshakeBytes { get; init; } = 1024;

    /// <summary>Largest HTTP request head in bytes. <c>connection.maxHttpHeadBytes</c>.</summary>
    public int MaxHttpHeadBytes { get; init; } = WebSocketUpgrade.DefaultMaxBytes;

    /// <summary>Largest message in bytes. <c>connection.maxMessageBytes</c>.</summary>
    public int MaxMessageBytes { get; init; } = DefaultMaxMessageBytes;

    /// <summary>Whether WebSocket clients may negotiate compression. <c>connection.compression</c>.</summary>
    public bool Compresses { get; init; }

    /// <summary>
    /// Idle time before a ping, capped at half of <see cref="IdleTimeout"/>. <c>connection.pingAfter</c>.
    /// <see langword="null"/> means that cap, which always applies to raw clients.
    /// </summary>
    public TimeSpan? PingAfter { get; init; } = TimeSpan.FromSeconds(25);

    /// <summary>Idle time before a close; <see langword="null"/> also disables pings. <c>connection.idleTimeout</c>.</summary>
    public TimeSpan? IdleTimeout { get; init; } = TimeSpan.FromSeconds(120);

    /// <summary>Idle time after which a dialed manager or a replication peer is considered dead. <c>links.timeout</c>.</summary>
    public TimeSpan LinkTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Timeout of the local manager for an operator's command; longer than the worker's. <c>manager.commandTimeout</c>.
    /// </summary>
    public TimeSpan CommandAnswerLimit { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>First pause before a manager is dialed again. <c>links.redialMin</c>.</summary>
    public TimeSpan RedialMin { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>Longest pause before a manager is dialed again. <c>links.redialMax</c>.</summary>
    public TimeSpan RedialMax { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Whether allocation requests without <c>seq</c> get CshBBrain replies. <c>compat.allocationReply</c>.</summary>
    public bool CshBBrainAllocationReplies { get; init; }

    /// <summary>The page served for plain HTTP requests; null refuses them. <c>worker.page</c>.</summary>
    internal WorkerPage? Page { get; init; }

    /// <summary>The web origins that may use the client ports; null allows all, for ports that are not on loopback.</summary>
    internal OriginPolicy? Origins => CurrentOrigins();

    /// <summary>Returns <see cref="Origins"/>, which a reload can change.</summary>
    internal Func<OriginPolicy?> CurrentOrigins { get; init; } = () => null;

    /// <summary>The proxies that may report a client's address; null if there are none. <c>security.trustedProxies</c>.</summary>
    internal TrustedProxies? Proxies { get; init; }

    /// <summary>How peers are authenticated and authorized. <c>security</c> and <c>compat.peers</c>.</summary>
    internal AccessPolicy Access { get; init; } = AccessPolicy.Open;

    /// <summary>TLS of the client ports; null if it is off. <c>tls</c>.</summary>
    internal ClientPortTls? ClientPortTls { get; init; }

    /// <summary>TLS of the cluster port, for peers that start with it; null if it is off.</summary>
    internal TlsRole.Listener? ClusterTls { get; init; }

    /// <summary>Creates the handshake that identifies this server to another worker.</summary>
    internal HandshakeRequest ToPeer()
    {
        var host = ClusterEndpoint is { } own ? new HostAndPort(Host, own.Port).ToString() : Host;
        return WithChallenge(new HandshakeRequest(host, HandshakeKey.Create(), HandshakeRequest.Clusters));
    }

    /// <summary>Creates a handshake that only the node with this id accepts. Without an id, any node does.</summary>
    internal HandshakeRequest ToPeer(string? node)
    {
        var (request, bytes) = (ToPeer() with { ToNode = node }, new ArrayBufferWriter<byte>());
        HandshakeWriter.WriteRequest(bytes, request);

        // A fleet whose limit has no room for the id would refuse all of its links.
        return bytes.WrittenCount <= MaxHandshakeBytes ? request : request with { ToNode = null };
    }

    /// <summary>Adds the authentication challenge to a handshake if a secret is configured.</summary>
    internal HandshakeRequest WithChallenge(HandshakeRequest request) => Access.KeyOf(Node)?.Ask(request) ?? request;
}

/// <summary>The addresses of this server's cluster port, by which it recognizes itself.</summary>
/// <param name="Advertised">The advertised address. It may be a router's, or one on which the cluster port is not open.</param>
/// <param name="Loopback">The loopback address, which identifies the server's link to itself.</param>
internal readonly record struct SelfAddress(HostAndPort Advertised, HostAndPort Loopback)
{
    /// <summary>Reads the addresses from settings that contain the port that was actually bound.</summary>
    public static SelfAddress Of(GatewaySettings settings)
    {
        var endpoint = settings.ClusterEndpoint!;
        var loopback = endpoint.Address.AddressFamily == AddressFamily.InterNetworkV6 && !endpoint.Address.Equals(IPAddress.IPv6Any)
            ? IPAddress.IPv6Loopback
            : IPAddress.Loopback;
        return new SelfAddress(new HostAndPort(settings.ClusterHost ?? settings.Host, endpoint.Port), new HostAndPort(loopback.ToString(), endpoint.Port));
    }

    /// <summary>Whether an address leads to this server.</summary>
    public bool Is(HostAndPort manager) => manager == Advertised || (manager.Port == Loopback.Port && IsLoopback(manager.Host));

    private static bool IsLoopback(string host) =>
        IPAddress.TryParse(host, out var address) ? IPAddress.IsLoopback(address) : host.Equals("localhost", StringComparison.OrdinalIgnoreCase);
}

/// <summary>
/// The names of servers in leader election. A voter has its configured address, which is the same on every server.
/// Any other server has its advertised address.
/// </summary>
/// <param name="Own">This node's name.</param>
/// <param name="Voters">The names of the voters.</param>
/// <param name="Rank">This node's index among the voting managers; null if it is not one.</param>
internal sealed record VoterNames(string Own, ImmutableArray<string> Voters, int? Rank)
{
    /// <summary>Derives the names. <paramref name="self"/> must have the port that was actually bound.</summary>
    public static VoterNames Of(GatewaySettings settings, SelfAddress self)
    {
        HostAndPort[] managers = settings.Managers.Count == 0 && settings.IsManager ? [self.Advertised] : [.. settings.Managers];
        var voters = managers.Concat(settings.Witnesses).ToArray();
        var own = Array.FindIndex(voters, self.Is);
        return new VoterNames(
            (own < 0 ? self.Advertised : voters[own]).ToString(),
            [.. voters.Select(voter => voter.ToString())],
            settings.IsManager && own >= 0 && own < managers.Length ? own : null);
    }
}
