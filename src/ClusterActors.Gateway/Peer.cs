using System.Buffers;
using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using ClusterActors.Abstractions.Handlers;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Access;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Handshake;

namespace ClusterActors.Gateway;

/// <summary>The peer of an accepted connection, after a valid handshake and before the response.</summary>
internal closed record Peer
{
    /// <summary>The retry delay that is sent with a temporary refusal.</summary>
    public const int RetryAfterSeconds = 5;

    /// <summary>The lease that the client presents, if any.</summary>
    public abstract string? Lease { get; }

    /// <summary>The requested heartbeat interval (PROTOCOL.md section 7.1); null for no heartbeat.</summary>
    public abstract int? HeartbeatSeconds { get; }

    /// <summary>Whether it is an existing CshBBrain server or client (PROTOCOL.md section 5).</summary>
    public virtual bool IsCshBBrain => false;

    /// <summary>Whether the request comes from a page of another host name that <c>security.allowedOrigins</c> does not name.</summary>
    public bool IsFromUnlistedPage { get; init; }

    /// <summary>Whether the request comes from a proxy whose HTTP headers are trusted.</summary>
    public bool IsFromTrustedProxy { get; init; }

    /// <summary>Whether the headers say that a proxy has received the request over HTTPS.</summary>
    public virtual bool IsForwardedHttps => false;

    /// <summary>Returns the rules that the peer's frames must follow.</summary>
    public abstract FrameRules Rules(int maxMessageBytes);

    /// <summary>Writes the accepting response, with the authentication fields if requested (PROTOCOL.md section 6).</summary>
    public abstract void WriteAccept(IBufferWriter<byte> output, AccessChallenge? challenge = null);

    /// <summary>Writes the refusal of a full server. Close the connection afterwards.</summary>
    public abstract void WriteFull(IBufferWriter<byte> output, string reason);

    /// <summary>Writes the refusal of a peer that may not connect. The connection is closed after it.</summary>
    public abstract void WriteRefusal(IBufferWriter<byte> output, HttpRefusal refusal);

    /// <summary>A peer that opened with the CshBBrain handshake (PROTOCOL.md section 1).</summary>
    public sealed record Raw(HandshakeRequest Request) : Peer
    {
        public override string? Lease => Request.Lease;

        public override int? HeartbeatSeconds => Request.HeartbeatSeconds;

        public override bool IsCshBBrain => Request.IsCshBBrain;

        public override FrameRules Rules(int maxMessageBytes) => FrameRules.Link with { MaxMessageBytes = maxMessageBytes };

        public override void WriteAccept(IBufferWriter<byte> output, AccessChallenge? challenge = null) =>
            HandshakeWriter.WriteResponse(output, Request, challenge);

        public override void WriteFull(IBufferWriter<byte> output, string reason) => HandshakeWriter.WriteRefusal(output, reason);

        public override void WriteRefusal(IBufferWriter<byte> output, HttpRefusal refusal) => HandshakeWriter.WriteRefusal(output, refusal.Text);
    }

    /// <summary>A WebSocket client (PROTOCOL.md section 7).</summary>
    public sealed record Web(WebSocketUpgrade Upgrade) : Peer
    {
        public override string? Lease => Upgrade.Lease;

        /// <inheritdoc cref="ClientAdmission.IsByteStream"/>
        public bool IsByteStream { get; init; }

        public override int? HeartbeatSeconds => IsByteStream ? null : Upgrade.HeartbeatSeconds;

        public override bool IsForwardedHttps => Upgrade.IsForwardedHttps;

        public override FrameRules Rules(int maxMessageBytes) => FrameRules.WebSocketServer with
        {
            MaxMessageBytes = maxMessageBytes,
            TakesCompressed = Upgrade.Compresses,
            SplitsLongMessages = IsByteStream,
        };

        public override void WriteAccept(IBufferWriter<byte> output, AccessChallenge? challenge = null) => WebSocketWriter.WriteAccept(output, Upgrade);

        public override void WriteFull(IBufferWriter<byte> output, string reason) =>
            WebSocketWriter.WriteRefusal(output, HttpRefusal.ServerFull(RetryAfterSeconds));

        public override void WriteRefusal(IBufferWriter<byte> output, HttpRefusal refusal) => WebSocketWriter.WriteRefusal(output, refusal);
    }

    /// <summary>A SignalR client that asks how to connect (PROTOCOL.md section 7.4). The connection is closed after the response.</summary>
    /// <param name="Request">The request.</param>
    /// <param name="Node">The id of this node.</param>
    public sealed record Negotiating(NegotiateRequest Request, string Node) : Peer
    {
        /// <summary>The response of a worker whose handler has no hubs.</summary>
        public static HttpRefusal NoHubs { get; } =
            new(404, "Not Found", "This worker has no SignalR hubs. Map them with AddClusterActorsHubs from the package ClusterActors.SignalR.");

        /// <summary>The lease for this node, if the client was allocated to it and is not redirected.</summary>
        public string? OwnLease { get; init; }

        public override string? Lease => OwnLease ?? Request.Lease;

        public override int? HeartbeatSeconds => null;

        public override bool IsForwardedHttps => Request.IsForwardedHttps;

        public override FrameRules Rules(int maxMessageBytes) => throw new InvalidOperationException("No frames follow a negotiate request.");

        public override void WriteAccept(IBufferWriter<byte> output, AccessChallenge? challenge = null)
        {
            var token = OwnLease is null ? NegotiateRequest.CreateToken() : NegotiateRequest.CreateToken(OwnLease);
            Request.WriteTransports(output, ConnectionIds.Of(Node, NegotiateRequest.KeyOf(token)), token);
        }

        public override void WriteFull(IBufferWriter<byte> output, string reason) => WriteRefusal(output, HttpRefusal.ServerFull(RetryAfterSeconds));

        public override void WriteRefusal(IBufferWriter<byte> output, HttpRefusal refusal) =>
            WebSocketWriter.WriteRefusal(output, refusal with { Headers = [.. refusal.Headers, .. Request.CorsHeaders] });
    }
}

