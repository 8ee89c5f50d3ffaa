using System.Net;
using System.Text.Json;
using ClusterActors.Client;
using ClusterActors.Protocol.Messages;
using ClusterActors.TestSupport;
using ClusterActors.Web.Api;
using ClusterActors.Web.Tests.Harness;

namespace ClusterActors.Web.Tests.Api;

/// <summary>Events name operators and their addresses, so they need a secret wherever the fleet has one.</summary>
public sealed class EventAccessSpecs
{
    private const string Viewer = "secret-of-the-viewers";

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Anonymous_viewers_see_the_servers_but_no_events()
    {
        await using var node = await WebNode.StartAsync(
            files =>
            [
                $"security.secretFile=\"{files.Write("secret", "secret-of-the-servers")}\"",
                $"security.viewerSecretFile=\"{files.Write("viewers", Viewer)}\"",
            ],
            ["security.anonymousView=on"]);

        // Both listeners are served from the same snapshots.
        using var viewer = await OpenStreamAsync(node, Viewer);
        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (!(await NextFleetAsync(viewer, limit.Token)).TryGetProperty("events", out _))
            continue;
        using var anonymous = await OpenStreamAsync(node, secret: null);
        var redacted = await NextFleetAsync(anonymous, limit.Token);
        Assert.Equal("node-1", redacted.GetProperty("manager").GetString());
        Assert.False(redacted.TryGetProperty("events", out _));
        Assert.True(redacted.GetProperty("eventsHidden").GetBoolean());

        using var refused = await node.SendAsync("GET", "/api/v1/fleet?events=20");
        using var servers = await node.SendAsync("GET", "/api/v1/fleet?events=0");
        using var allowed = await node.SendAsync("GET", "/api/v1/fleet?events=20", null, $"Authorization: Bearer {Viewer}");
        Assert.Equal((HttpStatusCode.Unauthorized, HttpStatusCode.OK), (refused.StatusCode, servers.StatusCode));
        Assert.DoesNotContain("\"events\"", await servers.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Contains("\"events\"", await allowed.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_redacted_snapshot_names_only_the_servers_that_shut_down_gracefully()
    {
        var view = new ViewReply(3, null, 0, "manager", [Server("stopped", hasLeft: true), Server("crashed", hasLeft: false), Server("restarted", hasLeft: null)])
        {
            Events =
            [
                new(1, FleetEventKind.Command, "stopped", "drain by bo@10.0.0.7"),
                new(2, FleetEventKind.Gone, "stopped", ""),
            ],
        };

        var snapshot = FleetSnapshot.Of(view, FleetHealth.Of(view));

        Assert.Contains("10.0.0.7", snapshot.Full, StringComparison.Ordinal);
        Assert.DoesNotContain("10.0.0.7", snapshot.Redacted, StringComparison.Ordinal);
        Assert.EndsWith("\"left\":[\"stopped\"]}\n\n", snapshot.Redacted, StringComparison.Ordinal);

        static ServerView Server(string node, bool? hasLeft) =>
            new(node, hasLeft is null ? ServerState.Up : ServerState.Gone, "127.0.0.1", 1, 1, 0, new ServerReport()) { Left = hasLeft };
    }

    private static async Task<StreamReader> OpenStreamAsync(WebNode node, string? secret)
    {
        node.Client.DefaultRequestHeaders.Authorization = secret is null ? null : new("Bearer", secret);
        return new StreamReader(await node.Client.GetStreamAsync(new Uri("/api/v1/stream", UriKind.Relative)));
    }

    private static async Task<JsonElement> NextFleetAsync(StreamReader stream, CancellationToken limit)
    {
        while (await stream.ReadLineAsync(limit) is not ("event: fleet" or null))
            continue;
        return JsonElement.Parse((await stream.ReadLineAsync(limit))!["data: ".Length..]);
    }
}
