using System.Collections.Immutable;
using System.Net;
using ClusterActors.Core.Configuration;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Handshake;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Gateway;

/// <summary>
/// Finds the address of a client behind the proxies in <c>security.trustedProxies</c> (PROTOCOL.md section 7.2). Immutable.
/// </summary>
internal sealed class TrustedProxies
{
    private sealed class Preface(Connection connection, bool isRequired) : IPreface
    {
        public bool IsMissing { get; private set; } = isRequired;

        public int? Read(ReadOnlySpan<byte> bytes)
        {
            // A malformed header stays in the input. The reader of the handshake finds it there and reports the error.
            if (ProxyHeader.TryRead(bytes, out var header, out var consumed, out _) == ReadStatus.NeedMore)
                return null;
            IsMissing &= header is null;
            if (header?.Source is { } client)
                connection.Remote = client;
            return consumed;
        }
    }

    private const string Declared = "security.trustedProxies declares its address as";

    // The most specific network comes first.
    private readonly ImmutableArray<TrustedProxy> _proxies;

    private TrustedProxies(SecuritySettings security) => _proxies =
    [
        .. security.TrustedProxies
            .OrderByDescending(network => network.PrefixLength)
            .Select(network => new TrustedProxy(network, security.ProxyKinds.GetValueOrDefault(network))),
    ];

    /// <summary>The networks whose HTTP headers may be trusted. <see cref="TrustsHttpHeadersOf"/> decides for one address.</summary>
    public IEnumerable<IPNetwork> HttpNetworks =>
        _proxies.Where(proxy => proxy.Kind != ProxyKind.ProxyProtocol).Select(proxy => proxy.Network);

    /// <summary>Returns the configured proxies, or <see langword="null"/> if there are none.</summary>
    public static TrustedProxies? Of(SecuritySettings security) => security.TrustedProxies.IsEmpty ? null : new(security);

    /// <summary>Returns whether an address belongs to a proxy that writes <c>X-Forwarded-*</c> headers.</summary>
    public bool TrustsHttpHeadersOf(IPAddress address) => KindOf(address) is ProxyKind.Undeclared or ProxyKind.XForwardedFor;

    /// <summary>Makes a connection read the PROXY header if its peer may send one. Call it before the connection opens.</summary>
    public void Prepare(Connection connection)
    {
        if (KindOf(connection.Remote.Address) is (ProxyKind.Undeclared or ProxyKind.ProxyProtocol) and var kind)
            connection.Preface = new Preface(connection, isRequired: kind == ProxyKind.ProxyProtocol);
    }

    /// <summary>Sets <see cref="Connection.Remote"/> to the client's address, and checks that the proxy sent what was declared.</summary>
    /// <param name="connection">The connection.</param>
    /// <param name="request">Its HTTP request. Empty for a raw client.</param>
    /// <returns>Why the client must be refused, or <see langword="null"/>.</returns>
    public string? FindClient(Connection connection, ReadOnlySpan<byte> request)
    {
        if (connection.Preface is Preface { IsMissing: true })
            return $"it has no PROXY header, but {Declared} {TrustedProxy.ProxyProtocolWord}; enable the PROXY protocol at the proxy";
        var peer = connection.Remote;
        if (KindOf(peer.Address) is not { } kind)
            return null;
        var named = ForwardedFor.Find(request, peer, TrustsHttpHeadersOf, address => KindOf(address) == ProxyKind.Undeclared);
        connection.Remote = named ?? peer;

        // After a PROXY header the address may be that of a client which shares a network with a proxy.
        return named is null && kind == ProxyKind.XForwardedFor && connection.Preface is null
            ? $"it has no address in X-Forwarded-For, but {Declared} {TrustedProxy.XForwardedForWord}; set that header at the proxy"
            : null;
    }

    /// <summary>Explains why a connection whose remaining input starts with a PROXY header is refused.</summary>
    /// <param name="proxies">The trusted proxies, if any.</param>
    /// <param name="connection">The connection.</param>
    /// <param name="opening">Its remaining input.</param>
    public static string DescribeRefusal(TrustedProxies? proxies, Connection connection, ReadOnlySpan<byte> opening)
    {
        if (connection.Preface is null)
        {
            return proxies?.KindOf(connection.Remote.Address) is null
                ? "it begins with the PROXY protocol, which is accepted only from addresses in security.trustedProxies"
                : $"it begins with the PROXY protocol, but {Declared} {TrustedProxy.XForwardedForWord}";
        }

        _ = ProxyHeader.TryRead(opening, out _, out _, out var reason);
        return $"its PROXY protocol header is invalid: {reason ?? "it is the second one"}";
    }

    private ProxyKind? KindOf(IPAddress address)
    {
        address = address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
        foreach (var proxy in _proxies)
        {
            if (proxy.Network.Contains(address))
                return proxy.Kind;
        }

        return null;
    }
}
