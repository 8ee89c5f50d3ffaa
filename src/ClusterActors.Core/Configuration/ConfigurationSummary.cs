using System.Globalization;
using System.Net;
using ClusterActors.Core.Certificates;
using ClusterActors.Core.Configuration.Hocon;

namespace ClusterActors.Core.Configuration;

/// <summary>Describes a configuration for <c>check-config</c> and the startup log.</summary>
internal static class ConfigurationSummary
{
    private const int MaxUnused = 10;

    /// <summary>
    /// Returns lines that describe the node's role, ports, managers, command limits, warnings and changed settings.
    /// </summary>
    /// <param name="settings">The node's settings.</param>
    public static IReadOnlyList<string> Describe(NodeSettings settings)
    {
        ArgumentNullException.ThrowIfNull(settings);
        return
        [
            Role(settings),
            ClientPorts(settings),
            .. Encryption(settings.Tls),
            .. ExternalAccess(settings),
            ClusterPort(settings),
            .. AkkaPort(settings),
            Dials(settings),
            Http(settings.Http),
            .. Commands(settings),
            .. Warnings(settings).Select(warning => $"Warning: {warning}"),
            .. Changes(settings),
        ];
    }

    /// <summary>Returns a warning for each setting that is valid but risky. They are logged at every start.</summary>
    /// <param name="settings">The node's settings.</param>
    public static IReadOnlyList<string> Warnings(NodeSettings settings)
    {
        ArgumentNullException.ThrowIfNull(settings);
        var warnings = new List<string>();
        warnings.AddRange(settings.Security.Accepted().Select(SecuritySettings.WhyNoSecret).OfType<string>().Distinct());
        warnings.AddRange(
            CertificatesOf(settings.Tls).Concat(settings.Http.Tls?.Loaded is { } own ? [own] : []).SelectMany(certificate => certificate.Warnings).Distinct());
        warnings.AddRange(CertificateMismatches(settings));
        if (settings.Unused.Count > 0)
        {
            warnings.Add(
                $"No ${{...}} refers to {string.Join(", ", settings.Unused.Take(MaxUnused))}{(settings.Unused.Count > MaxUnused ? ", ..." : "")}, "
                + "so it has no effect. Settings belong in clusterActors { ... }.");
        }

        if (settings.ClustersSwitch && settings.Security.Insecure)
        {
            warnings.Add(
                "security.insecure is on: anyone who can reach the cluster port can command this node without authentication.");
        }

        if (settings.Http is { Enabled: true, IsOnLoopback: false } http)
            warnings.AddRange(OpenHttp(settings.Security, http));

        if (UnreachableAddress(settings) is { } unreachable)
            warnings.Add(unreachable);
        else if (MissingSecret(settings) is { } missing)
            warnings.Add(missing);

        if (settings.ClustersSwitch && settings.Voters.Count() == 2)
        {
            warnings.Add(
                "There are only two voters: if either fails, there is no leader until an operator runs force-authority. "
                + "Add a worker to clustersWitness as the third voter.");
        }
        else if (settings.ClustersSwitch && settings.Voters.Count() is > 2 and var voters && voters % 2 == 0)
        {
            warnings.Add($"{voters} voters tolerate no more failures than {voters - 1}. Use 3 or 5 voters.");
        }

        if (settings.RunsWorker && settings.Ports.Count == 0)
        {
            warnings.Add("No client port is configured. Clients cannot connect until a manager opens one (action 7).");
        }

        var named = settings.Changed.Any(change => change.Key == "node");
        if (settings is { ClustersSwitch: true, PostgreSql.IsOn: false } && !named && settings.ClustersPort == 0 && settings.Ports.All(port => port == 0))
        {
            warnings.Add(
                $"The id {settings.Node} is shared by every node on this machine that uses only port 0. Set node to a unique id.");
        }

        if (settings.RunsWorker && settings.ClustersSwitch && settings.Links.Timeout <= settings.Report.Interval)
        {
            warnings.Add(
                $"links.timeout ({SettingText.Of(settings.Links.Timeout)}) is not longer than report.interval "
                + $"({SettingText.Of(settings.Report.Interval)}), so links to a healthy manager can time out. Increase links.timeout.");
        }

        return warnings;
    }

