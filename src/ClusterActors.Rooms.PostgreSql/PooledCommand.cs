using System.Data;
using Npgsql;

namespace ClusterActors.Rooms.PostgreSql;

/// <summary>
/// Statements that run once, as one transaction and in one round trip, on a connection of a <see cref="ConnectionPool"/>. They leave nothing
/// in the session, because PgBouncer shares it. A write is durable only when <see cref="DisposeAsync"/> has succeeded too.
/// </summary>
internal sealed class PooledCommand : IAsyncDisposable
{
    // The database's default may be stricter, and then concurrent writers fail. The setting ends with the transaction. SET TRANSACTION would
    // log a warning without BEGIN.
    public const string ReadCommitted = "SET transaction_isolation = 'read committed'";

    // The server keeps the plan of a prepared statement while a small table grows. The penalty for a scan must not make it compile the plan.
    private const string UseIndexes =
        "SELECT set_config('enable_seqscan', 'off', true), set_config('enable_bitmapscan', 'off', true), set_config('jit', 'off', true)";

    private readonly NpgsqlBatch _batch = new();
    private readonly bool _setsPlanner;
    private ConnectionPool _pool;
    private Session? _session;
    private Task _operation = Task.CompletedTask;
    private bool _hasFailed;
    private bool _isUnconfirmed;

    public PooledCommand(ConnectionPool pool, string sql, bool setsIsolation = true, bool setsPlanner = true)
    {
        _pool = pool;
        if (setsIsolation)
            Add(ReadCommitted);
        _setsPlanner = setsPlanner && pool.Hosts.PreparesStatements;
        if (_setsPlanner)
            Add(UseIndexes);
        Parameters = Add(sql);
    }

    /// <summary>The parameters of the first statement.</summary>
    public NpgsqlParameterCollection Parameters { get; }

    /// <summary>How many seconds the server may be silent; null for <c>Command Timeout</c>.</summary>
    public int? CommandTimeout { get; set; }

    // A statement gets its type when the server has completed it.
    private bool IsIncomplete => _batch.Connection is not null && _batch.BatchCommands[^1].StatementType == Npgsql.StatementType.Unknown;

    /// <summary>
    /// Whether a failure proves that the server has rolled the transaction back. A pooler's own errors name no routine of the server, and can
    /// follow a commit.
    /// </summary>
    public static bool IsRollback(Exception failure) =>
        failure is PostgresException { InvariantSeverity: "ERROR", Routine: not null, SqlState: not ['0', '8', ..] };

    /// <summary>Appends one statement, without a semicolon, and returns its parameters.</summary>
    public NpgsqlParameterCollection Add(string sql)
    {
        var statement = new NpgsqlBatchCommand(sql);
        _batch.BatchCommands.Add(statement);
        return statement.Parameters;
    }

    /// <summary>Takes the connection early. Nothing has been sent if this fails.</summary>
    /// <param name="checks">Whether to spend a round trip on finding out that the connection works.</param>
    /// <param name="cancellation">Stops waiting.</param>
    public async Task ConnectAsync(bool checks, CancellationToken cancellation = default)
    {
        // The objection is that of the statement's own pool, whichever pool lends the connection.
        var objectTo = _pool.ObjectTo;
        try
        {
            _session = await (_pool = _pool.Substitute ?? _pool).RentAsync(cancellation).ConfigureAwait(false);
        }
        catch (PostgresException) when (_pool.Substitute is { } substitute)
        {
            _session = await (_pool = substitute).RentAsync(cancellation).ConfigureAwait(false);
        }

        if (objectTo?.Invoke(_session.Server.StartedAt) is { } objection)
        {
            await DisposeAsync().ConfigureAwait(false);
            throw new NpgsqlException(objection);
        }

        _session.Connection.Notice += OnNotice;
        if (checks)
            await WaitAsync(CheckAsync(_session.Connection), cancellation).ConfigureAwait(false);
    }

