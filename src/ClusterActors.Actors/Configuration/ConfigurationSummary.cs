using System.Net;
using ClusterActors.Actors.Gateway.Certificates;
using ClusterActors.Protocol.Access;

namespace ClusterActors.Actors.Configuration;

/// <summary>Says a configuration in sentences, for <c>check-config</c> and for the log of a start.</summary>
public static class ConfigurationSummary
{
    private const int MaxUnused = 10;

    /// <summary>
    /// What the node will be, the ports it opens and where, whom it dials, how far commands may change it, what deserves a warning,
    /// and the settings that differ from their defaults; one line each.
    /// </summary>
    /// <param name="settings">The node's settings.</param>
    public static IReadOnlyList<string> Describe(NodeSettings settings)
    {
        ArgumentNullException.ThrowIfNull(settings);
        return
        [
            Role(settings),
            BusinessPorts(settings),
            .. Encryption(settings.Tls),
            .. Outside(settings),
            ClusterPort(settings),
            .. AkkaPort(settings),
            Dials(settings),
            Http(settings.Http),
            .. Commands(settings),
            .. Warnings(settings).Select(warning => $"Warning: {warning}"),
            .. Changes(settings),
        ];
    }

    /// <summary>What is allowed and yet deserves a warning, at every start; one sentence each.</summary>
    /// <param name="settings">The node's settings.</param>
    public static IReadOnlyList<string> Warnings(NodeSettings settings)
    {
        ArgumentNullException.ThrowIfNull(settings);
        var warnings = new List<string>();
        SharedSecret?[] secrets = [settings.Security.Secret, settings.Security.OperatorSecret, settings.Security.ViewerSecret];
        warnings.AddRange(secrets.Select(SecuritySettings.WhyNoSecret).OfType<string>().Distinct());
        warnings.AddRange(CertificatesOf(settings.Tls).Concat(settings.Http.Tls?.Loaded is { } own ? [own] : []).SelectMany(certificate => certificate.Warnings).Distinct());
        warnings.AddRange(ForeignNames(settings));
        if (settings.Unused.Count > 0)
        {
            warnings.Add(
                $"No ${{...}} refers to {string.Join(", ", settings.Unused.Take(MaxUnused))}{(settings.Unused.Count > MaxUnused ? ", ..." : "")}, "
                + "so that it says nothing: settings stand in clusterActors { ... }.");
        }

        if (settings.ClustersSwitch && settings.Security.Insecure)
        {
            warnings.Add(
                "security.insecure is on: whoever reaches the cluster port can command this server, nobody has to prove who he is.");
        }

        if (settings.Http is { Enabled: true, IsOnLoopback: false } http)
            warnings.AddRange(OpenHttp(settings.Security, http));

        if (settings.ClustersSwitch && settings.IsOutOfReach)
        {
            warnings.Add(
                $"Others are told {settings.ClustersHost}, but the ports for other servers are open on loopback only, so only this machine reaches them; "
                + "security.secretFile opens them to the network, for those who know the secret.");
        }

        if (settings.ClustersSwitch && settings.Voters.Count() == 2)
        {
            warnings.Add(
                "Two servers vote on who may command: while either is gone nobody may, until the operator forces it (force-authority); "
                + "name a worker in clustersWitness as the third.");
        }
        else if (settings.ClustersSwitch && settings.Voters.Count() is > 2 and var voters && voters % 2 == 0)
        {
            warnings.Add($"{voters} servers vote on who may command, which survives no more failures than {voters - 1}; 3 or 5 are best.");
        }

        if (settings.RunsWorker && settings.Ports.Count == 0)
        {
            warnings.Add("No business port is configured: no client is served until a manager opens one (action 7).");
        }

        if (settings is { ClustersSwitch: true, FormerNode: { } former })
        {
            warnings.Add(
                $"This server is new and is called {settings.Node}. Version 0.5 would have called it {former}: if it had that name and lost its disk, "
                + "start it with node set to that, and it gets its data back from the copies.");
        }

        var named = settings.Changed.Any(change => change.Key == "node");
        if (settings.ClustersSwitch && !named && settings.ClustersPort == 0 && settings.Ports.All(port => port == 0))
        {
            warnings.Add(
                $"The id {settings.Node} is shared by every server of this machine that takes any free port; give each its own node.");
        }

        if (settings.RunsWorker && settings.ClustersSwitch && settings.Links.Timeout <= settings.Report.Interval)
        {
            warnings.Add(
                $"links.timeout ({SettingText.Of(settings.Links.Timeout)}) is not longer than report.interval "
                + $"({SettingText.Of(settings.Report.Interval)}): a manager that answers every report can still seem silent.");
        }

        return warnings;
    }

    private static IEnumerable<string> OpenHttp(SecuritySettings security, HttpSettings http)
    {
        if (http.Tls is null)
            yield return $"The port for people (http) is open on the network ({http.Host}) without a certificate (http.certificate): secrets that people sign in with, and all they see, can be read on the way.";
        if (security.Secret is null)
        {
            yield return security.Insecure
                ? "The port for people (http) is open on the network and there is no secret (security.secretFile): whoever reaches it can command the fleet."
                : "The port for people (http) is open on the network and there is no secret (security.secretFile): whoever reaches it sees the fleet, and nobody can command it there.";
        }
    }

