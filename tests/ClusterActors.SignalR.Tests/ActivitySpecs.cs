using System.Net.Http.Json;
using System.Text.Json.Nodes;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ClusterActors.SignalR.Tests;

/// <summary>What the dashboard's API reports of the hubs and rooms of two instances.</summary>
[Trait("Category", "Slow")]
public sealed class ActivitySpecs
{
    /// <summary>Two members of the Akka.Cluster, of which only the second has rooms.</summary>
    private sealed class TillFleet : WebFleet
    {
        private int _started;

        protected override void Configure(WebApplicationBuilder builder)
        {
            builder.Environment.EnvironmentName = Environments.Development;
            builder.Services.AddSingleton<IHostEnvironment>(builder.Environment);
            if (++_started == 2)
                builder.Services.AddRoom<TillRoom>();
            base.Configure(builder);
        }

        protected override void Map(WebApplication app)
        {
            base.Map(app);
            if (_started == 2)
                app.MapHub<TillHub>("/till");
            app.MapClusterActorsDashboard("/fleet");
        }
    }

    [Fact]
    public async Task Each_instance_reports_the_calls_and_errors_of_all_also_of_one_without_rooms()
    {
        await using var fleet = new TillFleet { Settings = ["akkaMember=on", "fleetStore:partitions=1", "store:reserve=0"] };
        await fleet.InitializeAsync();

        // A room counts as busy for only ten seconds, so the cluster forms and each instance serves its slow first request before the calls.
        await ActivityOfBothAsync(fleet.Worker(0));
        await ActivityOfBothAsync(fleet.Worker(1));
        await using var first = await fleet.ConnectAsync(0);
        await using var second = await fleet.ConnectAsync(1);
        await using var till = await HubClient.ConnectAsync($"{fleet.Worker(1)}/till");

        await first.CallAsync<string>("Echo", "a");
        await second.CallAsync<string>("Echo", "b");
        await till.CallAsync("Checkout", "cash");
        await Assert.ThrowsAsync<HubException>(() => till.CallAsync("Checkout", "card"));
        await Assert.ThrowsAsync<HubException>(() => till.CallAsync("Checkout", "card"));

        foreach (var instance in new[] { fleet.Worker(0), fleet.Worker(1) })
        {
            var activity = await ActivityOfBothAsync(instance);
            var echo = Named(Named(activity["hubs"], "TestHub")["methods"], "Echo")["calls"]!;
            var room = Assert.Single(activity["rooms"]!.AsArray())!["calls"]!;
            var (ofHub, ofRoom) = (Named(activity["errors"], "TillHub"), Named(activity["errors"], "till"));

            Assert.Equal((2, 0), ((int)echo["count"]!, (int)echo["errors"]!));
            Assert.InRange((double)echo["medianMs"]!, 0, (double)echo["p99Ms"]!);
            Assert.Equal((3, 2), ((int)room["count"]!, (int)room["errors"]!));
            Assert.Equal(("Checkout", 2, "worker-2"), ((string?)ofHub["operation"], (int)ofHub["count"]!, (string?)ofHub["nodes"]![0]));
            Assert.Equal(("front", TillRoom.Error), ((string?)ofRoom["roomId"], (string?)ofRoom["message"]));
            Assert.Contains("TillRoom.Handle", (string?)ofRoom["trace"], StringComparison.Ordinal);
            Assert.Equal("front", (string?)Assert.Single(activity["busiestRooms"]!.AsArray())!["id"]);
        }

        await GetAsync($"{fleet.Worker(0)}/fleet/api/v1/fleet", reply => reply["nodes"]!.AsArray().All(node => (long?)node!["messageTotal"] > 0));
    }

    private static JsonNode Named(JsonNode? items, string name) => Assert.Single(items!.AsArray(), item => (string?)item!["name"] == name)!;

    private static Task<JsonNode> ActivityOfBothAsync(string instance) =>
        GetAsync($"{instance}/fleet/api/v1/activity", reply => reply["workers"]!.AsArray().Count == 2);

    private static async Task<JsonNode> GetAsync(string url, Func<JsonNode, bool> condition)
    {
        using var http = new HttpClient();
        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (true)
        {
            if (await http.GetFromJsonAsync<JsonNode>(url, limit.Token) is { } reply && condition(reply))
                return reply;
            await Task.Delay(50, limit.Token);
        }
    }
}
