using System.Text;
using ClusterActors.PostgreSql.Store;
using ClusterActors.TestSupport;
using Npgsql;
using static ClusterActors.Rooms.Tests.PostgreSqlServer;

namespace ClusterActors.Rooms.Tests;

/// <summary>A machine vanishes while its session has the lock of the fleet store, and no other instance has a write to make.</summary>
[Trait("Category", "Slow")]
[Trait("Subject", "PostgreSQL")]
public sealed class VanishedWriterSpecs(IncidentDatabase database) : IClassFixture<IncidentDatabase>, IAsyncLifetime
{
    private const string Stalled = "FROM pg_stat_activity WHERE application_name = 'vanishing' AND backend_xid IS NOT NULL AND wait_event = 'ClientRead'";
    private const int SyncMessageBytes = 5;

    private string _schema = "";

    private string Name => new NpgsqlConnectionStringBuilder(_schema).SearchPath!;

    public async Task InitializeAsync() => _schema = await database.Server.CreateSchemaAsync();

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public async Task A_sweep_ends_the_session_of_a_vanished_batch_and_calls_are_not_refused_meanwhile()
    {
        await using var node = await DatabaseNode.StartAsync(_schema);
        await node.Store.PutAsync("a", "1");
        var linesOfStart = node.Log.Count;
        using var cable = await VanishAsync(
            $"SELECT * FROM \"{Name}\".clusteractors_store_write($1, $2, $3, $4, $5, $6)",
            [One("put"), One("a"u8.ToArray()), One("2"u8.ToArray()), One<long?>(null), One(0L), One(0L)]);

        await ExecuteAsync(_schema, "INSERT INTO clusteractors_store VALUES ('expired', '', 1, now())");

        await HoldsAsync(_schema, "count(*) = 1 FROM clusteractors_store");
        Assert.Equal("1", await node.Store.GetTextAsync("a"));
        await AssertHealedAsync(node, linesOfStart);

        static NpgsqlParameter One<T>(T value) => new NpgsqlParameter<T[]> { TypedValue = [value] };
    }

    [Fact]
    public async Task A_new_watch_ends_the_session_of_a_vanished_watcher()
    {
        await using var node = await DatabaseNode.StartAsync(_schema);
        await node.Store.PutAsync("a", "1");
        var linesOfStart = node.Log.Count;
        using var cable = await VanishAsync(
            $"UPDATE \"{Name}\".clusteractors_store_clock SET watched_until = greatest(watched_until, now() + interval '15 s') WHERE id = 1", []);

        await using var changes = node.Store.WatchAsync("").GetAsyncEnumerator();
        Assert.True(await changes.MoveNextAsync().AsTask().WaitAsync(Eventually.Limit));

        await HoldsAsync(_schema, "watched_until > now() FROM clusteractors_store_clock");
        await AssertHealedAsync(node, linesOfStart);
    }

    [Fact]
    public async Task Reads_go_on_with_the_fewest_connections_while_a_write_and_background_statements_wait_for_the_lock()
    {
        await using var node = await DatabaseNode.StartAsync($"{_schema};{Patient}", "postgreSql.maxConnections=4");
        await node.Store.PutAsync("a", "1");
        var statements = node.Context.Get<DatabaseStore>().Poller.Lock;
        await using var holder = await OpenTransaction.BeginAsync(_schema, "SELECT FROM clusteractors_store_clock FOR UPDATE");

        // These statements have no lock timeout, so they keep their connections for as long as the lock is held.
        var waiting = Task.WhenAll(Enumerable.Range(0, 3).Select(_ => statements.ExecuteAsync(statements.KeepLogging)));
        var write = node.Store.PutAsync("b", "1");
        await HoldsAsync(_schema, "count(*) >= 2 FROM pg_locks WHERE NOT granted");

        Assert.Equal("1", await node.Store.GetTextAsync("a"));
        await holder.CommitAsync();
        await Task.WhenAll(waiting, write);
    }

    private static async Task AssertHealedAsync(DatabaseNode node, int linesOfStart)
    {
        await Eventually.HoldsAsync(() => node.Log.Any(line => line.Contains("Ended the PostgreSQL session", StringComparison.Ordinal)), "it has warned");

        // A slow creation of the schema causes that warning too.
        Assert.DoesNotContain(node.Log.Skip(linesOfStart), line => line.Contains("PostgreSQL is unavailable", StringComparison.Ordinal));
        await node.Store.PutAsync("b", "1");
    }

    /// <summary>Sends a statement as version 0.9 words it, without the last message, which would commit it.</summary>
    private async Task<BlackHole> VanishAsync(string sql, NpgsqlParameter[] parameters)
    {
        var cable = new BlackHole(database.Server.Port);
        cable.OnRequest = bytes =>
        {
            if (bytes.AsSpan().IndexOf(Encoding.ASCII.GetBytes(sql)) < 0)
                return bytes;
            cable.Swallow();
            return bytes[..^SyncMessageBytes];
        };
        _ = Record.ExceptionAsync(async () =>
        {
            await using var connection = new NpgsqlConnection($"{_schema};Port={cable.Port};Pooling=false;Application Name=vanishing;Command Timeout=0");
            await connection.OpenAsync();
            await using var command = new NpgsqlCommand(sql, connection);
            command.Parameters.AddRange(parameters);
            await command.ExecuteNonQueryAsync();
        });
        await HoldsAsync(_schema, $"count(*) > 0 {Stalled}");
        return cable;
    }
}
