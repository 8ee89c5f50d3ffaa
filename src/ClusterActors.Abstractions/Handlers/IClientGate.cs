using System.Collections.Immutable;
using System.Net;
using System.Security.Claims;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Serialization;
using ClusterActors.Abstractions.Handlers;

namespace ClusterActors.Actors.Worker;

/// <summary>
/// Accepts or rejects clients before the handshake is answered. Implement it on your <see cref="IBusinessHandler"/> class
/// to have it called for every client.
/// </summary>
public interface IClientGate
{
    /// <summary>
    /// Accepts or rejects a client. Calls run concurrently on the thread pool, so a slow one delays no other client.
    /// </summary>
    /// <param name="request">The connection request.</param>
    /// <param name="cancellation">Cancelled when the handshake times out (<c>connection.handshakeTimeout</c>).</param>
    /// <remarks>
    /// If the call throws, the client is refused and the exception is logged. Each call starts with an empty execution
    /// context. An <see cref="AsyncLocal{T}"/> or culture that it sets reaches no other call. An exception gives status 500, and a timeout
    /// 503. What the admission leaves out comes from the token.
    /// </remarks>
    ValueTask<ClientAdmission> AdmitAsync(ClientRequest request, CancellationToken cancellation);
}

/// <summary>A request to connect to a client port.</summary>
public sealed record ClientRequest
{
    /// <summary>The client's address and port.</summary>
    public required IPEndPoint Remote { get; init; }

    /// <summary>The local port that the client connected to.</summary>
    public required int Port { get; init; }

    /// <summary>Whether the client uses WebSocket. Raw TCP clients have no path, headers or cookies.</summary>
    public bool IsWebSocket { get; init; }

    /// <summary>The URL path, such as <c>/rooms/7</c>.</summary>
    public string Path { get; init; } = "/";

    /// <summary>The decoded query parameters. If a name is repeated, the first value is used.</summary>
    public IReadOnlyDictionary<string, string> Query { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>The HTTP headers. Names are case-insensitive. Repeated headers are joined with commas.</summary>
    public IReadOnlyDictionary<string, string> Headers { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>The request's cookies.</summary>
    public IReadOnlyDictionary<string, string> Cookies { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>
    /// The origin of the web page, such as <c>https://chat.example.com</c>; <see langword="null"/> for other clients.
    /// </summary>
    public string? Origin { get; init; }

    /// <summary>The subprotocols that the client offers, in its order.</summary>
    public IReadOnlyList<string> Subprotocols { get; init; } = [];

    /// <summary>
    /// The client's token, or <see langword="null"/>. It comes from the <c>Authorization</c> header, the <c>access_token</c>
    /// query parameter, the cookie named by <c>tokens.cookie</c>, or the <c>Token</c> line of a raw handshake.
    /// </summary>
    public string? Token { get; init; }

    /// <summary>The validated client certificate, or <see langword="null"/> if the client presented none.</summary>
    public X509Certificate2? Certificate { get; init; }

    /// <summary>
    /// The identity from the validated token if <c>tokens.keys</c> is set; otherwise
    /// <see cref="ClientAdmission.Anonymous"/>.
    /// </summary>
    public ClientAdmission Proven { get; init; } = ClientAdmission.Anonymous;

    /// <summary>What the gate of hubs needs in addition; <see langword="null"/> for a raw client.</summary>
    internal HttpOpening? Http { get; init; }
}

/// <summary>The decision to accept or reject a client, with the client's identity.</summary>
public sealed record ClientAdmission
{
    private ClientAdmission()
    {
    }

    /// <summary>Accepts a client without an identity.</summary>
    public static ClientAdmission Anonymous { get; } = new();

    /// <summary>The user name, or <see langword="null"/> for an anonymous client.</summary>
    public string? User { get; init; }

    /// <summary>Further facts about the client. For a token these are its claims, with arrays and objects as JSON.</summary>
    /// <remarks>Booleans are <c>True</c> or <c>False</c>.</remarks>
    public IReadOnlyDictionary<string, string> Properties { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>
    /// The client's identity for <see cref="ClaimsPrincipal.IsInRole"/> and authorization policies. It holds the claims of
    /// the token, unless an <see cref="IClientGate"/> sets another principal. Without either, each read returns a new
    /// principal with the name <see cref="User"/>, or an unauthenticated one if the user is not known.
    /// </summary>
    /// <remarks>For a token, it has one claim per value, and its name and name identifier are <c>sub</c>.</remarks>
    [JsonIgnore]
    public ClaimsPrincipal Principal
    {
        get => LazyPrincipal?.Value ?? new ClaimsPrincipal(User is null
            ? new ClaimsIdentity()
            : new ClaimsIdentity([new Claim(ClaimTypes.Name, User), new Claim(ClaimTypes.NameIdentifier, User)], nameof(IClientGate)));
        init => LazyPrincipal = new Lazy<ClaimsPrincipal>(value ?? throw new ArgumentNullException(nameof(value)));
    }

    /// <summary>An object for the handler, such as a session that the gate has loaded. It becomes <see cref="IClient.State"/>.</summary>
    /// <remarks>The client can disconnect before the handler sees it, so store nothing that needs disposal.</remarks>
    [JsonIgnore]
    public object? State { get; init; }

    /// <summary>The subprotocol to use, from those the client offers. <see langword="null"/> selects the first.</summary>
    public string? Subprotocol { get; init; }

    /// <summary>The time at which the connection is closed, or <see langword="null"/> for no limit.</summary>
    /// <remarks>It cannot extend the life of a token.</remarks>
    public DateTimeOffset? Until { get; init; }

    /// <summary>The HTTP status of the rejection, or <see langword="null"/> if the client is accepted.</summary>
    public int? RefusedWith { get; private init; }

    /// <summary>The human-readable reason that a rejected client receives.</summary>
    public string Reason { get; private init; } = "";

    /// <summary>The key in the client's connection id, if the gate has chosen one. It must be unique on this worker.</summary>
    internal string? ConnectionKey { get; init; }

    /// <summary>
    /// Whether the handler reads the client's messages as one stream of bytes, and enforces its own size limit. The worker then
    /// splits long messages, and adds no heartbeats of its own.
    /// </summary>
    internal bool IsByteStream { get; init; }

    /// <summary>Builds the principal on first use, because it takes more memory than an idle connection.</summary>
    internal Lazy<ClaimsPrincipal>? LazyPrincipal { get; init; }

    /// <summary>Accepts a client.</summary>
    /// <param name="user">The user name, or <see langword="null"/> for an anonymous client.</param>
    public static ClientAdmission Accept(string? user = null) => new() { User = user };

    /// <summary>Rejects a client.</summary>
    /// <param name="reason">A human-readable reason for the client.</param>
    /// <param name="status">The HTTP status, 400 to 599. Use 401 if credentials are needed and 403 if access is denied.</param>
    public static ClientAdmission Refuse(string reason, int status = 403)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(reason);
        ArgumentOutOfRangeException.ThrowIfLessThan(status, 400);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(status, 599);
        return new() { RefusedWith = status, Reason = reason };
    }
}
