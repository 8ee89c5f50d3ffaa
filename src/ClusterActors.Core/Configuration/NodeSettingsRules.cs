using System.Net;

namespace ClusterActors.Core.Configuration;

/// <summary>Checks combinations of values that are each valid alone.</summary>
internal static class NodeSettingsRules
{
    /// <summary>Reports an error for a key, with the problem, the expected value and the conflicting keys.</summary>
    public delegate void Refusal(string name, string problem, string allowed, params string[] others);

    public static void Check(NodeSettings settings, Refusal refuse, bool needsNoPort)
    {
        CheckPorts(settings, refuse);
        if (!settings.ClustersSwitch)
            CheckStandalone(settings, refuse, needsNoPort);
        else if (settings.PostgreSql.IsOn)
            DisposableNode.Check(settings, refuse);
        else
            CheckManagers(settings, refuse);
    }

    private static void CheckPorts(NodeSettings settings, Refusal refuse)
    {
        // A name can stand for several addresses, and they can change while the node runs.
        if (settings is { Bind: BindScope.Host, IsLoopbackHost: false } && !IPAddress.TryParse(settings.Host, out _))
        {
            refuse("bind", $"it needs an IP address, but host is the name {settings.Host}", "auto, loopback or any, unless host is an IP address", "host");
        }

        // Zero may be repeated: each one is a different free port.
        if (FirstDuplicate(settings.Ports.Where(port => port > 0)) is { } twice)
        {
            refuse("port", $"{twice} is listed twice", "each port once");
        }

        if (settings.RunsWorker && settings.Ports.Count > settings.Worker.MaxPorts)
        {
            refuse("port", $"{settings.Ports.Count} ports are listed", $"at most worker.maxPorts, which is {settings.Worker.MaxPorts}");
        }

        if (settings.ClustersSwitch && settings.ClustersPort > 0 && settings.Ports.Contains(settings.ClustersPort))
        {
            refuse("clustersPort", "it is also a client port", "a different port", "port", "clustersSwitch");
        }

        if (settings.JoinsAkkaCluster && settings.AkkaPort > 0 && (settings.AkkaPort == settings.ClustersPort || settings.Ports.Contains(settings.AkkaPort)))
        {
            var other = settings.AkkaPort == settings.ClustersPort ? "it is also the cluster port" : "it is also a client port";
            refuse("akkaPort", other, "a different port", "port", "clustersPort", "clustersSwitch", "akkaMember");
        }
    }

    private static void CheckManagers(NodeSettings settings, Refusal refuse)
    {
        if (FirstDuplicate(settings.ClustersServer) is { } twice)
        {
            refuse("clustersServer", $"{twice} is listed twice", "each manager once");
        }

        CheckVoters(settings, refuse);
        if (settings.ClustersRole != NodeRole.Worker)
        {
            return;
        }

        if (settings.ClustersServer.Count == 0)
        {
            refuse("clustersServer", "a worker (clustersRole 1) needs a manager to report to", "at least one host:port", "clustersRole", "clustersSwitch");
        }
        else if (settings.ClustersServer.All(server => IsSelf(server, settings)))
        {
            refuse(
                "clustersServer",
                "it lists only this node, which is not a manager (clustersRole 1)",
                "the clustersPort of a manager, or another clustersPort for this node",
                "clustersRole",
                "clustersSwitch",
                "clustersPort",
                "host");
        }
    }

    private static void CheckVoters(NodeSettings settings, Refusal refuse)
    {
        if (FirstDuplicate(settings.ClustersWitness) is { } twice)
        {
            refuse("clustersWitness", $"{twice} is listed twice", "each witness once");
        }

        if (settings.ClustersWitness.FirstOrDefault(settings.ClustersServer.Contains) is { Port: > 0 } manager)
        {
            refuse("clustersWitness", $"{manager} is a manager and already votes", "workers that are not in clustersServer", "clustersServer");
        }

        var voters = settings.Voters.Count();
        if (voters > LeadershipLimits.MaxVoters)
        {
            refuse(
                settings.ClustersServer.Count > LeadershipLimits.MaxVoters ? "clustersServer" : "clustersWitness",
                $"together with {(settings.ClustersServer.Count > LeadershipLimits.MaxVoters ? "clustersWitness" : "clustersServer")} "
                    + $"there are {voters} voters",
                $"at most {LeadershipLimits.MaxVoters}, preferably 1, 3 or 5",
                "clustersServer",
                "clustersWitness");
        }
    }

    private static void CheckStandalone(NodeSettings settings, Refusal refuse, bool needsNoPort)
    {
        if (settings.ClustersRole == NodeRole.Manager)
        {
            refuse(
                "clustersRole",
                "a standalone node (clustersSwitch 0) cannot be only a manager",
                "1 or 3 with clustersSwitch 0",
                "clustersSwitch");
        }

        if (settings.Ports.Count == 0 && !needsNoPort)
        {
            refuse("port", "a standalone node (clustersSwitch 0) is unreachable without a port", "at least one port", "clustersSwitch");
        }
    }

    private static bool IsSelf(HostAndPort server, NodeSettings settings) =>
        server.Port == settings.ClustersPort && server.Host.Equals(settings.Host, StringComparison.OrdinalIgnoreCase);

    private static T? FirstDuplicate<T>(IEnumerable<T> values)
        where T : struct =>
        values.GroupBy(value => value).Where(group => group.Skip(1).Any()).Select(group => (T?)group.Key).FirstOrDefault();
}
