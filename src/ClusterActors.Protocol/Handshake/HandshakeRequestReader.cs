using System.Buffers;
using System.Text;
using ClusterActors.Protocol.Access;

namespace ClusterActors.Protocol.Handshake;

/// <summary>
/// Reads a dialer's handshake request (PROTOCOL.md section 1): <c>CshBBrain</c>, <c>Host:</c>, <c>Key:</c>, <c>Protocol:</c>.
/// Lines end in CR LF or LF, there is no blank line, and the input may be split anywhere.
/// </summary>
[EditorBrowsable(Never)]
public static class HandshakeRequestReader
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
        else if (Ascii.EqualsIgnoreCase(name, "Heartbeat"u8))
        {
            parsed = parsed with { HeartbeatSeconds = Heartbeat.ReadSeconds(value) };
        }
        else if (Ascii.EqualsIgnoreCase(name, "Auth"u8))
        {
            // Older servers send 1, from before other scopes had their own secrets.
            parsed = parsed with { Auth = value.SequenceEqual("1"u8) ? AccessScope.Node : AccessScopeWords.Of(value) };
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
[EditorBrowsable(Never)]
public sealed record HandshakeRequest(string Host, string Key, string Protocol, string? Lease = null)
{
    /// <summary>The scope for which the dialer requests mutual authentication (section 6).</summary>
    public AccessScope Auth { get; init; }

    /// <summary>The requested <see cref="Heartbeat"/> interval in seconds; <see langword="null"/> for no heartbeats.</summary>
    public int? HeartbeatSeconds { get; init; }

    /// <summary>The access token for a client port that requires one, or <see langword="null"/>.</summary>
    public string? Token { get; init; }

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

/// <summary>
/// Reads the lines that requests and responses have in common: <c>CshBBrain</c>, then <c>Name:value</c> lines, of
/// which <c>Protocol</c> is the last (PROTOCOL.md section 1).
/// </summary>
internal ref struct HandshakeLineReader(ReadOnlySpan<byte> input)
{
    // Stops a peer from making the duplicate check expensive with thousands of tiny lines.
    private const int MaxHeaders = 32;

    private static readonly SearchValues<byte> NotInLines = SearchValues.Create(
        [.. Enumerable.Range(0, 0x20).Select(b => (byte)b), 0x7f]);

    private static readonly SearchValues<byte> NameBytes = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"u8);

    private readonly ReadOnlySpan<byte> _input = input;
    private int _headersStart;
    private int _headers;

    /// <summary>Bytes read so far.</summary>
    public int Position { get; private set; }

    /// <summary>The error, after a method has returned <see cref="ReadStatus.Violation"/>.</summary>
    public string? Reason { get; private set; }

    /// <summary>Reads <c>CshBBrain</c>. Fails at the first wrong byte, so that other protocols are rejected without waiting.</summary>
    public ReadStatus ReadFirstLine()
    {
        var expected = "CshBBrain"u8;
        var seen = Math.Min(_input.Length, expected.Length);
        if (!Ascii.EqualsIgnoreCase(_input[..seen], expected[..seen]))
            return WrongFirstLine();
        if (seen < expected.Length)
            return ReadStatus.NeedMore;
        var status = ReadLineEnd(_input[expected.Length..], out var length);
        if (status == ReadStatus.Violation)
            return WrongFirstLine();
        Position = _headersStart = expected.Length + length;
        return status;
    }

    /// <summary>Reads one line, splits it at the first colon and trims one space after the colon.</summary>
    public ReadStatus ReadHeader(out ReadOnlySpan<byte> name, out ReadOnlySpan<byte> value)
    {
        name = value = default;
        var rest = _input[Position..];
        var end = rest.IndexOfAny(NotInLines);
        if (end < 0)
            return ReadStatus.NeedMore;
        var line = rest[..end];
        var status = ReadLineEnd(rest[end..], out var lineEnd);
        if (status == ReadStatus.Violation)
            return Refuse($"line {_headers + 2} contains a control character (0x{rest[end]:x2}); lines are plain text and end in CR LF");
        if (status == ReadStatus.NeedMore)
            return status;

        var colon = line.IndexOf((byte)':');
        if (line.IsEmpty)
            return Refuse($"line {_headers + 2} is blank; a handshake has no blank line and ends with its Protocol line");
        if (colon < 0)
            return Refuse($"line {_headers + 2} has no colon: {Wording.Quote(line)}; it must be Name:value");
        name = line[..colon];
        if (name.IsEmpty || name.ContainsAnyExcept(NameBytes))
            return Refuse($"line {_headers + 2} has a bad name {Wording.Quote(name)}; a name is letters, digits, - and _");
        if (IsDuplicate(name))
            return Refuse($"{Encoding.ASCII.GetString(name)} appears twice; send it once");
        if (++_headers > MaxHeaders)
            return Refuse($"there are more than {MaxHeaders} header lines");
        value = TrimOneSpace(line[(colon + 1)..]);
        Position += end + lineEnd;
        return ReadStatus.Done;
    }

    /// <summary>
    /// Reads the Protocol line if it is next. Returns <see cref="ReadStatus.Done"/> as soon as a known name is complete,
    /// because some dialers never send the line ending. An unknown name is a violation. If another header is next, returns
    /// <see cref="ReadStatus.NeedMore"/> with <paramref name="isProtocol"/> false.
    /// </summary>
    public ReadStatus ReadProtocol(scoped ReadOnlySpan<string> known, out bool isProtocol, out string? protocol)
    {
        protocol = null;
        var label = "Protocol:"u8;
        var rest = _input[Position..];
        isProtocol = rest.Length >= label.Length && Ascii.EqualsIgnoreCase(rest[..label.Length], label);
        if (!isProtocol)
            return ReadStatus.NeedMore;

        var value = TrimOneSpace(rest[label.Length..]);
        var incomplete = false;
        foreach (var name in known)
        {
            var seen = Math.Min(value.Length, name.Length);
            if (!Ascii.EqualsIgnoreCase(value[..seen], name.AsSpan(0, seen)))
                continue;
            if (seen < name.Length)
            {
                incomplete = true;
                continue;
            }

            // A non-text byte is the line ending or the start of the first frame.
            if (value.Length > seen && value[seen] is >= 0x20 and < 0x7f)
                continue;
            protocol = Encoding.ASCII.GetString(value[..seen]);
            var after = value[seen..];
            var late = after is [(byte)'\r', (byte)'\n', ..] ? 2 : after is [(byte)'\r' or (byte)'\n', ..] ? 1 : 0;
            Position = _input.Length - after.Length + late;
            return ReadStatus.Done;
        }

        if (incomplete)
            return ReadStatus.NeedMore;
        var end = value.IndexOfAny(NotInLines);
        return Refuse($"Protocol {Wording.Quote(end < 0 ? value : value[..end])} is not known; it must be {known[0]}");
    }

    public ReadStatus Refuse(string reason)
    {
        Reason = reason;
        return ReadStatus.Violation;
    }

    private ReadStatus WrongFirstLine()
    {
        var end = _input.IndexOfAny((byte)'\r', (byte)'\n');

        // Detect a TLS handshake record (RFC 8446 section 5.1), or a browser on a cluster port.
        var hint = _input is [0x16, 0x03, ..]
            ? ". Received TLS: use ws:// instead of wss:// on this port, and set security.secretFile on all nodes or on none"
            : OpeningDetector.Detect(_input) == Opening.Http ? ". Received HTTP: this port is for nodes and operators; browsers must use a client port" : "";
        return Refuse($"the first line is {Wording.Quote(end < 0 ? _input : _input[..end])}; it must be CshBBrain{hint}");
    }

    private static ReadOnlySpan<byte> TrimOneSpace(ReadOnlySpan<byte> value) => value is [(byte)' ', .. var rest] ? rest : value;

    private static ReadStatus ReadLineEnd(ReadOnlySpan<byte> bytes, out int length)
    {
        length = bytes switch
        {
            [(byte)'\n', ..] => 1,
            [(byte)'\r', (byte)'\n', ..] => 2,
            _ => 0,
        };
        return length > 0 ? ReadStatus.Done
            : bytes is [] or [(byte)'\r'] ? ReadStatus.NeedMore
            : ReadStatus.Violation;
    }

    private readonly bool IsDuplicate(ReadOnlySpan<byte> name)
    {
        var earlier = _input[_headersStart..Position];
        while (!earlier.IsEmpty)
        {
            if (Ascii.EqualsIgnoreCase(earlier[..earlier.IndexOf((byte)':')], name))
                return true;
            earlier = earlier[(earlier.IndexOf((byte)'\n') + 1)..];
        }

        return false;
    }
}
