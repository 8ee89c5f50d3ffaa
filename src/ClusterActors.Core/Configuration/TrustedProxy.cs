using System.Net;
using ClusterActors.Core.Configuration.Hocon;

namespace ClusterActors.Core.Configuration;

/// <summary>How a trusted proxy reports the address of a client.</summary>
internal enum ProxyKind
{
    /// <summary>The PROXY header, <c>X-Forwarded-For</c> and <c>Forwarded</c> are all accepted, and none is required.</summary>
    Undeclared,

    /// <summary>The PROXY header is required. HTTP headers come from the client and are ignored.</summary>
    ProxyProtocol,

    /// <summary><c>X-Forwarded-For</c> is required. A PROXY header is refused, and <c>Forwarded</c> is ignored.</summary>
    XForwardedFor,
}

/// <summary>One entry of <c>security.trustedProxies</c>, for example <c>10.0.1.0/24 proxy-protocol</c>.</summary>
/// <param name="Network">The addresses of the proxy.</param>
/// <param name="Kind">What the proxy sends.</param>
internal readonly record struct TrustedProxy(IPNetwork Network, ProxyKind Kind)
{
    /// <summary>The word that declares <see cref="ProxyKind.ProxyProtocol"/>.</summary>
    public const string ProxyProtocolWord = "proxy-protocol";

    /// <summary>The word that declares <see cref="ProxyKind.XForwardedFor"/>.</summary>
    public const string XForwardedForWord = "x-forwarded-for";

    /// <summary>Parses an entry. Returns the error, or <see langword="null"/> if the entry is valid.</summary>
    public static string? Parse(HoconNode written, out TrustedProxy value)
    {
        var kind = ProxyKind.Undeclared;
        value = default;
        if (written is HoconScalar scalar && scalar.Text.Split([' ', '\t'], 2, StringSplitOptions.TrimEntries) is [var address, var word])
        {
            if (word.Equals(ProxyProtocolWord, StringComparison.OrdinalIgnoreCase))
                kind = ProxyKind.ProxyProtocol;
            else if (word.Equals(XForwardedForWord, StringComparison.OrdinalIgnoreCase))
                kind = ProxyKind.XForwardedFor;
            else
                return $"the word after the address is neither {ProxyProtocolWord} nor {XForwardedForWord}";
            written = scalar with { Text = address };
        }

        var error = SettingParsers.Network(written, out var network);
        value = new TrustedProxy(network, kind);
        return error;
    }

    /// <summary>Returns the entry as it is written in a configuration.</summary>
    public override string ToString() => Kind switch
    {
        ProxyKind.ProxyProtocol => $"{Network} {ProxyProtocolWord}",
        ProxyKind.XForwardedFor => $"{Network} {XForwardedForWord}",
        _ => Network.ToString(),
    };
}
