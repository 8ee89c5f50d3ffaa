using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace ClusterActors.Rooms.PostgreSql;

/// <summary>
/// Knows whether saves can call <c>clusteractors_rooms_save</c>. The schema of an earlier version lacks that procedure, and this role may be
/// unable to create it. Saves do not wait for it. Thread-safe.
/// </summary>
/// <remarks>The server keeps the plans of a procedure, behind any pooler. A prepared statement would belong to a session that PgBouncer shares.</remarks>
internal sealed class SaveProcedure(ConnectionPool pool, ILogger log)
{
    // The first column is null if the procedure is missing.
    private const string Find = """
        SELECT (SELECT bool_or(has_function_privilege(oid, 'EXECUTE')) FROM pg_proc WHERE pronamespace = relnamespace AND proname = 'clusteractors_rooms_save'),
            pg_has_role(relowner, 'USAGE') AND has_schema_privilege(relnamespace, 'CREATE')
        FROM pg_class WHERE oid = ($1 || '.clusteractors_rooms')::regclass
        """;

    // A look at the catalog cannot tell whether this cause is gone.
    private const string ProxyRemedy = "A proxy wraps each statement in a transaction, in which a procedure cannot commit";

    private static readonly TimeSpan LookAgainAfter = TimeSpan.FromSeconds(10);

    // Guards the two fields below.
    private readonly Lock _lock = new();
    private bool _isLooking;
    private long? _lookedAt;

    private volatile bool _isCallable = true;
    private string? _loggedRemedy;

    /// <summary>
    /// Whether a failed call has certainly written nothing, for a reason that may concern only one of its saves. The procedure commits before
    /// it returns, and a cancellation or a lack of resources can still follow.
    /// </summary>
    public static bool ConcernsOneSave(PostgresException failure) => StatementQueue.ConcernsOneStatement(failure)
        && (failure.SqlState is not ['5' or 'X', ..] || failure.Where?.Contains("UPDATE clusteractors_rooms", StringComparison.Ordinal) == true);

    /// <summary>Returns whether to call the procedure now. While it cannot be called, it is looked for in the background now and then.</summary>
    public bool IsCallable(RoomTables tables)
    {
        if (_isCallable)
            return true;
        lock (_lock)
        {
            if (_isLooking || (_lookedAt is { } at && Stopwatch.GetElapsedTime(at) < LookAgainAfter))
                return false;
            _isLooking = true;
        }

        _ = LookAsync(tables);
        return false;
    }

    /// <summary>Stops using the procedure if a failed call shows that it cannot work.</summary>
    public void NoteFailure(RoomTables tables, PostgresException failure)
    {
        var isWrapped = failure.SqlState == PostgresErrorCodes.InvalidTransactionTermination;
        if (isWrapped || failure.SqlState is PostgresErrorCodes.UndefinedFunction or PostgresErrorCodes.InsufficientPrivilege)
            _isCallable = false;
        if (isWrapped)
            Warn(tables, ProxyRemedy);
    }

    private async Task LookAsync(RoomTables tables)
    {
        try
        {
            var (mayCall, mayCreate) = await FindAsync(tables).ConfigureAwait(false);
            if (mayCall is null && mayCreate)
            {
                await using var connection = await pool.OpenConnectionAsync().ConfigureAwait(false);
                await RoomTables.Script.RunAsync(connection, tables.Schema, from: "-- Saves.").ConfigureAwait(false);
                mayCall = true;
            }

            _isCallable = mayCall == true;
            if (mayCall != true)
                Warn(tables, mayCall is null ? "Run the package's schema.sql again as the owner of the schema" : "Grant this role EXECUTE on it");
            else if (_loggedRemedy != ProxyRemedy && Interlocked.Exchange(ref _loggedRemedy, null) is not null)
                log.LogInformation("Rooms save through the procedure {Schema}.clusteractors_rooms_save now", tables.Schema);
        }
        catch (Exception failure)
        {
            Warn(tables, failure.Message);
        }

        lock (_lock)
        {
            _isLooking = false;
            _lookedAt = Stopwatch.GetTimestamp();
        }
    }

    private async Task<(bool? MayCall, bool MayCreate)> FindAsync(RoomTables tables)
    {
        await using var find = pool.CreateCommand(Find);
        find.Parameters.Add(new NpgsqlParameter<string> { TypedValue = tables.Schema });
        await using var row = await find.ExecuteReaderAsync().ConfigureAwait(false);
        await row.ReadAsync().ConfigureAwait(false);
        return (row.GetValue(0) as bool?, row.GetBoolean(1));
    }

    private void Warn(RoomTables tables, string remedy)
    {
        if (Interlocked.Exchange(ref _loggedRemedy, remedy) != remedy)
            log.LogWarning("Rooms save more slowly, because the procedure {Schema}.clusteractors_rooms_save cannot be called. {Remedy}", tables.Schema, remedy);
    }
}