    private static string Role(NodeSettings settings) => $"Node {settings.Node} will be " + (settings switch
    {
        { ClustersSwitch: false } => "a lone business server (clustersSwitch 0): no fleet, no cluster port.",
        { ClustersRole: NodeRole.Worker } => "an ordinary server (clustersRole 1): it serves clients and reports to its managers.",
        { ClustersRole: NodeRole.Manager } => "a managing server (clustersRole 2): it looks after others and does no business work.",
        _ => "a managing server that serves clients too (clustersRole 3).",
    });

    private static string BusinessPorts(NodeSettings settings) => settings.Ports.Count == 0
        ? "It opens no business port."
        : $"It opens {Ports(settings.Ports)} on {Where(settings.BusinessBindAddress)} for clients, who are told {settings.Host}.";

    private static IEnumerable<string> Encryption(TlsSettings tls)
    {
        if (tls.Common?.Loaded is { } common)
            yield return $"Clients are encrypted (TLS) with the certificate of {common.Words}.";
        foreach (var (port, own) in tls.Ports.Where(port => port.Value != tls.Common))
            yield return own?.Loaded is { } certificate ? $"Clients of port {port} are encrypted with the certificate of {certificate.Words}." : $"Clients of port {port} are not encrypted.";
    }

    private static IEnumerable<string> Outside(NodeSettings settings)
    {
        if (settings is { RunsWorker: true, PublicAddress.Length: > 0 })
            yield return $"Clients from outside are told {string.Join(", ", PublicAddress.UrlsOf(settings).Distinct())}.";
        foreach (var line in settings.RunsWorker ? settings.Tokens.Describe() : [])
            yield return line;
    }

    /// <summary>Clients compare the name in a certificate with the address that they are told.</summary>
    private static IEnumerable<string> ForeignNames(NodeSettings settings)
    {
        if (!settings.RunsWorker)
            yield break;
        foreach (var (port, url) in settings.Ports.Zip(PublicAddress.UrlsOf(settings)))
        {
            // Behind a proxy the client sees the certificate of that.
            var uri = new Uri(url);
            if (settings.Tls.Of(port)?.Loaded is { } own && uri.AbsolutePath == "/" && !own.Certificate.MatchesHostname(uri.IdnHost.Trim('[', ']')))
                yield return $"Clients are told {url}, and the certificate is for {own.Names}: they will not trust it. publicAddress tells them another address.";
        }
    }

    private static IEnumerable<PortCertificate> CertificatesOf(TlsSettings tls) =>
        tls.Ports.Values.Prepend(tls.Common).Select(port => port?.Loaded).OfType<PortCertificate>();

    private static string ClusterPort(NodeSettings settings) => settings.ClustersSwitch
        ? $"It opens {Ports([settings.ClustersPort])} on {Where(settings.ClustersBindAddress)} for other servers and operators"
            + (settings.Security.AsksForProof ? ", who prove that they know the secret." : ".")
        : "It opens no cluster port.";

    private static string[] AkkaPort(NodeSettings settings) => settings switch
    {
        { ClustersSwitch: false } => [],
        { AkkaMember: true, IsOutOfReach: true } => ["It is no member of an Akka.Cluster, since no other member could reach it (see the warning)."],
        { AkkaMember: false } => ["It is known by its links alone (akkaMember off): no member of an Akka.Cluster."],
        _ => [$"It opens {Ports([settings.AkkaPort])} on {Where(settings.ClustersBindAddress)} for the other members of the Akka.Cluster."],
    };

    private static string Http(HttpSettings http) => http.Enabled
        ? $"It opens {Ports([http.Port])} on {(IPAddress.Any.Equals(http.Host) || IPAddress.IPv6Any.Equals(http.Host) ? "every address of this machine" : http.IsOnLoopback ? Where(http.Host) : http.Host)} for people and monitoring ({(http.Tls is null ? "http" : "https")})."
        : "It opens no port for people and monitoring (http.enabled off).";

    private static string Dials(NodeSettings settings) => settings switch
    {
        { ClustersSwitch: false } => "It dials nobody.",
        { ClustersServer.Count: 0 } => "It knows no other manager and dials nobody.",
        _ => $"The managers it knows are {string.Join(", ", settings.ClustersServer)}; it dials each that is not itself.",
    };

    private static IEnumerable<string> Commands(NodeSettings settings)
    {
        if (!settings.RunsWorker || !settings.ClustersSwitch)
            yield break;
        var worker = settings.Worker;
        var after = worker.KeepChanges
            ? $"what they change is kept in {Path.Combine(settings.DataDirectory, NodeFolder.NameOf(settings.Node))} and holds after a restart."
            : "a restart goes back to the configuration.";
        yield return $"Commands may bring it to {worker.MaxThreads} worker threads, {worker.MaxReaderWriters} reader-writers and "
            + $"{worker.MaxPorts} business ports; {after}";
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
        IPAddress.IsLoopback(address) ? $"loopback only ({address})" : "every address of this machine";
}

/// <summary>A setting that differs from its default.</summary>
/// <param name="Key">Key below <c>clusterActors</c>, such as <c>worker.threads</c>.</param>
/// <param name="Value">The value in effect, as written.</param>
/// <param name="Default">The default, as written in reference.hocon.</param>
/// <param name="Source">Where the value was written.</param>
public sealed record ChangedSetting(string Key, string Value, string Default, string Source);
