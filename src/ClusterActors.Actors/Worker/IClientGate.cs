using System.Collections.Immutable;
using System.Net;
using System.Security.Claims;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Serialization;

namespace ClusterActors.Actors.Worker;

/// <summary>
/// Decides who may connect to the business ports, before the connection is answered. A class that implements <see cref="IBusinessHandler"/> and this as well is asked
/// about every client.
/// </summary>
public interface IClientGate
{
    /// <summary>Lets a client in, or turns it away. Called on the thread pool, for many clients at once; it may wait, and no other client waits with it.</summary>
    /// <param name="request">Who wants to connect, and how.</param>
    /// <param name="cancellation">The client has waited for too long (<c>connection.handshakeTimeout</c>), and is gone.</param>
    /// <remarks>
    /// If the call throws, the client is refused and the exception is logged. Each call starts with an empty execution
    /// context. An <see cref="AsyncLocal{T}"/> or culture that it sets reaches no other call.
    /// </remarks>
    ValueTask<ClientAdmission> AdmitAsync(ClientRequest request, CancellationToken cancellation);
}

/// <summary>A client that wants to connect to a business port.</summary>
public sealed record ClientRequest
{
    /// <summary>Where its connection comes from.</summary>
    public required IPEndPoint Remote { get; init; }

    /// <summary>The business port.</summary>
    public required int Port { get; init; }

    /// <summary>Whether it speaks WebSocket; raw clients have no path, headers and cookies.</summary>
    public bool IsWebSocket { get; init; }

    /// <summary>Path of its URL, as <c>/rooms/7</c>.</summary>
    public string Path { get; init; } = "/";

    /// <summary>The query of its URL, decoded; of a name that comes twice the first value.</summary>
    public IReadOnlyDictionary<string, string> Query { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>HTTP headers, their names in any case; those that came several times are joined with commas.</summary>
    public IReadOnlyDictionary<string, string> Headers { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>Cookies.</summary>
    public IReadOnlyDictionary<string, string> Cookies { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>Origin of the web page that connects, as <c>https://chat.example.com</c>; <see langword="null"/> for a program.</summary>
    public string? Origin { get; init; }

    /// <summary>Subprotocols that it offers, in its order.</summary>
    public IReadOnlyList<string> Subprotocols { get; init; } = [];

    /// <summary>
    /// The token by which it proves who it is: of header <c>Authorization</c>, query parameter <c>access_token</c>, the cookie <c>tokens.cookie</c>, or line <c>Token</c> of
    /// a raw handshake. <see langword="null"/>: none.
    /// </summary>
    public string? Token { get; init; }

    /// <summary>The client's certificate, which was checked already; <see langword="null"/>: it has shown none.</summary>
    public X509Certificate2? Certificate { get; init; }

    /// <summary>What its token says, where <c>tokens.keys</c> is set; otherwise <see cref="ClientAdmission.Anonymous"/>.</summary>
    public ClientAdmission Proven { get; init; } = ClientAdmission.Anonymous;
}

/// <summary>What has been decided about a client that wants to connect.</summary>
public sealed record ClientAdmission
{
    private ClientAdmission()
    {
    }

    /// <summary>It may connect, and nothing is known of it.</summary>
    public static ClientAdmission Anonymous { get; } = new();

    /// <summary>Who it is; <see langword="null"/>: not known.</summary>
    public string? User { get; init; }

    /// <summary>Further facts about the client. For a token these are its claims, with arrays and objects as JSON.</summary>
    public IReadOnlyDictionary<string, string> Properties { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>
    /// The client's identity for <see cref="ClaimsPrincipal.IsInRole"/> and authorization policies. It holds the claims of
    /// the token, unless an <see cref="IClientGate"/> sets another principal. Without either, each read returns a new
    /// principal with the name <see cref="User"/>, or an unauthenticated one if the user is not known.
    /// </summary>
    [JsonIgnore]
    public ClaimsPrincipal Principal
    {
        get => LazyPrincipal?.Value ?? new ClaimsPrincipal(User is null
            ? new ClaimsIdentity()
            : new ClaimsIdentity([new Claim(ClaimTypes.Name, User), new Claim(ClaimTypes.NameIdentifier, User)], nameof(IClientGate)));
        init => LazyPrincipal = new Lazy<ClaimsPrincipal>(value ?? throw new ArgumentNullException(nameof(value)));
    }

    /// <summary>The subprotocol that is spoken, one of those it offers; <see langword="null"/>: the first of them.</summary>
    public string? Subprotocol { get; init; }

    /// <summary>When its connection ends at the latest; <see langword="null"/>: it may stay.</summary>
    public DateTimeOffset? Until { get; init; }

    /// <summary>The HTTP status with which it is turned away; <see langword="null"/>: it may connect.</summary>
    public int? RefusedWith { get; private init; }

    /// <summary>Why it is turned away, in a sentence for the client.</summary>
    public string Reason { get; private init; } = "";

    /// <summary>Builds the principal on first use, because it takes more memory than an idle connection.</summary>
    internal Lazy<ClaimsPrincipal>? LazyPrincipal { get; init; }

    /// <summary>Lets a client in.</summary>
    /// <param name="user">Who it is.</param>
    public static ClientAdmission Accept(string? user = null) => new() { User = user };

    /// <summary>Turns a client away.</summary>
    /// <param name="reason">Why, in a sentence for the client.</param>
    /// <param name="status">HTTP status, 400-599: 401 when it should say who it is, 403 when it may not.</param>
    public static ClientAdmission Refuse(string reason, int status = 403)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(reason);
        ArgumentOutOfRangeException.ThrowIfLessThan(status, 400);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(status, 599);
        return new() { RefusedWith = status, Reason = reason };
    }
}
