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
[Trait("Subject", "PostgreSQL")]
public sealed class CrowdedDatabaseSpecs(IncidentDatabase database) : IClassFixture<IncidentDatabase>, IAsyncLifetime
{
    private const string Report = "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM clusteractors_store";

    private string _schema = "";

    private string Name => new NpgsqlConnectionStringBuilder(_schema).SearchPath!;

    public async Task InitializeAsync() => _schema = await database.Server.CreateSchemaAsync();

    public Task DisposeAsync() => Task.CompletedTask;

    [Theory]
    [InlineData("'{put}', ARRAY[uuid_send(gen_random_uuid())], '{1}', '{NULL}', '{1}', '{0}'")] // entries that expire at once
    [InlineData("'{remove}', ARRAY[int8send(nextval('removed'))], '{1}', '{NULL}', '{0}', '{0}'")]
    public async Task A_long_transaction_does_not_make_a_batch_read_more_pages(string arguments)
    {
        await ExecuteAsync(_schema, $"""
            {PostgreSqlServices.SchemaSql}; CREATE SEQUENCE removed;
            INSERT INTO clusteractors_store SELECT int8send(n), '', n FROM generate_series(1, 4000) AS n
            """);
        await using var report = await BeginAsync(Report);

        var early = await PagesAfterAsync(100);
        var late = await PagesAfterAsync(3000);

        Assert.InRange(late, 1, early + 10);

        // Only the last batches are measured.
        async Task<long> PagesAfterAsync(int batches)
        {
            var batch = $"clusteractors_store_write({arguments})";
            await using var connection = new NpgsqlConnection($"{_schema};Pooling=false;Command Timeout=120");
            await connection.OpenAsync();
            await using var load = new NpgsqlCommand($"DO $$ BEGIN FOR n IN 1..{batches} LOOP PERFORM {batch}; COMMIT; END LOOP; END $$", connection);
            await load.ExecuteNonQueryAsync();
            await using var explain = new NpgsqlCommand($"EXPLAIN (ANALYZE, BUFFERS, FORMAT JSON) SELECT {batch}", connection);
            var pages = new List<long>();
            while (pages.Count < 10)
                pages.Add(JsonElement.Parse((string)(await explain.ExecuteScalarAsync())!)[0].GetProperty("Plan").GetProperty("Shared Hit Blocks").GetInt64());
            return pages.Min();
        }
    }

    [Fact]
    public async Task Batches_do_not_wait_for_an_analysis_in_an_open_transaction()
    {
        await ExecuteAsync(_schema, $"{PostgreSqlServices.SchemaSql}; {StoreSql.Create("a")}");

        await using var analysis = await BeginAsync("ANALYZE clusteractors_store, clusteractors_store_clock, clusteractors_store_changes");

        Assert.Equal("done", await ExecuteAsync(_schema, StoreSql.Create("b")));
    }

    [Fact]
    public async Task Batches_do_not_wait_for_a_concurrent_reindex_that_waits_for_a_report()
    {
        await ExecuteAsync(_schema, $"{PostgreSqlServices.SchemaSql}; {StoreSql.Create("a")}");
        await using var report = await BeginAsync(Report);

        var reindex = await OpenTransaction.BlockedAsync(_schema, "REINDEX TABLE CONCURRENTLY clusteractors_store_clock");

        Assert.Equal("done", await ExecuteAsync(_schema, StoreSql.Create("b")));
        await report.CommitAsync();
        await reindex;
    }

    [Fact]
    public async Task The_clock_has_the_last_version_while_watched_until_is_far_ahead()
    {
        await using var node = await DatabaseNode.StartAsync(_schema);
        await IncidentDatabase.WorksAsync(node, 1);
        await node.Store.PutAsync("before", "1");
        const string IsCurrent = "(SELECT version FROM clusteractors_store_clock) = (SELECT max(version) FROM clusteractors_store)";

        await ExecuteAsync(_schema, "UPDATE clusteractors_store_clock SET watched_until = now() + interval '1 hour'");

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

    private Task<OpenTransaction> BeginAsync(string sql) => OpenTransaction.BeginAsync(_schema, sql);
}
