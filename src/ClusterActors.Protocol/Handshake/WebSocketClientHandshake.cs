using System.Buffers;
using System.Globalization;
using System.Text;

namespace ClusterActors.Protocol.Handshake;

/// <summary>A client's request to open a WebSocket.</summary>
/// <param name="Host">The server's address, host:port.</param>
/// <param name="Key">16 random bytes in base64 (<see cref="HandshakeKey.Create"/>).</param>
/// <param name="HeartbeatSeconds">The requested <see cref="Heartbeat"/> interval.</param>
/// <param name="Lease">The lease that the client claims, or <see langword="null"/>.</param>
internal sealed record WebSocketRequest(string Host, string Key, int HeartbeatSeconds, string? Lease)
{
    /// <summary>Path and query of the URL that is opened.</summary>
    public string Target { get; init; } = "/";

    /// <summary>The client's access token, or <see langword="null"/>.</summary>
    public string? Token { get; init; }
}

/// <summary>
/// The client side of the WebSocket handshake (RFC 6455 section 4.1), for workers that support only WebSocket (PROTOCOL.md
/// sections 5 and 7).
/// </summary>
internal static class WebSocketClientHandshake
{
    /// <summary>The maximum size of a response head, in bytes.</summary>
    public const int MaxBytes = 16 * 1024;

    private const int MaxQuoted = 300;

    /// <summary>Writes the request. Send it in one TCP segment (section 5).</summary>
    public static void WriteRequest(IBufferWriter<byte> writer, WebSocketRequest request)
    {
        ArgumentNullException.ThrowIfNull(writer);
        ArgumentNullException.ThrowIfNull(request);
        if (request.Lease is not null && !LeaseToken.IsValid(request.Lease))
            throw new ArgumentException($"The lease must be {LeaseToken.Form}.", nameof(request));
        var lease = request.Lease is null ? "" : $"&lease={request.Lease}";
        writer.WriteUtf8(string.Create(
            CultureInfo.InvariantCulture,
            $"GET {request.Target}{(request.Target.Contains('?', StringComparison.Ordinal) ? '&' : '?')}heartbeat={request.HeartbeatSeconds}{lease} "
                + $"HTTP/1.1\r\n"));
        if (request.Token is { } token)
        {
            if (token.Any(letter => letter is <= ' ' or >= (char)0x7f))
                throw new ArgumentException("The token must be ASCII without spaces.", nameof(request));
            writer.WriteUtf8($"Authorization: Bearer {token}\r\n");
        }

        writer.WriteUtf8(
            $"Host: {request.Host}\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Key: {request.Key}\r\nSec-WebSocket-Version: 13\r\n\r\n");
    }

    /// <summary>Reads the response from the start of <paramref name="input"/>; frames may follow it there.</summary>
    /// <param name="input">Everything received so far.</param>
    /// <param name="request">The request that was sent.</param>
    /// <param name="isCshBBrain">Whether the server is CshBBrain (Java), which also sends headers of an early draft.</param>
    /// <param name="consumed">The number of bytes read, on success.</param>
    /// <param name="reason">The error on a violation, or the server's refusal.</param>
    public static ReadStatus TryReadResponse(
        ReadOnlySpan<byte> input, WebSocketRequest request, out bool isCshBBrain, out int consumed, out string? reason)
    {
        ArgumentNullException.ThrowIfNull(request);
        (isCshBBrain, consumed, reason) = (false, 0, null);
        var isHttp = input.StartsWith("HTTP/"u8) || "HTTP/"u8.StartsWith(input);
        var length = isHttp ? HttpHeadReader.LengthOf(input[..Math.Min(input.Length, MaxBytes)], allowBareLf: true) : -1;
        if (length == 0 && input.Length < MaxBytes)
            return ReadStatus.NeedMore;
        if (length <= 0)
            reason = length == 0 ? $"the response head exceeds {MaxBytes} bytes" : "the response is not HTTP";
        else
            reason = Check(input[..length], input[length..], request.Key, out isCshBBrain);
        if (reason is not null)
            return ReadStatus.Violation;
        consumed = length;
        return ReadStatus.Done;
    }

    private static string? Check(ReadOnlySpan<byte> head, ReadOnlySpan<byte> body, string key, out bool isCshBBrain)
    {
        isCshBBrain = false;
        var lines = Encoding.UTF8.GetString(head).Split('\n', StringSplitOptions.TrimEntries);
        var status = lines[0];
        if (!status.StartsWith("HTTP/1.1 101", StringComparison.Ordinal))
            return $"the server responded with {Wording.Quote(status)}{RefusalText(body)}";
        var accepted = false;
        foreach (var line in lines)
        {
            var colon = line.IndexOf(':', StringComparison.Ordinal);
            var name = colon < 0 ? "" : line[..colon];
            accepted |= name.Equals("Sec-WebSocket-Accept", StringComparison.OrdinalIgnoreCase) && line[(colon + 1)..].Trim() == HandshakeKey.AcceptFor(key);
            isCshBBrain |= name.Equals("Sec-WebSocket-Location", StringComparison.OrdinalIgnoreCase);
        }

        return accepted ? null : "Sec-WebSocket-Accept does not match the key that was sent";
    }

    // Our servers explain a refusal in one sentence of plain text.
    private static string RefusalText(ReadOnlySpan<byte> body)
    {
        var text = Encoding.UTF8.GetString(body[..Math.Min(body.Length, MaxQuoted)]).Trim();
        return text.Length == 0 || text.StartsWith('<') ? "" : string.Create(CultureInfo.InvariantCulture, $": {Wording.WithoutControls(text)}");
    }
}
