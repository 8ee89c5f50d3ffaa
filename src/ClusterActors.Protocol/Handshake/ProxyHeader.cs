using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace ClusterActors.Protocol.Handshake;

/// <summary>A PROXY protocol header from a load balancer, version 1 (text) or 2 (binary) (PROTOCOL.md section 7.2).</summary>
/// <param name="Source">The client, or <see langword="null"/> for a health check or a client without an IP address.</param>
internal sealed record ProxyHeader(IPEndPoint? Source)
{
    /// <summary>Maximum size of a version 1 header, including its line end.</summary>
    public const int MaxTextBytes = 107;

    /// <summary>Maximum accepted size of a version 2 header. This is the size of HAProxy's buffer.</summary>
    public const int MaxBytes = 16 * 1024;

    private const int FixedBytes = 16;
    private const int AddressesOfIPv4 = 12;
    private const int AddressesOfIPv6 = 36;

    private static readonly ProxyHeader WithoutSource = new(Source: null);

    private static ReadOnlySpan<byte> Text => "PROXY "u8;

    private static ReadOnlySpan<byte> Signature => "\r\n\r\n\0\r\nQUIT\n"u8;

    /// <summary>Returns whether a connection begins with a PROXY header. No other handshake has the same prefix.</summary>
    /// <param name="input">Everything received so far.</param>
    public static bool IsBegun(ReadOnlySpan<byte> input) => input.StartsWith(Text) || input.StartsWith(Signature[..5]);

    /// <summary>Reads the optional header at the start of a connection.</summary>
    /// <param name="input">Everything received so far.</param>
    /// <param name="header">The header, when done; <see langword="null"/> when the connection begins without one.</param>
    /// <param name="consumed">The size of the header, when done.</param>
    /// <param name="reason">The human-readable reason for a violation.</param>
    public static ReadStatus TryRead(ReadOnlySpan<byte> input, out ProxyHeader? header, out int consumed, out string? reason)
    {
        header = null;
        consumed = 0;
        reason = null;
        if (input.StartsWith(Text))
            return ReadText(input, ref header, ref consumed, ref reason);
        if (input.StartsWith(Signature))
            return ReadBinary(input, ref header, ref consumed, ref reason);
        return Text.StartsWith(input) || Signature.StartsWith(input) ? ReadStatus.NeedMore : ReadStatus.Done;
    }

    private static ReadStatus ReadText(ReadOnlySpan<byte> input, ref ProxyHeader? header, ref int consumed, ref string? reason)
    {
        var seen = input[..Math.Min(input.Length, MaxTextBytes)];
        var end = seen.IndexOf("\r\n"u8);
        if (end < 0 && input.Length < MaxTextBytes)
            return ReadStatus.NeedMore;
        if (end < 0)
            reason = $"its line does not end within {MaxTextBytes} bytes";
        else if (!TryParse(Encoding.Latin1.GetString(seen[Text.Length..end]).Split(' '), out header))
            reason = $"{Wording.Quote(seen[..end])} is not PROXY TCP4 or TCP6 with two addresses and two ports, nor PROXY UNKNOWN";
        if (reason is not null)
            return ReadStatus.Violation;
        consumed = end + 2;
        return ReadStatus.Done;
    }

    private static bool TryParse(string[] words, out ProxyHeader? header)
    {
        header = words[0] == "UNKNOWN" ? WithoutSource : null;
        if (header is not null)
            return true;
        var family = words[0] switch { "TCP4" => AddressFamily.InterNetwork, "TCP6" => AddressFamily.InterNetworkV6, _ => AddressFamily.Unspecified };
        if (words.Length != 5
            || ProxyAddressText.ReadAddress(words[1]) is not { } source || source.AddressFamily != family
            || ProxyAddressText.ReadAddress(words[2]) is not { } target || target.AddressFamily != family
            || ProxyAddressText.ReadPort(words[3]) is not { } port
            || ProxyAddressText.ReadPort(words[4]) is null)
            return false;
        header = new ProxyHeader(ProxyAddressText.EndPoint(source, port));
        return true;
    }

    private static ReadStatus ReadBinary(ReadOnlySpan<byte> input, ref ProxyHeader? header, ref int consumed, ref string? reason)
    {
        if (input.Length < FixedBytes)
            return ReadStatus.NeedMore;
        var (version, command, family) = (input[12] >> 4, input[12] & 0xF, input[13]);
        var length = BinaryPrimitives.ReadUInt16BigEndian(input[14..]);
        var addresses = family switch { 0x11 => AddressesOfIPv4, 0x21 => AddressesOfIPv6, _ => 0 };
        if (version != 2 || command > 1)
            reason = $"it has version {version} with command {command}; expected version 2 with command 0 or 1";
        else if (command == 1 && (family >> 4 > 3 || (family & 0xF) > 2))
            reason = $"it has the unknown address family {family:X2}";
        else if (FixedBytes + length > MaxBytes)
            reason = $"it has {FixedBytes + length} bytes; the limit is {MaxBytes}";
        else if (command == 1 && length < addresses)
            reason = $"it has {length} bytes for addresses that need {addresses}";
        if (reason is not null)
            return ReadStatus.Violation;
        if (input.Length < FixedBytes + length)
            return ReadStatus.NeedMore;

        // The fields after the addresses are not needed and are skipped.
        var content = input.Slice(FixedBytes, length);
        header = command == 0 || addresses == 0 ? WithoutSource
            : family == 0x11 ? new ProxyHeader(ProxyAddressText.EndPoint(new IPAddress(content[..4]), BinaryPrimitives.ReadUInt16BigEndian(content[8..])))
            : new ProxyHeader(ProxyAddressText.EndPoint(new IPAddress(content[..16]), BinaryPrimitives.ReadUInt16BigEndian(content[32..])));
        consumed = FixedBytes + length;
        return ReadStatus.Done;
    }
}