/// <summary>
/// Reads the handshake of an accepted connection: raw (PROTOCOL.md section 1) or, on client ports, HTTP (section 7).
/// </summary>
/// <param name="settings">Limits and browser settings.</param>
/// <param name="readiness">The state for health checks; null on the cluster port, which does not serve HTTP.</param>
/// <param name="output">Receives the response if the request is not a valid handshake.</param>
internal readonly ref struct PeerReader(GatewaySettings settings, Readiness? readiness, IBufferWriter<byte> output)
{
    private const string HealthPath = "/healthz";
    private const int MaxBytesWithToken = 16 * 1024;

    /// <summary>Reads the handshake from all bytes received so far.</summary>
    /// <remarks>On a violation, <paramref name="reason"/> is null if a health check, a preflight or a file was served.</remarks>
    public ReadStatus TryRead(ReadOnlySpan<byte> bytes, out Peer? peer, out int consumed, out string? reason)
    {
        peer = null;
        consumed = 0;
        reason = null;
        return (readiness is null ? Opening.CshBBrain : OpeningDetector.Detect(bytes)) switch
        {
            Opening.NeedMore => ReadStatus.NeedMore,
            Opening.Http => ReadUpgrade(bytes, ref peer, ref consumed, ref reason),
            _ => ReadHandshake(bytes, ref peer, ref consumed, ref reason),
        };
    }

    /// <summary>Answers a plaintext health check on a TLS port, because some load balancers support no other kind.</summary>
    /// <returns>False if more bytes are needed.</returns>
    public bool TryReadHealth(ReadOnlySpan<byte> bytes, out bool isHealthCheck)
    {
        var status = WebSocketUpgradeReader.TryRead(bytes, settings.MaxHttpHeadBytes, out _, out _, out var refusal);
        isHealthCheck = refusal?.Plain is { } plain && TryAnswerHealth(plain);
        return status != ReadStatus.NeedMore;
    }

    private ReadStatus ReadHandshake(ReadOnlySpan<byte> bytes, ref Peer? peer, ref int consumed, ref string? reason)
    {
        // On a client port, the handshake may carry a token.
        var maxBytes = readiness is null ? settings.MaxHandshakeBytes : Math.Max(settings.MaxHandshakeBytes, MaxBytesWithToken);
        var status = HandshakeRequestReader.TryRead(bytes, maxBytes, out var request, out consumed, out reason);
        if (status == ReadStatus.Done)
            peer = new Peer.Raw(request!);
        else if (status == ReadStatus.Violation)
            HandshakeWriter.WriteRefusal(output, reason!);
        return status;
    }

    private ReadStatus ReadUpgrade(ReadOnlySpan<byte> bytes, ref Peer? peer, ref int consumed, ref string? reason)
    {
        var status = WebSocketUpgradeReader.TryRead(bytes, settings.MaxHttpHeadBytes, out var upgrade, out consumed, out var refusal);
        if (status == ReadStatus.NeedMore || (refusal?.Plain is { } plain && TryAnswerHealth(plain)))
            return status;
        if (settings.Origins?.GetRefusal(upgrade?.Page ?? refusal?.Plain?.Page ?? refusal?.Negotiate?.Page) is { } foreign)
            refusal = foreign with { OmitsText = refusal?.OmitsText ?? false };
        else if (refusal?.Plain is { } asked && settings.Page?.TryWrite(asked, output) == true)
            return ReadStatus.Violation;

        if (refusal?.Negotiate is { PreflightHeaders: not null } preflight)
        {
            preflight.WritePreflight(output);
            return ReadStatus.Violation;
        }

        if (refusal?.Negotiate is { } negotiate)
        {
            // The request has no use for a body, and no other request follows it.
            (peer, consumed) = (new Peer.Negotiating(negotiate, settings.Node) { IsFromUnlistedPage = IsUnlisted(negotiate.Page) }, bytes.Length);
            return ReadStatus.Done;
        }

        if (refusal is null)
        {
            peer = new Peer.Web(upgrade! with { Compresses = upgrade.Compresses && settings.Compresses }) { IsFromUnlistedPage = IsUnlisted(upgrade.Page) };
            return ReadStatus.Done;
        }

        WebSocketWriter.WriteRefusal(output, refusal);
        reason = refusal.Text;
        return ReadStatus.Violation;
    }

    private bool IsUnlisted(PageOrigin? page) => page is { SharesCookies: false } && settings.Origins?.Names(page.Origin) != true;

    /// <summary>Answers a health check. Some load balancers use OPTIONS by default.</summary>
    private bool TryAnswerHealth(PlainRequest request)
    {
        if (request.Path != HealthPath && !request.IsOptions)
            return false;
        WebSocketWriter.WriteRefusal(output, HttpRefusal.Health(readiness!.NotReadyReason) with { OmitsText = request.IsHead });
        return true;
    }
}

