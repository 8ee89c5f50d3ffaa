using System.Text.Json.Nodes;
using ClusterActors.Core.Hosting;
using ClusterActors.Rooms;
using ClusterActors.TestRooms;
using ClusterActors.Web.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Web.Tests.Api;

/// <summary>The ids of rooms and the texts of errors can contain personal data, so only operators get them.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class ActivityAccessSpecs
{
    private const string Secret = "secret-of-the-servers";

    [Fact]
    public async Task A_viewer_sees_that_a_room_fails_and_only_an_operator_sees_which_and_why()
    {
        await using var node = await WebNode.StartAsync(
            files => [$"security.secretFile=\"{files.Write("secret", Secret)}\"", "security.anonymousView=on"],
            ["clustersSwitch=0", "fleetStore.partitions=1", "store.reserve=0", $"worker.handler=\"{typeof(CounterHandler).FullName}, ClusterActors.TestRooms\""]);
        using var scope = NodeContext.Of(node.System).Scopes!.CreateScope();
        var room = scope.ServiceProvider.GetRequiredService<IRooms>().Get<CounterRoom>("ann@example.com");
        await Assert.ThrowsAsync<RoomException>(() => room.CallAsync(new Invoicing.Print()));

        // A room counts as busy for only ten seconds, so its load and the slow first request come before the call.
        await GetAsync(node, $"Authorization: Bearer {Secret}");
        await room.CallAsync(new Add(1));
        var forViewer = await GetAsync(node);
        var forOperator = JsonNode.Parse(await GetAsync(node, $"Authorization: Bearer {Secret}"))!;

        var error = Assert.Single(JsonNode.Parse(forViewer)!["errors"]!.AsArray())!;
        Assert.Equal(("counter", "Unknown", null), ((string?)error["name"], (string?)error["type"], (string?)error["message"]));
        Assert.DoesNotContain("example.com", forViewer, StringComparison.Ordinal);
        Assert.Equal("ann@example.com", (string?)forOperator["errors"]![0]!["roomId"]);
        Assert.Equal("ann@example.com", (string?)forOperator["busiestRooms"]![0]!["id"]);
    }

    private static async Task<string> GetAsync(WebNode node, params string[] headers)
    {
        using var response = await node.SendAsync("GET", "/api/v1/activity", null, headers);
        return await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
    }
}
