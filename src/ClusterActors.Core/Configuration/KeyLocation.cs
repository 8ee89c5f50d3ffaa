namespace ClusterActors.Core.Configuration;

/// <summary>Interprets <c>tokens.keys</c>, which names a file, a JWKS URL or a discovery URL.</summary>
internal static class KeyLocation
{
    /// <summary>The path of an OpenID discovery document (OpenID Connect Discovery 1.0 section 4).</summary>
    public const string OpenIdPath = "/.well-known/openid-configuration";

    // RFC 8414 section 3.
    private const string OAuthPath = "/.well-known/oauth-authorization-server";

    /// <summary>Whether the setting is meant as a URL. The URL may still be invalid.</summary>
    public static bool IsUrl(string keys) =>
        keys.StartsWith("https://", StringComparison.OrdinalIgnoreCase) || keys.StartsWith("http://", StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether a URL is that of a discovery document, which names the URL of the key set.</summary>
    public static bool IsDiscovery(Uri url) =>
        url.AbsolutePath.Contains(OpenIdPath, StringComparison.OrdinalIgnoreCase) || url.AbsolutePath.Contains(OAuthPath, StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether keys may be fetched from a URL. Over plain HTTP, anyone on the network path could substitute keys.</summary>
    /// <param name="url">The URL.</param>
    /// <param name="allowHttp"><c>tokens.allowHttp</c>.</param>
    public static bool IsAllowed(Uri url, bool allowHttp) =>
        url.Scheme == Uri.UriSchemeHttps || (url.Scheme == Uri.UriSchemeHttp && (allowHttp || url.IsLoopback));

    /// <summary>The setting for logs: a URL without its query, which may hold a secret.</summary>
    public static string Display(string keys) => IsUrl(keys) && Uri.TryCreate(keys, UriKind.Absolute, out var url)
        ? url.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped)
        : keys;
}
