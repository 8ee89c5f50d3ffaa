using System.Net;
using ClusterActors.Node.Tests.Operator;
using ClusterActors.Protocol.Messages;
using ClusterActors.Rooms.Tests;
using Npgsql;

namespace ClusterActors.FleetTests.PostgreSql;

/// <summary>Processes of the program whose only setting for their fleet is a connection string.</summary>
[Trait("Category", "Gate")]
public sealed class DatabaseFleetSpecs(PostgreSqlServer server) : IClassFixture<PostgreSqlServer>, IAsyncLifetime
{
    private readonly List<NodeProcess> _nodes = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var node in _nodes)
            await node.DisposeAsync();
    }

    [SkippableFact]
    public async Task Behind_PgBouncer_a_fleet_is_managed_as_with_voters_and_does_not_see_another_fleet()
    {
        await using var bouncer = await PgBouncerServer.StartAsync(new NpgsqlConnectionStringBuilder(await server.CreateSchemaAsync()));
        var nodes = await StartAsync(3, bouncer.ConnectionString, "postgreSql.schema=managed");
        var stranger = await StartAsync(1, bouncer.ConnectionString, "postgreSql.schema=stranger");
        var view = await AgreeAsync(nodes);
        Assert.Equal(3, view.Nodes.Count);
        Assert.Single((await AgreeAsync(stranger)).Nodes);

        var follower = view.Nodes.First(node => node.Node != view.Authority).Node;
        Assert.Contains($"leader {view.Authority}", await RunAsync(0, nodes[0], "status"), StringComparison.Ordinal);
        await RunAsync(0, nodes[1], "allocate");
        await RunAsync(0, nodes[2], "command", follower, "add-workers", "1");
        Assert.Contains("has no voters", await RunAsync(1, nodes[0], "voters", "add", follower), StringComparison.Ordinal);
        await RunAsync(0, nodes[0], "handover", follower);
        var handedOver = await AgreeAsync(nodes, after: view);
        Assert.Equal(follower, handedOver.Authority);

        // The frozen leader wakes up with an epoch that it must not use.
        var frozen = nodes.Single(node => node.Manager.ToString() == handedOver.Holder);
        await frozen.PauseAsync();
        var replaced = await AgreeAsync([.. nodes.Except([frozen])], after: handedOver);
        frozen.Send(Signal.Continue);
        Assert.InRange((await AgreeAsync(nodes, after: handedOver)).Epoch, replaced.Epoch, long.MaxValue);
        await Eventually.HoldsAsync(
            () => Task.FromResult(frozen.Output.Contains($"lost management authority at epoch {handedOver.Epoch}", StringComparison.Ordinal)), Context);
        await RunAsync(0, frozen, "command", follower, "add-workers", "1");
    }

    [SkippableFact]
    public async Task While_the_database_is_away_clients_and_groups_continue_and_afterwards_the_fleet_heals()
    {
        var admin = await server.CreateSchemaAsync();
        await PostgreSqlServer.ExecuteAsync(admin, "CREATE DATABASE away");
        var database = new NpgsqlConnectionStringBuilder(admin) { Database = "away" }.ConnectionString;
        var ports = new[] { FreePort.Next(), FreePort.Next() };
        var nodes = (await Task.WhenAll(ports.Select(port => StartAsync(1, database, "worker.handler=chat", Timing.Short, $"http.port={port}"))))
            .SelectMany(one => one).ToArray();
        var before = await AgreeAsync(nodes);
        await using var ann = await EnterAsync(nodes[0], "Ann");
        using var http = new HttpClient();
        foreach (var port in ports)
            await Eventually.HoldsAsync(async () => await ReadinessAsync(port) == HttpStatusCode.OK, Context);

        await PostgreSqlServer.ExecuteAsync(admin, "ALTER DATABASE away ALLOW_CONNECTIONS false");
        await PostgreSqlServer.ExecuteAsync(admin, "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE datname = 'away'");
        await Eventually.HoldsAsync(
            async () => (await Fleet.ViewAsync(nodes[0].Manager))?.Why?.Contains("database cannot be used", StringComparison.Ordinal) == true, Context);

        await using var bo = await EnterAsync(nodes[1], "Bo");
        await bo.SendAsync("op=say&id=1&text=still here");
        while (!(await ann.ReceiveAsync()).Contains("text=still here", StringComparison.Ordinal))
        {
        }

        Assert.Equal([HttpStatusCode.OK, HttpStatusCode.OK], await Task.WhenAll(ports.Select(ReadinessAsync)));
        Assert.Contains("database cannot be used", await RunAsync(1, nodes[0], "backup", "status"), StringComparison.Ordinal);
        Assert.Contains("\"databaseProblem\":", await http.GetStringAsync(new Uri($"http://127.0.0.1:{ports[0]}/api/v1/data")), StringComparison.Ordinal);
        Assert.Matches(@"clusteractors_database_reachable\S* 0", await http.GetStringAsync(new Uri($"http://127.0.0.1:{ports[0]}/metrics")));

        await PostgreSqlServer.ExecuteAsync(admin, "ALTER DATABASE away ALLOW_CONNECTIONS true");
        await AgreeAsync(nodes, after: before);
        await RunAsync(0, nodes[1], "allocate");

        async Task<HttpStatusCode> ReadinessAsync(int port)
        {
            using var response = await http.GetAsync(new Uri($"http://127.0.0.1:{port}/readyz"));
            return response.StatusCode;
        }
    }

    [SkippableFact]
    [Trait("Category", "Soak")]
    public async Task In_a_fleet_of_eight_a_young_node_has_few_links_and_still_shows_reaches_and_leads_all()
    {
        var database = await server.CreateSchemaAsync();
        string[] settings = ["postgreSql.schema=eight", "worker.handler=chat"];
        var older = await StartAsync(5, database, settings);
        await AgreeAsync(older);
        var young = await StartAsync(3, database, settings);
        NodeProcess[] nodes = [.. older, .. young];
        await AgreeAsync(nodes);

        // After its start, a young node dials the leader and the four oldest nodes, and the leader dials it. A full mesh has 14 links.
        await Eventually.HoldsAsync(
            async () => await Fleet.ViewAsync(older[0].Manager) is { } view && young.All(node => RowOf(view, node) is { Report.ClustersCount: <= 6 }),
            Context);
        var before = await AgreeAsync(nodes);
        Assert.All(nodes, node => Assert.DoesNotContain("is gone", node.Output, StringComparison.Ordinal));

        await using var ann = await EnterAsync(young[0], "Ann");
        await using var bo = await EnterAsync(young[1], "Bo");
        await SayAsync("before");

        await RunAsync(0, young[0], "handover", RowOf(before, young[2])!.Node);
        var handedOver = await AgreeAsync(nodes, after: before);
        Assert.Equal(young[2].Manager.ToString(), handedOver.Holder);

        young[2].Send(Signal.Kill);
        await AgreeAsync([.. nodes.Except([young[2]])], after: handedOver);
        await SayAsync("after");

        static ServerView? RowOf(ViewReply view, NodeProcess node) => view.Nodes.FirstOrDefault(row => row.ClustersPort == node.ClusterPort);

        async Task SayAsync(string text)
        {
            await bo.SendAsync($"op=say&id=1&text={text}");
            while (!(await ann.ReceiveAsync()).Contains($"text={text}", StringComparison.Ordinal))
            {
            }
        }
    }

    [Fact]
    public async Task A_handler_with_a_local_store_is_refused_with_the_remedy()
    {
        await using var node = NodeProcess.Start(NodeProcess.Call([$"postgreSql.connectionString=\"Host=127.0.0.1;Port={FreePort.Next()}\"", "port=[0]", "worker.handler=data"]));

        Assert.NotEqual(0, await node.EndAsync());
        Assert.Contains("On PostgreSQL, use IFleetStore or rooms instead", node.Output, StringComparison.Ordinal);
    }

    private static async Task<TextClient> EnterAsync(NodeProcess node, string name)
    {
        var client = await TextClient.ConnectAsync(node);
        Assert.StartsWith("event=entered", await client.AskAsync($"op=enter&room=tea&name={name}"), StringComparison.Ordinal);
        return client;
    }

    private async Task<string> RunAsync(int expectedCode, NodeProcess manager, params string[] arguments)
    {
        var console = CapturedConsole.WithRealTime(width: 200);
        var code = await console.RunAsync([.. arguments, "--manager", manager.Manager.ToString()]);
        Assert.True(code == expectedCode, $"{arguments[0]} ended with {code}: {console.Output}{console.Errors}\n{Context()}");
        return console.Output + console.Errors;
    }

    private async Task<NodeProcess[]> StartAsync(int count, string database, params string[] settings)
    {
        NodeProcess[] nodes = [.. Enumerable.Range(0, count).Select(_ => NodeProcess.Start(NodeProcess.Call([$"postgreSql.connectionString=\"{database}\"", "port=[0]", .. settings])))];
        _nodes.AddRange(nodes);
        return await Task.WhenAll(nodes.Select(NodeProcess.ReadyAsync));
    }

    /// <summary>Waits until all nodes see each other up, and name one leader that is newer than that of an earlier view.</summary>
    private async Task<ViewReply> AgreeAsync(NodeProcess[] nodes, ViewReply? after = null)
    {
        ViewReply?[] views = [];
        await Eventually.HoldsAsync(
            async () => (views = await Task.WhenAll(nodes.Select(node => Fleet.ViewAsync(node.Manager)))).All(view =>
                view is { Authority.Length: > 0 } && view.Epoch > (after?.Epoch ?? 0) && (view.Holder, view.Epoch) == (views[0]?.Holder, views[0]?.Epoch)
                && nodes.All(node => view.Nodes.Any(seen => seen.ClustersPort == node.ClusterPort && seen.State == ServerState.Up))),
            Context);
        return views[0]!;
    }

    private string Context() => string.Join("\n\n", _nodes.Select(node => string.Join('\n', node.Output.Split('\n').TakeLast(30))));
}
