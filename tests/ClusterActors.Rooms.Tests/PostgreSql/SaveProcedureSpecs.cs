using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using ClusterActors.Core.Hosting;
using ClusterActors.Rooms.PostgreSql;
using ClusterActors.TestSupport;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Npgsql;
using static ClusterActors.Rooms.Tests.PostgreSqlServer;

namespace ClusterActors.Rooms.Tests;

[Trait("Category", "Slow")]
[Trait("Subject", "PostgreSQL")]
public sealed class SaveProcedureSpecs(IncidentDatabase database) : IClassFixture<IncidentDatabase>, IAsyncLifetime
{
    private sealed class LogLines : ConcurrentQueue<string>, ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Enqueue(formatter(state, exception));
    }

    // A trigger replaces the record with the first word of the statement that has saved it, and its isolation level.
    private const string Reveal = "NEW.record := to_json(split_part(current_query(), ' ', 1) || ', ' || current_setting('transaction_isolation'))";
    private const string Called = "\"CALL, read committed\"";
    private const string Updated = "\"UPDATE, read committed\"";
    private const string Drop = "DROP PROCEDURE clusteractors_rooms_save";

    private static readonly byte[] Empty = "{}"u8.ToArray();

    private readonly LogLines _log = new();
    private readonly List<IDisposable> _stores = [];
    private string _schema = "";

    private string Name => new NpgsqlConnectionStringBuilder(_schema).SearchPath!;

    public async Task InitializeAsync()
    {
        _schema = $"{await database.Server.CreateSchemaAsync()};{Patient}";
        await ExecuteAsync(_schema, PostgreSqlRoomServices.SchemaSql);
        await IncidentDatabase.OnWriteAsync(_schema, "clusteractors_rooms", Reveal);
    }

    public Task DisposeAsync()
    {
        _stores.ForEach(store => store.Dispose());
        return Task.CompletedTask;
    }

    [Theory]
    [InlineData("read\\ committed")]
    [InlineData("serializable")]
    public async Task Saves_call_the_procedure_at_read_committed_whatever_the_default_is(string isolation)
    {
        var store = Open($"{_schema};Options=-c default_transaction_isolation={isolation}");

        Assert.Equal(Called, await SaveAsync(store));
        Assert.Empty(_log);
    }

    [Fact]
    public async Task The_server_stops_planning_after_the_first_calls()
    {
        await ExecuteAsync(_schema, "DROP FUNCTION incident CASCADE; INSERT INTO clusteractors_rooms VALUES ('test', 'a', 1, '{}'); ANALYZE");
        await using var connection = new NpgsqlConnection($"{_schema};Pooling=false;Options=-c log_planner_stats=on -c client_min_messages=log");
        await connection.OpenAsync();
        List<int> plans = [];
        connection.Notice += (_, arguments) => plans[^1] += arguments.Notice.Routine == "ShowUsage" ? 1 : 0;

        var tables = new RoomTables(Name);
        var save = new PendingSave { Tables = tables, Room = new("test", "a"), Expected = 1, Version = 1, Json = Empty, Lifetime = null };
        for (var round = 0; round < 20; round++)
        {
            plans.Add(0);
            await using var call = new NpgsqlCommand(tables.CallSave, connection) { Parameters = { new() { Value = Name } } };
            PendingSave.AddColumns(call.Parameters, [save]);
            Assert.Equal(1, Assert.Single((long[])(await call.ExecuteScalarAsync())!));
        }

        Assert.NotEqual(0, plans[0]);
        Assert.Equal(0, plans[10..].Min());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(1000)]
    public async Task The_kept_plan_looks_up_each_room_whatever_the_size_of_the_table(int rows)
    {
        var insert = $"INSERT INTO clusteractors_rooms SELECT 'test', id, 1, '1' FROM generate_series(1, {rows}) AS id";
        await ExecuteAsync(_schema, $"DROP FUNCTION incident CASCADE; {insert}; ANALYZE clusteractors_rooms");
        const string Explain = "-c session_preload_libraries=auto_explain -c auto_explain.log_min_duration=0 -c auto_explain.log_nested_statements=on";
        await using var connection = new NpgsqlConnection($"{_schema};Pooling=false;Options={Explain} -c client_min_messages=log");
        await connection.OpenAsync();
        var plans = "";
        connection.Notice += (_, arguments) => plans += arguments.Notice.MessageText;

        var tables = new RoomTables(Name);
        await using var call = new NpgsqlCommand(tables.CallSave, connection) { Parameters = { new() { Value = Name } } };
        PendingSave.AddColumns(call.Parameters, [new() { Tables = tables, Room = new("test", "1"), Expected = 1, Version = 2, Json = Empty, Lifetime = null }]);
        await call.ExecuteScalarAsync();

        Assert.Matches(@"Index Cond: .*saved\.type.*saved\.id", plans);
    }

    [Fact]
    public async Task Fleets_that_share_the_sessions_of_PgBouncer_call_the_procedure_of_their_own_schema()
    {
        var other = await database.Server.CreateSchemaAsync();
        await ExecuteAsync(other, PostgreSqlRoomServices.SchemaSql);
        await using var pooler = await PgBouncerServer.StartAsync(new NpgsqlConnectionStringBuilder(_schema));
        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (await Record.ExceptionAsync(() => ExecuteAsync(pooler.ConnectionString, "SELECT 1")) is not null)
            await Task.Delay(50, limit.Token);
        var (first, second) = (Open(pooler.ConnectionString), Open(pooler.ConnectionString, new NpgsqlConnectionStringBuilder(other).SearchPath));

        for (var round = 0; round < 20; round++)
            Assert.Equal([Called, "{}"], await Task.WhenAll(SaveAsync(first), SaveAsync(second)));

        Assert.Equal("0 on", await ExecuteAsync(pooler.ConnectionString, "SELECT current_setting('lock_timeout') || ' ' || current_setting('enable_seqscan')"));
    }

    [Fact]
    public async Task Saves_continue_after_the_table_has_changed_and_in_a_renamed_schema()
    {
        var store = Open(_schema);
        for (var round = 0; round < 10; round++)
            await SaveAsync(store);

        await ExecuteAsync(_schema, "ALTER TABLE clusteractors_rooms ADD note text; CLUSTER clusteractors_rooms USING clusteractors_rooms_pkey");
        Assert.Equal(Called, await SaveAsync(store));

        await ExecuteAsync(_schema, $"ALTER SCHEMA {Name} RENAME TO \"Old, {Name}\"; CREATE SCHEMA {Name}; {PostgreSqlRoomServices.SchemaSql}");
        Assert.Equal(Called, await SaveAsync(Open(_schema, $"Old, {Name}")));
        Assert.Equal(0L, await ExecuteAsync(_schema, "SELECT count(*) FROM clusteractors_rooms"));
    }

    [Fact]
    public async Task A_new_table_compresses_large_records_with_lz4()
    {
        await ExecuteAsync(_schema, "DROP FUNCTION incident CASCADE");

        await Open(_schema).TryWriteAsync(new RoomKey("test", "a"), Encoding.UTF8.GetBytes($"\"{new string('a', 5000)}\""), null, null, default);

        Assert.Equal("lz4", await ExecuteAsync(_schema, "SELECT pg_column_compression(record) FROM clusteractors_rooms"));
    }

    [Theory]
    [InlineData(5000, false)]
    [InlineData(50_000, true)]
    public async Task A_new_table_keeps_a_record_in_its_row_if_it_fits_into_a_page(int bytes, bool isToasted)
    {
        await ExecuteAsync(_schema, "DROP FUNCTION incident CASCADE");
        var json = Encoding.UTF8.GetBytes($"\"{new Random(bytes).GetHexString(bytes)}\"");

        await Open(_schema).TryWriteAsync(new RoomKey("test", "a"), json, null, null, default);

        const string HasToast = "SELECT pg_relation_size(reltoastrelid) > 0 FROM pg_class WHERE oid = 'clusteractors_rooms'::regclass";
        Assert.Equal(isToasted, await ExecuteAsync(_schema, HasToast));
    }

    [Fact]
    public async Task Workers_that_own_an_earlier_schema_create_the_procedure_while_they_save()
    {
        await ExecuteAsync(_schema, $"{Drop}; COMMENT ON TABLE clusteractors_rooms IS NULL");

        await Task.WhenAll(Enumerable.Range(0, 4).Select(number => SaveUntilCalledAsync(Open(_schema), $"{number}")));

        Assert.Empty(_log);
        Assert.Equal(true, await ExecuteAsync(_schema, "SELECT obj_description('clusteractors_rooms'::regclass) IS NULL"));
    }

    [Theory]
    [InlineData(Drop, "Run the package's schema.sql again")]
    [InlineData("REVOKE EXECUTE ON PROCEDURE clusteractors_rooms_save FROM PUBLIC", "Grant this role EXECUTE")]
    public async Task A_worker_without_the_procedure_warns_once_and_saves_and_calls_it_when_it_can(string obstacle, string remedy)
    {
        await ExecuteAsync(
            _schema, $"{obstacle}; CREATE ROLE {Name} LOGIN; GRANT USAGE ON SCHEMA {Name} TO {Name}; GRANT ALL ON ALL TABLES IN SCHEMA {Name} TO {Name}");
        var store = Open($"{_schema};Username={Name}");

        Assert.All(await Task.WhenAll(Enumerable.Range(0, 20).Select(number => SaveAsync(store, $"{number}"))), saved => Assert.Equal(Updated, saved));
        Assert.Equal(Updated, await SaveAsync(store));
        Assert.Null(await store.TryWriteAsync(new RoomKey("test", "a"), Empty, expected: "1", null, default));
        await Eventually.HoldsAsync(() => !_log.IsEmpty, "it has warned");

        await ExecuteAsync(_schema, $"{PostgreSqlRoomServices.SchemaSql}; GRANT EXECUTE ON PROCEDURE clusteractors_rooms_save TO {Name}");
        await SaveUntilCalledAsync(store, "a");
        await Eventually.EqualsAsync(2, () => _log.Count, "the lines of the log");
        Assert.Contains(remedy, _log.First(), StringComparison.Ordinal);
        Assert.StartsWith("Rooms save through the procedure", _log.Last(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Saves_that_wait_for_the_beat_share_one_transaction_without_those_that_were_cancelled()
    {
        await ExecuteAsync(_schema, "INSERT INTO clusteractors_rooms SELECT 'test', n, -1, '{}' FROM generate_series(0, 10) n");
        using var hosts = new DatabaseHosts(ConnectionDefaults.Parse(_schema)!);
        using var pool = new ConnectionPool(hosts, 2);
        var (time, tables) = (new FakeTimeProvider(), new RoomTables(Name));
        var queue = new SaveQueue(pool, new Beat(time, () => TimeSpan.FromMilliseconds(5)), _log);
        Assert.Equal(SaveOutcome.Written, await Add(0).Task);

        var held = Enumerable.Range(1, 9).Select(Add).ToList();
        Add(10).SetCanceled();
        time.Advance(TimeSpan.FromMilliseconds(5));

        Assert.All(await Task.WhenAll(held.Select(save => save.Task)), outcome => Assert.Equal(SaveOutcome.Written, outcome));
        Assert.Equal("9 1", await ExecuteAsync(_schema, "SELECT count(*) || ' ' || count(DISTINCT xmin::text) FROM clusteractors_rooms WHERE version > 0"));

        PendingSave Add(int number)
        {
            var room = new RoomKey("test", number.ToString(CultureInfo.InvariantCulture));
            var save = new PendingSave { Tables = tables, Room = room, Expected = -1, Version = number, Json = Empty, Lifetime = null };
            queue.Add(save);
            return save;
        }
    }

    [Theory]
    [InlineData(PostgresErrorCodes.QueryCanceled, null, false)]
    [InlineData(PostgresErrorCodes.LockNotAvailable, "PL/pgSQL function clusteractors_rooms_save line 25 at RETURN", false)]
    [InlineData(PostgresErrorCodes.LockNotAvailable, "SQL statement \"UPDATE clusteractors_rooms SET version = versions[place]", true)]
    [InlineData(PostgresErrorCodes.InvalidTextRepresentation, null, true)]
    public void Saves_are_repeated_only_after_an_error_that_cannot_follow_the_commit(string code, string? where, bool isRepeated) =>
        Assert.Equal(isRepeated, SaveProcedure.ConcernsOneSave(new PostgresException("", "ERROR", "ERROR", code, where: where, routine: "any")));

    /// <summary>Saves a room, and returns its record.</summary>
    private static async Task<string> SaveAsync(PostgreSqlRoomStore store, string id = "a")
    {
        var room = new RoomKey("test", id);
        var before = (await store.ReadAsync(room, default))?.Version ?? await store.TryWriteAsync(room, Empty, null, null, default);
        var version = await store.TryWriteAsync(room, Empty, before, null, default);
        var stored = (await store.ReadAsync(room, default))!;
        Assert.Equal(version, stored.Version);
        return Encoding.UTF8.GetString(stored.Json.Span);
    }

    private static async Task SaveUntilCalledAsync(PostgreSqlRoomStore store, string id)
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (await SaveAsync(store, id) != Called)
            await Task.Delay(50, limit.Token);
    }

    private PostgreSqlRoomStore Open(string connectionString, string? schema = null)
    {
        var pool = new ConnectionPool(new DatabaseHosts(ConnectionDefaults.Parse(connectionString)!), PostgreSqlRoomStore.MaxConnections);
        var store = new PostgreSqlRoomStore(pool, ownsPool: true, schema ?? Name, _log);
        _stores.Add(store);
        return store;
    }
}