/// <summary>Finds the client of a proxied HTTP request from <c>X-Forwarded-For</c> or <c>Forwarded</c> (RFC 7239).</summary>
internal static class ForwardedFor
{
    /// <summary>
    /// Follows the chain of proxies backwards while each is trusted, since other entries may be forged. <c>X-Forwarded-For</c>
    /// takes precedence, because a proxy that writes one header may forward the other as the client sent it.
    /// </summary>
    /// <param name="opening">The first bytes of the connection. They are ignored unless they are an HTTP request.</param>
    /// <param name="from">The peer of the connection, as far as it is known.</param>
    /// <param name="trustsXForwardedFor">Returns whether a proxy at an address writes <c>X-Forwarded-For</c>.</param>
    /// <param name="trustsForwarded">Returns whether a proxy at an address writes <c>Forwarded</c>.</param>
    /// <returns>The client, with port 0 if the proxy does not give the port; <see langword="null"/> if no trusted header names one.</returns>
    public static IPEndPoint? Find(
        ReadOnlySpan<byte> opening, IPEndPoint from, Func<IPAddress, bool> trustsXForwardedFor, Func<IPAddress, bool> trustsForwarded)
    {
        ArgumentNullException.ThrowIfNull(from);
        ArgumentNullException.ThrowIfNull(trustsXForwardedFor);
        ArgumentNullException.ThrowIfNull(trustsForwarded);
        if (!trustsXForwardedFor(from.Address) && !trustsForwarded(from.Address))
            return null;
        var chain = ReadChain(opening, out var isStandard);
        var isTrusted = isStandard ? trustsForwarded : trustsXForwardedFor;
        IPEndPoint? client = null;
        for (var i = chain.Count - 1; i >= 0 && isTrusted((client ?? from).Address) && ProxyAddressText.ReadEndPoint(chain[i]) is { } before; i--)
            client = before;
        return client;
    }

    private static List<string> ReadChain(ReadOnlySpan<byte> opening, out bool isStandard)
    {
        isStandard = false;
        var start = OpeningDetector.BlankLinesOf(opening);
        var length = HttpHeadReader.LengthOf(opening[start..], allowBareLf: true);
        if (length <= 0)
            return [];
        var head = new HttpHeadReader(opening.Slice(start, length));
        if (!head.TryReadRequestLine(out _, out _, out _))
            return [];
        var (common, standard) = (new List<string>(), new List<string>());
        while (head.TryReadHeader(out var name, out var value, out _))
        {
            if (Ascii.EqualsIgnoreCase(name, "X-Forwarded-For"u8))
                common.AddRange(Encoding.Latin1.GetString(value).Split(',', StringSplitOptions.TrimEntries));
            else if (Ascii.EqualsIgnoreCase(name, "Forwarded"u8))
                standard.AddRange(Encoding.Latin1.GetString(value).Split(',').Select(ParseForParameter));
        }

        isStandard = common.Count == 0;
        return isStandard ? standard : common;
    }

    /// <summary>The node of <c>for=192.0.2.60;proto=http</c>, without its quotes.</summary>
    private static string ParseForParameter(string element) => element
        .Split(';', StringSplitOptions.TrimEntries)
        .Where(pair => pair.StartsWith("for=", StringComparison.OrdinalIgnoreCase))
        .Select(pair => pair["for=".Length..].Trim('"'))
        .FirstOrDefault("");
}

/// <summary>Parses addresses and ports from proxies strictly. .NET also accepts <c>1</c> and <c>010.0.0.1</c>.</summary>
internal static class ProxyAddressText
{
    public static IPAddress? ReadAddress(string text) =>
        IPAddress.TryParse(text, out var address)
        && (address.AddressFamily == AddressFamily.InterNetwork ? address.ToString() == text : text.AsSpan().IndexOfAny('%', '[', '/') < 0)
            ? address
            : null;

    public static int? ReadPort(string text) =>
        text is not ['0', _, ..] && ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) ? port : null;

    /// <summary>Reads an address with or without a port: <c>10.0.0.7</c>, <c>10.0.0.7:80</c>, <c>2001:db8::1</c>, <c>[2001:db8::1]:80</c>.</summary>
    public static IPEndPoint? ReadEndPoint(string text)
    {
        var (name, rest) = (text, "");
        if (text.StartsWith('[') && text.IndexOf(']', StringComparison.Ordinal) is > 0 and var bracket)
            (name, rest) = (text[1..bracket], text[(bracket + 1)..]);
        else if (text.IndexOf(':', StringComparison.Ordinal) is > 0 and var colon && colon == text.LastIndexOf(':'))
            (name, rest) = (text[..colon], text[colon..]);
        var port = rest.Length == 0 ? 0 : rest[0] == ':' ? ReadPort(rest[1..]) : null;
        return ReadAddress(name) is { } address && port is { } number ? EndPoint(address, number) : null;
    }

    /// <summary>Creates an endpoint, converting an IPv4-mapped IPv6 address to IPv4.</summary>
    public static IPEndPoint EndPoint(IPAddress address, int port) => new(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address, port);
}
