using System.Collections.Immutable;
using System.Net;
using ClusterActors.Core.Configuration;

namespace ClusterActors.Web.Http;

/// <summary>
/// The names under which the port may be requested. A foreign site can point its own name at this port (DNS rebinding),
/// and only the name in the request reveals that. Immutable.
/// </summary>
/// <param name="Names">
/// The node's own names, in addition to addresses and localhost. <see langword="null"/> allows every name, because the
/// browser checks it against the certificate.
/// </param>
internal sealed record HostNames(ImmutableArray<string>? Names)
{
    /// <summary>The names under which a proxy publishes the port: <c>http.publicNames</c>.</summary>
    public ImmutableArray<string> PublicNames { get; init; } = [];

    /// <summary>Returns the names of a node.</summary>
    public static HostNames Of(NodeSettings settings) =>
        new(settings.Http.Tls is null ? [settings.Host, settings.ClustersHost, Environment.MachineName] : null)
        {
            PublicNames = settings.Http.PublicNames,
        };

    /// <summary>Returns whether a request is meant for this port.</summary>
    /// <param name="host">The host of the request, without a port.</param>
    public bool Has(string host) =>
        Names is not { } names
        || IPAddress.TryParse(host.Trim('[', ']'), out _)
        || host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
        || names.Contains(host, StringComparer.OrdinalIgnoreCase)
        || IsPublic(host);

    /// <summary>Returns whether a host is one of the <see cref="PublicNames"/>.</summary>
    public bool IsPublic(string host) => PublicNames.Contains(host.Trim('[', ']'), StringComparer.OrdinalIgnoreCase);
}
