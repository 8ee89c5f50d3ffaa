using System.Net.WebSockets;
using System.Text.Json;
using System.Text.Json.Nodes;
using ClusterActors.Client;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using ClusterActors.TestSupport;
using ClusterActors.Web.Api;
using ClusterActors.Web.Tests.Harness;
using Json.Schema;

namespace ClusterActors.Web.Tests.Api;

/// <summary>Validates requests and responses against the generated document. A field that it does not describe is an error.</summary>
public sealed class OpenApiSpecs
{
    private const string Commands = "/api/v1/servers/{node}/commands";

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Real_requests_and_responses_match_their_schemas()
    {
        const string Secret = "secret-of-the-servers";
        await using var node = await WebNode.StartAsync(files => [$"security.secretFile=\"{files.Write("secret", Secret)}\""], ["worker.handler=data"]);
        node.Client.DefaultRequestHeaders.Authorization = new("Bearer", Secret);
        await ApiSpecs.ReadyAsync(node);
        using var client = new ClientWebSocket();
        await client.ConnectAsync(new Uri($"ws://127.0.0.1:{await node.BusinessPortAsync()}/"), default).WaitAsync(Eventually.Limit);
        var document = await DocumentAsync(node);
        (string Method, string Route, string? Body, int Status, string Field)[] calls =
        [
            ("get", "/api/v1/session", null, 200, "version"),
            ("post", "/api/v1/session", $$"""{"secret":"{{Secret}}","name":"bo"}""", 200, "signedIn"),
            ("get", "/api/v1/fleet?events=100", null, 200, "voters"),
            ("get", "/api/v1/backups", null, 200, "origins"),
            ("get", "/api/v1/data", null, 200, "localStores"),
            ("get", "/api/v1/activity", null, 200, "hubTimeline"),
            ("get", "/api/v1/rooms", null, 200, "hosts"),
            ("get", "/api/v1/rooms/list?type=cart", null, 200, "problem"),
            ("get", "/api/v1/rooms/show?type=cart&id=a", null, 200, "alarms"),
            ("get", "/api/v1/rooms/rows?type=cart&id=a&table=items", null, 200, "problem"),
            ("get", "/api/v1/rooms/rows?type=cart&id=a", null, 400, "detail"),
            ("get", "/api/v1/rooms/show?type=cart", null, 400, "detail"),
            ("get", "/api/v1/rooms/list?type=cart&prefix=%0A", null, 400, "detail"),
            ("post", "/api/v1/rooms/retry", """{"type":"cart","id":"a"}""", 400, "detail"),
            ("post", "/api/v1/rooms/drop", """{"type":"cart","id":"a","key":"nope"}""", 400, "detail"),
            ("get", "/api/v1/jobs?state=set-aside&count=5", null, 200, "jobs"),
            ("get", "/api/v1/jobs?state=done", null, 400, "detail"),
            ("post", "/api/v1/jobs/cancel", """{"type":"cart","id":"a"}""", 400, "detail"),
            ("post", "/api/v1/jobs/drop", """{"type":"cart","id":"a","all":true}""", 503, "detail"),
            ("get", "/api/v1/projections", null, 200, "projections"),
            ("post", "/api/v1/projections/rebuild", "{}", 400, "detail"),
            ("post", "/api/v1/projections/rebuild", """{"all":true}""", 200, "projections"),
            ("get", "/api/v1/schedules", null, 200, "schedules"),
            ("post", "/api/v1/schedules/run", """{"name":"Billing"}""", 503, "detail"),
            ("get", "/api/v1/history", null, 200, "times"),
            ("get", "/api/v1/log", null, 200, "manager"),
            ("post", "/api/v1/log", """{"part":"manager","level":"warning"}""", 200, "manager"),
            ("post", "/api/v1/allocations", """{"key":"bo","explain":true}""", 200, "chosen"),
            ("post", "/api/v1/authority", """{"node":"node-1"}""", 200, "commandLine"),
            ("get", "/api/v1/servers/{node}/clients", null, 200, "webSocket"),
            ("post", "/api/v1/push/messages", """{"group":"tea","json":{"a":[1]},"except":[]}""", 200, "unconfirmed"),
            ("get", "/api/v1/push/presence?user=bo", null, 200, "connections"),
            ("post", "/api/v1/push/disconnect", """{"user":"bo","reason":"bye"}""", 200, "unconfirmed"),
            ("post", "/api/v1/servers/{node}/disconnect", """{"address":"127.0.0.1","reason":"bye"}""", 200, "closed"),
            ("post", Commands, """{"command":"add-workers","count":1,"seq":"first"}""", 200, "before"),
            ("post", Commands, $$"""{"command":"open-port","port":{{FreePort.Next()}}}""", 200, "after"),
            ("post", Commands, """{"command":"add-workers","count":5000}""", 400, "detail"),
            ("post", Commands, """{"command":"exchange","to":"nobody","prefix":"","position":"007"}""", 200, "entries"),
            ("post", Commands, """{"command":"drain"}""", 200, "clients"),
            ("post", Commands, """{"command":"drain","over":60}""", 200, "after"),
            ("post", Commands, """{"command":"stop-moving"}""", 200, "after"),
            ("post", "/api/v1/rebalance", """{"over":60,"within":5}""", 200, "shares"),
            ("get", "/api/v1/openapi.json", null, 200, "paths"),
        ];

        foreach (var (method, route, body, status, field) in calls)
        {
            var operation = document["paths"]![route.Split('?')[0]]![method]!;
            using var response = await node.SendAsync(method.ToUpperInvariant(), route.Replace("{node}", "node-1", StringComparison.Ordinal), body);
            var text = await response.Content.ReadAsStringAsync();
            Assert.True((int)response.StatusCode == status && text.Contains($"\"{field}\":", StringComparison.Ordinal), $"{route}: {text}");
            var content = operation["responses"]![status == 200 ? "200" : "default"]!["content"]!;
            Assert.Empty(Errors(document, content[response.Content.Headers.ContentType!.ToString()]!["schema"]!, text));
            if (body is not null)
                Assert.Empty(Errors(document, operation["requestBody"]!["content"]!["application/json"]!["schema"]!, body));
        }
    }

