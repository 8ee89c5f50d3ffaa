using System.Net;
using System.Net.NetworkInformation;
using System.Security.Cryptography;
using ClusterActors.Core.Configuration.Hocon;

namespace ClusterActors.Core.Configuration;

/// <summary>Completes the settings of a node on PostgreSQL, which has no stable name, address or disk.</summary>
internal static class DisposableNode
{
    /// <summary>
    /// The environment variable with which <c>dev --project</c> marks its instances. It lists them as voters, because only the
    /// running application knows whether it has a database.
    /// </summary>
    public const string DevVariable = "CLUSTERACTORS_DEV_INSTANCE";

    private const int SuffixLength = 6;

    /// <summary>Generates or detects the id, address and ports that the user has not set.</summary>
    /// <param name="settings">The settings as they were read.</param>
    /// <param name="written">Section <c>clusterActors</c>, including the defaults.</param>
    /// <param name="reference">The same section of reference.hocon.</param>
    /// <param name="machineName">The first part of a generated id.</param>
    /// <param name="environment">Reads an environment variable.</param>
    public static NodeSettings Complete(
        NodeSettings settings, HoconSection written, HoconSection reference, string machineName, Func<string, string?> environment)
    {
        // Without a secret, the cluster ports listen on loopback only.
        var isOnNetwork = settings.Security.AsksForProof || settings.Security.Insecure;
        var azure = isOnNetwork ? AppService.Detect(environment) : null;

        // A port that the user has set may be one of the private ones.
        int?[] taken = [IsSet("clustersPort") ? settings.ClustersPort : null, IsSet("akkaPort") ? settings.AkkaPort : null];
        var ports = new Queue<int>(azure?.Ports.Where(port => !taken.Contains(port)) ?? []);
        var (clustersPort, akkaPort) = (taken[0] ?? NextPort(), taken[1] ?? NextPort());
        var lacksAddress = azure?.Address is null && !IsSet("host") && !IsSet("clustersHost");
        return settings with
        {
            Node = settings.Node.Length > 0 ? settings.Node : MachineNames.IdOf(machineName, RandomNumberGenerator.GetHexString(SuffixLength, lowercase: true)),
            Host = !IsSet("host") && isOnNetwork && (azure?.Address ?? Choose(OwnAddresses())) is { } address ? address.ToString() : settings.Host,
            ClustersPort = clustersPort,
            ClustersServer = IsSet("clustersServer") && environment(DevVariable) is null ? settings.ClustersServer : [],
            AkkaPort = akkaPort,
            AddressWarning = azure is not null && (lacksAddress || clustersPort == 0 || akkaPort == 0) ? AppService.Unreachable : null,
        };

        int NextPort() => ports.TryDequeue(out var port) ? port : 0;

        bool IsSet(string key) => written.Members.GetValueOrDefault(key) is { } value and not HoconNull && value.Origin != reference.Members[key].Origin;
    }

    /// <summary>Returns the address at which other machines most likely reach this one; null if it has none.</summary>
    public static IPAddress? Choose(IEnumerable<(IPAddress Address, bool HasGateway)> addresses) => addresses
        .Where(own => !IPAddress.IsLoopback(own.Address) && !own.Address.IsIPv6LinkLocal && own.Address.GetAddressBytes() is not [169, 254, _, _])
        .OrderByDescending(own => own.HasGateway)
        .ThenBy(own => HostAndPort.IsIPv6(own.Address.ToString()))
        .Select(own => own.Address)
        .FirstOrDefault();

    /// <summary>Refuses the settings that need voters or a disk.</summary>
    public static void Check(NodeSettings settings, NodeSettingsRules.Refusal refuse)
    {
        const string Remedy = "no such setting, or no postgreSql.connectionString";
        if (settings.ClustersServer.Count > 0)
            refuse("clustersServer", "nodes on PostgreSQL find each other in the database", Remedy);
        if (settings.ClustersWitness.Count > 0)
            refuse("clustersWitness", "a fleet on PostgreSQL has no voters", Remedy);
        if (settings.Worker.KeepChanges)
            refuse("worker", "worker.keepChanges needs a disk, and nodes on PostgreSQL write nothing to disk", Remedy);
    }

    private static IEnumerable<(IPAddress, bool)> OwnAddresses() =>
        from adapter in NetworkInterface.GetAllNetworkInterfaces()
        where adapter.OperationalStatus is OperationalStatus.Up or OperationalStatus.Unknown && adapter.NetworkInterfaceType != NetworkInterfaceType.Loopback
        let properties = adapter.GetIPProperties()
        from unicast in properties.UnicastAddresses
        select (unicast.Address, properties.GatewayAddresses.Count > 0);
}
