using System.Buffers;
using System.Net;
using System.Text;

namespace ClusterActors.Protocol.Handshake;

/// <summary>
/// Reads the lines of an HTTP/1.1 request head (RFC 9112 sections 2, 3 and 5). A line may end in a bare LF. A bare CR and a
/// folded line are rejected, because peers interpret them differently.
/// </summary>
internal ref struct HttpHeadReader(ReadOnlySpan<byte> head)
{
    private static readonly SearchValues<byte> TokenBytes = SearchValues.Create(
        "!#$%&'*+-.^_`|~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"u8);

    private ReadOnlySpan<byte> _rest = head;

    /// <summary>Returns the length of the head including its blank line, 0 if it is incomplete, or -1 for a bad line ending.</summary>
    /// <param name="input">The received bytes.</param>
    /// <param name="allowBareLf">Whether to accept LF without CR (RFC 9112 section 2.2).</param>
    public static int LengthOf(ReadOnlySpan<byte> input, bool allowBareLf = false)
    {
        for (var at = 0; ;)
        {
            var end = input[at..].IndexOfAny((byte)'\r', (byte)'\n');
            if (end < 0)
                return 0;
            var isBlank = end == 0;
            end += at;
            if (input[end] == '\n' && !allowBareLf)
                return -1;
            if (input[end] == '\r' && ++end == input.Length)
                return 0;
            if (input[end] != '\n')
                return -1;
            if (isBlank)
                return end + 1;
            at = end + 1;
        }
    }

    /// <summary>Whether the bytes are an HTTP token (RFC 9110 section 5.6.2), such as a header or subprotocol name.</summary>
    public static bool IsToken(ReadOnlySpan<byte> bytes) => !bytes.IsEmpty && !bytes.ContainsAnyExcept(TokenBytes);

    /// <summary>Splits <c>method SP target SP version</c>; false when the line has another form.</summary>
    public bool TryReadRequestLine(out ReadOnlySpan<byte> method, out ReadOnlySpan<byte> target, out ReadOnlySpan<byte> version)
    {
        method = target = version = default;
        var line = NextLine();
        var first = line.IndexOf((byte)' ');
        var last = line.LastIndexOf((byte)' ');
        if (first < 1 || last <= first + 1)
            return false;
        method = line[..first];
        target = line[(first + 1)..last];
        version = line[(last + 1)..];

        // Some clients send a path as UTF-8, without escapes.
        return IsToken(method)
            && !target.ContainsAnyInRange((byte)0, (byte)0x20)
            && !target.Contains((byte)0x7f)
            && version is [(byte)'H', (byte)'T', (byte)'T', (byte)'P', (byte)'/', >= (byte)'0' and <= (byte)'9', (byte)'.', >= (byte)'0' and <= (byte)'9'];
    }

    /// <summary>Reads the next header and trims its value. Returns false at the end of the head, or with a reason at a bad line.</summary>
    public bool TryReadHeader(out ReadOnlySpan<byte> name, out ReadOnlySpan<byte> value, out string? reason)
    {
        name = value = default;
        reason = null;
        var line = NextLine();
        if (line.IsEmpty)
            return false;
        var colon = line.IndexOf((byte)':');
        if (line[0] is (byte)' ' or (byte)'\t')
            reason = $"The header line {Wording.Quote(line)} is folded; a header must be on one line.";
        else if (colon < 1 || !IsToken(line[..colon]))
            reason = $"The header line {Wording.Quote(line)} is not Name: value.";
        else if (line.Contains((byte)0))
            reason = $"The header {Encoding.ASCII.GetString(line[..colon])} contains a control character.";
        if (reason is not null)
            return false;
        name = line[..colon];
        value = line[(colon + 1)..].Trim(" \t"u8);
        return true;
    }

    /// <summary>Whether a comma-separated list contains the token, ignoring case.</summary>
    public static bool ListContains(ReadOnlySpan<byte> list, ReadOnlySpan<byte> token)
    {
        foreach (var range in list.Split((byte)','))
        {
            if (Ascii.EqualsIgnoreCase(list[range].Trim(" \t"u8), token))
                return true;
        }

        return false;
    }

    private ReadOnlySpan<byte> NextLine()
    {
        var end = _rest.IndexOf((byte)'\n');
        var line = _rest[..end];
        _rest = _rest[(end + 1)..];
        return line is [.. var text, (byte)'\r'] ? text : line;
    }
}

/// <summary>
/// Splits a request target, <c>/path?query</c>, the absolute form <c>http://host/path?query</c> or <c>*</c>
/// (RFC 9112 section 3.2), and finds the lease in its query.
/// </summary>
internal static class RequestTarget
{
    /// <summary>Splits a target. Only the absolute form has a host, which overrides the <c>Host</c> header.</summary>
    public static bool TrySplit(ReadOnlySpan<byte> target, out string? host, out string path, out ReadOnlySpan<byte> query)
    {
        host = null;
        path = "";
        query = default;
        var local = target;
        if (local is not [(byte)'/', ..] && !local.SequenceEqual("*"u8))
        {
            var scheme = target.IndexOf("://"u8);
            if (scheme < 1)
                return false;
            var authority = target[(scheme + 3)..];
            var end = authority.IndexOfAny((byte)'/', (byte)'?');
            local = end < 0 ? default : authority[end..];
            authority = end < 0 ? authority : authority[..end];
            if (authority.IsEmpty)
                return false;
            host = Encoding.UTF8.GetString(authority);
        }

        var question = local.IndexOf((byte)'?');
        path = Encoding.UTF8.GetString(question < 0 ? local : local[..question]);
        path = path.Length == 0 ? "/" : path;
        query = question < 0 ? default : local[(question + 1)..];
        return true;
    }

