using System.Globalization;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Core.Configuration;

/// <summary>
/// The address for external clients, if it differs from the one that a worker listens on. Key <c>publicAddress</c>.
/// </summary>
internal sealed class PublicAddress
{
    /// <summary>The valid forms, for error messages.</summary>
    public const string Form =
        "a host, host:port or a URL such as wss://chat.example.com/worker-1 ({port} is replaced by the client port), or empty";

    private const string PortMark = "{port}";

    private readonly string? _host;
    private readonly string? _url;

    private PublicAddress(string? host, string? url) => (_host, _url) = (host, url);

    /// <summary>Parses the setting. An empty text means that clients connect to the address that the worker listens on.</summary>
    public static bool TryParse(string text, out PublicAddress? address)
    {
        address = text.Contains("://", StringComparison.Ordinal) ? OfUrl(text) : OfHost(text);
        return address is not null;
    }

    /// <summary>Returns the public URLs of the configured client ports.</summary>
    public static IReadOnlyList<string> UrlsOf(NodeSettings settings) => Of(settings)(settings.Ports);

    /// <summary>Returns a function that maps client ports to their public URLs.</summary>
    public static Func<IReadOnlyList<int>, IReadOnlyList<string>> Of(NodeSettings settings)
    {
        _ = TryParse(settings.PublicAddress, out var address);
        return ports => address!.UrlsOf(ports, settings.Host, port => settings.Tls.Of(port) is not null);
    }

    /// <summary>Returns one URL per port, or none if <paramref name="host"/> and the port are all that a client needs.</summary>
    public IReadOnlyList<string> UrlsOf(IReadOnlyList<int> ports, string host, Func<int, bool> isEncrypted) =>
        _host is null && _url is null && !ports.Any(isEncrypted) ? [] : [.. ports.Select(port => UrlOf(port, host, isEncrypted(port)))];

    private static PublicAddress? OfHost(string text)
    {
        if (text.Length == 0)
            return new PublicAddress(null, null);
        if (HostAndPort.TryParse(text, out var both))
            return new PublicAddress(both.ToString(), null);
        var bare = text is ['[', .., ']'] ? text[1..^1] : text;
        return HostAndPort.IsHost(bare) ? new PublicAddress(Authority(bare, PortMark), null) : null;
    }

    /// <summary>Also accepts http and https URLs, as copied from a browser.</summary>
    private static PublicAddress? OfUrl(string text)
    {
        var (scheme, rest) = (text[..text.IndexOf("://", StringComparison.Ordinal)].ToLowerInvariant(), text[text.IndexOf("://", StringComparison.Ordinal)..]);
        var url = (scheme switch { "https" => "wss", "http" => "ws", _ => scheme }) + rest;
        if (!ClientUrl.IsValid(WithPort(url, 1)))
            return null;
        return new PublicAddress(null, url.IndexOf('/', url.IndexOf("://", StringComparison.Ordinal) + 3) < 0 ? url + "/" : url);
    }

    private static string WithPort(string text, int port) => text.Replace(PortMark, port.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal);

    private static string Authority(string host, string port) => HostAndPort.IsIPv6(host) ? $"[{host}]:{port}" : $"{host}:{port}";

    private string UrlOf(int port, string host, bool isEncrypted) =>
        WithPort(_url ?? $"{(isEncrypted ? "wss" : "ws")}://{_host ?? Authority(host, PortMark)}/", port);
}
