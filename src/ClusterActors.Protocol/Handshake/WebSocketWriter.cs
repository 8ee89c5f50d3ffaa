using System.Buffers;
using System.Globalization;
using System.Text;
using ClusterActors.Protocol.Frames;

namespace ClusterActors.Protocol.Handshake;

/// <summary>Writes HTTP responses on a client port (PROTOCOL.md section 7, RFC 6455 section 4.2.2).</summary>
internal static class WebSocketWriter
{
    /// <summary>Writes 101 Switching Protocols with the negotiated subprotocol and compression.</summary>
    public static void WriteAccept(IBufferWriter<byte> writer, WebSocketUpgrade upgrade)
    {
        ArgumentNullException.ThrowIfNull(writer);
        ArgumentNullException.ThrowIfNull(upgrade);
        writer.Write("HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: "u8);
        writer.WriteUtf8(HandshakeKey.AcceptFor(upgrade.Key));

        // A browser fails the connection if the response names none of the offered subprotocols.
        if (upgrade.Subprotocol is { } subprotocol)
            writer.WriteUtf8($"\r\nSec-WebSocket-Protocol: {subprotocol}");
        if (upgrade.Compresses)
            writer.WriteUtf8($"\r\nSec-WebSocket-Extensions: {MessageDeflate.Accepted}");
        writer.Write("\r\n\r\n"u8);
    }

    /// <summary>Writes 200 with a file, for a plain <c>GET</c> or <c>HEAD</c>; the connection is closed after it.</summary>
    /// <param name="writer">The destination.</param>
    /// <param name="contentType">The media type, such as <c>text/html; charset=utf-8</c>.</param>
    /// <param name="content">The file content.</param>
    /// <param name="isHead">Whether to write only the headers.</param>
    public static void WriteFile(IBufferWriter<byte> writer, string contentType, ReadOnlySpan<byte> content, bool isHead = false)
    {
        ArgumentNullException.ThrowIfNull(writer);
        writer.WriteUtf8(
            "HTTP/1.1 200 OK\r\nConnection: close\r\nCache-Control: no-cache\r\nX-Content-Type-Options: nosniff\r\nContent-Type: "
                + $"{contentType}\r\nContent-Length: ");
        writer.WriteNumber(content.Length);
        writer.Write("\r\n\r\n"u8);
        if (!isHead)
            writer.Write(content);
    }

    /// <summary>Writes a short plain-text response; the connection is closed after it.</summary>
    public static void WriteRefusal(IBufferWriter<byte> writer, HttpRefusal refusal)
    {
        ArgumentNullException.ThrowIfNull(writer);
        ArgumentNullException.ThrowIfNull(refusal);
        var body = Wording.WithoutControls(refusal.Text);
        writer.Write("HTTP/1.1 "u8);
        writer.WriteNumber(refusal.Status);
        writer.WriteUtf8($" {refusal.Phrase}\r\n");
        foreach (var header in refusal.Headers)
            writer.WriteUtf8($"{header}\r\n");

        // A hop-by-hop header must be named in Connection (RFC 9110 section 7.6.1).
        writer.Write(refusal.Status == 426 ? "Connection: Upgrade, close\r\n"u8 : "Connection: close\r\n"u8);
        writer.Write("Content-Type: text/plain; charset=utf-8\r\nContent-Length: "u8);
        writer.WriteNumber(Encoding.UTF8.GetByteCount(body) + 1);
        writer.Write("\r\n\r\n"u8);
        if (refusal.OmitsText)
            return;
        writer.WriteUtf8(body);
        writer.Write("\n"u8);
    }
}

/// <summary>The HTTP response to a request that is not upgraded (PROTOCOL.md section 7). The connection is closed after it.</summary>
/// <param name="Status">HTTP status code.</param>
/// <param name="Phrase">Reason phrase of the status line.</param>
/// <param name="Text">The response body, one human-readable sentence.</param>
internal sealed record HttpRefusal(int Status, string Phrase, string Text)
{
    /// <summary>Headers that belong to this status, as <c>Name: value</c>.</summary>
    public IReadOnlyList<string> Headers { get; init; } = [];

