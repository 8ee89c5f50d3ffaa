using System.Net.WebSockets;

namespace ClusterActors.FleetTests.Nodes;

public sealed class DescriptorShortageSpecs
{
    private const int Limit = 600;

    [SkippableFact]
    public async Task A_node_without_file_descriptors_is_degraded_until_its_clients_have_left()
    {
        await using var node = await NodeProcess.ReadyAsync(
            NodeProcess.StartWithin(["prlimit", $"--nofile={Limit}"], NodeProcess.Call(["clustersSwitch=0", "host=127.0.0.1", "port=[0]"])));
        var address = new Uri($"ws://127.0.0.1:{node.BusinessPorts[0]}/");
        using var leaving = new CancellationTokenSource();

        Task clients = Task.WhenAll(Enumerable.Range(0, Limit).Select(_ => StayAsync(address, leaving.Token)));
        await LogsAsync("The health of this node is degraded (ports)");
        await leaving.CancelAsync();
        await clients.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        await LogsAsync("The health of this node has recovered (ports)");

        Task LogsAsync(string line) => Eventually.HoldsAsync(() => node.Output.Contains(line, StringComparison.Ordinal), () => $"{line}\n{node.Output}");
    }

    private static async Task StayAsync(Uri address, CancellationToken leaving)
    {
        using var client = new ClientWebSocket();
        client.Options.Proxy = null;
        await client.ConnectAsync(address, leaving);
        await client.ReceiveAsync(new byte[1], leaving);
    }
}
