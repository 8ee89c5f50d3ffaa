using System.Text;
using ClusterActors.Rooms.Storage;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using static ClusterActors.Rooms.Tests.PostgreSqlServer;

namespace ClusterActors.Rooms.Tests;

/// <summary>A server that also has a Unix socket. A commit with <c>synchronous_commit = on</c> waits for a standby that never connects.</summary>
public sealed class IncidentDatabase : IAsyncLifetime
{
    public const string SocketFolder = "/tmp";

    public PostgreSqlServer Server { get; } = new()
    {
        Options = $"-c fsync=off -c unix_socket_directories={SocketFolder} -c wal_keep_size=64MB "
            + "-c synchronous_standby_names=absent -c synchronous_commit=local",
    };

    /// <summary>Waits until the store and a room accept writes. The rounds must increase.</summary>
    internal static async Task WorksAsync(DatabaseNode node, int round)
    {
        while (await Record.ExceptionAsync(() => node.Store.PutAsync("round", $"{round}")) is { } failure)
            Assert.True(failure is FleetStoreException { MayHaveHappened: true }, failure.ToString());
        Assert.True(await node.Rooms.Get<AuctionRoom>("lot").CallAsync(new Bid("ann", round)));
        Assert.Equal($"{round}", await node.Store.GetTextAsync("round"));
    }

    /// <summary>Runs PL/pgSQL before each row that is written to a table, until the function <c>incident</c> is dropped.</summary>
    internal static Task OnWriteAsync(string schema, string table, string statement) => ExecuteAsync(schema, $"""
        CREATE FUNCTION incident() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN {statement}; RETURN NEW; END $$;
        CREATE TRIGGER incident BEFORE INSERT OR UPDATE ON {table} FOR EACH ROW EXECUTE FUNCTION incident()
        """);

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Server.DisposeAsync();
}

[Trait("Category", "Slow")]
[Trait("Subject", "PostgreSQL")]
public sealed class DatabaseFailoverSpecs(IncidentDatabase database) : IClassFixture<IncidentDatabase>, IAsyncLifetime
{
    private const string CancelWait = "count(pg_cancel_backend(pid)) > 0 FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
    private const string WaitForStandby = "PERFORM set_config('synchronous_commit', 'on', true)";

    private readonly PostgreSqlServer _standby = new() { Primary = database.Server, Options = "-c fsync=off" };
    private readonly List<ServiceProvider> _containers = [];
    private string _schema = "";

    private PostgreSqlServer Server => database.Server;

    public async Task InitializeAsync() => _schema = await Server.CreateSchemaAsync();

    public async Task DisposeAsync()
    {
        _containers.ForEach(container => container.Dispose());
        await _standby.DisposeAsync();
    }

    [Fact]
    public async Task A_node_follows_the_promotion_of_its_second_host_while_the_first_is_silent()
    {
        using var first = new BlackHole(Server.Port);
        await using var node = await DatabaseNode.StartAsync($"{_schema};Host=127.0.0.1:{first.Port},127.0.0.1:{_standby.Port}");
        await IncidentDatabase.WorksAsync(node, 1);
        await _standby.FollowAsync();

        first.IsSilent = true;
        await _standby.PromoteAsync();

        await IncidentDatabase.WorksAsync(node, 2);
        Assert.NotNull(await WriteAsync(OpenRooms($"{_schema};{Patient};Host=127.0.0.1:{first.Port},127.0.0.1:{_standby.Port}"), "late"));
    }

    [Fact]
    public async Task A_node_leaves_a_server_that_has_become_read_only_behind_the_same_name()
    {
        using var name = new BlackHole(Server.Port);
        await using var node = await DatabaseNode.StartAsync($"{_schema};Port={name.Port}");
        await IncidentDatabase.WorksAsync(node, 1);
        await _standby.FollowAsync();
        await _standby.PromoteAsync();
        try
        {
            await SetReadOnlyAsync(true);
            name.Target = _standby.Port;

            await IncidentDatabase.WorksAsync(node, 2);

            Assert.Equal("2", await ExecuteAsync($"{_schema};Port={_standby.Port}", "SELECT encode(value, 'escape') FROM clusteractors_store"));
        }
        finally
        {
            await SetReadOnlyAsync(false);
        }
    }

