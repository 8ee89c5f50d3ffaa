using System.Text;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace ClusterActors.Rooms.Tests;

[Trait("Category", "Slow")]
[Trait("Subject", "PostgreSQL")]
public sealed class PostgreSqlRoomStoreSpecs(PostgreSqlServer server) : RoomStoreContract, IClassFixture<PostgreSqlServer>, IDisposable
{
    private readonly List<ServiceProvider> _containers = [];

    [Fact]
    public async Task Workers_that_start_together_create_the_tables_once()
    {
        var schema = await server.CreateSchemaAsync();

        var versions = await Task.WhenAll(Enumerable.Range(0, 8).Select(number => WriteAsync(Open(schema), $"{number}", "{}"u8.ToArray())));

        Assert.All(versions, Assert.NotNull);
    }

    [Theory]
    [InlineData("UTF8")]
    [InlineData("LATIN1")]
    [InlineData("SQL_ASCII")]
    public async Task A_record_with_any_text_comes_back_unchanged_in_a_database_of_any_encoding(string encoding)
    {
        var schema = await server.CreateSchemaAsync();
        await PostgreSqlServer.ExecuteAsync(schema, $"CREATE DATABASE \"{encoding}\" ENCODING '{encoding}' TEMPLATE template0");
        var database = $"{schema};Database={encoding};Search Path=public";
        var (store, key) = (Open(database), new RoomKey("test", "a"));
        var json = """{"state":"ж中😀é<\u0000\ud83d\\u0436"}"""u8.ToArray();

        Assert.NotNull(await store.TryWriteAsync(key, json, await WriteAsync(store, "a", json), null, default));

        Assert.Equal(json, (await store.ReadAsync(key, default))!.Json.ToArray());
        var exported = await PostgreSqlServer.ExecuteAsync(database, "SELECT convert_to(record::text, 'UTF8') FROM clusteractors_rooms");
        Assert.Equal(json, Primitives.JsonText.Compact((byte[])exported!));
    }

    [Fact]
    public async Task A_role_that_cannot_create_tables_uses_existing_ones_through_a_registered_data_source()
    {
        var schema = await server.CreateSchemaAsync();
        var name = new NpgsqlConnectionStringBuilder(schema).SearchPath;
        await PostgreSqlServer.ExecuteAsync(schema, $"CREATE ROLE {name} LOGIN; GRANT USAGE ON SCHEMA {name} TO {name}");
        var store = Open(services => services.AddSingleton(_ => NpgsqlDataSource.Create($"{schema};Username={name}")).AddPostgreSqlRoomStore());
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => WriteAsync(store, "a", "{}"u8.ToArray()));
        Assert.Contains($"the role {name} may not create them. Run schema.sql", failure.Message, StringComparison.Ordinal);

        await PostgreSqlServer.ExecuteAsync(schema, PostgreSqlRoomServices.SchemaSql);
        await PostgreSqlServer.ExecuteAsync(schema, $"GRANT SELECT, INSERT, UPDATE, DELETE ON clusteractors_rooms TO {name}");
        failure = await Assert.ThrowsAsync<InvalidOperationException>(() => WriteAsync(store, "a", "{}"u8.ToArray()));
        var grant = $"GRANT DELETE, INSERT, SELECT ON {name}.clusteractors_room_alarms TO {name};";
        Assert.EndsWith($": {grant}", failure.Message, StringComparison.Ordinal);
        await PostgreSqlServer.ExecuteAsync(schema, grant);

