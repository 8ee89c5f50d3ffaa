using System.Text;
using ClusterActors.Protocol.Access;

namespace ClusterActors.Protocol.Handshake;

/// <summary>
/// Reads a dialer's handshake request (PROTOCOL.md section 1): <c>CshBBrain</c>, <c>Host:</c>, <c>Key:</c>, <c>Protocol:</c>.
/// Lines end in CR LF or LF, there is no blank line, and the input may be split anywhere.
/// </summary>
internal static class HandshakeRequestReader
{
    private const int MaxHostLength = 255;

    private static readonly string[] KnownProtocols = [HandshakeRequest.Clusters, HandshakeRequest.CshBBrain];

    /// <summary>Reads one request from the start of <paramref name="input"/>; frames may follow it there.</summary>
    /// <param name="input">Everything received so far.</param>
    /// <param name="maxBytes">The maximum request size (<see cref="HandshakeRequest.DefaultMaxBytes"/>).</param>
    /// <param name="request">The request, on success.</param>
    /// <param name="consumed">The number of bytes read, on success. A late final line ending is left to
    /// <see cref="Frames.FrameRules.SkipLeadingLineEnds"/>.</param>
    /// <param name="reason">The error, on a violation, for <see cref="HandshakeWriter.WriteRefusal"/>.</param>
    public static ReadStatus TryRead(
        ReadOnlySpan<byte> input, int maxBytes, out HandshakeRequest? request, out int consumed, out string? reason)
    {
        request = null;
        consumed = 0;
        var lines = new HandshakeLineReader(input[..Math.Min(input.Length, maxBytes)]);
        var status = Read(ref lines, out request);
        if (status == ReadStatus.NeedMore && input.Length >= maxBytes)
            status = lines.Refuse($"the handshake exceeds {maxBytes} bytes");
        if (status == ReadStatus.Done)
            consumed = lines.Position;
        reason = lines.Reason;
        return status;
    }

    private static ReadStatus Read(ref HandshakeLineReader lines, out HandshakeRequest? request)
    {
        request = null;
        var parsed = new HandshakeRequest(Host: "", Key: "", Protocol: "");
        var status = lines.ReadFirstLine();
        while (status == ReadStatus.Done)
        {
            status = lines.ReadProtocol(KnownProtocols, out var isProtocol, out var protocol);
            if (isProtocol)
                return status == ReadStatus.Done ? Complete(ref lines, parsed with { Protocol = protocol! }, out request) : status;

            status = lines.ReadHeader(out var name, out var value);
            if (status == ReadStatus.Done)
                status = TakeHeader(ref lines, name, value, ref parsed);
        }

        return status;
    }

    private static ReadStatus TakeHeader(
        ref HandshakeLineReader lines, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, ref HandshakeRequest parsed)
    {
        if (value.ContainsAnyExceptInRange((byte)0x20, (byte)0x7e))
            return lines.Refuse($"{Encoding.ASCII.GetString(name)} {Wording.Quote(value)} is not plain ASCII");
        if (Ascii.EqualsIgnoreCase(name, "Host"u8))
        {
            if (value.IsEmpty || value.Length > MaxHostLength || value.Contains((byte)' '))
                return lines.Refuse($"Host {Wording.Quote(value)} is not an address; it must be host or host:port of the dialer");
            parsed = parsed with { Host = Encoding.ASCII.GetString(value) };
        }
        else if (Ascii.EqualsIgnoreCase(name, "Key"u8))
        {
            if (value.Length != HandshakeRequest.KeyLength || value.Contains((byte)' '))
                return lines.Refuse($"Key has {value.Length} characters; it must be {HandshakeRequest.KeyLength} random characters without spaces");
            parsed = parsed with { Key = Encoding.ASCII.GetString(value) };
        }
        else if (Ascii.EqualsIgnoreCase(name, "Lease"u8))
        {
            if (!LeaseToken.IsValid(value))
                return lines.Refuse($"Lease {Wording.Quote(value)} is invalid; it must be {LeaseToken.Form}");
            parsed = parsed with { Lease = Encoding.ASCII.GetString(value) };
        }
        else if (Ascii.EqualsIgnoreCase(name, "Token"u8))
        {
            parsed = parsed with { Token = Encoding.ASCII.GetString(value) };
        }
        else if (Ascii.EqualsIgnoreCase(name, "To-Node"u8))
        {
            parsed = parsed with { ToNode = Uri.UnescapeDataString(Encoding.ASCII.GetString(value)) };
        }
        else if (Ascii.EqualsIgnoreCase(name, "Heartbeat"u8))
        {
            parsed = parsed with { HeartbeatSeconds = Heartbeat.ReadSeconds(value) };
        }
        else if (Ascii.EqualsIgnoreCase(name, "Auth"u8))
        {
            parsed = parsed with { Auth = AccessScopeWords.Of(value) };
            if (parsed.Auth == AccessScope.Anonymous)
                return lines.Refuse($"Auth {Wording.Quote(value)} is not a scope; it must be {AccessScopeWords.All}");
        }

        return ReadStatus.Done;
    }

