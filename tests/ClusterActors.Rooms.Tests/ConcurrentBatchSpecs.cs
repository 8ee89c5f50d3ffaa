using System.Globalization;
using ClusterActors.PostgreSql;
using ClusterActors.TestSupport;
using Npgsql;
using static ClusterActors.Rooms.Tests.PostgreSqlServer;

namespace ClusterActors.Rooms.Tests;

/// <summary>The locks of <c>clusteractors_store_write</c>. An open transaction stands for a batch that waits for its commit.</summary>
[Trait("Category", "Slow")]
public sealed class ConcurrentBatchSpecs(PostgreSqlServer server) : IClassFixture<PostgreSqlServer>, IAsyncLifetime
{
    private const string Watch = "UPDATE clusteractors_store_clock SET watched_until = now() + interval '15 s'";

    private string _schema = "";

    // A clock that is ahead never has to be moved, which would make that batch exclusive.
    public async Task InitializeAsync() => await ExecuteAsync(
        _schema = await server.CreateSchemaAsync(),
        $"{PostgreSqlServices.SchemaSql}; UPDATE clusteractors_store_clock SET version = extract(epoch FROM now() + interval '1 day') * 1000000");

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public async Task A_batch_does_not_wait_for_the_commit_of_one_with_other_keys()
    {
        await using var first = await BeginAsync(Create("a"));

        Assert.Equal("done", await ExecuteAsync(_schema, Create("b")));
    }

    [Fact]
    public async Task Eight_concurrent_batches_and_one_that_waits_for_them_use_different_versions()
    {
        var running = new List<OpenTransaction>();
        try
        {
            for (var batch = 0; batch < 8; batch++)
            {
                running.Add(await BeginAsync(
                    $"SELECT clusteractors_store_write('{{put,put}}', '{{a{batch},b{batch}}}', '{{1,1}}', '{{0,0}}', '{{0,0}}', '{{0,0}}')"));
            }

            var ninth = await BlockedAsync(Create("c"));

            await Task.WhenAll(running.Select(batch => batch.CommitAsync()));

            Assert.Equal("done", await ninth);
            Assert.Equal(17L, await ExecuteAsync(_schema, "SELECT count(DISTINCT version) FROM clusteractors_store"));
        }
        finally
        {
            foreach (var batch in running)
                await batch.DisposeAsync();
        }
    }

    [Fact]
    public async Task A_batch_waits_for_one_with_the_same_key_and_sees_its_write()
    {
        await using var first = await BeginAsync(Create("a"));
        var second = await BlockedAsync(Create("a"));

        await first.CommitAsync();

        Assert.Equal("conflict", await second);
    }

    [Fact]
    public async Task A_new_watcher_waits_for_the_running_batches_and_a_batch_behind_it_is_rolled_back()
    {
        await using var first = await BeginAsync(Create("a"));
        var watch = await BlockedAsync(Watch);
        var late = await BlockedAsync(Create("b"), waiting: 2);

        await first.CommitAsync();

        await watch;
        Assert.Equal(PostgresErrorCodes.SerializationFailure, (await Assert.ThrowsAsync<PostgresException>(() => late)).SqlState);
        Assert.Equal("done", await ExecuteAsync(_schema, Create("b")));
        Assert.Equal("gap,put", await ExecuteAsync(_schema, "SELECT string_agg(kind, ',' ORDER BY version) FROM clusteractors_store_changes"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Batches_commit_in_order_while_an_instance_watches_and_after_an_upgrade(bool isUpgrade)
    {
        const string CreatedLongAgo = "UPDATE clusteractors_store_clock SET watched_until = now() - interval '1 day'";
        await ExecuteAsync(_schema, isUpgrade ? $"{CreatedLongAgo}; {PostgreSqlServices.SchemaSql}" : Watch);
        await using var first = await BeginAsync(Create("a"));
        var second = await BlockedAsync(Create("b"));

        await first.CommitAsync();

        Assert.Equal("done", await second);
        Assert.Equal(true, await ExecuteAsync(_schema, "SELECT max(previous) = min(version) FROM clusteractors_store_changes"));
    }

    [Fact]
    public async Task Instances_that_change_the_same_keys_in_any_order_lose_no_update()
    {
        const int Keys = 6, Rounds = 20;
        var nodes = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => DatabaseNode.StartAsync(_schema)));
        try
        {
            await Task.WhenAll(nodes.SelectMany((node, index) => Enumerable.Range(index, Keys).Select(key => CountAsync(node.Store, $"{key % Keys}"))));

            Assert.Equal(Enumerable.Repeat($"{nodes.Length * Rounds * 2}", Keys), await Task.WhenAll(Enumerable.Range(0, Keys).Select(key => nodes[0].Store.GetTextAsync($"{key}"))));
            Assert.DoesNotContain(nodes.SelectMany(node => node.Log), line => line.Contains("deadlock", StringComparison.Ordinal));
        }
        finally
        {
            foreach (var node in nodes)
                await node.DisposeAsync();
        }

        static async Task CountAsync(IFleetStore store, string key)
        {
            for (var round = 0; round < Rounds; round++)
            {
                await store.AddAsync(key, 1, lifetime: null);
                while (await store.GetAsync(key) is { } entry && await store.TryPutAsync(key, Next(entry.Value), entry.Version, lifetime: null) is null)
                    await Task.Yield();
            }
        }

        static byte[] Next(ReadOnlyMemory<byte> count) => System.Text.Encoding.UTF8.GetBytes($"{int.Parse(count.Span, CultureInfo.InvariantCulture) + 1}");
    }

    private static string Create(string key) => $"SELECT outcome FROM clusteractors_store_write('{{put}}', '{{{key}}}', '{{1}}', '{{0}}', '{{0}}', '{{0}}')";

    private async Task<OpenTransaction> BeginAsync(string sql)
    {
        var transaction = new OpenTransaction(new NpgsqlConnection($"{_schema};Pooling=false"));
        await transaction.Connection.OpenAsync();
        await transaction.RunAsync($"BEGIN; {sql}");
        return transaction;
    }

    /// <summary>Starts a statement, and returns when so many sessions wait for a lock.</summary>
    private async Task<Task<object?>> BlockedAsync(string sql, int waiting = 1)
    {
        var result = ExecuteAsync(_schema, sql);
        await HoldsAsync(_schema, $"count(DISTINCT pid) = {waiting} FROM pg_locks WHERE NOT granted");
        return result.WaitAsync(Eventually.Limit);
    }

    private sealed record OpenTransaction(NpgsqlConnection Connection) : IAsyncDisposable
    {
        public async Task RunAsync(string sql)
        {
            await using var command = new NpgsqlCommand(sql, Connection);
            await command.ExecuteNonQueryAsync();
        }

        public Task CommitAsync() => RunAsync("COMMIT");

        public ValueTask DisposeAsync() => Connection.DisposeAsync();
    }
}
