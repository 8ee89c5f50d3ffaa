using System.Net;
using System.Net.WebSockets;
using System.Text.Json;
using ClusterActors.TestSupport;
using ClusterActors.Web.Tests.Harness;

namespace ClusterActors.Web.Tests.Api;

public sealed class ApiSpecs(ApiSpecs.SharedNode shared) : IClassFixture<ApiSpecs.SharedNode>
{
    /// <summary>One node for the requests that change nothing, because a node needs two seconds to become the leader.</summary>
    public sealed class SharedNode : IAsyncLifetime
    {
        internal WebNode Node { get; private set; } = null!;

        public async Task InitializeAsync() => await ReadyAsync(Node = await WebNode.StartAsync());

        public Task DisposeAsync() => Node?.DisposeAsync().AsTask() ?? Task.CompletedTask;
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task API_commands_are_executed_audited_and_return_their_console_command_line()
    {
        await using var node = await WebNode.StartAsync("worker.threads=2");
        await ReadyAsync(node);

        var added = await PostAsync("/api/v1/servers/node-1/commands", """{"command":"add-workers","count":2}""");
        Assert.Equal((2, 4), (added.GetProperty("before").GetInt32(), added.GetProperty("after").GetInt32()));
        Assert.Equal("command node-1 add-workers 2", added.GetProperty("commandLine").GetString());
        Assert.Equal("drain node-1", (await PostAsync("/api/v1/servers/node-1/commands", """{"command":"drain","count":"unused"}""")).GetProperty("commandLine").GetString());
        Assert.Equal("undrain node-1", (await PostAsync("/api/v1/servers/node-1/commands", """{"command":"undrain"}""")).GetProperty("commandLine").GetString());
        Assert.Equal("node-1", (await PostAsync("/api/v1/authority", """{"node":"node-1"}""")).GetProperty("node").GetString());
        Assert.Equal("""{"node":"node-1","count":0,"clients":[]}""", (await GetAsync(node, "/api/v1/servers/node-1/clients?user=bo")).GetRawText());

        // The events come with the worker's next report.
        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (!(await GetAsync(node, "/api/v1/fleet?events=100")).GetProperty("events").EnumerateArray().Any(IsOwnCommand))
            await Task.Delay(TimeSpan.FromMilliseconds(50), limit.Token);

        static bool IsOwnCommand(JsonElement happened) => happened.GetProperty("kind").GetString() == "command"
            && happened.GetProperty("by").GetString()!.StartsWith("somebody@127.0.0.1", StringComparison.Ordinal);

        async Task<JsonElement> PostAsync(string path, string json)
        {
            using var response = await node.SendAsync("POST", path, json);
            var text = await response.Content.ReadAsStringAsync();
            Assert.True(response.StatusCode == HttpStatusCode.OK, text);
            return JsonElement.Parse(text);
        }
    }

