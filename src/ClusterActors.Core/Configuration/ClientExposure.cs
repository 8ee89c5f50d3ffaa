using System.Net;
using ClusterActors.Actors.Configuration;

namespace ClusterActors.Core.Configuration;

/// <summary>Decides from the settings who can reach the client ports, and whether strangers could use the stored data there.</summary>
internal static class ClientExposure
{
    /// <summary>
    /// Returns whether the client ports are meant for this machine only. So are those of a container that relies on being published on
    /// loopback: its data is open, and it advertises a loopback address.
    /// </summary>
    public static bool IsLocal(NodeSettings settings) => !IsBehindProxy(settings)
        && (IPAddress.IsLoopback(settings.BusinessBindAddress) || (settings.Security.OpenData && AdvertisesLoopback(settings)));

    /// <summary>Returns an error if <c>worker.handler</c> would serve a store to a network without authentication; otherwise null.</summary>
    /// <remarks>The loader cannot report it, because a program can replace that handler in its code.</remarks>
    public static ConfigurationError? FindOpenData(NodeSettings settings)
    {
        var servesData = settings is { RunsWorker: true, Worker.Handler: "data" or "store" };
        if (!servesData || settings.Security.OpenData || AuthenticatesClients(settings) || IsLocal(settings))
            return null;
        var bound = settings.BusinessBindAddress;
        var reach = IPAddress.IsLoopback(bound) ? "are behind a proxy (security.trustedProxies or publicAddress)"
            : bound.Equals(IPAddress.IPv6Any) ? "listen on every address of this machine"
            : $"listen on {bound}";
        return new ConfigurationError(
            settings.Changed.FirstOrDefault(change => change.Key == "worker.handler")?.Source ?? "configuration",
            $"{KnownKeys.Root}.worker.handler",
            settings.Worker.Handler,
            $"this handler lets every client read, change and delete the stored data, and the client ports {reach}. "
                + "Require tokens (tokens.keys) or certificates on all ports (tls.clientCertificates = require), or set worker.handler to your own handler. "
                + "If you trust everyone who can reach these ports, set security.openData = on",
            string.Empty);
    }

    // A command can open any port, so the configured ones are not enough.
    private static bool AuthenticatesClients(NodeSettings settings) => settings.Tokens.Keys.Length > 0
        || settings.Tls.Ports.Values.Prepend(settings.Tls.Common).All(port => port?.ClientCertificates == ClientCertificateDemand.Require);

    private static bool IsBehindProxy(NodeSettings settings) =>
        !settings.Security.TrustedProxies.IsEmpty || (settings.PublicAddress.Length > 0 && !AdvertisesLoopback(settings));

    // The host of a public URL is the same for every port.
    private static bool AdvertisesLoopback(NodeSettings settings) =>
        NodeSettings.IsLoopback(PublicAddress.Of(settings)([IPEndPoint.MaxPort]) is [var url] ? new Uri(url).IdnHost : settings.Host);
}
