using System.Text.Json;
using Akka.Event;
using ClusterActors.Core.Configuration;
using ClusterActors.FleetStore.Routing;
using ClusterActors.Gateway;
using ClusterActors.PostgreSql;
using ClusterActors.PostgreSql.Store;
using ClusterActors.Protocol.Data;
using ClusterActors.TestSupport;
using Npgsql;
using static ClusterActors.Rooms.Tests.PostgreSqlServer;

namespace ClusterActors.Rooms.Tests;

/// <summary>A database whose other users have their own transactions, defaults and data.</summary>
[Trait("Category", "Slow")]
public sealed class CrowdedDatabaseSpecs(IncidentDatabase database) : IClassFixture<IncidentDatabase>, IAsyncLifetime
{
    private const string Revision = "SELECT coalesce(obj_description('clusteractors_store_write'::regproc), 'none')";

    private string _schema = "";

    private string Name => new NpgsqlConnectionStringBuilder(_schema).SearchPath!;

    public async Task InitializeAsync() => _schema = await database.Server.CreateSchemaAsync();

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public async Task A_long_transaction_does_not_make_a_batch_read_more_pages()
    {
        await ExecuteAsync(_schema, PostgreSqlServices.SchemaSql);
        await using var report = await BeginAsync("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM clusteractors_store");

        var (early, late) = (await PagesAfterAsync(100), await PagesAfterAsync(3000));

        Assert.InRange(late, 1, early + 20);

        // The entries expire at once, so the batches also leave removed rows behind. Only the last batch is measured.
        async Task<long> PagesAfterAsync(int batches)
        {
            const string Batch = "clusteractors_store_write('{put}', ARRAY[uuid_send(gen_random_uuid())], '{1}', '{NULL}', '{1}', '{0}')";
            await using var connection = new NpgsqlConnection($"{_schema};Pooling=false;Command Timeout=120");
            await connection.OpenAsync();
            await using var load = new NpgsqlCommand($"DO $$ BEGIN FOR n IN 1..{batches} LOOP PERFORM {Batch}; COMMIT; END LOOP; END $$", connection);
            await load.ExecuteNonQueryAsync();
            await using var explain = new NpgsqlCommand($"EXPLAIN (ANALYZE, BUFFERS, FORMAT JSON) SELECT {Batch}", connection);
            var pages = new List<long>();
            while (pages.Count < 10)
                pages.Add(JsonElement.Parse((string)(await explain.ExecuteScalarAsync())!)[0].GetProperty("Plan").GetProperty("Shared Hit Blocks").GetInt64());
            return pages.Min();
        }
    }

