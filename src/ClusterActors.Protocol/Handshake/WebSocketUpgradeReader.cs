using System.Buffers.Text;
using System.Text;

namespace ClusterActors.Protocol.Handshake;

/// <summary>
/// Reads an HTTP request on a client port and validates it against RFC 6455 section 4.2.1 (PROTOCOL.md section 7).
/// A request that is not a valid upgrade gets a short, readable response.
/// </summary>
internal static class WebSocketUpgradeReader
{
    private const string NoWebSocket = "This port speaks WebSocket; open it with ws://, not http://.";

    private const string NoUpgrade =
        "This WebSocket request has no Upgrade header. A proxy must forward the headers Upgrade and Connection.";

    private const string TooOld =
        "This WebSocket request uses HTTP/1.0, which has no upgrades. A proxy must use HTTP/1.1 for this port and forward the headers " +
        "Upgrade and Connection (nginx: proxy_http_version 1.1).";

    /// <summary>Reads one request head from the start of <paramref name="input"/>; frames may follow it there.</summary>
    /// <param name="input">Everything received so far.</param>
    /// <param name="maxBytes">Maximum size of the head (<see cref="WebSocketUpgrade.DefaultMaxBytes"/>).</param>
    /// <param name="upgrade">The request, when done.</param>
    /// <param name="consumed">The size of the head, when done.</param>
    /// <param name="refusal">On a violation, the response for <see cref="WebSocketWriter.WriteRefusal"/>.</param>
    public static ReadStatus TryRead(
        ReadOnlySpan<byte> input, int maxBytes, out WebSocketUpgrade? upgrade, out int consumed, out HttpRefusal? refusal)
    {
        upgrade = null;
        refusal = null;
        consumed = 0;
        var seen = input[..Math.Min(input.Length, maxBytes)];
        var start = OpeningDetector.BlankLinesOf(seen);
        var length = HttpHeadReader.LengthOf(seen[start..], allowBareLf: true);
        if (length == 0 && input.Length < maxBytes)
            return ReadStatus.NeedMore;
        refusal = length switch
        {
            0 => HttpRefusal.HeadTooLarge(maxBytes),
            < 0 => HttpRefusal.Malformed("Every line of a request head must end in CR LF."),
            _ => Check(seen.Slice(start, length), out upgrade),
        };
        if (refusal is not null)
        {
            // A body in a response to HEAD would be read as the next response.
            refusal = refusal with { OmitsText = seen[start..].StartsWith("HEAD "u8) };
            return ReadStatus.Violation;
        }

        consumed = start + length;
        return ReadStatus.Done;
    }

    private static HttpRefusal? Check(ReadOnlySpan<byte> bytes, out WebSocketUpgrade? upgrade)
    {
        upgrade = null;
        var head = new HttpHeadReader(bytes);
        if (!head.TryReadRequestLine(out var method, out var target, out var version))
            return HttpRefusal.Malformed("The request line must be: GET /path HTTP/1.1");
        var headers = new UpgradeHeaders();
        string? reason;
        while (head.TryReadHeader(out var name, out var value, out reason))
            headers.Take(name, value);
        if ((reason ?? headers.Duplicate) is { } wrong)
            return HttpRefusal.Malformed(wrong);
        if (!version.StartsWith("HTTP/1."u8))
            return HttpRefusal.VersionNotSupported(Encoding.ASCII.GetString(version));
        var isOld = version.EndsWith(".0"u8);
        if (!isOld && headers.Host is not { Length: > 0 })
            return HttpRefusal.Malformed("There is no Host header.");
        var isGet = method.SequenceEqual("GET"u8);
        if (!isGet && NegotiateRequest.Find(method, target, headers) is { } negotiate)
            return negotiate;
        if (!isGet && !method.SequenceEqual("HEAD"u8) && !method.SequenceEqual("OPTIONS"u8))
            return HttpRefusal.MethodNotAllowed(Encoding.ASCII.GetString(method));
        if (!RequestTarget.TrySplit(target, out var authority, out var path, out var query))
            return HttpRefusal.Malformed($"The request target {Wording.Quote(target)} must be a path that starts with a slash.");
        var host = authority ?? headers.Host ?? "";

        // HTTP/1.0 has no upgrades (RFC 9110 section 7.8), whatever the headers request.
        if (!isGet || isOld || !headers.UpgradesToWebSocket)
        {
            // The key identifies a WebSocket client even if a proxy has dropped the hop-by-hop headers.
            if (headers.Key is not null || headers.UpgradesToWebSocket)
                return HttpRefusal.UpgradeRequired(isOld ? TooOld : NoUpgrade);
            var page = headers.Origin is null ? null : new PageOrigin(headers.Origin, host, headers.IsForwarded);
            return HttpRefusal.UpgradeRequired(NoWebSocket) with { Plain = new PlainRequest(Encoding.ASCII.GetString(method), path, page) };
        }

        if (CheckUpgrade(headers) is { } refusal)
            return refusal;
        if (!RequestTarget.TryFindLease(query, out var lease, out reason))
            return HttpRefusal.Malformed(reason!);
        upgrade = new WebSocketUpgrade(path, host, headers.Key!, lease, headers.Origin)
        {
            Subprotocol = headers.Subprotocol,
            Compresses = headers.OffersDeflate,
            IsForwarded = headers.IsForwarded,
            IsForwardedHttps = headers.IsForwardedHttps is true,
            HeartbeatSeconds = RequestTarget.FindHeartbeat(query),
        };
        return null;
    }