    [Fact]
    public async Task Rooms_skip_a_standby_and_stay_with_the_primary_after_it_has_ended_a_connection()
    {
        await _standby.FollowAsync();
        var rooms = OpenRooms($"{_schema};{Patient};Host=127.0.0.1:{_standby.Port},127.0.0.1:{Server.Port};Application Name=ended;Maximum Pool Size=1");
        Assert.NotNull(await WriteAsync(rooms, "a"));

        await ExecuteAsync(_schema, "SELECT pg_terminate_backend(pid, 100000) FROM pg_stat_activity WHERE application_name = 'ended'");

        await Assert.ThrowsAnyAsync<NpgsqlException>(() => WriteAsync(rooms, "b"));
        Assert.NotNull(await WriteAsync(rooms, "b"));
        var standby = OpenRooms($"{_schema};{Patient};Port={_standby.Port}");
        var refusal = await Assert.ThrowsAsync<NpgsqlException>(() => standby.ReadAsync(RoomHarness.Key, default));
        Assert.Equal("The server is read-only", refusal.Message);
    }

    [Fact]
    public async Task A_node_continues_after_its_pooler_has_restarted()
    {
        var direct = new NpgsqlConnectionStringBuilder(_schema);
        await using var pooler = await PgBouncerServer.StartAsync(direct);
        await using var node = await DatabaseNode.StartAsync(pooler.ConnectionString, $"postgreSql.schema={direct.SearchPath}");
        await IncidentDatabase.WorksAsync(node, 1);

        await pooler.RestartAsync();

        await IncidentDatabase.WorksAsync(node, 2);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_room_that_is_only_read_leaves_the_state_that_a_failover_has_lost(bool usesPooler)
    {
        using var name = new BlackHole(Server.Port);
        var direct = new NpgsqlConnectionStringBuilder($"{_schema};Port={name.Port}");
        await using var pooler = usesPooler ? await PgBouncerServer.StartAsync(direct) : null;
        await using var node = await DatabaseNode.StartAsync(pooler?.ConnectionString ?? direct.ConnectionString, $"postgreSql.schema={direct.SearchPath}");
        var roomsOnly = (IFailoverRoomStore)OpenRooms($"{direct.ConnectionString};{Patient}");
        var room = node.Rooms.Get<ScriptRoom>("a");
        await room.CallAsync(new Increment());
        await _standby.FollowAsync();
        await _standby.PromoteAsync();
        Assert.Equal(2, await room.CallAsync(new Increment()));
        var before = await roomsOnly.ReadContinuityAsync(default);
        Assert.Equal(before, await roomsOnly.ReadContinuityAsync(default));

        name.Target = _standby.Port;
        await ExecuteAsync(_schema, "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE client_port > 0 AND pid <> pg_backend_pid()");

        await Eventually.HoldsAsync(async () => await room.CallAsync(new Count()) == 1, () => "the room has the stored count");
        await Eventually.HoldsAsync(() => node.Log.Any(line => line.Contains("script/a: recheck failed", StringComparison.Ordinal)), "the loss is logged");
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => roomsOnly.ReadContinuityAsync(default));
        Assert.NotEqual(before, await roomsOnly.ReadContinuityAsync(default));
    }

    [Fact]
    public async Task The_continuity_changes_when_a_server_ends_all_connections_and_keeps_its_start_time()
    {
        var store = (IFailoverRoomStore)OpenRooms($"{_schema};{Patient}");
        var before = await store.ReadContinuityAsync(default);

        await ExecuteAsync(_schema, "SELECT count(pg_terminate_backend(pid, 60000)) FROM pg_stat_activity WHERE client_port > 0 AND pid <> pg_backend_pid()");

        await Assert.ThrowsAnyAsync<NpgsqlException>(() => store.ReadContinuityAsync(default));
        await Eventually.HoldsAsync(async () => await store.ReadContinuityAsync(default) != before, () => "the continuity has changed");
    }

    [Fact]
    public async Task The_continuity_changes_when_a_pooler_keeps_its_clients_through_a_failover()
    {
        using var name = new BlackHole(Server.Port);
        await using var pooler = await PgBouncerServer.StartAsync(new NpgsqlConnectionStringBuilder($"{_schema};Port={name.Port}"));
        var store = (IFailoverRoomStore)OpenRooms($"{pooler.ConnectionString};{Patient}");
        var before = await store.ReadContinuityAsync(default);
        await _standby.FollowAsync();
        await _standby.PromoteAsync();

        name.Target = _standby.Port;
        await ExecuteAsync(_schema, "SELECT count(pg_terminate_backend(pid, 60000)) FROM pg_stat_activity WHERE client_port > 0 AND pid <> pg_backend_pid()");

        // The read fails only if the pooler has not yet seen the end of its connections.
        await Record.ExceptionAsync(() => store.ReadContinuityAsync(default));
        Assert.NotEqual(before, await store.ReadContinuityAsync(default));
    }

