using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;

namespace ClusterActors.Core.Configuration;

/// <summary>The host and port of a server.</summary>
internal readonly partial record struct HostAndPort
{
    /// <summary>Creates an address.</summary>
    /// <param name="host">IP address without brackets, or DNS name.</param>
    /// <param name="port">TCP port, 1-65535.</param>
    /// <exception cref="ArgumentException"><paramref name="host"/> is neither an IP address nor a DNS name.</exception>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="port"/> is not a port.</exception>
    public HostAndPort(string host, int port)
    {
        if (!IsHost(host))
        {
            throw new ArgumentException($"'{host}' is neither an IP address nor a DNS name.", nameof(host));
        }

        ArgumentOutOfRangeException.ThrowIfLessThan(port, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(port, IPEndPoint.MaxPort);
        Host = host;
        Port = port;
    }

    /// <summary>IP address without brackets, or DNS name.</summary>
    public string Host { get; }

    /// <summary>TCP port, 1-65535.</summary>
    public int Port { get; }

    /// <summary>Parses <c>host:port</c>. An IPv6 address needs brackets, as in <c>[::1]:9292</c>.</summary>
    /// <param name="text">The text to parse.</param>
    /// <param name="address">The parsed address.</param>
    /// <returns>Whether the text is a valid address.</returns>
    public static bool TryParse(string text, out HostAndPort address)
    {
        ArgumentNullException.ThrowIfNull(text);
        address = default;
        var colon = text.LastIndexOf(':');
        if (colon < 1
            || !int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            || port is < 1 or > IPEndPoint.MaxPort)
        {
            return false;
        }

        var host = text[..colon];
        var bracketed = host is ['[', .., ']'];
        host = bracketed ? host[1..^1] : host;

        // Without brackets, the end of an IPv6 address is ambiguous.
        if (!IsHost(host) || bracketed != IsIPv6(host))
        {
            return false;
        }

        address = new HostAndPort(host, port);
        return true;
    }

    /// <summary>The address as it is written in a configuration, IPv6 in brackets.</summary>
    public override string ToString() =>
        IsIPv6(Host) ? $"[{Host}]:{Port}" : $"{Host}:{Port}";

    /// <summary>Whether the text is an IP address or a DNS name (RFC 1123 section 2.1).</summary>
    internal static bool IsHost(string text)
    {
        if (IPAddress.TryParse(text, out var ip))
        {
            // TryParse also accepts "1" and "127.1" as IPv4. In a configuration those are typos.
            return IsIPv6(text) ? text[0] != '[' : text == ip.ToString();
        }

        return text.Length <= 253 && DnsName().IsMatch(text) && !text.All(character => char.IsAsciiDigit(character) || character == '.');
    }

    /// <summary>Whether a host is an IPv6 address. No other host contains a colon.</summary>
    internal static bool IsIPv6(string host) => host.Contains(':', StringComparison.Ordinal);

    [GeneratedRegex(@"^[A-Za-z0-9_]([A-Za-z0-9_-]{0,61}[A-Za-z0-9_])?(\.[A-Za-z0-9_]([A-Za-z0-9_-]{0,61}[A-Za-z0-9_])?)*\z")]
    private static partial Regex DnsName();
}
