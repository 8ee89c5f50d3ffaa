using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using ClusterActors.Core.Hosting;
using ClusterActors.Membership.Configuration;

namespace ClusterActors.Membership.Remote;

/// <summary>Compares what a new membership system listens with to what the node has configured, in case a setup or a provider has changed it.</summary>
internal static class TransportCheck
{
    /// <param name="system">The new system.</param>
    /// <param name="intended">The configuration that the node has given it.</param>
    /// <param name="hasSecret">Whether peers must prove the fleet's secret.</param>
    /// <exception cref="ConfigurationException">The transport or its address is another one.</exception>
    public static void Run(ActorSystem system, Config intended, bool hasSecret)
    {
        if (Problem((ExtendedActorSystem)system, intended.GetConfig(OwnedAkkaKeys.Tcp), hasSecret) is { } problem)
            throw new ConfigurationException($"The Akka port was closed, because {problem}. Remove the Akka.NET provider or setup that causes this.");
    }

    private static string? Problem(ExtendedActorSystem system, Config tcp, bool hasSecret)
    {
        if (system.Provider is not IClusterActorRefProvider { Transport: var remote })
            return $"{system.Provider.GetType().Name} is no provider for Akka.Cluster";
        if (remote.Addresses.Count != 1)
            return $"it has several transports ({string.Join(", ", remote.Addresses)})";
        var actual = remote.DefaultAddress;
        if (hasSecret && NodeParts.Find<FleetTransport>(system) is null)
            return $"{actual} does not check security.secretFile";
        var (host, port) = (tcp.GetString("public-hostname"), tcp.GetInt("public-port") is > 0 and var mapped ? mapped : tcp.GetInt("port"));
        if (actual.Port != port || (host is { Length: > 0 } && !Bare(host).Equals(Bare(actual.Host), StringComparison.OrdinalIgnoreCase)))
            return $"its address is {actual} instead of {host}:{port}";
        var (bound, wanted) = (system.Settings.Config.GetString($"{OwnedAkkaKeys.Tcp}.hostname"), tcp.GetString("hostname"));
        return bound == wanted ? null : $"it listens on \"{bound}\" instead of {wanted}";
    }

    private static string Bare(string? host) => System.Net.IPAddress.TryParse(host, out var ip) ? ip.MapToIPv6().ToString() : host ?? "";
}
