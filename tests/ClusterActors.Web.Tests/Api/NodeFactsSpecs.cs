using System.Text.Json.Nodes;
using ClusterActors.Core.Hosting;
using ClusterActors.TestSupport;
using ClusterActors.Web.Tests.Harness;

namespace ClusterActors.Web.Tests.Api;

/// <summary>What the dashboard learns about each node: its free disk, and the address of its own dashboard.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class NodeFactsSpecs
{
    [Theory]
    [InlineData("store.stallTimeout=off")]
    [InlineData("clustersSwitch=0")]
    public async Task A_worker_that_has_only_local_stores_shows_its_free_disk(string setting)
    {
        await using var node = await WebNode.StartAsync("worker.handler=data", setting);

        await ShowsAsync(node, "/api/v1/data", data => data["workers"]?.AsArray().FirstOrDefault()?["freeBytes"]?.GetValue<long>() > 0);
    }

    [Fact]
    public async Task The_fleet_lists_the_dashboard_of_each_worker_and_voter()
    {
        await using var node = await WebNode.StartAsync();
        var own = node.Client.BaseAddress!.AbsoluteUri;

        foreach (var list in new[] { "nodes", "voters" })
            await ShowsAsync(node, "/api/v1/fleet", fleet => (string?)fleet[list]?.AsArray().FirstOrDefault()?["dashboard"] == own);
    }

    [Theory]
    [InlineData("http://127.0.0.1:9280/", "127.0.0.1", true)]
    [InlineData("http://10.0.0.1:9280/", "10.0.0.1", true)]
    [InlineData("http://127.0.0.1:9280/", "10.0.0.1", false)]
    public void A_dashboard_is_offered_only_if_the_rest_of_the_fleet_can_reach_it(string address, string host, bool isOffered)
    {
        var dashboard = new DashboardAddress();

        dashboard.Opened(new Uri(address), host);

        Assert.Equal(isOffered ? address : null, dashboard.Url);
    }

    private static async Task ShowsAsync(WebNode node, string path, Func<JsonNode, bool> condition)
    {
        var text = "";
        await Eventually.HoldsAsync(
            async () =>
            {
                using var response = await node.SendAsync("GET", path);
                text = await response.Content.ReadAsStringAsync();
                return condition(JsonNode.Parse(text)!);
            },
            () => text);
    }
}
