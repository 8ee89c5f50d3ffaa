using System.Text.RegularExpressions;
using ClusterActors.PostgreSql;
using ClusterActors.Rooms.PostgreSql;
using ClusterActors.TestSupport;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using static ClusterActors.Rooms.Tests.PostgreSqlServer;

namespace ClusterActors.Rooms.Tests;

/// <summary>Connections with <c>Max Auto Prepare</c>, for which the server can keep the plans of statements.</summary>
[Trait("Category", "Slow")]
[Trait("Subject", "PostgreSQL")]
public sealed partial class PreparedStatementSpecs(IncidentDatabase database) : IClassFixture<IncidentDatabase>
{
    private const string Keyword = "Max Auto Prepare=20";
    private const string LogPlans = "-c session_preload_libraries=auto_explain -c auto_explain.log_min_duration=0 -c auto_explain.log_analyze=on "
        + "-c auto_explain.log_timing=off -c auto_explain.log_nested_statements=on";

    private const string Grow = """
        INSERT INTO clusteractors_rooms SELECT 'test', 'z' || n, 1, '1', now() + interval '1 day' FROM generate_series(1, 30000) AS n;
        INSERT INTO clusteractors_room_alarms SELECT n % 16, 9e12 + n, n, 'test', 'z' FROM generate_series(1, 30000) AS n;
        INSERT INTO clusteractors_store SELECT ('z' || n)::bytea, '', 1, now() + interval '1 day' FROM generate_series(1, 30000) AS n;
        INSERT INTO clusteractors_store_changes SELECT (SELECT min(version) FROM clusteractors_store_changes) - n, -1, 'gap', ''
            FROM generate_series(1, 30000) AS n
        """;

    private static readonly string[] Tables = ["clusteractors_rooms", "clusteractors_room_alarms", "clusteractors_store", "clusteractors_store_changes"];
    private static readonly byte[] Empty = "{}"u8.ToArray();

    [Theory]
    [InlineData("read\\ committed")]
    [InlineData("serializable")]
    public async Task The_lease_the_poll_and_the_writes_are_prepared_and_work_after_their_plans_are_invalidated(string isolation)
    {
        var schema = await database.Server.CreateSchemaAsync();
        await using var node = await DatabaseNode.StartAsync(
            $"{schema};{Keyword};Options=-c default_transaction_isolation={isolation}", "clustersSwitch=1", "clustersRole=3", "clustersPort=0", "akkaPort=0");
        await node.Context.Startup.Ready.WaitAsync(Eventually.Limit);
        var (fleet, round) = (node.Context.Get<FleetDatabase>(), 0);
        await using var changes = node.Store.WatchAsync("").GetAsyncEnumerator();
        await changes.MoveNextAsync();

        await Eventually.HoldsAsync(
            async () =>
            {
                await IncidentDatabase.WorksAsync(node, ++round);
                return await CountPreparedAsync(fleet.Control, "^WITH server") == 1
                    && await CountPreparedAsync(fleet.Data, @"^CALL|^SELECT latest|store_write\(") == 3;
            },
            () => "they are prepared");

        // A new schema invalidates all plans.
        await ExecuteAsync(schema, $"{PostgreSqlServices.SchemaSql}; ANALYZE");
        await database.Server.CreateSchemaAsync();
        await IncidentDatabase.WorksAsync(node, ++round);
        Assert.Equal(1, await CountPreparedAsync(fleet.Control, "^WITH server"));
    }

