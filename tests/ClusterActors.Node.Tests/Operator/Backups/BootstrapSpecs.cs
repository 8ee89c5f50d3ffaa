using System.Net;
using ClusterActors.TestSupport;

namespace ClusterActors.Node.Tests.Operator.Backups;

/// <summary>The only manager is the only worker too, and has an address at which other machines could join it.</summary>
[Trait("Category", "Slow")]
public sealed class BootstrapSpecs
{
    private const string Advice = "run 'clusteractors bootstrap'";

    private static readonly string[] Settings = [$"clustersHost=\"{Dns.GetHostName()}\"", "security.insecure=on"];

    [Fact]
    public async Task Status_names_the_command_whose_store_lasts_for_a_restart_but_not_for_a_new_disk()
    {
        await using var node = new DataNode("w1");
        await node.StartAsync(Settings);
        await StatusHasAsync(node, Advice);

        Assert.Equal(1, (await node.RunAsync("bootstrap")).Code);
        Assert.Equal(0, (await node.RunAsync("bootstrap", "--yes")).Code);
        await StatusHasAsync(node, "All is well");
        await node.StopAsync();
        await node.StartAsync(Settings);
        await StatusHasAsync(node, "All is well");

        await node.StopAsync();
        Directory.Delete(node.Folder, recursive: true);
        await node.StartAsync(Settings);
        await StatusHasAsync(node, Advice);
    }

    [Fact]
    public async Task A_disk_from_between_the_command_and_the_first_write_does_not_say_that_the_fleet_is_new()
    {
        string[] settings = [.. Settings, "worker.handler=store"];
        await using var node = new DataNode("w1");
        await node.StartAsync(settings);
        await StatusHasAsync(node, Advice);
        Assert.Equal(0, (await node.RunAsync("bootstrap", "--yes")).Code);
        await StatusHasAsync(node, "All is well");

        await node.StopAsync();
        await node.StartAsync(settings);

        await StatusHasAsync(node, Advice);
    }

    private static Task StatusHasAsync(DataNode node, string expected)
    {
        var text = "";
        return Eventually.HoldsAsync(async () => (text = (await node.RunAsync("status")).Text).Contains(expected, StringComparison.Ordinal), () => text);
    }
}