    private static HttpRefusal? CheckUpgrade(UpgradeHeaders headers)
    {
        if (!headers.ConnectionUpgrades)
            return HttpRefusal.Malformed("The Connection header must name Upgrade; a proxy must forward it.");
        if (headers.HasBody)
            return HttpRefusal.Malformed("An upgrade request must not have a body.");
        if (headers.Version != "13")
            return HttpRefusal.UpgradeRequired("This port speaks WebSocket version 13 (RFC 6455).");
        return headers.Key is { } key && IsKey(key) ? null : HttpRefusal.Malformed("Sec-WebSocket-Key must be 16 bytes in base64.");
    }

    private static bool IsKey(string key) => key.Length == 24 && Base64.IsValid(key, out var bytes) && bytes == 16;
}

/// <summary>A WebSocket upgrade request, validated against RFC 6455 section 4.2.1 (PROTOCOL.md section 7).</summary>
/// <param name="Path">Path of the request target as it was sent, without the query.</param>
/// <param name="Host">The <c>Host</c> header: the address that the client connected to.</param>
/// <param name="Key">The <c>Sec-WebSocket-Key</c>, answered by <see cref="WebSocketWriter.WriteAccept"/>.</param>
/// <param name="Lease">Query parameter <c>lease</c>: the allocation the client claims, since a browser cannot set headers.</param>
/// <param name="Origin">The <c>Origin</c> header, when there is one: the page that opens the connection.</param>
internal sealed record WebSocketUpgrade(string Path, string Host, string Key, string? Lease, string? Origin)
{
    /// <summary>The requested <see cref="Heartbeat"/> interval in seconds (query parameter <c>heartbeat</c>), if any.</summary>
    public int? HeartbeatSeconds { get; init; }

    /// <summary>
    /// Default maximum size of a request head. Browsers send the cookies of every application on the same host. nginx accepts
    /// 33 KiB by default, and a proxy adds headers.
    /// </summary>
    public const int DefaultMaxBytes = 40 * 1024;

    /// <summary>The selected subprotocol, or <see langword="null"/> if the client offers none.</summary>
    public string? Subprotocol { get; init; }

    /// <summary>Whether compression is offered (in the request) or accepted (in the response).</summary>
    public bool Compresses { get; init; }

    /// <summary>Whether a proxy has forwarded the request (<see cref="PageOrigin.IsForwarded"/>).</summary>
    public bool IsForwarded { get; init; }

    /// <summary>Whether the headers say that a proxy has received the request over HTTPS.</summary>
    public bool IsForwardedHttps { get; init; }

    /// <summary>The page that opens the connection; <see langword="null"/> for a program.</summary>
    public PageOrigin? Page => Origin is null ? null : new PageOrigin(Origin, Host, IsForwarded);
}

/// <summary>The kind of handshake on a client port (PROTOCOL.md section 7).</summary>
internal enum Opening
{
    /// <summary>More bytes are needed to decide.</summary>
    NeedMore,

    /// <summary>The handshake of section 1, or unknown input that its reader refuses with a reason.</summary>
    CshBBrain,

    /// <summary>An HTTP request, which may be a WebSocket upgrade.</summary>
    Http,
}

/// <summary>Detects the kind of handshake on a client port from its first bytes (PROTOCOL.md section 7).</summary>
internal static class OpeningDetector
{
    // Registered methods have up to 17 letters.
    private const int MaxMethodLength = 20;

    /// <summary>Inspects the first bytes of a connection without consuming them.</summary>
    /// <param name="input">Everything received so far. 25 bytes are always enough.</param>
    public static Opening Detect(ReadOnlySpan<byte> input)
    {
        var line = input[BlankLinesOf(input)..];
        if (line is [] or [(byte)'\r'])
            return Opening.NeedMore;
        var method = line.IndexOfAnyExceptInRange((byte)'A', (byte)'Z');
        return method is > 0 and <= MaxMethodLength && line[method] == ' ' ? Opening.Http
            : method < 0 && line.Length <= MaxMethodLength ? Opening.NeedMore
            : Opening.CshBBrain;
    }

    /// <summary>Whether a connection begins with TLS (RFC 8446 section 5.1): a handshake record of version 3.</summary>
    /// <param name="input">Everything received so far.</param>
    public static bool IsTls(ReadOnlySpan<byte> input) => input is [22] or [22, 3, ..];

    /// <summary>Returns the length of up to two line ends before a request, which are ignored (RFC 9112 section 2.2).</summary>
    internal static int BlankLinesOf(ReadOnlySpan<byte> input) => input switch
    {
        [(byte)'\r', (byte)'\n', (byte)'\r', (byte)'\n', ..] => 4,
        [(byte)'\r', (byte)'\n', ..] or [(byte)'\n', (byte)'\n', ..] => 2,
        [(byte)'\n', ..] => 1,
        _ => 0,
    };
}
