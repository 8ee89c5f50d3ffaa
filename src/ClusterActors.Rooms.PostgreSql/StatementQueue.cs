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

    // The settings last for one transaction, so they leave nothing behind in a connection that PgBouncer shares. A standby has old rows.
    public const string BeginReads = "SELECT current_setting('transaction_read_only')::boolean, set_config('lock_timeout', '5ms', true)";

    // An update of many rooms must look up each row, even if the statistics say that the table is small. A kept plan may not do that.
    // If this machine vanishes in the middle of a batch, the server frees its rows after 8 s. Other systems log these options as unsupported.
    public const string BeginWrites = $"""
        {BeginReads}, set_config('enable_hashjoin', 'off', true), set_config('enable_mergejoin', 'off', true),
        set_config('plan_cache_mode', 'force_custom_plan', true), CASE WHEN version() LIKE '%linux%' THEN
            set_config('tcp_keepalives_idle', '3', true) || set_config('tcp_keepalives_interval', '1', true) || set_config('tcp_user_timeout', '8000', true)
        END
        """;

    private const int MaxGroup = 128;
    private const int MaxWaiting = 10_000;

    private readonly Channel<Waiting> _waiting = Channel.CreateBounded<Waiting>(MaxWaiting);
    private readonly ConnectionPool _pool;
    private readonly string _begin;

    /// <param name="pool">The database.</param>
    /// <param name="connections">How many connections to use at most.</param>
    /// <param name="writes">Whether the statements lock rows.</param>
    public StatementQueue(ConnectionPool pool, int connections, bool writes)
    {
        (_pool, _begin) = (pool, writes ? BeginWrites : BeginReads);
        for (var connection = 0; connection < connections; connection++)
            _ = RunAsync();
    }

    /// <summary>Whether a failure has rolled the transaction back, and the other statements may succeed without the failed one.</summary>
    /// <remarks>Npgsql closes the connection after an error of class 53, such as a full disk.</remarks>
    public static bool ConcernsOneStatement(PostgresException failure) =>
        PooledCommand.IsRollback(failure) && failure.SqlState is not (PostgresErrorCodes.ReadOnlySqlTransaction or ['5', '3', ..]);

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
                if (await reader.ReadAsync().ConfigureAwait(false) && reader.GetBoolean(0))
                    throw batch.ReadOnly();

                // The last NextResultAsync waits for the commit.
                for (hasBegun = true; await reader.NextResultAsync().ConfigureAwait(false);)
                {
                    var rows = new List<object>();
                    while (await reader.ReadAsync().ConfigureAwait(false))
                        rows.Add(group[results.Count].Statement.ReadRow(reader));
                    results.Add(rows);
                }
            }

            foreach (var (waiting, rows) in group.Zip(results))
                waiting.Rows.TrySetResult(rows);
        }
        catch (PostgresException failure) when (hasBegun && results.Count < group.Count && ConcernsOneStatement(failure))
        {
            group[results.Count].Rows.TrySetException(failure);
            group.RemoveAt(results.Count);
            return;
        }
        catch (Exception failure)
        {
            _pool.NoteFailure(failure);
            foreach (var waiting in group)
                waiting.Rows.TrySetException(failure);
        }

        group.Clear();
    }

    private PooledCommand CreateBatch(List<Waiting> group)
    {
        var batch = _pool.CreateCommand(_begin);
        foreach (var (statement, _) in group)
            batch.Add(statement.Sql).AddRange(statement.Parameters());
        return batch;
    }
}
