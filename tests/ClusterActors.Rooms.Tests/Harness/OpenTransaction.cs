using ClusterActors.TestSupport;
using Npgsql;

namespace ClusterActors.Rooms.Tests;

/// <summary>A transaction that keeps its locks and its snapshot until it is committed or disposed of.</summary>
internal sealed class OpenTransaction(NpgsqlConnection connection) : IAsyncDisposable
{
    public static async Task<OpenTransaction> BeginAsync(string connectionString, string sql)
    {
        var connection = new NpgsqlConnection($"{connectionString};Pooling=false");
        await connection.OpenAsync();
        var transaction = new OpenTransaction(connection);
        await transaction.RunAsync($"BEGIN; {sql}");
        return transaction;
    }

    /// <summary>Starts a statement in another session, and returns its task when it waits for a lock.</summary>
    public static async Task<Task<object?>> BlockedAsync(string connectionString, string sql)
    {
        var result = PostgreSqlServer.ExecuteAsync(connectionString, sql);
        await PostgreSqlServer.HoldsAsync(connectionString, "count(*) > 0 FROM pg_locks WHERE NOT granted");
        return result.WaitAsync(Eventually.Limit);
    }

    public Task CommitAsync() => RunAsync("COMMIT");

    public ValueTask DisposeAsync() => connection.DisposeAsync();

    private async Task RunAsync(string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        await command.ExecuteNonQueryAsync();
    }
}