/// <summary>
/// Keeps the pages of other sites out of a client port. A browser connects for any page that it shows, also to ports that the page's
/// own server cannot reach.
/// </summary>
/// <param name="allowed">Origins that are always allowed: <c>security.allowedOrigins</c>.</param>
/// <param name="isLocal">Whether the port is meant for this machine only, so that no site's name should lead to it.</param>
internal sealed class OriginPolicy(ImmutableArray<string> allowed, bool isLocal)
{
    /// <summary>Allows every page.</summary>
    public const string Any = "*";

    /// <summary>Whether an origin is listed. The wildcard and the opaque origin do not count, because any page can match them.</summary>
    public bool Names(string origin) => origin is not (PageOrigin.Opaque or Any) && allowed.Contains(origin, StringComparer.OrdinalIgnoreCase);

    /// <summary>Checks the origin of a request. A request without one is not from a browser and is allowed.</summary>
    /// <returns>The refusal, or <see langword="null"/> if the request is allowed.</returns>
    public HttpRefusal? GetRefusal(PageOrigin? page) => page is null || Allows(page) ? null : HttpRefusal.Forbidden(
        $"Pages of {Wording.Quote(page.Origin)} may not connect to {Wording.Quote(page.Host)}. Add the origin to security.allowedOrigins, "
        + "or make your proxy forward the headers Host and X-Forwarded-For.");

    private bool Allows(PageOrigin page) =>
        !page.IsOfSite || page.IsLocal || (page.SharesCookies && !(isLocal && page.MayBeRebound))
        || allowed.Contains(Any) || allowed.Contains(page.Origin, StringComparer.OrdinalIgnoreCase);
}

/// <summary>Determines the address at which other servers can reach a peer.</summary>
internal static class PeerAddress
{
    /// <summary>
    /// Parses the <c>Host</c> of a handshake, <c>host</c> or <c>host:port</c> (PROTOCOL.md section 1). If a remote peer
    /// advertises a loopback address, its source address is used instead.
    /// </summary>
    /// <returns>The address and the cluster port, which is 0 if the peer sent none.</returns>
    public static (string Ip, int Port) Of(string host, IPAddress remote)
    {
        var from = remote.IsIPv4MappedToIPv6 ? remote.MapToIPv4() : remote;
        var (name, port) = Split(host);
        var isTrusted = name.Length > 0 && !IsUnspecified(name) && (IPAddress.IsLoopback(from) || !IsLoopback(name));
        return (isTrusted ? name : from.ToString(), port);
    }

    private static bool IsLoopback(string name) =>
        name.Equals("localhost", StringComparison.OrdinalIgnoreCase)
        || (IPAddress.TryParse(name, out var address) && IPAddress.IsLoopback(address));

    private static bool IsUnspecified(string name) =>
        IPAddress.TryParse(name, out var address) && (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any));

    private static (string Name, int Port) Split(string host)
    {
        if (IPAddress.TryParse(host, out _) && !host.StartsWith('['))
            return (host, 0);
        var colon = host.LastIndexOf(':');
        if (colon < 0
            || host.EndsWith(']')
            || !int.TryParse(host.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            || port > IPEndPoint.MaxPort)
            return (host.Trim('[', ']'), 0);
        return (host[..colon].Trim('[', ']'), port);
    }
}
