using System.Net;
using System.Net.Sockets;
using ClusterActors.Actors.Configuration;
using ClusterActors.Client;
using ClusterActors.Core;
using ClusterActors.Core.Configuration;
using ClusterActors.Gateway;
using ClusterActors.Node.Run;
using ClusterActors.Protocol.Messages;
using Microsoft.Extensions.Configuration;

namespace ClusterActors.Node.Dev;

/// <summary>The configuration of one node: its <c>--set</c> values and the settings that result from them.</summary>
/// <param name="Sets">The values, each as <c>key=value</c>.</param>
/// <param name="Settings">The resulting settings.</param>
/// <param name="Instance">The user's application; null if this program runs the node.</param>
internal sealed record DevNodeOptions(IReadOnlyList<string> Sets, NodeSettings Settings, DevInstance? Instance = null);

/// <summary>
/// The nodes of a development fleet, the manager first. Roles and ports follow <c>hocon/fleet-*.hocon</c>: worker-1 is
/// also a manager and worker-2 is the third voter, so the fleet survives the loss of any one node.
/// </summary>
internal sealed record DevLayout(IReadOnlyList<DevNodeOptions> Nodes, string DataDirectory)
{
    /// <summary>The usual ports of a worker end in its number.</summary>
    public const int MaxWorkers = 9;

    public const string Host = "127.0.0.1";

    public IReadOnlyList<ServerAddress> Managers =>
        [.. Nodes.Where(node => node.Settings.RunsManager).Select(node => new ServerAddress(Host, node.Settings.ClustersPort))];