    [Fact]
    public async Task The_owner_replaces_the_function_of_the_previous_version_and_another_role_keeps_it()
    {
        await ExecuteAsync(_schema, $"{PostgreSqlServices.SchemaSql}; COMMENT ON FUNCTION clusteractors_store_write IS NULL");
        await ExecuteAsync(_schema, $"CREATE ROLE {Name} LOGIN; GRANT USAGE ON SCHEMA {Name} TO {Name}");

        await OpenAsync($"{_schema};Username={Name}");
        Assert.Equal("none", await ExecuteAsync(_schema, Revision));

        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => OpenAsync(_schema)));
        Assert.Equal("revision 2", await ExecuteAsync(_schema, Revision));

        async Task OpenAsync(string connection)
        {
            using var fleet = new FleetDatabase(new PostgreSqlSettings(connection, Name, 10));
            await fleet.OpenAsync(default);
        }
    }

    [Fact]
    public async Task The_clock_has_the_last_version_while_an_instance_of_the_previous_version_watches()
    {
        await using var node = await DatabaseNode.StartAsync(_schema);
        await IncidentDatabase.WorksAsync(node, 1);
        await node.Store.PutAsync("before", "1");
        const string IsCurrent = "(SELECT version FROM clusteractors_store_clock) = (SELECT max(version) FROM clusteractors_store)";

        await ExecuteAsync(_schema, "UPDATE clusteractors_store_clock SET watched_until = now() + interval '1 hour'");

        await HoldsAsync(_schema, IsCurrent);
        await node.Store.PutAsync("after", "1");
        Assert.Equal(true, await ExecuteAsync(_schema, $"SELECT {IsCurrent}"));
    }

    [Fact]
    public async Task Writes_run_at_read_committed_whatever_the_default_isolation_level_is()
    {
        await using var node = await DatabaseNode.StartAsync($"{_schema};Options=-c default_transaction_isolation=serializable");
        await IncidentDatabase.WorksAsync(node, 1);
        await IncidentDatabase.OnWriteAsync(_schema, "clusteractors_store", "NEW.value := current_setting('transaction_isolation')::bytea");

        await node.Store.PutAsync("level", "");

        Assert.Equal("read committed", await node.Store.GetTextAsync("level"));
    }

    [Theory]
    [InlineData("serializable", false)]
    [InlineData("read\\ committed", true)]
    public async Task An_idle_node_sets_the_isolation_level_only_if_the_default_differs(string level, bool isReadCommitted)
    {
        using var fleet = new FleetDatabase(new PostgreSqlSettings($"{_schema};Options=-c default_transaction_isolation={level}", Name, 10));
        using var poller = new StorePoller(fleet, _ => { }, NoLogger.Instance);
        var polled = RoomHarness.Gate();
        _ = poller.RunAsync(problem =>
        {
            if (problem is null && polled.TrySetResult())
                poller.Dispose();
        });
        await polled.Task.WaitAsync(Eventually.Limit);

        Assert.Equal(isReadCommitted, fleet.IsReadCommitted);
        Assert.Equal("read committed", await fleet.CreateRepeated(fleet.Control, "SHOW transaction_isolation").ExecuteScalarAsync());
    }

    [Fact]
    public async Task A_full_disk_fails_writes_and_degrades_the_health_until_there_is_space()
    {
        await using var node = await DatabaseNode.StartAsync(_schema);
        var readiness = Readiness.Of(node.Context.System);
        await IncidentDatabase.WorksAsync(node, 1);
        await IncidentDatabase.OnWriteAsync(_schema, "clusteractors_store", "RAISE disk_full");

        using var limit = new CancellationTokenSource(Eventually.Limit);
        do
        {
            var failure = await Assert.ThrowsAsync<FleetStoreException>(() => node.Store.PutAsync("a", "1").WaitAsync(limit.Token));
            limit.Token.ThrowIfCancellationRequested();
            Assert.Equal(DataCode.Unavailable, failure.Code);
            Assert.Contains("the disk of PostgreSQL is full", failure.Message, StringComparison.Ordinal);
        }
        while (!readiness.Impairments.Values.Any(part => !part.IsLocal && part.Reason.Contains("is full", StringComparison.Ordinal)));

        Assert.Equal("1", await node.Store.GetTextAsync("round"));
        await node.Store.RemoveAsync("round");
        await ExecuteAsync(_schema, "DROP FUNCTION incident CASCADE");
        await IncidentDatabase.WorksAsync(node, 2);
        await Eventually.HoldsAsync(() => readiness.Impairments.IsEmpty, "the node is healthy");
    }

    [Fact]
    public async Task The_calls_of_the_cache_do_not_wait_for_a_stalled_or_silent_database()
    {
        using var cable = new BlackHole(database.Server.Port);
        await using var node = await DatabaseNode.StartAsync($"{_schema};Port={cable.Port}");
        await IncidentDatabase.WorksAsync(node, 1);
        var cache = FleetStoreService.FailingFast(node.Store);

        // Other calls wait for two minutes.
        await using (await BeginAsync("LOCK TABLE clusteractors_store_clock IN EXCLUSIVE MODE"))
            await Assert.ThrowsAsync<FleetStoreException>(() => cache.PutAsync("session", "1").WaitAsync(Eventually.Limit / 2));
        cable.IsSilent = true;
        var failure = await Assert.ThrowsAsync<FleetStoreException>(() => cache.GetAsync("session").WaitAsync(Eventually.Limit / 2));
        Assert.Contains("PostgreSQL is unavailable", failure.Message, StringComparison.Ordinal);
        await Eventually.HoldsAsync(() => cache.GetAsync("session").IsFaulted, "a call fails without another thread");

        cable.IsSilent = false;
        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (await Record.ExceptionAsync(() => cache.PutAsync("session", "2")) is not null)
            await Task.Delay(50, limit.Token);
    }

    /// <summary>Runs SQL in a transaction that lasts until the connection is closed.</summary>
    private async Task<NpgsqlConnection> BeginAsync(string sql)
    {
        var connection = new NpgsqlConnection($"{_schema};Pooling=false");
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand($"BEGIN; {sql}", connection);
        await command.ExecuteNonQueryAsync();
        return connection;
    }
}
