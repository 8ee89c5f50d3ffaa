using System.Text;
using ClusterActors.Protocol.Frames;

namespace ClusterActors.Protocol.Handshake;

/// <summary>The headers that matter for a WebSocket upgrade (RFC 6455 section 4.2.1); all others are ignored.</summary>
internal sealed class UpgradeHeaders
{
    // Browsers cannot send custom headers, so applications pass access tokens as subprotocols. Tokens are longer than names.
    private const int MaxSubprotocolLength = 64;

    public string? Host { get; private set; }

    public string? Key { get; private set; }

    public string? Version { get; private set; }

    public string? Origin { get; private set; }

    /// <summary>The first offered subprotocol that is not an access token, or the first one if all look like tokens.</summary>
    public string? Subprotocol { get; private set; }

    /// <summary>Whether the client offers compression with supported parameters.</summary>
    public bool OffersDeflate { get; private set; }

    public bool UpgradesToWebSocket { get; private set; }

    public bool ConnectionUpgrades { get; private set; }

    /// <summary>Whether a proxy forwarded the request, judging by headers that neither a browser nor a page can send.</summary>
    public bool IsForwarded { get; private set; }

    /// <summary>Whether a proxy has received the request over HTTPS; null if no proxy reports the scheme.</summary>
    public bool? IsForwardedHttps { get; private set; }

    /// <summary>The <c>Authorization</c> header.</summary>
    public string? Authorization { get; private set; }

    /// <summary>Whether a browser asks for permission to send a request from another origin.</summary>
    public bool IsPreflight { get; private set; }

    /// <summary>The headers that the browser wants to send with that request.</summary>
    public string? PreflightHeaders { get; private set; }

    public bool HasBody { get; private set; }

    /// <summary>The error message if a single-value header appeared twice.</summary>
    public string? Duplicate { get; private set; }

    public void Take(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        if (Ascii.EqualsIgnoreCase(name, "Host"u8))
            Host = Once("Host", Host, value);
        else if (Ascii.EqualsIgnoreCase(name, "Sec-WebSocket-Key"u8))
            Key = Once("Sec-WebSocket-Key", Key, value);
        else if (Ascii.EqualsIgnoreCase(name, "Sec-WebSocket-Version"u8))
            Version = Once("Sec-WebSocket-Version", Version, value);
        else if (Ascii.EqualsIgnoreCase(name, "Origin"u8))
            Origin = Once("Origin", Origin, value);
        else if (Ascii.EqualsIgnoreCase(name, "Sec-WebSocket-Protocol"u8))
            ChooseSubprotocol(value);
        else if (Ascii.EqualsIgnoreCase(name, "Sec-WebSocket-Extensions"u8))
            OffersDeflate |= MessageDeflate.IsOffered(value);
        else if (Ascii.EqualsIgnoreCase(name, "Upgrade"u8))
            UpgradesToWebSocket |= HttpHeadReader.ListContains(value, "websocket"u8);
        else if (Ascii.EqualsIgnoreCase(name, "Connection"u8))
            TakeConnection(value);
        else if (Ascii.EqualsIgnoreCase(name, "Transfer-Encoding"u8))
            HasBody = true;
        else if (Ascii.EqualsIgnoreCase(name, "Content-Length"u8))
            HasBody |= !value.SequenceEqual("0"u8);
        else if (Ascii.EqualsIgnoreCase(name, "Access-Control-Request-Method"u8))
            IsPreflight = true;
        else if (Ascii.EqualsIgnoreCase(name, "Access-Control-Request-Headers"u8))
            PreflightHeaders = Encoding.UTF8.GetString(value);
        else if (Ascii.EqualsIgnoreCase(name, "Authorization"u8))
            Authorization = Encoding.UTF8.GetString(value);
        else if (Ascii.EqualsIgnoreCase(name, "X-Forwarded-Proto"u8))
            TakeSchemes(value);
        else if (Ascii.EqualsIgnoreCase(name, "Forwarded"u8))
            TakeForwarded(value);
        else
            IsForwarded |= IsSetByProxies(name);
    }

    private static bool IsSetByProxies(ReadOnlySpan<byte> name)
    {
        var prefix = "X-Forwarded-"u8;
        return Ascii.EqualsIgnoreCase(name, "Via"u8)
            || Ascii.EqualsIgnoreCase(name, "X-Real-IP"u8)
            || (name.Length > prefix.Length && Ascii.EqualsIgnoreCase(name[..prefix.Length], prefix));
    }

    // Some proxies report the scheme of a WebSocket as wss.
    private void TakeSchemes(ReadOnlySpan<byte> schemes) => (IsForwarded, IsForwardedHttps) =
        (true, IsForwardedHttps is true || HttpHeadReader.ListContains(schemes, "https"u8) || HttpHeadReader.ListContains(schemes, "wss"u8));

    // As in for=192.0.2.60;proto=https (RFC 7239 section 4).
    private void TakeForwarded(ReadOnlySpan<byte> value)
    {
        IsForwarded = true;
        var name = "proto="u8;
        foreach (var range in value.SplitAny(",;"u8))
        {
            var pair = value[range].Trim(" \t"u8);
            if (pair.Length > name.Length && Ascii.EqualsIgnoreCase(pair[..name.Length], name))
                TakeSchemes(pair[name.Length..].Trim((byte)'"'));
        }
    }

    private void TakeConnection(ReadOnlySpan<byte> value)
    {
        ConnectionUpgrades |= HttpHeadReader.ListContains(value, "upgrade"u8);

        // Browsers send "Upgrade". nginx sends the configured value, which is "upgrade" in every example configuration.
        IsForwarded |= value.SequenceEqual("upgrade"u8);
    }

    private void ChooseSubprotocol(ReadOnlySpan<byte> offered)
    {
        foreach (var range in offered.Split((byte)','))
        {
            var name = offered[range].Trim(" \t"u8);
            if (HttpHeadReader.IsToken(name) && (Subprotocol is null || (Subprotocol.Length > MaxSubprotocolLength && name.Length <= MaxSubprotocolLength)))
                Subprotocol = Encoding.ASCII.GetString(name);
        }
    }

    private string Once(string name, string? earlier, ReadOnlySpan<byte> value)
    {
        if (earlier is not null)
            Duplicate = $"The header {name} appears twice; send it once.";
        return Encoding.UTF8.GetString(value);
    }
}
