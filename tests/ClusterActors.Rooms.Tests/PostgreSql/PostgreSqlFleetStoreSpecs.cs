using ClusterActors.FleetStore.Routing;
using ClusterActors.Protocol.Data;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Time;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Npgsql;

namespace ClusterActors.Rooms.Tests;

/// <summary>Two nodes on one schema. One of them reaches it through PgBouncer, if that is installed.</summary>
public sealed class SharedDatabase : IAsyncLifetime
{
    private readonly Lazy<Task<DatabaseNode[]>> _nodes;
    private PgBouncerServer? _pooler;

    public SharedDatabase() => _nodes = new(StartAsync);

    public PostgreSqlServer Server { get; } = new();

    internal Task<DatabaseNode[]> NodesAsync() => _nodes.Value;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var node in _nodes is { IsValueCreated: true, Value.IsCompletedSuccessfully: true } ? await _nodes.Value : [])
            await node.DisposeAsync();
        await (_pooler?.DisposeAsync() ?? default);
        await Server.DisposeAsync();
    }

    private async Task<DatabaseNode[]> StartAsync()
    {
        var direct = new NpgsqlConnectionStringBuilder(await Server.CreateSchemaAsync());
        _pooler = PgBouncerServer.IsInstalled ? await PgBouncerServer.StartAsync(direct) : null;
        return await Task.WhenAll(
            DatabaseNode.StartAsync(_pooler?.ConnectionString ?? direct.ConnectionString, $"postgreSql.schema={direct.SearchPath}"),
            DatabaseNode.StartAsync(direct.ConnectionString));
    }
}

[Trait("Category", "Slow")]
[Trait("Subject", "PostgreSQL")]
public sealed class PostgreSqlFleetStoreSpecs(SharedDatabase shared) : FleetStoreContract, IClassFixture<SharedDatabase>, IAsyncLifetime
{
    private DatabaseNode[] _nodes = [];

    protected override IFleetStore One => _nodes[0].Store;

    protected override IFleetStore Other => _nodes[1].Store;

    private PostgreSqlServer Server => shared.Server;

    public async Task InitializeAsync() => _nodes = await shared.NodesAsync();

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public async Task Rooms_are_in_the_tables_of_the_schema_and_nothing_is_on_disk()
    {
        var schema = await Server.CreateSchemaAsync();
        await using var node = await DatabaseNode.StartAsync(schema);
        await One.PutAsync("of-another-fleet", "1");

        Assert.True(await node.Rooms.Get<AuctionRoom>("lot-7").CallAsync(new Bid("ann", 5)));
        await node.Store.PutAsync("a", "1");

        const string Rows = "SELECT string_agg(type || '/' || id, ',' ORDER BY id) FROM clusteractors_rooms WHERE id IN ('auction', 'lot-7')";
        Assert.Equal("~shape/auction,auction/lot-7", await PostgreSqlServer.ExecuteAsync(schema, Rows));
        Assert.Equal(["a"], await node.Store.ListAsync("").Select(entry => entry.Key).ToListAsync());
        Assert.False(Directory.Exists(node.Context.Settings.DataDirectory));
    }

    [Fact]
    public async Task An_alarm_that_another_instance_has_left_behind_is_found()
    {
        var schema = await Server.CreateSchemaAsync();
        await using var node = await DatabaseNode.StartAsync(schema);
        await node.Store.GetAsync("a");

        await PostgreSqlServer.ExecuteAsync(schema, $"INSERT INTO clusteractors_room_alarms VALUES (3, {RoomClock.System.Now}, 3, 'auction', 'left')");

        var room = new RoomKey("auction", "left");
        while (await node.Context.Get<IBuiltInRoomStore>().ReadAsync(room, Limit) is null)
            await Task.Delay(20, Limit);
    }