    /// <summary>Sends the statements. The reader is at the first one that returns rows, and the last rows arrive before the commit.</summary>
    public async Task<NpgsqlDataReader> ExecuteReaderAsync(CancellationToken cancellation = default)
    {
        if (_session is null)
            await ConnectAsync(checks: false, cancellation).ConfigureAwait(false);
        (_batch.Connection, _batch.Timeout) = (_session!.Connection, CommandTimeout ?? _session.Connection.CommandTimeout);
        _pool.Hosts.LeaveTraces();
        var reading = _setsPlanner ? ReadAfterSettingsAsync(cancellation) : _batch.ExecuteReaderAsync(cancellation);
        await WaitAsync(reading, cancellation).ConfigureAwait(false);
        return await reading.ConfigureAwait(false);
    }

    /// <summary>Runs the statements and returns the connection to its pool. The result is the first value of their rows, if any.</summary>
    public async Task<object?> ExecuteScalarAsync(CancellationToken cancellation = default)
    {
        await using var self = this;
        await using var rows = await ExecuteReaderAsync(cancellation).ConfigureAwait(false);
        return await rows.ReadAsync(cancellation).ConfigureAwait(false) ? rows.GetValue(0) : null;
    }

    /// <summary>Gives up the connection because its server accepts no writes, and returns the exception to throw.</summary>
    public NpgsqlException ReadOnly()
    {
        _hasFailed = true;
        return new NpgsqlException(DatabaseHosts.ReadOnly);
    }

    /// <summary>Returns the connection. Dispose of the reader first.</summary>
    /// <exception cref="NpgsqlException">The server has reported a commit that its synchronous standby has not confirmed.</exception>
    public ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _session, null) is not { } session)
            return default;
        session.Connection.Notice -= OnNotice;
        if (_hasFailed || session.Connection.State != ConnectionState.Open)
        {
            GiveUp(session);
        }
        else if (_pool.Hosts.PreparesStatements && IsIncomplete)
        {
            _ = Task.Run(() => ReturnUnprepared(session));
        }
        else
        {
            _batch.Dispose();
            _pool.Return(session);
        }

        return _isUnconfirmed
            ? ValueTask.FromException(new NpgsqlException("The wait for the synchronous standby was cancelled, so a failover can lose the write"))
            : default;
    }

    private void GiveUp(Session session)
    {
        _pool.Discard(session, _operation);
        _pool.Hosts.Suspect(session.Server, hasFailed: true);
    }

    /// <summary>
    /// If a statement fails in the run that prepares it, Npgsql 10 can record it as one without rows. Later runs would then break the
    /// connection, or shift the results of a batch. This blocks for a round trip, because Npgsql has no asynchronous way.
    /// </summary>
    private void ReturnUnprepared(Session session)
    {
        try
        {
            _batch.Dispose();
            session.Connection.UnprepareAll();
            _pool.Return(session);
        }
        catch (Exception)
        {
            GiveUp(session);
        }
    }

    private async Task<NpgsqlDataReader> ReadAfterSettingsAsync(CancellationToken cancellation)
    {
        var reader = await _batch.ExecuteReaderAsync(cancellation).ConfigureAwait(false);
        try
        {
            await reader.NextResultAsync(cancellation).ConfigureAwait(false);
            return reader;
        }
        catch
        {
            await reader.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    private async Task CheckAsync(NpgsqlConnection connection)
    {
        _pool.Hosts.LeaveTraces();
        await using var check = new NpgsqlCommand("SELECT 1", connection) { CommandTimeout = 2 };
        await check.ExecuteNonQueryAsync().ConfigureAwait(false);
    }

    private async Task WaitAsync(Task operation, CancellationToken cancellation)
    {
        try
        {
            await _pool.Hosts.WaitAsync(_operation = operation, _session!.Server, cancellation).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            _hasFailed = !IsRollback(failure) || failure is PostgresException { SqlState: PostgresErrorCodes.ReadOnlySqlTransaction };
            _pool.NoteFailure(failure);
            throw;
        }
    }

    // The text of the warning depends on the server's language.
    private void OnNotice(object sender, NpgsqlNoticeEventArgs arguments) => _isUnconfirmed |= arguments.Notice.Routine == "SyncRepWaitForLSN";
}
