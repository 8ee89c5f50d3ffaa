using System.Globalization;
using Npgsql;
using static ClusterActors.Rooms.Tests.PostgreSqlServer;
using static ClusterActors.Rooms.Tests.StoreSql;

namespace ClusterActors.Rooms.Tests;

/// <summary>The order and the log of <c>clusteractors_store_write</c>. An open transaction stands for a batch that waits for its commit.</summary>
[Trait("Category", "Slow")]
[Trait("Subject", "PostgreSQL")]
public sealed class ConcurrentBatchSpecs(PostgreSqlServer server) : IClassFixture<PostgreSqlServer>, IAsyncLifetime
{
    private const string Watch = "UPDATE clusteractors_store_clock SET watched_until = now() + interval '15 s'";
    private const string Log = "SELECT string_agg(kind, ',' ORDER BY version) FROM clusteractors_store_changes";

    private string _schema = "";

    public async Task InitializeAsync() => await ExecuteAsync(_schema = await server.CreateSchemaAsync(), PostgreSqlServices.SchemaSql);

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public async Task A_batch_waits_for_one_with_the_same_key_and_sees_its_write()
    {
        await using var first = await BeginAsync(Create("a"));
        var second = await BlockedAsync(Create("a"));

        await first.CommitAsync();

        Assert.Equal("conflict", await second);
    }

    [Theory]
    [InlineData(false, "gap,gap")]
    [InlineData(true, "put,put")]
    public async Task Batches_with_different_keys_commit_in_the_order_of_their_versions(bool isWatched, string log)
    {
        if (isWatched)
            await ExecuteAsync(_schema, Watch);
        await using var first = await BeginAsync(Create("a"));
        var second = await BlockedAsync(Create("b"));

        await first.CommitAsync();

        Assert.Equal("done", await second);
        Assert.Equal("a,b", await ExecuteAsync(_schema, "SELECT string_agg(encode(key, 'escape'), ',' ORDER BY version) FROM clusteractors_store"));
        Assert.Equal(log, await ExecuteAsync(_schema, Log));
    }

    [Fact]
    public async Task A_new_watcher_waits_for_the_running_batch_and_the_next_change_follows_that_batch()
    {
        await using var first = await BeginAsync(Create("a"));
        var watch = await BlockedAsync(Watch);

        await first.CommitAsync();
        await watch;
        await ExecuteAsync(_schema, Create("b"));

        Assert.Equal("gap,put", await ExecuteAsync(_schema, Log));
        Assert.Equal(true, await ExecuteAsync(_schema, "SELECT max(previous) = min(version) FROM clusteractors_store_changes"));
    }

    [Fact]
    public async Task A_sweep_that_empties_the_log_leaves_the_last_version_in_the_clock()
    {
        await ExecuteAsync(_schema, "INSERT INTO clusteractors_store_changes VALUES (7, 0, 'put', 'a', '1')");

        await ExecuteAsync(_schema, "SELECT clusteractors_store_write('{}', '{}', '{}', '{}', '{}', '{}')");

        Assert.Equal(DBNull.Value, await ExecuteAsync(_schema, Log));
        Assert.Equal(7L, await ExecuteAsync(_schema, "SELECT version FROM clusteractors_store_clock"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Without_space_for_the_log_a_put_fails_and_a_removal_moves_the_clock(bool isWatched)
    {
        await ExecuteAsync(_schema, $"{(isWatched ? Watch : "")}; {Create("a")}");
        await IncidentDatabase.OnWriteAsync(_schema, "clusteractors_store_changes", "RAISE disk_full");

        var failure = await Assert.ThrowsAsync<PostgresException>(() => ExecuteAsync(_schema, Create("b")));
        var removal = await ExecuteAsync(_schema, "SELECT entry_version FROM clusteractors_store_write('{remove}', '{a}', '{1}', '{NULL}', '{0}', '{0}')");

        Assert.Equal(PostgresErrorCodes.DiskFull, failure.SqlState);
        Assert.Equal(removal, await ExecuteAsync(_schema, "SELECT version FROM clusteractors_store_clock"));
        Assert.Equal(0L, await ExecuteAsync(_schema, "SELECT count(*) FROM clusteractors_store"));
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

    private Task<OpenTransaction> BeginAsync(string sql) => OpenTransaction.BeginAsync(_schema, sql);

    private Task<Task<object?>> BlockedAsync(string sql) => OpenTransaction.BlockedAsync(_schema, sql);
}