    [Fact]
    public async Task An_error_of_a_pooler_after_the_commit_does_not_repeat_an_addition()
    {
        using var pooler = new BlackHole(Server.Port);
        await using var node = await DatabaseNode.StartAsync($"{_schema};{Patient};Port={pooler.Port}");
        await IncidentDatabase.WorksAsync(node, 1);
        var (error, replies) = ("SERROR\0VERROR\0C08P01\0Mserver conn crashed?\0\0"u8.ToArray(), 0);
        pooler.OnReply = bytes => Has(bytes, "done") && Interlocked.Increment(ref replies) == 1
            ? [(byte)'E', 0, 0, 0, (byte)(error.Length + 4), .. error, .. "Z\0\0\0\u0005I"u8]
            : bytes;

        Assert.True((await Assert.ThrowsAsync<FleetStoreException>(() => node.Store.AddAsync("count"))).MayHaveHappened);

        Assert.Equal("1", await node.Store.GetTextAsync("count"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_room_is_not_acknowledged_if_its_wait_for_the_synchronous_standby_was_cancelled(bool isNew)
    {
        var rooms = OpenRooms($"{_schema};{Patient}");
        var version = await WriteAsync(rooms, "a");
        await IncidentDatabase.OnWriteAsync(_schema, "clusteractors_rooms", WaitForStandby);

        var write = isNew ? WriteAsync(rooms, "b") : WriteAsync(rooms, "a", version);
        await HoldsAsync(_schema, CancelWait);

        Assert.Contains("synchronous standby", (await Assert.ThrowsAsync<NpgsqlException>(() => write)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_store_write_has_an_unknown_outcome_if_its_wait_for_the_synchronous_standby_was_cancelled()
    {
        await using var node = await DatabaseNode.StartAsync($"{_schema};{Patient}");
        await IncidentDatabase.WorksAsync(node, 1);
        await IncidentDatabase.OnWriteAsync(_schema, "clusteractors_store", WaitForStandby);

        var write = node.Store.AddAsync("count");
        await HoldsAsync(_schema, CancelWait);

        Assert.True((await Assert.ThrowsAsync<FleetStoreException>(() => write)).MayHaveHappened);
    }

    [Fact]
    public async Task The_locks_of_a_machine_that_has_vanished_in_a_batch_are_freed()
    {
        using var cable = new BlackHole(Server.Port);
        var (vanishing, other) = (OpenRooms($"{_schema};{Patient};Port={cable.Port}"), OpenRooms($"{_schema};{Patient}"));
        await WriteAsync(vanishing, "a");

        VanishBeforeSync(cable, "INSERT");
        _ = WriteAsync(vanishing, "b");
        await HoldsAsync(_schema, "count(*) > 0 FROM pg_stat_activity WHERE backend_xid IS NOT NULL AND wait_event = 'ClientRead'");

        Assert.NotNull(await WriteAsync(other, "b"));
    }

    [Fact]
    public async Task A_machine_that_vanishes_in_a_save_keeps_no_lock()
    {
        using var cable = new BlackHole(Server.Port);
        var vanishing = OpenRooms($"{_schema};{Patient};Port={cable.Port}");
        var version = await WriteAsync(vanishing, "a");

        VanishBeforeSync(cable, "CALL");
        var save = WriteAsync(vanishing, "a", version);
        await HoldsAsync(_schema, $"version <> {version} FROM clusteractors_rooms");

        Assert.Equal("a", await ExecuteAsync(_schema, "SELECT id FROM clusteractors_rooms FOR UPDATE NOWAIT"));
        Assert.False(save.IsCompletedSuccessfully);
    }

    /// <summary>Drops the last message of the batch with a keyword, and all that follows. That message would end the batch's transaction.</summary>
    private static void VanishBeforeSync(BlackHole cable, string keyword) => cable.OnRequest = bytes =>
    {
        if (!Has(bytes, keyword))
            return bytes;
        cable.Swallow();
        return bytes[..^5];
    };

    private static bool Has(byte[] bytes, string text) => bytes.AsSpan().IndexOf(Encoding.ASCII.GetBytes(text)) >= 0;

    private static Task<string?> WriteAsync(IRoomStore store, string id, string? expected = null) =>
        store.TryWriteAsync(new RoomKey("test", id), "{}"u8.ToArray(), expected, null, default).WaitAsync(Eventually.Limit);

    private async Task SetReadOnlyAsync(bool isReadOnly)
    {
        await ExecuteAsync(_schema, $"ALTER SYSTEM SET default_transaction_read_only = {isReadOnly}");
        await ExecuteAsync(_schema, "SELECT pg_reload_conf()");
        await HoldsAsync(_schema, $"current_setting('transaction_read_only')::boolean = {isReadOnly}");
    }

    private IRoomStore OpenRooms(string connectionString)
    {
        _containers.Add(new ServiceCollection().AddPostgreSqlRoomStore(connectionString).BuildServiceProvider());
        return _containers[^1].GetRequiredService<IRoomStore>();
    }
}
