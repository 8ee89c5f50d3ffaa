using ClusterActors.Gateway;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.HttpOverrides;

namespace ClusterActors.Web.Http;

/// <summary>Applies the <c>X-Forwarded-*</c> headers of the proxies in <c>security.trustedProxies</c>.</summary>
internal static class ProxyHeaders
{
    private static readonly object HostKey = new();

    /// <summary>Takes the client's address and scheme from the headers of trusted proxies.</summary>
    /// <remarks>
    /// <c>Host</c> is never replaced. A proxy on loopback has the same address as a local browser, so a page that reached
    /// the port by DNS rebinding could otherwise hide its name behind an <c>X-Forwarded-Host</c> of its choice.
    /// </remarks>
    public static void UseProxyHeaders(this IApplicationBuilder app, TrustedProxies proxies)
    {
        var options = new ForwardedHeadersOptions
        {
            ForwardedHeaders = ForwardedHeaders.XForwardedFor | ForwardedHeaders.XForwardedProto,
            ForwardLimit = null,
        };
        options.KnownProxies.Clear();
        options.KnownIPNetworks.Clear();
        foreach (var network in proxies.HttpNetworks)
            options.KnownIPNetworks.Add(network);
        app.UseWhen(
            context => context.Connection.RemoteIpAddress is { } peer && proxies.TrustsHttpHeadersOf(peer),
            trusted => trusted.Use(RememberHost).UseForwardedHeaders(options));
    }

    /// <summary>Returns the host that the browser requested from a trusted proxy, or <see langword="null"/>.</summary>
    public static HostString? ForwardedHostOf(HttpContext context) => (HostString?)context.Items[HostKey];

    private static Task RememberHost(HttpContext context, RequestDelegate next)
    {
        if (context.Request.Headers.GetCommaSeparatedValues(ForwardedHeadersDefaults.XForwardedHostHeaderName) is [var first, ..])
            context.Items[HostKey] = new HostString(first);
        return next(context);
    }
}