    /// <summary>Returns a warning if the cluster ports do not listen at the address that the node advertises; otherwise null.</summary>
    internal static string? UnreachableAddress(NodeSettings settings)
    {
        var (advertised, bound) = (settings.ClustersHost, settings.ClustersBindAddress);
        if (!settings.ClustersSwitch || !IPAddress.IsLoopback(bound))
            return null;
        if (settings.IsAdvertisedButLoopbackOnly)
        {
            return $"Other nodes are given the address {advertised}, but the cluster ports listen on loopback only and cannot be reached from other machines. "
                + "Set security.secretFile to open them to nodes that have the secret.";
        }

        return IPAddress.TryParse(advertised, out var address) && !address.Equals(bound)
            ? $"Other nodes are given the address {advertised}, but the cluster ports listen on {bound}. "
                + $"To run several nodes on one machine, give all of them the address {bound}, and each its own ports."
            : null;
    }

    private static string? MissingSecret(NodeSettings settings)
    {
        var remote = settings.ClustersServer.Where(manager => !NodeSettings.IsLoopback(manager.Host)).ToList();
        return settings is { ClustersSwitch: true, Security: { Secret: null, Insecure: false } } && remote.Count > 0
            ? $"This node has no secret, and a manager on another machine ({remote[0]}) requires one, unless it is a CshBBrain (Java) server. "
                + "Set security.secretFile to the same secret on all nodes."
            : null;
    }

    private static IEnumerable<string> OpenHttp(SecuritySettings security, HttpSettings http)
    {
        if (http.Tls is null)
            yield return $"The HTTP port is open on the network ({http.Host}) without a certificate, "
                + "so sign-in secrets and all other traffic are unencrypted. Set http.certificate.";
        if (security.Secret is null)
        {
            yield return security.Insecure
                ? "The HTTP port is open on the network without a secret (security.secretFile). Anyone who can reach it can command the fleet."
                : "The HTTP port is open on the network without a secret (security.secretFile). "
                    + "Anyone who can reach it can view the fleet, and commands are disabled on it.";
        }
    }

    private static string Role(NodeSettings settings) => $"Node {settings.Node} will be " + (settings switch
    {
        { ClustersSwitch: false } => "a standalone worker (clustersSwitch 0), without a fleet or a cluster port.",
        { ClustersRole: NodeRole.Worker } => "a worker (clustersRole 1): it serves clients and reports to its managers.",
        { ClustersRole: NodeRole.Manager } => "a manager (clustersRole 2): it manages the workers and runs no handler.",
        _ => "both a manager and a worker (clustersRole 3).",
    });

    private static string ClientPorts(NodeSettings settings) => settings.Ports.Count == 0
        ? "It opens no client port."
        : $"It opens {Ports(settings.Ports)} on {Where(settings.BusinessBindAddress)} for clients, and advertises {settings.Host}.";

    private static IEnumerable<string> Encryption(TlsSettings tls)
    {
        if (tls.Common?.Loaded is { } common)
            yield return $"Client ports use TLS with the certificate of {common.Description}.";
        foreach (var (port, own) in tls.Ports.Where(port => port.Value != tls.Common))
            yield return own?.Loaded is { } certificate
                ? $"Port {port} uses TLS with the certificate of {certificate.Description}."
                : $"Port {port} does not use TLS.";
    }

    private static IEnumerable<string> ExternalAccess(NodeSettings settings)
    {
        if (settings is { RunsWorker: true, PublicAddress.Length: > 0 })
            yield return $"External clients are directed to {string.Join(", ", PublicAddress.UrlsOf(settings).Distinct())}.";
        foreach (var line in settings.RunsWorker ? settings.Tokens.Describe() : [])
            yield return line;
    }

    /// <summary>Warns if a certificate does not match the address that clients are given.</summary>
    private static IEnumerable<string> CertificateMismatches(NodeSettings settings)
    {
        if (!settings.RunsWorker)
            yield break;
        foreach (var (port, url) in settings.Ports.Zip(PublicAddress.UrlsOf(settings)))
        {
            // A URL with a path belongs to a proxy, and the client sees the proxy's certificate.
            var uri = new Uri(url);
            if (settings.Tls.Of(port)?.Loaded is { } own && uri.AbsolutePath == "/" && !own.Certificate.MatchesHostname(uri.IdnHost.Trim('[', ']')))
                yield return $"Clients are directed to {url}, but the certificate is for {own.Names}, so they will not trust it. "
                    + "Set publicAddress to a matching name.";
        }
    }

