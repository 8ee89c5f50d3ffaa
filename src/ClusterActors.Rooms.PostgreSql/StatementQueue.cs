using System.Threading.Channels;
using Npgsql;

namespace ClusterActors.Rooms.PostgreSql;

/// <summary>A statement, and how to read its result.</summary>
/// <param name="Sql">The text. It must return rows, possibly none.</param>
/// <param name="Parameters">Creates its parameters. A parameter can be used in one command only.</param>
/// <param name="ReadRow">Converts the current row.</param>
internal sealed record Statement(string Sql, Func<NpgsqlParameter[]> Parameters, Func<NpgsqlDataReader, object> ReadRow);

/// <summary>
/// Runs the statements that are waiting as one transaction, so that many rooms share a connection, a round trip and a sync. A
/// statement that fails, or would wait for a lock, does not affect the others. Thread-safe.
/// </summary>
internal sealed class StatementQueue : IDisposable
{
    private sealed record Waiting(Statement Statement, CancellationToken Cancellation)
    {
        public TaskCompletionSource<List<object>> Rows { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    // It lasts for one transaction, so it leaves nothing behind in a connection that PgBouncer shares.
    private const string LimitLockWaits = "SELECT set_config('lock_timeout', '5ms', true)";
    private const int MaxGroup = 128;
    private const int MaxWaiting = 10_000;

    private readonly Channel<Waiting> _waiting = Channel.CreateBounded<Waiting>(MaxWaiting);
    private readonly NpgsqlDataSource _source;

    /// <param name="source">The database.</param>
    /// <param name="connections">How many connections to use at most.</param>
    public StatementQueue(NpgsqlDataSource source, int connections)
    {
        _source = source;
        for (var connection = 0; connection < connections; connection++)
            _ = RunAsync();
    }

    /// <summary>Runs a statement, and returns its rows once the transaction is committed.</summary>
    public async Task<List<object>> ExecuteAsync(Statement statement, CancellationToken cancellation)
    {
        var waiting = new Waiting(statement, cancellation);
        await _waiting.Writer.WriteAsync(waiting, cancellation).ConfigureAwait(false);
        return await waiting.Rows.Task.WaitAsync(cancellation).ConfigureAwait(false);
    }

    public void Dispose() => _waiting.Writer.TryComplete();

    private async Task RunAsync()
    {
        var group = new List<Waiting>();
        while (await _waiting.Reader.WaitToReadAsync().ConfigureAwait(false))
        {
            while (group.Count < MaxGroup && _waiting.Reader.TryRead(out var waiting))
            {
                if (!waiting.Cancellation.IsCancellationRequested)
                    group.Add(waiting);
            }

            while (group.Count > 0)
                await CommitAsync(group).ConfigureAwait(false);
        }
    }

    /// <summary>Runs a group, and removes the statements that have an outcome. The others were rolled back.</summary>
    private async Task CommitAsync(List<Waiting> group)
    {
        var results = new List<List<object>>(group.Count);
        var hasBegun = false;
        try
        {
            await using (var batch = CreateBatch(group))
            await using (var reader = await batch.ExecuteReaderAsync().ConfigureAwait(false))
            {
                // The last NextResultAsync waits for the commit.
                for (hasBegun = true; await reader.NextResultAsync().ConfigureAwait(false);)
                {
                    var rows = new List<object>();
                    while (await reader.ReadAsync().ConfigureAwait(false))
                        rows.Add(group[results.Count].Statement.ReadRow(reader));
                    results.Add(rows);
                }
            }

            for (var index = 0; index < group.Count; index++)
                group[index].Rows.TrySetResult(results[index]);
        }
        catch (PostgresException failure) when (hasBegun && results.Count < group.Count && failure.InvariantSeverity == "ERROR")
        {
            group[results.Count].Rows.TrySetException(failure);
            group.RemoveAt(results.Count);
            return;
        }
        catch (Exception failure)
        {
            foreach (var waiting in group)
                waiting.Rows.TrySetException(failure);
        }

        group.Clear();
    }

    private NpgsqlBatch CreateBatch(List<Waiting> group)
    {
        var batch = _source.CreateBatch();
        batch.BatchCommands.Add(new NpgsqlBatchCommand(LimitLockWaits));
        foreach (var (statement, _) in group)
        {
            var command = new NpgsqlBatchCommand(statement.Sql);
            command.Parameters.AddRange(statement.Parameters());
            batch.BatchCommands.Add(command);
        }

        return batch;
    }
}
