using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace ClusterActors.Client;

/// <summary>The address of a manager's cluster port or a worker's client port.</summary>
/// <param name="Host">A host name or an IP address. An IPv6 address has no brackets.</param>
/// <param name="Port">TCP port, 1-65535.</param>
public readonly record struct ServerAddress(string Host, int Port)
{
    private const string Form = "it must be host:port, as in 127.0.0.1:9292 or [::1]:9292";

    /// <summary>Parses <c>host:port</c>. An IPv6 address must be in brackets.</summary>
    /// <param name="text">The text to parse.</param>
    /// <param name="address">The address, if the text is valid.</param>
    /// <param name="reason">Otherwise, a description of the error and of the expected format.</param>
    public static bool TryParse(string text, out ServerAddress address, out string? reason)
    {
        ArgumentNullException.ThrowIfNull(text);
        address = default;
        reason = Read(text, ref address);
        return reason is null;
    }

    /// <summary>Returns <c>host:port</c>, with an IPv6 address in brackets.</summary>
    public override string ToString() =>
        Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]:{Port}" : $"{Host}:{Port}";

    private static string? Read(string text, ref ServerAddress address)
    {
        // IPAddress also accepts a port after the brackets, so only text without brackets is a bare address.
        if (!text.StartsWith('[') && IPAddress.TryParse(text, out var bare) && bare.AddressFamily == AddressFamily.InterNetworkV6)
            return $"'{text}' is an IPv6 address without brackets; {Form}";
        var colon = text.LastIndexOf(':');
        if (colon < 0 || text.EndsWith(']'))
            return $"'{text}' has no port; {Form}";

        var (host, digits) = (text[..colon], text[(colon + 1)..]);
        if (!int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var port) || port is < 1 or > 65535)
            return $"'{text}' has port '{digits}', which is not a number from 1 to 65535; {Form}";
        var isBracketed = host is ['[', .., ']'];
        if (isBracketed)
            host = host[1..^1];
        if (isBracketed != IsIPv6(host) || Uri.CheckHostName(host) == UriHostNameType.Unknown)
            return $"'{text}' has no valid host; {Form}";
        address = new ServerAddress(host, port);
        return null;
    }

    private static bool IsIPv6(string host) =>
        IPAddress.TryParse(host, out var address) && address.AddressFamily == AddressFamily.InterNetworkV6;
}
