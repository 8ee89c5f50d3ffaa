using System.Buffers;
using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using ClusterActors.Protocol.Access;
using ClusterActors.Protocol.Frames;

namespace ClusterActors.Protocol.Handshake;

/// <summary>Writes the handshake of PROTOCOL.md section 1. Send the output of each method in one TCP segment (section 5).</summary>
internal static class HandshakeWriter
{
    // Keeps the whole refusal well below the dialer's size limit.
    private const int MaxReasonLength = 400;

    /// <summary>
    /// Writes a request: <c>CshBBrain</c>, <c>Host</c>, <c>Key</c>, the optional <c>Lease</c>, <c>Token</c>,
    /// <c>Heartbeat</c>, <c>Auth</c> and <c>To-Node</c>, and <c>Protocol</c>.
    /// </summary>
    /// <exception cref="ArgumentException">A header value or the lease is invalid.</exception>
    public static void WriteRequest(IBufferWriter<byte> writer, HandshakeRequest request)
    {
        ArgumentNullException.ThrowIfNull(writer);
        ArgumentNullException.ThrowIfNull(request);
        ThrowUnlessHeaderValue(request.Host);
        ThrowUnlessHeaderValue(request.Key);
        ThrowUnlessHeaderValue(request.Protocol);
        if (request.Key.Length != HandshakeRequest.KeyLength)
            throw new ArgumentException($"The key must have {HandshakeRequest.KeyLength} characters, not {request.Key.Length}.", nameof(request));
        if (request.Lease is not null && !LeaseToken.IsValid(request.Lease))
            throw new ArgumentException($"The lease must be {LeaseToken.Form}.", nameof(request));

        writer.Write("CshBBrain\r\n"u8);
        WriteHeader(writer, "Host:"u8, request.Host);
        WriteHeader(writer, "Key:"u8, request.Key);
        if (request.Lease is not null)
            WriteHeader(writer, "Lease:"u8, request.Lease);
        if (request.Token is { } token)
        {
            ThrowUnlessHeaderValue(token);
            WriteHeader(writer, "Token:"u8, token);
        }

        if (request.HeartbeatSeconds is { } heartbeat)
            WriteHeader(writer, "Heartbeat:"u8, heartbeat.ToString(CultureInfo.InvariantCulture));
        if (request.Auth != AccessScope.Anonymous)
            WriteHeader(writer, "Auth:"u8, request.Auth.ToWord());
        if (request.ToNode is { } node)
            WriteHeader(writer, "To-Node:"u8, Uri.EscapeDataString(node));
        WriteHeader(writer, "Protocol:"u8, request.Protocol);
    }

    /// <summary>
    /// Writes the response to a valid request: <c>CshBBrain</c>, the echoed <c>Host</c>, <c>Accept</c>, any challenge, and
    /// the echoed <c>Protocol</c>. Send it on its own: a CshBBrain server loses a frame that arrives in the same segment.
    /// </summary>
    /// <param name="writer">The destination.</param>
    /// <param name="request">The request.</param>
    /// <param name="challenge">The challenge, if the dialer requested one and a secret is configured (section 6).</param>
    public static void WriteResponse(IBufferWriter<byte> writer, HandshakeRequest request, AccessChallenge? challenge = null)
    {
        ArgumentNullException.ThrowIfNull(writer);
        ArgumentNullException.ThrowIfNull(request);
        ThrowUnlessHeaderValue(request.Host);
        ThrowUnlessHeaderValue(request.Protocol);

        writer.Write("CshBBrain\r\n"u8);
        WriteHeader(writer, "Host:"u8, request.Host);
        WriteHeader(writer, "Accept:"u8, HandshakeKey.AcceptFor(request.Key));
        if (challenge is not null)
        {
            WriteHeader(writer, "Nonce:"u8, challenge.Nonce);
            WriteHeader(writer, "Proof:"u8, challenge.Proof);
            if (challenge.SecondProof is { } second)
                WriteHeader(writer, "SecondProof:"u8, second);
        }

        WriteHeader(writer, "Protocol:"u8, request.Protocol);
    }

    /// <summary>Writes <c>CshBBrain</c>, <c>Error:</c> and the reason. Close the connection afterwards.</summary>
    public static void WriteRefusal(IBufferWriter<byte> writer, string reason)
    {
        ArgumentNullException.ThrowIfNull(writer);
        ArgumentNullException.ThrowIfNull(reason);
        writer.Write("CshBBrain\r\n"u8);
        WriteHeader(writer, "Error:"u8, Wording.WithoutControls(reason.Length > MaxReasonLength ? reason[..MaxReasonLength] : reason));
    }