    private static ReadStatus Complete(ref HandshakeLineReader lines, HandshakeRequest parsed, out HandshakeRequest? request)
    {
        request = null;
        if (parsed.Host.Length == 0)
            return lines.Refuse("there is no Host line; it must precede Protocol and contain the dialer's own address");
        if (parsed.Key.Length == 0)
            return lines.Refuse($"there is no Key line; it must precede Protocol and contain {HandshakeRequest.KeyLength} random characters");
        request = parsed;
        return ReadStatus.Done;
    }
}

/// <summary>A dialer's handshake request (PROTOCOL.md section 1). Values are kept exactly as received.</summary>
/// <param name="Host">The dialer's own address; its port may be missing.</param>
/// <param name="Key">24 random characters, answered by <see cref="HandshakeKey.AcceptFor"/>.</param>
/// <param name="Protocol"><see cref="Clusters"/> or <see cref="CshBBrain"/>, in any case.</param>
/// <param name="Lease">The lease that a client claims with this connection, or <see langword="null"/>.</param>
internal sealed record HandshakeRequest(string Host, string Key, string Protocol, string? Lease = null)
{
    /// <summary>The scope for which the dialer requests mutual authentication (section 6).</summary>
    public AccessScope Auth { get; init; }

    /// <summary>The requested <see cref="Heartbeat"/> interval in seconds; <see langword="null"/> for no heartbeats.</summary>
    public int? HeartbeatSeconds { get; init; }

    /// <summary>The access token for a client port that requires one, or <see langword="null"/>.</summary>
    public string? Token { get; init; }

    /// <summary>The id of the node that the dialer expects, or <see langword="null"/> if any node at the address will do.</summary>
    internal string? ToNode { get; init; }

    /// <summary>The standard protocol name.</summary>
    public const string Clusters = "Clusters";

    /// <summary>Protocol name that existing CshBBrain servers send (PROTOCOL.md section 5).</summary>
    public const string CshBBrain = "Protocol";

    /// <summary>Length of <see cref="Key"/> in characters.</summary>
    public const int KeyLength = 24;

    /// <summary>The default size limit of a handshake request or response, in bytes (PROTOCOL.md section 1).</summary>
    public const int DefaultMaxBytes = 1024;

    /// <summary>Whether the dialer uses the CshBBrain protocol name, so that PROTOCOL.md section 5 applies.</summary>
    public bool IsCshBBrain => Protocol.Equals(CshBBrain, StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// Whether the key format identifies a CshBBrain Java server, as opposed to another program that uses its protocol name.
    /// </summary>
    public bool IsJavaServer => IsCshBBrain && Key.All(char.IsAsciiHexDigitLower);
}