        Assert.NotNull(await WriteAsync(store, "a", "{}"u8.ToArray()));
    }

    [Fact]
    public async Task A_write_that_the_server_rejects_does_not_fail_the_others_of_its_transaction()
    {
        var store = await CreateAsync();
        await store.ReadAsync(RoomHarness.Key, default);

        var writes = Enumerable.Range(0, 100).Select(number => WriteAsync(store, $"{number}", number == 50 ? "{"u8.ToArray() : "{}"u8.ToArray())).ToList();

        await Assert.ThrowsAsync<PostgresException>(() => writes[50]);
        Assert.All(await Task.WhenAll(writes.Where(write => write != writes[50])), Assert.NotNull);
    }

    [Theory]
    [InlineData("{}")]
    [InlineData("{")]
    public async Task Updates_that_share_a_statement_each_have_their_own_outcome(string last)
    {
        var store = await CreateAsync();
        RoomKey[] rooms = [.. Enumerable.Range(0, 100).Select(number => new RoomKey("test", $"{number}"))];
        var versions = await Task.WhenAll(rooms.Select(room => WriteAsync(store, room.Id, "{}"u8.ToArray())));

        // Every third update expects a wrong version, and every second one sets a lifetime.
        var updates = rooms[..^1].Select((room, number) => store.TryWriteAsync(
            room, Encoding.UTF8.GetBytes($"[{number}]"), number % 3 == 0 ? "1" : versions[number], number % 2 == 0 ? TimeSpan.FromDays(1) : null, default)).ToList();
        var failure = await Record.ExceptionAsync(() => store.TryWriteAsync(rooms[^1], Encoding.UTF8.GetBytes(last), versions[^1], null, default));

        Assert.Equal(last == "{", failure is PostgresException);
        foreach (var (number, written) in (await Task.WhenAll(updates)).Index())
        {
            var stored = (await store.ReadAsync(rooms[number], default))!;
            Assert.Equal(number % 3 == 0 ? (null, "{}") : (stored.Version, $"[{number}]"), (written, Encoding.UTF8.GetString(stored.Json.Span)));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Tables_in_a_later_schema_of_the_search_path_are_used_only_if_the_previous_version_made_them(bool isPrevious)
    {
        var (first, later) = (await server.CreateSchemaAsync(), await server.CreateSchemaAsync());
        await WriteAsync(Open(later), "a", "{}"u8.ToArray());
        if (isPrevious)
            await PostgreSqlServer.ExecuteAsync(later, "COMMENT ON TABLE clusteractors_rooms IS NULL");

        var store = Open($"{first},{NameOf(later)}");

        Assert.Equal(isPrevious, await store.ReadAsync(new RoomKey("test", "a"), default) is not null);
    }

    [Fact]
    public async Task A_named_schema_overrides_the_search_path_and_must_exist()
    {
        const string Name = "Rooms of \"B\"";
        var path = await server.CreateSchemaAsync();
        await WriteAsync(Open(path), "a", "{}"u8.ToArray());
        var store = Open(services => services.AddPostgreSqlRoomStore(path, Name));
        Assert.Contains("does not exist", (await Assert.ThrowsAsync<InvalidOperationException>(() => WriteAsync(store, "a", "{}"u8.ToArray()))).Message, StringComparison.Ordinal);

        await PostgreSqlServer.ExecuteAsync(path, "CREATE SCHEMA \"Rooms of \"\"B\"\"\"");

        Assert.NotNull(await WriteAsync(store, "a", "{}"u8.ToArray()));
    }

    [Fact]
    public async Task A_locked_row_blocks_only_its_own_room()
    {
        var schema = await server.CreateSchemaAsync();
        await using var rooms = new RoomHarness(Open(schema));
        await Task.WhenAll(Enumerable.Range(0, 10).Select(id => rooms[$"locked-{id}"].CallAsync(new Increment())));
        await using var administrator = new NpgsqlConnection($"{schema};Pooling=false");
        await administrator.OpenAsync();
        await using var transaction = await administrator.BeginTransactionAsync();
        await using var edit = new NpgsqlCommand("SELECT 1 FROM clusteractors_rooms FOR UPDATE", administrator, transaction);
        await edit.ExecuteNonQueryAsync();

        var waiting = Enumerable.Range(0, 10).Select(id => rooms[$"locked-{id}"].CallAsync(new Increment())).ToList();
        for (var round = 1; round <= 3; round++)
            Assert.All(await Task.WhenAll(Enumerable.Range(0, 50).Select(id => rooms[$"{id}"].CallAsync(new Increment()))), count => Assert.Equal(round, count));

        Assert.DoesNotContain(waiting, call => call.IsCompleted);
        await transaction.CommitAsync();
        Assert.All(await Task.WhenAll(waiting), count => Assert.Equal(2, count));
        Assert.Empty(rooms.Failures);
    }

    [Fact]
    public async Task Many_rooms_that_start_together_use_five_connections_at_most()
    {
        var schema = await server.CreateSchemaAsync();
        await using var rooms = new RoomHarness(Open($"{schema};Maximum Pool Size=100;Application Name=burst"));

        await Task.WhenAll(Enumerable.Range(0, 500).Select(id => rooms[$"{id}"].CallAsync(new Increment())));

        await PostgreSqlServer.HoldsAsync(schema, "count(*) BETWEEN 1 AND 5 FROM pg_stat_activity WHERE application_name = 'burst'");
    }

    [Fact]
    public async Task Rooms_work_behind_PgBouncer_in_transaction_mode()
    {
        var schema = await server.CreateSchemaAsync();
        await using var bouncer = await PgBouncerServer.StartAsync(new NpgsqlConnectionStringBuilder(schema));
        await using var rooms = new RoomHarness(Open(services => services.AddPostgreSqlRoomStore(bouncer.ConnectionString, NameOf(schema))));
        await rooms.Room.CallAsync(new Count());
        rooms.Failures.Clear();

        for (var round = 1; round <= 20; round++)
            Assert.All(await Task.WhenAll(Enumerable.Range(0, 50).Select(id => rooms[$"{id}"].CallAsync(new Increment()))), count => Assert.Equal(round, count));

        Assert.Empty(rooms.Failures);
    }

    [Fact]
    public async Task Expired_rows_are_removed()
    {
        var schema = await server.CreateSchemaAsync();
        var store = Open(schema);
        await WriteAsync(store, "kept", "{}"u8.ToArray());
        await PostgreSqlServer.ExecuteAsync(schema, "INSERT INTO clusteractors_rooms SELECT 'old', n, 1, '{}', now() FROM generate_series(1, 2500) n");

        await store.TryWriteAsync(RoomHarness.Key, "{}"u8.ToArray(), null, TimeSpan.FromHours(1), default);

        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (await PostgreSqlServer.ExecuteAsync(schema, "SELECT count(*) FROM clusteractors_rooms") is not 2L)
            await Task.Delay(20, limit.Token);
        Assert.NotNull(await store.ReadAsync(RoomHarness.Key, default));
    }

    [Fact]
    public async Task Calls_take_effect_once_across_a_PostgreSQL_crash()
    {
        await using var rooms = new RoomHarness(await CreateAsync());
        await rooms.Room.CallAsync(new Count());

        var crash = server.CrashAsync();
        var counts = await Task.WhenAll(Enumerable.Range(0, 16).Select(async id =>
        {
            var acknowledged = 0;
            for (; !crash.IsCompleted; acknowledged++)
                await rooms[$"{id}"].CallAsync(new Increment());
            return acknowledged;
        }));
        await crash;
        await rooms.StopRoomsAsync();

        Assert.Equal(counts, await Task.WhenAll(Enumerable.Range(0, 16).Select(id => rooms[$"{id}"].CallAsync(new Count()))));
    }

    [Theory]
    [InlineData("")]
    [InlineData("Database=shop")]
    [InlineData("Hots=db")]
    [InlineData("postgres://db/shop")]
    public void An_invalid_connection_string_is_refused_at_registration(string text) =>
        Assert.ThrowsAny<ArgumentException>(() => new ServiceCollection().AddPostgreSqlRoomStore(text));

    public void Dispose() => _containers.ForEach(container => container.Dispose());

    protected override async Task<IRoomStore> CreateAsync() => Open(await server.CreateSchemaAsync());

    private static string NameOf(string schema) => new NpgsqlConnectionStringBuilder(schema).SearchPath!;

    private static Task<string?> WriteAsync(IRoomStore store, string id, byte[] json) => store.TryWriteAsync(new RoomKey("test", id), json, null, null, default);

    private IRoomStore Open(string connectionString) => Open(services => services.AddPostgreSqlRoomStore(connectionString));

    private IRoomStore Open(Func<IServiceCollection, IServiceCollection> register)
    {
        _containers.Add(register(new ServiceCollection()).BuildServiceProvider());
        return _containers[^1].GetRequiredService<IRoomStore>();
    }
}
