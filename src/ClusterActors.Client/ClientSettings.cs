using System.Net.Security;
using ClusterActors.Protocol.Access;
using ClusterActors.Protocol.Frames;

namespace ClusterActors.Client;

/// <summary>Timeouts, limits and credentials of a client.</summary>
public sealed record ClientSettings
{
    /// <summary>
    /// The total time for one server to accept a connection, complete TLS and the handshake, and reply. Default: 5 s.
    /// </summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The timeout for a command. Default: 15 s. A manager allows 5 s in its queue and 5 s at the worker
    /// (<c>manager.commandTimeout</c>), and its timeout error is more precise than the client's.
    /// </summary>
    public TimeSpan CommandTimeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// How long an allocation or a command is retried while the leader is unknown or unreachable. A view needs no leader.
    /// Default: 15 s. That is three leases of 5 s, which covers a failover and still reports a lost majority soon.
    /// </summary>
    public TimeSpan AuthorityWait { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// How long to wait for a server before also dialing the next manager, and the same server with the CshBBrain handshake.
    /// A CshBBrain server ignores the normal one (PROTOCOL.md section 5). The first reply wins, and each attempt has the full
    /// <see cref="Timeout"/>. Default: 1.5 s.
    /// </summary>
    public TimeSpan HandshakeTimeout { get; init; } = TimeSpan.FromSeconds(1.5);

    /// <summary>
    /// The key with which the client and managers authenticate each other. Without one, the client has anonymous access, which
    /// allows allocation (PROTOCOL.md section 6). Workers do not ask clients for this key.
    /// </summary>
    public AccessKey? Key { get; init; }

    /// <summary>
    /// Returns the access token for workers that require one (<c>tokens.keys</c>). Called before each connection.
    /// </summary>
    /// <remarks>
    /// It runs in the synchronization context in which you connect, listen or open the store. While that thread is blocked, the client cannot connect.
    /// </remarks>
    public Func<CancellationToken, ValueTask<string>>? Token { get; init; }

    /// <summary>
    /// Configures TLS for a worker with a <c>wss://</c> address, for example to trust a private CA or to present a client
    /// certificate. By default, this machine must trust the worker's certificate for the host in that address.
    /// </summary>
    /// <remarks>It runs in the same context as <see cref="Token"/>.</remarks>
    public Action<SslClientAuthenticationOptions>? ConfigureTls { get; init; }

    /// <summary>How long the peer may take to confirm a close before the connection is dropped. Default: 500 ms.</summary>
    public TimeSpan CloseTimeout { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>The maximum size of a manager's reply in bytes. Default: 64 MiB. A view takes about 0.5 KiB per server.</summary>
    public int MaxReplyBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>
    /// The maximum size of a worker's message in bytes (PROTOCOL.md section 2). Default: a 1 MiB value plus 4 KiB.
    /// </summary>
    public int MaxMessageBytes { get; init; } = FrameRules.DefaultMaxMessageBytes + 4096;

    /// <summary>
    /// How many <c>not-authority</c> redirects a request follows before it tries the next manager. Default: 2, because the
    /// leader may change meanwhile.
    /// </summary>
    public int MaxRedirects { get; init; } = 2;
}