    [Fact]
    public async Task A_job_marker_is_listed_before_the_next_poll_and_only_in_its_range()
    {
        // No record names these markers, so the node's recovery of jobs would remove them.
        var schema = await Server.CreateSchemaAsync();
        await PostgreSqlServer.ExecuteAsync(schema, $"""
            {PostgreSqlRoomServices.SchemaSql}
            CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
            CREATE TRIGGER keep BEFORE DELETE ON clusteractors_room_alarms FOR EACH ROW EXECUTE FUNCTION keep()
            """);
        await using var node = await DatabaseNode.StartAsync(schema);
        await node.Store.GetAsync("a");
        var store = node.Context.Get<IBuiltInRoomStore>();
        var (range, room) = (IndexEntry.WorkMarker.WithSetAside, new RoomKey("auction", "lot-7"));

        for (var count = 1; count <= AlarmIndex.Shards; count++)
        {
            await store.AddAlarmAsync(AlarmIndex.EntryOf(room, new IndexPosition(range.Until, count)), Limit);
            await store.AddAlarmAsync(AlarmIndex.EntryOf(room, new IndexPosition(long.MaxValue, count)), Limit);

            Assert.Equal(count, await MarkerListing.ListAsync(store, range, after: null, mayLag: false, Eventually.Limit, RoomClock.System).CountAsync(Limit));
        }
    }

    [Fact]
    public async Task A_watch_is_reset_if_changes_are_missing_from_the_log()
    {
        var schema = await Server.CreateSchemaAsync();
        await using var node = await DatabaseNode.StartAsync(schema);
        await using var changes = node.Store.WatchAsync("").GetAsyncEnumerator();
        await NextAsync(changes);

        await PostgreSqlServer.ExecuteAsync(schema, "SELECT clusteractors_store_write('{put}', '{lost}', '{1}', '{NULL}', '{0}', '{0}'); DELETE FROM clusteractors_store_changes");

        Assert.Equal((StoreChangeKind.Reset, null), ((await NextAsync(changes)).Kind, changes.Current.Interruption));
        await node.Store.PutAsync("next", "2");
        Assert.Equal("next", (await NextAsync(changes)).Key);
    }

    [Fact]
    public async Task Versions_grow_after_a_restore_has_lost_the_last_writes()
    {
        var schema = await Server.CreateSchemaAsync();
        await using var node = await DatabaseNode.StartAsync(schema);
        var lost = await node.Store.PutAsync("a", "1");

        await PostgreSqlServer.ExecuteAsync(schema, "DELETE FROM clusteractors_store; UPDATE clusteractors_store_clock SET version = 0");

        AssertGrowing([lost, await node.Store.PutAsync("a", "2")]);
    }

    [Fact]
    public async Task Calls_fail_clearly_while_the_database_is_away_and_everything_heals()
    {
        var server = new PostgreSqlServer();
        try
        {
            var schema = await server.CreateSchemaAsync();
            await using var patient = await DatabaseNode.StartAsync(schema);
            await using var hasty = await DatabaseNode.StartAsync(schema, "fleetStore.timeout=1s");
            await using var changes = patient.Store.WatchAsync("").GetAsyncEnumerator();
            await NextAsync(changes);
            await using var interrupted = await WatchAsync(hasty);
            Assert.True(await patient.Rooms.Get<AuctionRoom>("a").CallAsync(new Bid("ann", 5)));

            await server.StopAsync();
            await using var late = await DatabaseNode.StartAsync(schema);
            await Task.WhenAll(FindsNoServerAsync(patient), FindsNoServerAsync(hasty));
            var (put, bid) = (patient.Store.PutAsync("waited", "1"), patient.Rooms.Get<AuctionRoom>("a").CallAsync(new Bid("bo", 6)));
            var failure = await Assert.ThrowsAsync<FleetStoreException>(() => hasty.Store.PutAsync("refused", "1"));
            Assert.Equal(DataCode.Unavailable, failure.Code);
            Assert.Matches(@"PostgreSQL was unavailable for 1 s \(fleetStore.timeout\): Failed to connect", failure.Message);

            // On a busy machine, the call's second can end before the room has tried to load.
            while (!(await BidFailsAsync(hasty)).Message.Contains("Failed to connect", StringComparison.Ordinal))
                Limit.ThrowIfCancellationRequested();
            while ((await NextAsync(interrupted)).Interruption is null)
                Assert.Equal(StoreChangeKind.Reset, interrupted.Current.Kind);
            Assert.Contains("waiting for PostgreSQL", late.NotReadyReason, StringComparison.Ordinal);
            Assert.Null(patient.NotReadyReason);

            await server.ResumeAsync();
            Assert.Equal(await put, (await NextAsync(changes)).Version);
            Assert.True(await bid);
            Assert.Null(await late.Store.GetAsync("refused"));
            await Eventually.EqualsAsync(null, () => late.NotReadyReason, "the late node is ready");
            while (await NextAsync(interrupted) is not { Kind: StoreChangeKind.Reset, Interruption: null })
                Limit.ThrowIfCancellationRequested();
        }
        finally
        {
            await server.DisposeAsync();
        }
    }

