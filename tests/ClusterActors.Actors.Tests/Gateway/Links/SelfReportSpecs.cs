using ClusterActors.Actors.Tests.Harness;

namespace ClusterActors.Actors.Tests.Gateway.Links;

/// <summary>A server that is a manager and a worker reports to itself.</summary>
public sealed class SelfReportSpecs
{
    [Theory]
    [InlineData("")] // it is not listed at all
    [InlineData("host = \"10.11.12.13\"")] // others are told an address that leads somewhere else
    public async Task A_combined_manager_and_worker_appears_in_its_own_fleet_view(string hocon)
    {
        await using var node = await TestNode.StartAsync(hocon);

        await Fleet.ShowsAsync(node.ClusterPort, "node-1", "up");

        var self = (await Fleet.FindAsync(node.ClusterPort, "node-1"))!.Value;
        Assert.Equal(node.Settings.Host, self.GetProperty("ip").GetString());
        Assert.Equal(node.ClusterPort, self.GetProperty("clustersPort").GetInt32());
    }

    [Fact]
    public async Task The_self_link_is_not_included_in_clustersCount()
    {
        await using var node = await TestNode.StartAsync();
        await Fleet.ShowsAsync(node.ClusterPort, "node-1", "up");

        for (var tries = 0; ; tries++)
        {
            // The link that asks is one, too, while a report is made.
            var count = (await Fleet.FindAsync(node.ClusterPort, "node-1"))!.Value.GetProperty("clustersCount").GetInt32();
            Assert.InRange(count, 0, 2);
            if (count == 0)
                return;
            Assert.True(tries < 6000, $"still {count} links");
            await Task.Delay(20);
        }
    }

    [Fact]
    public async Task A_combined_manager_and_worker_assigns_a_client_to_itself()
    {
        await using var node = await TestNode.StartAsync();
        await Fleet.ShowsAsync(node.ClusterPort, "node-1", "up");
        using var client = await FramePeer.OpenAsync(node.ClusterPort);

        var reply = await Fleet.AllocateAsync(client);

        Assert.Equal(("node-1", $"{node.BusinessPort}"), (reply["node"], reply["port"]));
        using var served = await FramePeer.OpenAsync(node.BusinessPort, lease: reply["lease"]);
        await served.SendTextAsync("here I am");
        Assert.Equal("here I am", await served.ReadTextAsync());
    }

    [Fact]
    public async Task A_combined_manager_and_worker_executes_a_command_addressed_to_itself()
    {
        await using var node = await TestNode.StartAsync("worker.threads = 2, report.interval = 1h");
        await Fleet.ShowsAsync(node.ClusterPort, "node-1", "up");
        using var @operator = await FramePeer.OpenAsync(node.ClusterPort);

        var reply = await @operator.AskAsync("action=2&count=1&node=node-1&seq=t_1&by=ann");

        Assert.Equal(("1000", "2", "3", "node-1"), (reply["action"], reply["before"], reply["after"], reply["node"]));
        await node.HasLoggedAsync("audit: add-workers 1 for node-1 by ann from 127.0.0.1, seq t_1: 2 -> 3 after ");
        await node.HasLoggedAsync($"audit: add-workers 1 at node-1 by ann (127.0.0.1) through 127.0.0.1:{node.ClusterPort}, seq t_1: before 2, after 3, took ");
        for (var tries = 0; (await Fleet.FindAsync(node.ClusterPort, "node-1"))!.Value.GetProperty("workerCount").GetInt32() != 3; tries++)
        {
            Assert.True(tries < 6000, "the change is not reported");
            await Task.Delay(20);
        }
    }
}