    [Theory]
    [InlineData(-1)] // never
    [InlineData(0)]
    [InlineData(2)]
    public async Task No_statement_reads_a_whole_table_that_has_grown_since_it_was_prepared(int analyzedInRound)
    {
        const int Rounds = 50;
        var schema = $"{await database.Server.CreateSchemaAsync()};{Patient}";
        await ExecuteAsync(schema, PostgreSqlServices.SchemaSql);
        await ExecuteAsync(schema, string.Join(';', Tables.Select(table => $"ALTER TABLE {table} SET (autovacuum_enabled = off)")));
        await using var node = await DatabaseNode.StartAsync($"{schema};{Keyword};Options={LogPlans}", "postgreSql.maxConnections=4");
        await using var changes = node.Store.WatchAsync("").GetAsyncEnumerator();
        await changes.MoveNextAsync();
        for (var round = 0; round < Rounds; round++)
        {
            if (round == analyzedInRound)
                await ExecuteAsync(schema, $"VACUUM ANALYZE {string.Join(',', Tables)}");
            await UseAsync(node, changes, round);
        }

        await ExecuteAsync(schema, Grow);
        var start = await ExecuteAsync(schema, "SELECT size FROM pg_stat_file('log')");
        for (var round = Rounds; round < Rounds + 3; round++)
            await UseAsync(node, changes, round);

        var plans = ((string)(await ExecuteAsync(schema, $"SELECT pg_read_file('log', {start}, 100000000)"))!).Split("Query Text: ");
        Assert.All(Tables, table => Assert.Contains(plans, plan => plan.Contains($" on {table} ", StringComparison.Ordinal)));
        var costly = plans.Where(plan => ManyRows().IsMatch(plan)).DistinctBy(plan => plan.Split('\n')[0]).ToList();
        Assert.True(costly is [], string.Join('\n', costly));
    }

    [Fact]
    public async Task A_statement_that_has_failed_while_it_was_being_prepared_works_afterwards()
    {
        var settings = ConnectionDefaults.Parse($"{await database.Server.CreateSchemaAsync()};{Patient};{Keyword}")!;
        var pool = new ConnectionPool(new DatabaseHosts(settings), size: 1);
        using var rooms = new PostgreSqlRoomStore(pool, ownsPool: true, schema: null, NullLogger.Instance);
        var room = new RoomKey("test", "a");
        for (var use = 0; use < settings.AutoPrepareMinUsages; use++)
            await Assert.ThrowsAsync<PostgresException>(() => rooms.TryWriteAsync(room, "no JSON"u8.ToArray(), null, null, default));

        var version = await rooms.TryWriteAsync(room, Empty, null, null, default);

        Assert.Equal(version, (await rooms.ReadAsync(room, default))!.Version);
        Assert.Equal(0, pool.Hosts.Generation);
    }

    private static async Task<long> CountPreparedAsync(ConnectionPool pool, string pattern)
    {
        await using var count = pool.CreateCommand("SELECT count(*) FROM pg_prepared_statements WHERE statement ~ $1");
        count.Parameters.AddWithValue(pattern);
        return (long)(await count.ExecuteScalarAsync())!;
    }

    /// <summary>Runs the statements of the store, the watches, the rooms and the alarms.</summary>
    private static async Task UseAsync(DatabaseNode node, IAsyncEnumerator<StoreChange> changes, int round)
    {
        await node.Store.PutAsync("a", $"{round}", TimeSpan.FromHours(1));
        Assert.True(await changes.MoveNextAsync().AsTask().WaitAsync(Eventually.Limit));
        Assert.Equal($"{round}", await node.Store.GetTextAsync("a"));
        Assert.Single(await node.Store.ListAsync("a").ToListAsync());

        // A new store removes the expired rooms at its first write with a lifetime.
        using var rooms = new PostgreSqlRoomStore(node.Context.Get<FleetDatabase>().Data, ownsPool: false, schema: null, NullLogger.Instance);
        var room = new RoomKey("test", $"a{round}.");
        var version = await rooms.TryWriteAsync(room, Empty, await rooms.TryWriteAsync(room, Empty, null, TimeSpan.FromHours(1), default), null, default);
        Assert.Equal(version, (await rooms.ReadAsync(room, default))!.Version);
        Assert.Equal(version, await rooms.ReadVersionAsync(room, default));
        Assert.Single(await rooms.ListRoomsAsync("test", room.Id, null, default).ToListAsync());
        Assert.Contains("test", await rooms.ListTypesAsync(default).ToListAsync());

        var alarm = new AlarmEntry(0, 8_000_000_000_000, round, room);
        await rooms.AddAlarmAsync(alarm, default);
        Assert.Equal([alarm], await rooms.ListAlarmsAsync(0, (0, 0), alarm.Due, 10, default));
        await rooms.RemoveAlarmAsync(alarm, default);
    }

    [GeneratedRegex(@"(actual rows=|Rows Removed by [A-Za-z ]+: )\d{4}")]
    private static partial Regex ManyRows();
}