    /// <summary>
    /// The request, if it is valid HTTP but not an upgrade; otherwise <see langword="null"/>. A server that has content for
    /// the path sends that instead (<see cref="WebSocketWriter.WriteFile"/>).
    /// </summary>
    public PlainRequest? Plain { get; init; }

    /// <summary>The request, if it is SignalR's negotiate or its preflight. A client port answers it instead of refusing it.</summary>
    public NegotiateRequest? Negotiate { get; init; }

    /// <summary>Whether to send only the headers, in response to <c>HEAD</c>.</summary>
    public bool OmitsText { get; init; }

    /// <summary>503: the server has reached its client limit.</summary>
    /// <param name="retryAfterSeconds">The value of <c>Retry-After</c>.</param>
    public static HttpRefusal ServerFull(int retryAfterSeconds) =>
        TryLater("This server is full. Request another one from a manager or try again later.", retryAfterSeconds);

    /// <summary>503: the server cannot accept this client now.</summary>
    /// <param name="text">The human-readable reason.</param>
    /// <param name="retryAfterSeconds">The value of <c>Retry-After</c>.</param>
    public static HttpRefusal TryLater(string text, int retryAfterSeconds) =>
        new(503, "Service Unavailable", text)
        {
            Headers = [string.Create(CultureInfo.InvariantCulture, $"Retry-After: {retryAfterSeconds}")],
        };

    /// <summary>The response to a load balancer's health check: 200 or 503.</summary>
    /// <param name="whyNot">Why the server should get no clients; <see langword="null"/> if it is healthy.</param>
    public static HttpRefusal Health(string? whyNot) =>
        (whyNot is null ? new HttpRefusal(200, "OK", "ok") : new HttpRefusal(503, "Service Unavailable", whyNot)) with
        {
            Headers = ["Cache-Control: no-store", PlainRequest.Allowed],
        };

    /// <summary>400: the request is invalid.</summary>
    public static HttpRefusal BadRequest(string text) => new(400, "Bad Request", text);

    /// <summary>403: the caller is not allowed to make this request.</summary>
    public static HttpRefusal Forbidden(string text) => new(403, "Forbidden", text);

    internal static HttpRefusal Malformed(string text) => BadRequest(text);

    internal static HttpRefusal MethodNotAllowed(string method) =>
        new(405, "Method Not Allowed", $"{method} is not supported; use GET to open a WebSocket.") { Headers = [PlainRequest.Allowed] };

    internal static HttpRefusal HeadTooLarge(int maxBytes) => new(
        431,
        "Request Header Fields Too Large",
        $"The request head exceeds {maxBytes} bytes. The usual cause is cookies, including those of other applications on the same host.");

    internal static HttpRefusal VersionNotSupported(string version) =>
        new(505, "HTTP Version Not Supported", $"{version} is not supported; use HTTP/1.1.");

    // A 426 must include Upgrade (RFC 9110 section 15.5.22) and the supported version (RFC 6455 section 4.4).
    internal static HttpRefusal UpgradeRequired(string text) =>
        new(426, "Upgrade Required", text) { Headers = ["Upgrade: websocket", "Sec-WebSocket-Version: 13"] };
}

/// <summary>A valid HTTP request that is not a WebSocket upgrade.</summary>
/// <param name="Method"><c>GET</c>, <c>HEAD</c> or <c>OPTIONS</c>.</param>
/// <param name="Path">Path of the request target as it was sent, without the query.</param>
/// <param name="Page">The page that made the request; <see langword="null"/> for direct navigation and non-browser clients.</param>
internal sealed record PlainRequest(string Method, string Path, PageOrigin? Page)
{
    internal const string Allowed = "Allow: GET, HEAD, OPTIONS";

    /// <summary>Whether the method is <c>HEAD</c>.</summary>
    public bool IsHead => Method == "HEAD";

    /// <summary>Whether the method is <c>OPTIONS</c>, which some load balancers use as a health check.</summary>
    public bool IsOptions => Method == "OPTIONS";
}