    private static IEnumerable<PortCertificate> CertificatesOf(TlsSettings tls) =>
        tls.Ports.Values.Prepend(tls.Common).Select(port => port?.Loaded).OfType<PortCertificate>();

    private static string ClusterPort(NodeSettings settings) => settings.ClustersSwitch
        ? $"It opens {Ports([settings.ClustersPort])} on {Where(settings.ClustersBindAddress)} for other nodes and operators"
            + (settings.Security.AsksForProof ? ", which must authenticate with the secret." : ".")
        : "It opens no cluster port.";

    private static string[] AkkaPort(NodeSettings settings) => settings switch
    {
        { ClustersSwitch: false } => [],
        { AkkaMember: true, IsAdvertisedButLoopbackOnly: true } =>
            ["It does not join the Akka.Cluster, because other members could not reach it (see the warning)."],
        { AkkaMember: false } => ["It does not join the Akka.Cluster (akkaMember off) and is monitored through its links only."],
        _ => [$"It opens {Ports([AkkaPortOf(settings)])} on {Where(settings.ClustersBindAddress)} for the other members of the Akka.Cluster."],
    };

    private static int AkkaPortOf(NodeSettings settings) =>
        settings.AkkaSection?.Find("akka.remote.dot-netty.tcp.port") is HoconScalar port
        && int.TryParse(port.Text, CultureInfo.InvariantCulture, out var number)
            ? number
            : settings.AkkaPort;

    private static string Http(HttpSettings http) => http.Enabled
        ? $"It opens {Ports([http.Port])} on {HostOf(http)} for the dashboard and monitoring ({(http.Tls is null ? "http" : "https")})."
        : "It opens no HTTP port (http.enabled off).";

    private static string HostOf(HttpSettings http) => IPAddress.Any.Equals(http.Host) || IPAddress.IPv6Any.Equals(http.Host)
        ? "every address of this machine"
        : http.IsOnLoopback ? Where(http.Host) : $"{http.Host}";

    private static string Dials(NodeSettings settings) => settings switch
    {
        { ClustersSwitch: false } => "It connects to no other node.",
        { PostgreSql.IsOn: true } => $"It finds the other nodes in {settings.PostgreSql}, and writes nothing to disk.",
        { ClustersServer.Count: 0 } => "It has no other manager to connect to.",
        _ => $"Its managers are {string.Join(", ", settings.ClustersServer)}; it connects to each of them except itself.",
    };

    private static IEnumerable<string> Commands(NodeSettings settings)
    {
        if (!settings.RunsWorker || !settings.ClustersSwitch)
            yield break;
        var worker = settings.Worker;
        var after = worker.KeepChanges
            ? $"their changes are saved in {Path.Combine(settings.DataDirectory, NodeFolder.NameOf(settings.Node))} and survive a restart."
            : "a restart discards their changes.";
        yield return $"Commands can scale it up to {worker.MaxThreads} worker threads, {worker.MaxReaderWriters} event loops and "
            + $"{worker.MaxPorts} client ports; {after}";
    }

    private static IEnumerable<string> Changes(NodeSettings settings) => settings.Changed.Count == 0
        ? ["Every setting has its default."]
        : settings.Changed
            .Select(change => $"{change.Key} = {change.Value}, default {change.Default} ({change.Source}).")
            .Prepend("Settings that differ from their defaults:");

    private static string Ports(IEnumerable<int> ports)
    {
        var names = ports.Select(port => port == 0 ? "any free port" : $"port {port}");
        return string.Join(", ", names);
    }

    private static string Where(IPAddress address) =>
        IPAddress.IsLoopback(address) ? $"loopback only ({address})" : address.Equals(IPAddress.IPv6Any) ? "every address of this machine" : $"{address} only";
}

/// <summary>A setting that differs from its default.</summary>
/// <param name="Key">Key below <c>clusterActors</c>, such as <c>worker.threads</c>.</param>
/// <param name="Value">The value in effect, as written.</param>
/// <param name="Default">The default, as written in reference.hocon.</param>
/// <param name="Source">Where the value was written.</param>
internal sealed record ChangedSetting(string Key, string Value, string Default, string Source);
