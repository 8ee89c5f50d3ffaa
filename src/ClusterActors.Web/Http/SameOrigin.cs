using Microsoft.AspNetCore.Http;

namespace ClusterActors.Web.Http;

/// <summary>Distinguishes requests of the dashboard from requests that pages of other sites make.</summary>
internal static class SameOrigin
{
    /// <summary>Returns the <c>Host</c> header. Unlike <see cref="HttpRequest.Host"/>, it accepts invalid Punycode.</summary>
    public static HostString HostOf(HttpRequest request) => new(request.Headers.Host.ToString());

    /// <summary>Returns whether a page of another site made the request.</summary>
    /// <param name="context">The request.</param>
    /// <param name="names">The names of this port.</param>
    public static bool IsViolated(HttpContext context, HostNames names)
    {
        // To a browser, another port of the same host is "same-site".
        var headers = context.Request.Headers;
        if (headers["Sec-Fetch-Site"].ToString() is not ("" or "same-origin" or "none"))
            return true;
        var origin = headers.Origin.ToString();
        return origin.Length > 0 && !(Uri.TryCreate(origin, UriKind.Absolute, out var page) && IsOwn(page, context, names));
    }

    private static bool IsOwn(Uri page, HttpContext context, HostNames names)
    {
        if (page.Authority.Equals(HostOf(context.Request).Value, StringComparison.OrdinalIgnoreCase) || names.IsPublic(page.Host))
            return true;

        // An https page has passed the browser's certificate check, so its name needs no entry in http.publicNames.
        // Many proxies omit the port from X-Forwarded-Host.
        return ProxyHeaders.ForwardedHostOf(context) is { } forwarded
            && page.Host.Equals(forwarded.Host, StringComparison.OrdinalIgnoreCase)
            && (forwarded.Port ?? page.Port) == page.Port
            && (page.Scheme == Uri.UriSchemeHttps || names.Has(page.Host));
    }
}