    /// <summary>Returns the <see cref="Heartbeat"/> interval that the query requests, in seconds.</summary>
    public static int? FindHeartbeat(ReadOnlySpan<byte> query)
    {
        foreach (var range in query.Split((byte)'&'))
        {
            if (query[range].StartsWith("heartbeat="u8))
                return Heartbeat.ReadSeconds(query[range]["heartbeat=".Length..]);
        }

        return null;
    }

    /// <summary>Finds the lease that a client claims. Returns false with a reason if it is invalid.</summary>
    public static bool TryFindLease(ReadOnlySpan<byte> query, out string? lease, out string? reason)
    {
        (lease, reason) = (NegotiateRequest.FindLease(query, out var isHubClient), null);
        if (lease is not null)
            return true;
        foreach (var range in query.Split((byte)'&'))
        {
            var parameter = query[range];
            if (!parameter.StartsWith("lease="u8))
                continue;
            var token = parameter["lease=".Length..];
            if (lease is not null)
                reason = "The query contains lease twice; send it once.";
            else if (!LeaseToken.IsValid(token))
                reason = $"lease {Wording.Quote(token)} is invalid; it must be {LeaseToken.Form}.";
            if (reason is not null)
            {
                // In the URL of a hub, such a parameter is the application's own.
                lease = null;
                return isHubClient;
            }

            lease = Encoding.ASCII.GetString(token);
        }

        return true;
    }
}

/// <summary>The web page behind a browser request, and the route of the request (RFC 6454, RFC 6455 section 10.2).</summary>
/// <param name="Origin">Header <c>Origin</c>, as <c>https://chat.example.com</c>.</param>
/// <param name="Host">Header <c>Host</c>: the host that the browser addressed.</param>
/// <param name="IsForwarded">Whether the headers show that a proxy forwarded the request.</param>
internal sealed record PageOrigin(string Origin, string Host, bool IsForwarded)
{
    /// <summary>The origin that browsers send for local files and sandboxed frames.</summary>
    public const string Opaque = "null";

    private const string Http = "http://";
    private const string Https = "https://";

    /// <summary>Whether the page has the same host and port that the browser addressed.</summary>
    public bool IsOfHost =>
        Origin.IndexOf("://", StringComparison.Ordinal) is > 0 and var scheme && Origin[(scheme + 3)..].Equals(Host, StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// Whether the page has the host name that the browser addressed, on any port. Such a page has the same cookies (RFC 6265
    /// section 8.5).
    /// </summary>
    public bool SharesCookies => HostName.Equals(PageName, StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether a web site can have this origin. Other schemes belong to programs and browser extensions, which the user installed.</summary>
    internal bool IsOfSite => Origin == Opaque || HasScheme(Http) || HasScheme(Https);

    /// <summary>Whether a page of the browser's own machine addresses that machine.</summary>
    internal bool IsLocal => PageName is { } name && IsThisMachine(name) && IsThisMachine(HostName);

    /// <summary>
    /// Whether a site may have pointed its own name at the browser's machine (DNS rebinding). Such a request is direct, and its page is
    /// unencrypted, because browsers do not let HTTPS pages use ws:// with such a name.
    /// </summary>
    internal bool MayBeRebound => !IsForwarded && HasScheme(Http) && !IsThisMachine(HostName) && !IPAddress.TryParse(HostName, out _);

    /// <summary>The host that the browser addressed, without its port.</summary>
    internal string HostName => NameOf(Host);

    /// <summary>Whether the browser must have used TLS. An HTTPS page can send plain requests only directly to its own machine.</summary>
    internal bool RequiresTls => HasScheme(Https) && (IsForwarded || !IsThisMachine(HostName));

    private string? PageName => Origin.IndexOf("://", StringComparison.Ordinal) is > 0 and var scheme ? NameOf(Origin[(scheme + 3)..]) : null;

    private bool HasScheme(string scheme) => Origin.StartsWith(scheme, StringComparison.OrdinalIgnoreCase);

    private static bool IsThisMachine(string name) =>
        name.Equals("localhost", StringComparison.OrdinalIgnoreCase)
        || name.EndsWith(".localhost", StringComparison.OrdinalIgnoreCase)
        || (IPAddress.TryParse(name, out var ip) && (IPAddress.IsLoopback(ip) || ip.Equals(IPAddress.Any) || ip.Equals(IPAddress.IPv6Any)));

    private static string NameOf(string authority)
    {
        var colon = authority.LastIndexOf(':');
        return (colon > authority.LastIndexOf(']') ? authority[..colon] : authority).TrimEnd('.');
    }
}
