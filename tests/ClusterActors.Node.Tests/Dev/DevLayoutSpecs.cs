using System.Net;
using System.Net.Sockets;
using ClusterActors.Client.Tests;
using ClusterActors.Core.Configuration;
using ClusterActors.Node.Dev;
using ClusterActors.Node.Tests.Operator;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Node.Tests.Dev;

public sealed class DevLayoutSpecs
{
    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 3)]
    [InlineData(9, 3)]
    public void Every_node_has_its_own_ports_and_the_same_voters(int workers, int voters)
    {
        var nodes = Create(workers);

        Assert.Equal(["manager", .. Enumerable.Range(1, workers).Select(i => $"worker-{i}")], nodes.Select(node => node.Node));
        Assert.Equal(workers, nodes.Count(node => node.RunsWorker));
        Assert.Distinct(nodes.SelectMany(node => new[] { node.Ports[0], node.ClustersPort, node.AkkaPort, node.Http.Port }));
        Assert.All(nodes, node => Assert.Equal(
            nodes.Take(voters).Select(voter => $"127.0.0.1:{voter.ClustersPort}"),
            node.ClustersServer.Concat(node.ClustersWitness).Select(address => address.ToString())));
    }

    [Fact]
    public void All_cluster_ports_move_when_one_of_them_is_in_use()
    {
        using var taken = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            taken.Bind(new IPEndPoint(IPAddress.Loopback, 9309));
            taken.Listen();
        }
        catch (SocketException failure) when (failure.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            // Another program has taken it, which serves as well.
        }

        Assert.All(Create(9), node => Assert.InRange(node.ClustersPort, 20_000, 32_767));
    }

    [Theory]
    [InlineData(true, "worker.handler=chat")]
    [InlineData(false, "worker.handler=chat", "worker.page=off")]
    [InlineData(false, "worker.handler=chat", "worker.handler=Shop.Greeter, path/to/Shop.dll")]
    public void The_page_is_on_for_the_chat_handler(bool hasPage, params string[] sets) =>
        Assert.Equal(hasPage, Create(2, sets)[1].Worker.Page);

    [Fact]
    public void A_setting_reaches_all_nodes() =>
        Assert.All(Create(2, "worker.threads=7"), node => Assert.Equal(7, node.Worker.Threads));

    [Theory]
    [InlineData("--workers", "0", "--workers '0' must be a whole number from 1 to 9.")]
    [InlineData("--workers", "10", "--workers '10' must be")]
    [InlineData("--workers", "many", "--workers 'many' must be")]
    [InlineData("--handler", "caht", "worker.handler = caht")]
    [InlineData("--project", "no/such", "--project 'no/such' is not a project.")]
    [InlineData("--port", "5000", "--no-build and --port need --project.")]
    [InlineData("--set", "worker.threads=-1", "worker.threads = -1")]
    [InlineData("--set", "dataDirectory=data", "--set dataDirectory=data: dev chooses this setting itself.")]
    [InlineData("--set", "clusterActors.port+=80", "dev chooses this setting itself.")]
    public async Task An_invalid_option_is_reported_before_a_node_starts(string option, string value, string error)
    {
        var console = new CapturedConsole();

        Assert.Equal(2, await console.RunAsync("dev", option, value));
        Assert.Contains(error, console.Errors, StringComparison.Ordinal);
        Assert.Empty(console.Output);
    }

    [Theory]
    [InlineData("worker-1", 9101, OriginState.Serving, true)]
    [InlineData("worker-1", 9101, OriginState.Restoring, false)]
    [InlineData("worker-1", 9101, null, false)]
    [InlineData("worker-1", 0, OriginState.Serving, false)]
    [InlineData("manager", 9090, OriginState.Serving, false)]
    internal void The_fleet_is_ready_when_each_worker_has_reported_its_port_and_its_store(string node, int port, OriginState? store, bool isReady)
    {
        var layout = DevLayout.Create(new DevOptions(Workers: 1, ["worker.handler=chat"], RandomPorts: true, Verbose: false), "data");
        var report = new ServerReport { Port = port, Origins = store is { } state ? [new OriginView(node, state)] : [] };
        var server = Views.Mixed.Nodes[0] with { Node = node, State = ServerState.Up, Report = report };

        Assert.Equal(isReady, layout.IsServedIn(Views.Mixed with { Nodes = [server] }));
    }

    private static List<NodeSettings> Create(int workers, params string[] sets) =>
        [.. DevLayout.Create(new DevOptions(workers, sets, RandomPorts: false, Verbose: false), Path.GetTempPath()).Nodes.Select(node => node.Settings)];
}
