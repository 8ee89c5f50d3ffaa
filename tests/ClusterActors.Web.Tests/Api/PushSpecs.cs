using System.Net;
using System.Text.Json;
using ClusterActors.Actors.Configuration;
using ClusterActors.Client;
using ClusterActors.Core.Hosting;
using ClusterActors.Protocol.Push;
using ClusterActors.TestSupport;
using ClusterActors.Web.Tests.Harness;
using ClusterActors.Worker.Exchange;
using ClusterActors.Worker.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Web.Tests.Api;

/// <summary>A backend pushes through a manager, which forwards, or through a worker.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class PushSpecs(PushFleet fleet) : IClassFixture<PushFleet>
{
    private const string Bearer = $"Authorization: Bearer {PushFleet.PushSecret}";

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Each_target_gets_exactly_its_messages_in_order(int node)
    {
        using var publisher = fleet.Publisher(node);
        var (ann, group) = ($"ann & 安/{node}", $"tea-{node}");
        using var first = await fleet.ConnectAsync(1, ann, group);
        using var second = await fleet.ConnectAsync(2, ann, "other");
        using var third = await fleet.ConnectAsync(2, "bo", group);

        PushResult[] results =
        [
            await publisher.SendAsync(PushTarget.User(ann), "user\n\"é\""),
            await publisher.SendJsonAsync(PushTarget.Group(group), new { Price = 3 }),
            await publisher.SendAsync(PushTarget.Group(group) with { Except = [third.Id] }, "except"),
            await publisher.SendAsync(PushTarget.Connection(second.Id), new byte[] { 0, 0xff }),
            await publisher.SendAsync(PushTarget.User("offline"), "nobody"),
            await publisher.SendAsync(PushTarget.Everyone, "everyone"),
        ];

        Assert.All(results, result => Assert.Empty(result.Unconfirmed));
        await first.ExpectAsync("user\n\"é\"", """{"price":3}""", "except", "everyone");
        await second.ExpectAsync("user\n\"é\"", "00FF", "everyone");
        await third.ExpectAsync("""{"price":3}""", "everyone");
        Assert.Equal([new(first.Id, ann), new(second.Id, ann)], (await publisher.WhoIsOnlineAsync(PushTarget.User(ann))).Connections);
        Assert.Equal([ann, "bo"], (await publisher.WhoIsOnlineAsync(PushTarget.Group(group))).Users);
        Assert.False((await publisher.WhoIsOnlineAsync(PushTarget.User("offline"))).IsOnline);
    }

    [Fact]
    public async Task A_user_is_disconnected_everywhere_after_the_earlier_messages()
    {
        using var publisher = fleet.Publisher();
        using var first = await fleet.ConnectAsync(1, "cy", "bye");
        using var second = await fleet.ConnectAsync(2, "cy", "bye");
        using var other = await fleet.ConnectAsync(2, "di", "bye");

        await publisher.SendAsync(PushTarget.Group("bye"), "last");
        Assert.True((await publisher.DisconnectAsync(PushTarget.User("cy"), "banned")).IsConfirmed);
        await publisher.SendAsync(PushTarget.User("di"), "still here");
        await publisher.DisconnectAsync(PushTarget.Connection(other.Id));

        await first.ExpectAsync("last", "1008 banned");
        await second.ExpectAsync("last", "1008 banned");
        await other.ExpectAsync("last", "still here", "1008 the application has closed the connection");
    }

    [Fact]
    public async Task Concurrent_and_large_messages_arrive_once()
    {
        using var publisher = fleet.Publisher();
        using var client = await fleet.ConnectAsync(2, "ed", "many");
        var texts = Enumerable.Range(0, 300).Select(number => $"{number}").Append(new string('x', 1_000_000)).ToList();

        var sending = Task.WhenAll(texts.Select(text => publisher.SendAsync(PushTarget.Group("many"), text)));
        List<string> received = [];
        while (received.Count < texts.Count)
            received.Add(await client.ReadAsync());
        await sending;

        Assert.Equal(texts.Order(StringComparer.Ordinal), received.Order(StringComparer.Ordinal));
        var tooLong = await Assert.ThrowsAsync<PushException>(() => publisher.SendAsync(PushTarget.Group("many"), new string('x', 1_100_000)));
        Assert.Equal(("bad-request", false), (tooLong.Code, tooLong.MayHaveBeenSent));
        Assert.Contains("connection.maxMessageBytes", tooLong.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_push_waits_while_the_workers_lag()
    {
        using var publisher = fleet.Publisher(1);
        using var client = await fleet.ConnectAsync(2, "flo", "lag");
        var budget = NodeContext.Of(fleet.Nodes[1].System).Get<BusinessHost>().GroupService!.Budget;
        Assert.True(budget.TryTake((int)SendBudget.MaxBytes));

        var sending = publisher.SendAsync(PushTarget.User("flo"), "second");
        using (var other = fleet.Publisher(2))
            await other.SendAsync(PushTarget.User("flo"), "first");
        Assert.False(sending.IsCompleted);
        budget.Return((int)SendBudget.MaxBytes);
        await sending;

        await client.ExpectAsync("first", "second");
    }

    [Fact]
    public async Task The_registered_publisher_reads_its_secret_and_skips_a_node_that_is_down()
    {
        using var files = new TemporaryFiles();
        await using var services = new ServiceCollection()
            .AddFleetPublisher($"http://127.0.0.1:{FreePort.Next()}, {fleet.Manager.Client.BaseAddress}", files.Write("push", PushFleet.PushSecret + "\r\n"))
            .BuildServiceProvider();
        using var client = await fleet.ConnectAsync(1, "gus", "registered");

        await services.GetRequiredService<IFleetPublisher>().SendAsync(PushTarget.User("gus"), "hello");

        await client.ExpectAsync("hello");
        Assert.Contains("such as http://", Assert.Throws<ArgumentException>(() => new ServiceCollection().AddFleetPublisher("manager:9280")).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unreachable_fleet_is_an_error_that_allows_a_retry()
    {
        using var publisher = new FleetPublisher(new() { Urls = [new($"http://127.0.0.1:{FreePort.Next()}")], RetryTimeout = TimeSpan.Zero });

        var failure = await Assert.ThrowsAsync<PushException>(() => publisher.SendAsync(PushTarget.Everyone, "hello"));

        Assert.Equal(("unreachable", false), (failure.Code, failure.MayHaveBeenSent));
    }

    [Theory]
    [InlineData("POST", "/api/v1/servers/w-1/commands", """{"command":"drain"}""", HttpStatusCode.Forbidden)]
    [InlineData("POST", "/api/v1/authority", """{"node":"w-1"}""", HttpStatusCode.Forbidden)]
    [InlineData("GET", "/api/v1/servers/w-1/clients", null, HttpStatusCode.Forbidden)]
    [InlineData("GET", "/api/v1/fleet", null, HttpStatusCode.Forbidden)]
    [InlineData("POST", "/api/v1/session", $$"""{"secret":"{{PushFleet.PushSecret}}"}""", HttpStatusCode.Unauthorized)]
    public async Task The_push_secret_is_rejected_on_other_endpoints(string method, string path, string? body, HttpStatusCode status)
    {
        using var response = await fleet.Manager.SendAsync(method, path, body, Bearer);

        Assert.Equal(status, response.StatusCode);
    }

    [Theory]
    [InlineData("list?type=cart")]
    [InlineData("show?type=cart&id=ann")]
    public async Task Neither_viewers_nor_backends_may_see_the_ids_or_states_of_rooms(string route)
    {
        using var viewer = await fleet.Manager.SendAsync("GET", $"/api/v1/rooms/{route}", null, $"Authorization: Bearer {PushFleet.ViewerSecret}");
        using var backend = await fleet.Manager.SendAsync("GET", $"/api/v1/rooms/{route}", null, Bearer);

        Assert.Equal((HttpStatusCode.Forbidden, HttpStatusCode.Forbidden), (viewer.StatusCode, backend.StatusCode));
    }

    [Theory]
    [InlineData(null)]
    [InlineData(PushFleet.ViewerSecret)]
    [InlineData("secret-of-somebody-else")]
    public async Task Only_backends_and_operators_may_push_or_query_presence(string? secret)
    {
        using var publisher = fleet.Publisher(secret: secret);
        using var operators = fleet.Publisher(secret: PushFleet.FleetSecret);

        var refusal = await Assert.ThrowsAsync<PushException>(() => publisher.SendAsync(PushTarget.User("nobody"), "hello"));

        Assert.Equal("not-authorized", refusal.Code);
        Assert.Contains("security.pushSecretFile", refusal.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<PushException>(() => publisher.WhoIsOnlineAsync(PushTarget.User("nobody")));
        Assert.Equal(0, (await operators.WhoIsOnlineAsync(PushTarget.User("nobody"))).Count);
    }

    [Fact]
    public void The_push_secret_must_differ_from_the_others()
    {
        using var files = new TemporaryFiles();
        var file = files.Write("secret", PushFleet.FleetSecret);

        var error = Assert.Throws<ConfigurationException>(() => ConfigurationLoader.Load(null, [$"security.secretFile=\"{file}\"", $"security.pushSecretFile=\"{file}\""]));

        Assert.Contains("one of the other secrets", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("messages", """{"text":"a"}""", "exactly one of user, group, connection and everyone")]
    [InlineData("messages", """{"user":"a","everyone":true,"text":"a"}""", "exactly one of user")]
    [InlineData("messages", """{"user":"a"}""", "exactly one of text, json, base64 and hub")]
    [InlineData("messages", """{"user":7,"text":"a"}""", "user must be a text")]
    [InlineData("messages", """{"user":"","text":"a"}""", "must have 1-1024 bytes")]
    [InlineData("messages", """{"group":"\u0001ann","text":"a"}""", "without control characters")]
    [InlineData("messages", """{"group":"a","text":"a","exept":[]}""", "unknown field 'exept'")]
    [InlineData("messages", """{"group":"a","text":"a","except":[null]}""", "array of connection ids")]
    [InlineData("messages", """{"group":"a","text":"a","except":["17"]}""", "'17' is not a connection id")]
    [InlineData("messages", """{"user":"a","text":"a","keepAs":"1"}""", "history")]
    [InlineData("messages", """{"connection":"17","text":"a"}""", "'17' is not a connection id")]
    [InlineData("messages", """{"user":"a","base64":"?"}""", "base64 must be")]
    [InlineData("messages", """{"user":"a","hub":"/a"}""", "both hub and method")]
    [InlineData("messages", """{"user":"a","hub":"/a","method":"m","arguments":{}}""", "arguments must be an array")]
    [InlineData("messages", """{"user":"a","hub":"/a","method":"m"}""", "serve no SignalR hubs")]
    [InlineData("disconnect", "{}", "exactly one of user and connection")]
    [InlineData("disconnect", """{"user":"a","reason":"\n"}""", "1 to 123 bytes")]
    [InlineData("presence", null, "Specify a user, a group, or a hub")]
    [InlineData("presence?user=&hub=/a", null, "Specify a user, a group, or a hub")]
    public async Task An_invalid_request_returns_400_with_a_reason(string route, string? body, string detail)
    {
        foreach (var node in fleet.Nodes.Take(2))
        {
            using var response = await node.SendAsync(body is null ? "GET" : "POST", $"/api/v1/push/{route}", body, Bearer);
            var problem = JsonElement.Parse(await response.Content.ReadAsStringAsync());

            Assert.Equal((HttpStatusCode.BadRequest, "bad-request"), (response.StatusCode, problem.GetProperty("code").GetString()));
            Assert.Contains(detail, problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
        }
    }
}