    [Fact]
    public async Task A_node_replaces_connections_that_have_become_silent()
    {
        var direct = new NpgsqlConnectionStringBuilder(await Server.CreateSchemaAsync());
        using var relay = new BlackHole(direct.Port);
        await using var node = await DatabaseNode.StartAsync($"{direct};Port={relay.Port};Command Timeout=6");
        await using var changes = node.Store.WatchAsync("after").GetAsyncEnumerator();
        await NextAsync(changes);
        await Task.WhenAll(Enumerable.Range(0, 20).Select(number => node.Store.GetAsync($"{number}")));

        relay.Swallow();

        var (put, bid) = (node.Store.PutAsync("after", "1"), node.Rooms.Get<AuctionRoom>("a").CallAsync(new Bid("ann", 5)));
        Assert.Null(await node.Store.GetAsync("missing"));
        Assert.Equal(await put, (await NextAsync(changes)).Version);
        Assert.True(await bid);
    }

    [Fact]
    public async Task A_write_that_waits_for_a_lock_beyond_its_timeout_has_an_unknown_outcome()
    {
        var schema = await Server.CreateSchemaAsync();
        await using var node = await DatabaseNode.StartAsync(schema, "fleetStore.timeout=1s");
        await Eventually.EqualsAsync(null, () => node.NotReadyReason, "the node is ready");
        await using var administrator = new NpgsqlConnection($"{schema};Pooling=false");
        await administrator.OpenAsync();
        await using var transaction = await administrator.BeginTransactionAsync();
        await using var hold = new NpgsqlCommand("SELECT FROM clusteractors_store_clock FOR UPDATE", administrator, transaction);
        await hold.ExecuteNonQueryAsync();

        Assert.True((await Assert.ThrowsAsync<FleetStoreException>(() => node.Store.PutAsync("a", "1"))).MayHaveHappened);
    }

    [Fact]
    public async Task A_busy_node_stays_within_its_connections()
    {
        var schema = await Server.CreateSchemaAsync();
        await using var node = await DatabaseNode.StartAsync($"{schema};Application Name=busy", "postgreSql.maxConnections=4");

        await Task.WhenAll(Enumerable.Range(0, 200).Select(async number =>
        {
            await node.Store.PutAsync($"{number}", "1");
            await node.Rooms.Get<AuctionRoom>($"{number}").CallAsync(new Bid("ann", 1));
            await node.Store.GetAsync($"{number}");
        }));

        // On a slow machine, the node opens another connection for a moment to look for the primary.
        await PostgreSqlServer.HoldsAsync(schema, "count(*) BETWEEN 1 AND 4 FROM pg_stat_activity WHERE application_name = 'busy'");
    }

    protected override Task<TestClient> ConnectAsync() => _nodes[0].ConnectAsync();

    /// <summary>Each idle connection first fails one poll with the reason that the server has given for closing it.</summary>
    private static Task FindsNoServerAsync(DatabaseNode node) => Eventually.HoldsAsync(
        () => node.Context.Get<IDatabaseStore>().Problem?.StartsWith("Failed to connect", StringComparison.Ordinal) is true
            && node.Log.Any(line => line.Contains("PostgreSQL is unavailable, so", StringComparison.Ordinal)),
        () => $"the node cannot connect, and has warned\n{string.Join('\n', node.Log)}");

    private static Task<RoomException> BidFailsAsync(DatabaseNode node) =>
        Assert.ThrowsAsync<RoomException>(async () => await node.Rooms.Get<AuctionRoom>("b").CallAsync(new Bid("bo", 1)));

    /// <summary>On a loaded machine, a short timeout can end the first attempts.</summary>
    private async Task<IAsyncEnumerator<StoreChange>> WatchAsync(DatabaseNode node)
    {
        while (true)
        {
            var changes = node.Store.WatchAsync("", Limit).GetAsyncEnumerator();
            if (await Record.ExceptionAsync(() => NextAsync(changes)) is null)
                return changes;
            Limit.ThrowIfCancellationRequested();
        }
    }
}
