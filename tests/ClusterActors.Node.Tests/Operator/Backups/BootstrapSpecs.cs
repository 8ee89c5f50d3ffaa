using System.Net;
using ClusterActors.TestSupport;

namespace ClusterActors.Node.Tests.Operator.Backups;

/// <summary>The only manager is the only worker too, and has an address at which other machines could join it.</summary>
[Trait("Category", "Slow")]
public sealed class BootstrapSpecs
{
    private const string Advice = "run 'clusteractors bootstrap'";

    [Fact]
    public async Task Status_names_the_command_which_lasts_for_a_restart_but_not_for_a_new_disk()
    {
        string[] settings = [$"clustersHost=\"{Dns.GetHostName()}\"", "security.insecure=on"];
        await using var node = new DataNode("w1");
        await node.StartAsync(settings);
        await StatusHasAsync(Advice);

        Assert.Equal(1, (await node.RunAsync("bootstrap")).Code);
        Assert.Equal(0, (await node.RunAsync("bootstrap", "--yes")).Code);
        await StatusHasAsync("All is well");
        await node.StopAsync();
        await node.StartAsync(settings);
        await StatusHasAsync("All is well");

        await node.StopAsync();
        Directory.Delete(node.Folder, recursive: true);
        await node.StartAsync(settings);
        await StatusHasAsync(Advice);

        Task StatusHasAsync(string expected)
        {
            var text = "";
            return Eventually.HoldsAsync(async () => (text = (await node.RunAsync("status")).Text).Contains(expected, StringComparison.Ordinal), () => text);
        }
    }
}