    [Theory]
    [InlineData("/api/v1/servers/node-1/commands", "{", 400, "bad-request", "The body is not valid JSON: ")]
    [InlineData("/api/v1/servers/node-1/commands", "[]", 400, "bad-request", "The body must be a JSON object")]
    [InlineData("/api/v1/servers/node-1/commands", "{}", 400, "bad-request", "command must be a text.")]
    [InlineData("/api/v1/servers/node-1/commands", """{"command":"dance"}""", 400, "bad-request", "command must be add-workers, ")]
    [InlineData("/api/v1/servers/node-1/commands", """{"command":"add-workers","count":"2"}""", 400, "bad-request", "count must be a whole number from 1 to ")]
    [InlineData("/api/v1/servers/node-1/commands", """{"command":"add-workers","count":5000}""", 400, "out-of-range", "")]
    [InlineData("/api/v1/servers/node-1/commands", """{"command":"exchange","to":"b"}""", 400, "bad-request", "exactly one of content, prefix and keys ")]
    [InlineData("/api/v1/servers/node-1/commands", """{"command":"exchange","to":"b","keys":"a,,b"}""", 400, "bad-request", "keys contains ")]
    [InlineData("/api/v1/servers/nobody/commands", """{"command":"drain"}""", 404, "unknown-node", "")]
    [InlineData("/api/v1/servers/node-1/disconnect", "{}", 400, "bad-request", "client, address or user must be present")]
    [InlineData("/api/v1/servers/node-1/disconnect", """{"client":7}""", 404, "unknown-client", "")]
    [InlineData("/api/v1/authority", """{"node":"nobody"}""", 404, "unknown-node", "no server 'nobody' that could become leader")]
    [InlineData("/api/v1/dances", "{}", 404, "unknown-action", "There is no POST /api/v1/dances here")]
    public async Task An_invalid_request_returns_its_status_code_and_a_problem_detail(string path, string json, int status, string code, string beginning)
    {
        using var response = await shared.Node.SendAsync("POST", path, json);

        var problem = JsonElement.Parse(await response.Content.ReadAsStringAsync());
        Assert.Equal((status, code), ((int)response.StatusCode, problem.GetProperty("code").GetString()));
        Assert.StartsWith(beginning, problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_error_does_not_name_the_parameter_of_a_method()
    {
        using var search = await shared.Node.SendAsync("GET", "/api/v1/servers/node-1/clients?address=nowhere");
        using var allocation = await shared.Node.SendAsync("POST", "/api/v1/allocations", """{"key":""}""");

        Assert.EndsWith("must be an IP address without a port.\"}", await search.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.EndsWith("not 0.\"}", await allocation.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_standalone_server_lists_and_disconnects_its_clients()
    {
        await using var node = await WebNode.StartAsync("clustersSwitch=0");
        using var client = new ClientWebSocket();
        await client.ConnectAsync(new Uri($"ws://127.0.0.1:{await node.BusinessPortAsync()}/"), default);
        await client.SendAsync("hello"u8.ToArray(), WebSocketMessageType.Text, true, default);
        await client.ReceiveAsync(new byte[256], default).WaitAsync(Eventually.Limit);

        var id = Assert.Single((await GetAsync(node, "/api/v1/servers/node-1/clients")).GetProperty("clients").EnumerateArray()).GetProperty("id");
        using var misdirected = await node.SendAsync("POST", "/api/v1/servers/other/disconnect", $$"""{"client":{{id}}}""");
        using var done = await node.SendAsync("POST", "/api/v1/servers/node-1/disconnect", $$"""{"client":{{id}}}""");

        Assert.Equal((HttpStatusCode.NotFound, HttpStatusCode.OK), (misdirected.StatusCode, done.StatusCode));
        Assert.Equal(WebSocketCloseStatus.PolicyViolation, (await client.ReceiveAsync(new byte[256], default).WaitAsync(Eventually.Limit)).CloseStatus);
    }

    [Fact]
    public async Task The_API_streams_fleet_events_and_returns_the_history()
    {
        await using var node = await WebNode.StartAsync();
        await ReadyAsync(node);

        using (var stream = new StreamReader(await node.Client.GetStreamAsync(new Uri("/api/v1/stream", UriKind.Relative))))
        {
            var lines = new List<string>();
            while (lines.Count(line => line == "event: fleet") < 2)
                lines.Add((await stream.ReadLineAsync().WaitAsync(Eventually.Limit))!);
            Assert.Contains(lines, line => line.StartsWith("data: {\"manager\":\"node-1\"", StringComparison.Ordinal));
        }

        var history = await GetAsync(node, "/api/v1/history");
        Assert.Equal(10, history.GetProperty("step").GetInt32());
        Assert.Equal(history.GetProperty("since").GetInt64(), history.GetProperty("times")[0].GetInt64());
    }

    [Fact]
    public async Task A_standalone_server_lists_itself_and_rejects_a_drain()
    {
        await using var node = await WebNode.StartAsync("clustersSwitch=0", "clustersServer=127.0.0.1:1");

        var server = (await GetAsync(node, "/api/v1/fleet")).GetProperty("nodes")[0];
        Assert.Equal(("node-1", "up"), (server.GetProperty("node").GetString(), server.GetProperty("state").GetString()));
        Assert.True((await GetAsync(node, "/api/v1/data")).GetProperty("partial").GetBoolean());

        using var response = await node.SendAsync("POST", "/api/v1/servers/node-1/commands", """{"command":"drain"}""");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
        Assert.Contains("This server is standalone", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Equal("ok\n", await node.Client.GetStringAsync(new Uri("/readyz", UriKind.Relative)));
    }

    [Fact]
    public async Task A_standalone_server_lists_its_partitions()
    {
        await using var node = await WebNode.StartAsync(null, ["clustersSwitch=0", "worker.handler=store", "fleetStore.partitions=1"]);
        using var client = new ClientWebSocket();
        await client.ConnectAsync(new Uri($"ws://127.0.0.1:{await node.BusinessPortAsync()}/"), default);
        await client.SendAsync("op=put&key=a&value=1"u8.ToArray(), WebSocketMessageType.Text, true, default);
        await client.ReceiveAsync(new byte[256], default).WaitAsync(Eventually.Limit);

        var partition = Assert.Single((await GetAsync(node, "/api/v1/data")).GetProperty("partitions").EnumerateArray());

        Assert.Equal(("fleet/0", "node-1"), (partition.GetProperty("name").GetString(), partition.GetProperty("primary").GetString()));
    }

    [Fact]
    public async Task Rooms_are_counted_by_worker_and_type_and_can_be_listed_and_shown()
    {
        await using var node = await WebNode.StartWithRoomsAsync();
        using var client = new ClientWebSocket();
        await client.ConnectAsync(new Uri($"ws://127.0.0.1:{await node.BusinessPortAsync()}/"), default);
        await client.SendAsync("1 a 1"u8.ToArray(), WebSocketMessageType.Text, true, default);
        await client.ReceiveAsync(new byte[256], default).WaitAsync(Eventually.Limit);

        var host = Assert.Single((await GetAsync(node, "/api/v1/rooms")).GetProperty("hosts").EnumerateArray());

        var type = Assert.Single(host.GetProperty("types").EnumerateArray());
        Assert.Equal(("node-1", "counter", 1), (host.GetProperty("node").GetString(), type.GetProperty("type").GetString(), type.GetProperty("calls").GetInt32()));
        Assert.Equal("""["a"]""", (await GetAsync(node, "/api/v1/rooms/list?type=counter")).GetProperty("saved").GetRawText());
        Assert.Equal("""{"saved":[],"unreadable":[],"running":{},"silent":[]}""", (await GetAsync(node, "/api/v1/rooms/list?type=counter&prefix=b")).GetRawText());
        Assert.Equal("[]", (await GetAsync(node, "/api/v1/rooms/list?type=counter&after=a")).GetProperty("saved").GetRawText());
        Assert.StartsWith("""{"value":1,""", (await GetAsync(node, "/api/v1/rooms/show?type=counter&id=a")).GetProperty("state").GetString(), StringComparison.Ordinal);
        Assert.Equal("[]", (await GetAsync(node, "/api/v1/rooms/show?type=counter&id=a")).GetProperty("setAside").GetRawText());
        using var retried = await node.SendAsync("POST", "/api/v1/rooms/retry", """{"type":"counter","id":"a","all":true}""");
        Assert.Equal("""{"count":0}""", await retried.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task The_log_level_of_a_part_can_be_changed_and_an_unknown_part_is_rejected()
    {
        await using var node = await WebNode.StartAsync();

        using var done = await node.SendAsync("POST", "/api/v1/log", """{"part":"manager","level":"Warning"}""");
        Assert.Equal(HttpStatusCode.OK, done.StatusCode);
        Assert.Equal("warning", (await GetAsync(node, "/api/v1/log")).GetProperty("manager").GetString());

        using var refused = await node.SendAsync("POST", "/api/v1/log", """{"part":"kitchen","level":"debug"}""");
        Assert.Equal(HttpStatusCode.BadRequest, refused.StatusCode);
        Assert.Contains("part must be one of authority", await refused.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_OpenAPI_document_lists_every_route()
    {
        await using var node = await WebNode.StartAsync();
        var document = await GetAsync(node, "/api/v1/openapi.json");

        var described = document.GetProperty("paths").EnumerateObject()
            .SelectMany(path => path.Value.EnumerateObject().Select(operation => $"{operation.Name.ToUpperInvariant()} {path.Name}"));
        Assert.Equal(WebNode.ApiRoutes(), described.Order(StringComparer.Ordinal));
    }

    private static async Task<JsonElement> GetAsync(WebNode node, string path) =>
        JsonElement.Parse(await node.Client.GetStringAsync(new Uri(path, UriKind.Relative)));

    /// <summary>A server takes commands once its manager has heard of it and leads. The API may reply with 503 until then.</summary>
    internal static Task ReadyAsync(WebNode node) => Eventually.HoldsAsync(
        async () =>
        {
            using var response = await node.Client.GetAsync(new Uri("/api/v1/fleet", UriKind.Relative));
            if (response.StatusCode == HttpStatusCode.ServiceUnavailable)
                return false;
            var fleet = JsonElement.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync());
            return fleet.TryGetProperty("authority", out _)
                && fleet.GetProperty("nodes").EnumerateArray().Any(server => server.GetProperty("state").GetString() == "up");
        },
        () => "the node leads and is up");
}
