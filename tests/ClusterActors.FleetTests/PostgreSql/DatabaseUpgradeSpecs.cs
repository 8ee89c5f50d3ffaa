using ClusterActors.Rooms.Tests;
using Npgsql;

namespace ClusterActors.FleetTests.PostgreSql;

/// <summary>An instance of the previous release and one of this version, on one schema.</summary>
[Trait("Category", "Gate")]
public sealed class DatabaseUpgradeSpecs(PostgreSqlServer server) : IClassFixture<PostgreSqlServer>
{
    private const int Writes = 50;

    [SkippableTheory]
    [InlineData(true, true)]
    public async Task Both_versions_see_all_writes_in_one_order_and_the_previous_one_continues_alone(bool isPreviousFirst, bool mayMigrate)
    {
        var outer = PreviousRelease.Outer;
        var owner = await server.CreateSchemaAsync();
        var schema = new NpgsqlConnectionStringBuilder(owner).SearchPath!;
        await using var first = await StartAsync(isPreviousFirst ? outer : [], owner, schema);
        await using (var client = await TextClient.ConnectAsync(first))
            await client.AskAllAsync(["op=put&key=before&value=1"]);
        await PostgreSqlServer.ExecuteAsync(owner, $"""
            CREATE ROLE {schema} LOGIN; GRANT USAGE ON SCHEMA {schema} TO {schema};
            GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA {schema} TO {schema}
            """);

        await using var second = await StartAsync(isPreviousFirst ? [] : outer, mayMigrate ? owner : $"{owner};Username={schema}", schema);
        await using var firstWatcher = await WatchAsync(first);
        await using var secondWatcher = await WatchAsync(second);
        await Task.WhenAll(WriteAsync(first), WriteAsync(second));

        var events = await ReceiveAsync(firstWatcher);
        Assert.All(events, change => Assert.StartsWith("event=put&key=shared/", change, StringComparison.Ordinal));
        Assert.Equal(events, await ReceiveAsync(secondWatcher));
        Assert.Equal("revision 3", await PostgreSqlServer.ExecuteAsync(owner, "SELECT obj_description('clusteractors_store_write'::regproc)"));

        (isPreviousFirst ? second : first).Send(Signal.Kill);
        await using var survivor = await TextClient.ConnectAsync(isPreviousFirst ? first : second);
        await survivor.AskAllAsync(["op=get&key=before", "op=put&key=after&value=1&if=none", "op=remove&key=shared/0"]);
    }

    [SkippableTheory]
    [Trait("Category", "Soak")]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public Task Both_versions_agree_in_another_start_order_and_without_the_right_to_migrate(bool isPreviousFirst, bool mayMigrate) =>
        Both_versions_see_all_writes_in_one_order_and_the_previous_one_continues_alone(isPreviousFirst, mayMigrate);

    private static Task<NodeProcess> StartAsync(string[] outer, string database, string schema) => NodeProcess.ReadyAsync(NodeProcess.StartWithin(
        outer, NodeProcess.Call([$"postgreSql.connectionString=\"{database}\"", $"postgreSql.schema={schema}", "port=[0]", "worker.handler=store"])));

    private static async Task<TextClient> WatchAsync(NodeProcess node)
    {
        var client = await TextClient.ConnectAsync(node);
        await client.AskAllAsync(["op=watch&prefix=shared/"]);
        return client;
    }

    private static async Task WriteAsync(NodeProcess node)
    {
        await using var client = await TextClient.ConnectAsync(node);
        for (var number = 0; number < Writes; number++)
            await client.AskAllAsync([$"op=put&key=shared/{number % 5}&value={node.Id}-{number}"]);
    }

    private static async Task<List<string>> ReceiveAsync(TextClient watcher)
    {
        var events = new List<string>();
        while (events.Count < 2 * Writes)
            events.Add(await watcher.ReceiveAsync());
        return events;
    }
}
