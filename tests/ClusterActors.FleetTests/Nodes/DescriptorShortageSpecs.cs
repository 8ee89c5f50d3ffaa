using System.Net;
using System.Net.WebSockets;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetTests.Nodes;

public sealed class DescriptorShortageSpecs
{
    private const int Limit = 600;

    [SkippableFact]
    public async Task A_node_without_file_descriptors_is_degraded_and_full_until_its_peers_have_left()
    {
        await using var manager = await NodeProcess.RunManagerAsync();
        await using var node = await StartAsync(
            1024, "clustersRole=1", $"clustersServer=[\"{manager.Manager}\"]", "connection.handshakeTimeout=60s", "worker.maxClientCount=100");
        await ReportsCapacityAsync(manager, 100);
        List<TcpPeer> peers = [];
        try
        {
            // A connection takes a slot only after its handshake.
            while (peers.Count < 1024)
                peers.Add(await TcpPeer.ConnectAsync(new IPEndPoint(IPAddress.Loopback, node.BusinessPorts[0])));
            await node.PrintsAsync("The health of this node is degraded (ports)");
            await ReportsCapacityAsync(manager, 0);

            // The first scrape alone loads assemblies that take about 60.
            Assert.InRange(1024 - Directory.GetFileSystemEntries($"/proc/{node.Id}/fd").Length, 90, 130);
        }
        finally
        {
            peers.ForEach(peer => peer.Dispose());
        }

        await node.PrintsAsync("The health of this node has recovered (ports)");
        await ReportsCapacityAsync(manager, 100);
    }

    [SkippableFact]
    public async Task A_worker_accepts_and_reports_only_the_clients_that_leave_it_enough_descriptors()
    {
        await using var node = await StartAsync(Limit, "clustersRole=3", "clustersServer=[]");
        var address = new Uri($"ws://127.0.0.1:{node.BusinessPorts[0]}/");
        await ReportsCapacityAsync(node, 100);
        await node.PrintsAsync("accepts only 100 clients");
        List<ClientWebSocket> clients = [];
        try
        {
            while (clients.Count < 100)
                await ConnectAsync();

            await Assert.ThrowsAsync<WebSocketException>(ConnectAsync);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, clients[^1].HttpStatusCode);
        }
        finally
        {
            clients.ForEach(client => client.Dispose());
        }

        Task ConnectAsync()
        {
            clients.Add(new ClientWebSocket { Options = { Proxy = null, CollectHttpResponseDetails = true } });
            return clients[^1].ConnectAsync(address, CancellationToken.None).WaitAsync(Eventually.Limit);
        }
    }

    [SkippableFact]
    public async Task The_capacity_follows_the_limit_of_a_running_process()
    {
        await using var node = await StartAsync(1024, "clustersRole=3", "clustersServer=[]");

        // Only a privileged process may raise the hard limit, so this changes the soft one.
        foreach (var limit in new[] { 800, 1024 })
        {
            Assert.Equal(0, (await Tools.RunAsync("prlimit", "/", $"--pid={node.Id}", $"--nofile={limit}:")).ExitCode);
            await ReportsCapacityAsync(node, limit - 500);
        }
    }

    private static Task<NodeProcess> StartAsync(int limit, params string[] settings) => NodeProcess.ReadyAsync(NodeProcess.StartWithin(
        ["prlimit", $"--nofile={limit}"], NodeProcess.Call(["node=worker", "host=127.0.0.1", "port=[0]", "clustersPort=0", .. settings])));

    private static Task ReportsCapacityAsync(NodeProcess manager, int capacity) => Eventually.HoldsAsync(
        async () => (await Fleet.SeesAsync(manager.Manager, "worker", ServerState.Up)).Report.MaxClientCount == capacity,
        () => $"the worker reports a capacity of {capacity}");
}