    /// <summary>Chooses free ports and validates the settings of every node.</summary>
    /// <exception cref="ConfigurationException">A setting is invalid.</exception>
    public static DevLayout Create(DevOptions options, string dataDirectory)
    {
        var (workers, sets, randomPorts, _) = options;
        var spare = SparePorts();
        int[] Ports(int manager, int firstWorker, bool allOrNone = false)
        {
            int[] usual = [manager, .. Enumerable.Range(firstWorker, workers)];
            var avoid = randomPorts || (allOrNone && !usual.All(IsFree));
            return [.. usual.Select(port => !avoid && IsFree(port) ? port : spare())];
        }

        // A node that has one of the usual cluster ports would dial the others and join this fleet.
        var cluster = Ports(9292, 9301, allOrNone: true);
        var (client, akka, http) = (Ports(9090, 9101), Ports(9393, 9401), Ports(9280, 9281));
        string Addresses(int[] ports) => $"[{string.Join(',', ports.Select(port => $"\"{Host}:{port}\""))}]";
        var voters = workers > 1;
        var nodes = new List<DevNodeOptions>();
        for (var i = 0; i <= workers; i++)
        {
            string[] own =
            [
                $"node={(i == 0 ? "manager" : $"worker-{i}")}", $"host={Host}", $"dataDirectory={dataDirectory}",
                $"port=[{client[i]}]", $"clustersPort={cluster[i]}", $"akkaPort={akka[i]}", $"http.port={http[i]}",
                "clustersSwitch=1", $"clustersRole={(i == 0 ? 2 : i == 1 && voters ? 3 : 1)}",
                $"clustersServer={Addresses(cluster[..(voters ? 2 : 1)])}",
                $"clustersWitness={Addresses(voters ? [cluster[2]] : [])}",
            ];
            RejectOverrides(sets, own);
            string[] all = [$"worker.pageManagers={Host}:{client[0]}", .. sets, .. own];
            if (ConfigurationLoader.Load(null, all).Settings.Worker.Handler == "chat")
                all = ["worker.page=on", .. all];
            nodes.Add(new DevNodeOptions(all, ConfigurationLoader.Load(null, all).Settings));
        }

        return new DevLayout(nodes, dataDirectory);
    }

    /// <summary>
    /// Lays out identical instances of an application. The first three elect the leader, or the first alone if there are fewer. An instance
    /// on PostgreSQL ignores these voters (<see cref="DisposableNode.DevVariable"/>). Any instance can lead there, so all are managers.
    /// </summary>
    /// <exception cref="ConfigurationException">A setting is invalid.</exception>
    public static DevLayout Create(DevOptions options, string dataDirectory, DevProject project)
    {
        var spare = SparePorts();
        int[] cluster = [.. Enumerable.Range(0, options.Workers).Select(_ => spare())];
        var hasDatabase = DevInstance.Configuration(options.Sets, ":").GetValueOrDefault("ClusterActors:postgreSql:connectionString") is { Length: > 0 };
        var voters = cluster[..(hasDatabase ? 0 : cluster.Length < 3 ? 1 : 3)];
        return new DevLayout([.. cluster.Select(Instance)], dataDirectory);

        DevNodeOptions Instance(int port, int index)
        {
            // The empty values override what the application's own settings say about its real fleet.
            string[] own =
            [
                $"node=app-{index + 1}", $"host={Host}", "clustersHost=", $"dataDirectory={dataDirectory}", $"clustersPort={port}", $"akkaPort={spare()}",
                "clustersSwitch=1", "clustersRole=3", "clustersWitness=[]",
                $"clustersServer={string.Join(',', voters.Select(voter => $"{Host}:{voter}"))}", "security.secretFile=",
            ];
            RejectOverrides(options.Sets, own);
            string[] all = [.. options.Sets, .. own];
            var configuration = new ConfigurationBuilder().AddInMemoryCollection(DevInstance.Configuration(all, ":")).Build();
            var settings = ApplicationSettings.Load(configuration, new Dictionary<string, string>(), _ => null).Settings;
            return new DevNodeOptions(all, settings, new DevInstance(project, spare()));
        }
    }

    /// <summary>The addresses of the nodes, and commands to try.</summary>
    /// <param name="program">How this program is called in a shell.</param>
    public IEnumerable<string> Describe(string program)
    {
        var worker = Nodes[1].Settings.Worker;
        yield return "";
        yield return $"  {"node",-10}{"dashboard",-26}{(worker.Handler == "chat" && worker.Page ? "chat page" : "clients")}";
        foreach (var (_, node, _) in Nodes)
        {
            var dashboard = node.Http.Enabled ? $"{(node.Http.Tls is null ? "http" : "https")}://{Host}:{node.Http.Port}/" : "-";
            var clients = WorkerPage.AddressOf(node, new OpenPorts(null, [.. node.Ports]))
                ?? (PublicAddress.Of(node)([.. node.Ports]) is [var url] ? url : $"ws://{Host}:{node.Ports[0]}/");
            yield return $"  {node.Node,-10}{dashboard,-26}{(node.RunsWorker || worker.Handler != "chat" ? clients : "-")}";
        }

        var managers = string.Join(' ', Managers.Select(manager => $"-m {manager}"));
        var message = worker.Handler switch { "chat" => " \"op=enter&room=lobby&name=Bo\"", "data" => "", _ => " hello" };
        yield return "";
        yield return "In another terminal:";
        yield return $"  {program} status {managers}{Banner.SecretOption(Nodes[0].Settings)}";
        if (worker.Handler == "store")
        {
            yield return $"  {program} try \"op=put&key=user/5&value=Bo\" {managers}";
            yield return $"  {program} try \"op=get&key=user/5\" {managers}";
            yield return "Every worker returns the value, also after you kill one.";
        }
        else
        {
            yield return $"  {program} try{message} {managers}";
        }

        if (worker.Handler == "chat")
            yield return $"To write a key at one worker and read it at another, run: {program} dev --handler store";
        yield return "";
    }

    /// <summary>Whether a view shows that each worker can serve a client.</summary>
    public bool IsServedIn(ViewReply view) => Nodes.Where(node => node.Settings.RunsWorker)
        .All(worker => view.Nodes.Any(server => server.Node == worker.Settings.Node && Serves(worker, server)));

    private static bool Serves(DevNodeOptions worker, ServerView server)
    {
        if (server is not { State: ServerState.Up, Report: { } report }
            || report.Origins.Any(store => store.State is OriginState.Restoring or OriginState.Waiting))
            return false;

        // The first reports can lack the port and the store. An application has a port of its own.
        var lacksStore = DevChatHandler.Applies(worker.Settings) && !report.Origins.Any(store => store.Origin == server.Node);
        return worker.Instance is not null || (report.Port > 0 && !lacksStore);
    }

    private static void RejectOverrides(IReadOnlyList<string> sets, string[] own)
    {
        static string Key(string set) => set.Split('=')[0].Trim().TrimEnd('+').Replace("clusterActors.", "", StringComparison.Ordinal);
        if (sets.FirstOrDefault(set => own.Select(Key).Contains(Key(set))) is { } conflict)
        {
            const string Problem = "dev chooses this setting itself. To choose it, start each node with the command run";
            throw new ConfigurationException([new ConfigurationError($"--set {conflict}", "", null, Problem, "")]);
        }
    }

    /// <summary>Returns a source of distinct free ports.</summary>
    public static Func<int> SparePorts()
    {
        // Below the range that the system uses for outgoing connections, which could take the port of a stopped node.
        var last = Random.Shared.Next(20_000, 30_000);
        return () => last = Enumerable.Range(last + 1, 2000).First(IsFree);
    }

    public static bool IsFree(int port)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