    private static void WriteHeader(IBufferWriter<byte> writer, ReadOnlySpan<byte> label, string value)
    {
        writer.Write(label);
        writer.WriteUtf8(value);
        writer.Write("\r\n"u8);
    }

    private static void ThrowUnlessHeaderValue(string value)
    {
        if (value.Length == 0 || !Ascii.IsValid(value) || value.Any(c => c is <= ' ' or (char)0x7f))
            throw new ArgumentException($"{Wording.Quote(value)} is not allowed in a handshake line: it must be ASCII without spaces or control characters.");
    }
}

/// <summary>Creates handshake keys and their <c>Accept</c> values (PROTOCOL.md section 1, RFC 6455 section 4.2.2).</summary>
internal static class HandshakeKey
{
    private const string Magic = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

    /// <summary>A new key: 16 random bytes in base64, 24 characters.</summary>
    public static string Create() => Convert.ToBase64String(RandomNumberGenerator.GetBytes(16));

    /// <summary>A new key of 24 lower-case hex digits, the form existing CshBBrain servers use themselves (PROTOCOL.md section 5).</summary>
    public static string CreateHex() => RandomNumberGenerator.GetHexString(HandshakeRequest.KeyLength, lowercase: true);

    /// <summary>The <c>Accept</c> value for a key: base64(SHA-1(key + the magic string of RFC 6455)), 28 characters.</summary>
    [SuppressMessage("Security", "CA5350", Justification = "The protocol prescribes SHA-1; it shows that the key was read and protects nothing.")]
    public static string AcceptFor(string key) =>
        Convert.ToBase64String(SHA1.HashData(Encoding.ASCII.GetBytes(key + Magic)));

    internal static bool IsAcceptFor(string key, ReadOnlySpan<byte> accept) =>
        CryptographicOperations.FixedTimeEquals(accept, Encoding.ASCII.GetBytes(AcceptFor(key)));
}

/// <summary>
/// The message that a worker sends, on request, when it has sent nothing else for a while (PROTOCOL.md section 7.1). It also
/// carries the period over which clients should spread their reconnects if they lose the worker.
/// </summary>
internal static class Heartbeat
{
    /// <summary>The interval that the bundled clients request. It is cheap for a worker and detects a dead one within a minute.</summary>
    public const int DefaultSeconds = 15;

    /// <summary>The maximum reconnect spread. Longer values are capped, because another client may have forged the message.</summary>
    public static readonly TimeSpan MaxSpread = TimeSpan.FromMinutes(1);

    private const int MinSeconds = 5;
    private const int MaxSeconds = 300;

    private static ReadOnlySpan<byte> Prefix => "clusteractors:heartbeat="u8;

    /// <summary>Parses a requested interval of 5 to 300 seconds.</summary>
    /// <returns><see langword="null"/> for any other value, which is ignored because applications may use the same
    /// name.</returns>
    public static int? ReadSeconds(ReadOnlySpan<byte> value) =>
        Utf8Parser.TryParse(value, out int seconds, out var length) && length == value.Length && seconds is >= MinSeconds and <= MaxSeconds ? seconds : null;

    /// <summary>Writes a heartbeat as a ping, or as a text message for clients that cannot see pings, such as browsers.</summary>
    /// <param name="writer">The destination.</param>
    /// <param name="opcode"><see cref="Opcode.Ping"/> or <see cref="Opcode.Text"/>.</param>
    /// <param name="spread">The period over which clients should spread their reconnects.</param>
    public static void Write(IBufferWriter<byte> writer, Opcode opcode, TimeSpan spread)
    {
        Span<byte> payload = stackalloc byte[Prefix.Length + 20];
        Prefix.CopyTo(payload);
        _ = Utf8Formatter.TryFormat((long)Math.Min(spread.TotalMilliseconds, MaxSpread.TotalMilliseconds), payload[Prefix.Length..], out var digits);
        FrameWriter.Write(writer, opcode, payload[..(Prefix.Length + digits)]);
    }

    /// <summary>Reads a payload and returns whether it is a heartbeat.</summary>
    public static bool TryRead(ReadOnlySpan<byte> payload, out TimeSpan spread)
    {
        spread = default;
        if (!payload.StartsWith(Prefix) || !Utf8Parser.TryParse(payload[Prefix.Length..], out uint milliseconds, out var length)
            || length != payload.Length - Prefix.Length)
            return false;
        spread = TimeSpan.FromMilliseconds(Math.Min(milliseconds, MaxSpread.TotalMilliseconds));
        return true;
    }
}