    [Fact]
    public async Task The_schema_of_the_fleet_has_every_field_that_the_protocol_writes()
    {
        await using var node = await WebNode.StartAsync("clustersSwitch=0");
        var document = await DocumentAsync(node);
        var schema = JsonNode.Parse("""{"$ref":"#/components/schemas/Fleet"}""")!;
        var happened = new FleetEvent(1, FleetEventKind.Command, "a", "drain") { By = "bo" };
        var origin = Filled(new OriginView("a", OriginState.Degraded) { Acks = AckLevel.One, Copies = [new("b", true, 1, 1, true)] });
        var report = Filled(new ServerReport { Ports = [1], Urls = ["ws://a/"], Leases = ["x"], Origins = [origin], Events = [happened] });
        var server = Filled(new ServerView("a", ServerState.Up, "127.0.0.1", 1, 1, 0, report) { Member = MemberState.Up, Notes = ["a: b"] });
        var view = Filled(new ViewReply(1, "a", 1, "a", [server]) { Voters = [Filled(new VoterView("a:1"))], Events = [happened] });
        var snapshot = FleetSnapshot.Of(view, FleetHealth.Of(view));
        var (full, redacted) = (snapshot.Full.Split("data: ")[1], snapshot.Redacted.Split("data: ")[1]);

        Assert.Empty(Errors(document, schema, full));
        Assert.Empty(Errors(document, schema, redacted));
        Assert.NotEmpty(Errors(document, schema, full.Replace("\"behindMs\":1", "\"behindMs\":\"1\"", StringComparison.Ordinal)));
        Assert.NotEmpty(Errors(document, schema, full.Replace("\"cpuUsage\"", "\"undocumented\"", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task The_schema_of_the_data_view_has_every_field_that_the_protocol_writes()
    {
        await using var node = await WebNode.StartAsync("clustersSwitch=0");
        var store = Filled(new StoreView("fleet/0", OriginState.Degraded) { Acks = AckLevel.One, IsInCustody = true, Replicas = [new("b", true, 1, 1, true)] });
        var view = Filled(new DataView("a") { LastBackupAt = DateTimeOffset.UnixEpoch, Partitions = [store], LocalStores = [store], Workers = [Filled(new DataWorkerView("a"))] });
        var json = JsonSerializer.Serialize(DataJson.Of(view), ApiJson.Of<DataJson>());

        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(view.ToJson()), JsonNode.Parse(json)), json);
        Assert.Empty(Errors(await DocumentAsync(node), JsonNode.Parse("""{"$ref":"#/components/schemas/Data"}""")!, json));
    }

    // Sets every optional string, number and flag, so that a field that is added to the protocol later is written too.
    private static T Filled<T>(T record)
    {
        foreach (var property in typeof(T).GetProperties().Where(property => property.CanWrite && property.GetValue(record) is null))
        {
            var type = Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType;
            property.SetValue(record, Convert.ChangeType(1, type, provider: null));
        }

        return record;
    }

    private static async Task<JsonNode> DocumentAsync(WebNode node)
    {
        var document = JsonNode.Parse(await node.Client.GetStringAsync(new Uri("/api/v1/openapi.json", UriKind.Relative)))!;
        foreach (var (_, schema) in document["components"]!["schemas"]!.AsObject())
            schema!["additionalProperties"] = false;
        return document;
    }

    private static List<string> Errors(JsonNode document, JsonNode schema, string json)
    {
        var root = schema.DeepClone();
        root["$defs"] = document["components"]!["schemas"]!.DeepClone();
        var result = JsonSchema.FromText(root.ToJsonString().Replace("#/components/schemas/", "#/$defs/", StringComparison.Ordinal))
            .Evaluate(JsonElement.Parse(json), new EvaluationOptions { OutputFormat = OutputFormat.List });
        return result.IsValid ? [] : [.. result.Details!.Where(detail => detail.Errors is not null).Select(detail => $"{detail.InstanceLocation}: {detail.Errors!.First().Value}"), json];
    }
}
