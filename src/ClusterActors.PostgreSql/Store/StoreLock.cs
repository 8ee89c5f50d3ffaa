using System.Diagnostics.CodeAnalysis;
using Akka.Event;
using Npgsql;

namespace ClusterActors.PostgreSql.Store;

/// <summary>
/// The statements that lock the store's clock (rule P1 in <c>src/ClusterActors.PostgreSql/RULES.md</c>), and the way to take that lock from an
/// instance that has stopped in one of them (P8). Thread-safe.
/// </summary>
/// <remarks>Instances recognize each other's sessions by the text of these statements, so it must stay that of earlier versions.</remarks>
/// <param name="database">The database.</param>
/// <param name="log">Receives a warning when the session of another instance was ended.</param>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle, and statements use it until they have ended.")]
internal sealed class StoreLock(FleetDatabase database, ILoggingAdapter log)
{
    /// <summary>The <c>lock_timeout</c> of <c>clusteractors_store_write</c>.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    // P8: with the writer's batch, at most two connections wait for the lock. The smallest pool has three.
    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>Applies a batch.</summary>
    public string Write { get; } = $"SELECT * FROM {database.Schema}.clusteractors_store_write($1, $2, $3, $4, $5, $6)";

    /// <summary>Has the next batches log their changes (P4). The time must stay below <c>max_watch_lead</c> (P9).</summary>
    public string KeepLogging { get; } =
        $"UPDATE {database.Schema}.clusteractors_store_clock SET watched_until = greatest(watched_until, now() + interval '15 s') WHERE id = 1";

    /// <summary>Records that an export was completed.</summary>
    public string RecordBackup { get; } = $"UPDATE {database.Schema}.clusteractors_store_clock SET backed_up_at = now() WHERE id = 1";

    /// <summary>Whether a statement has failed because it did not get the lock in time.</summary>
    public static bool IsTimeout(Exception? failure) => failure is PostgresException { SqlState: PostgresErrorCodes.LockNotAvailable };

    /// <summary>Runs one of the statements after the earlier calls, and ends the stalled sessions if it waits for <see cref="Timeout"/>.</summary>
    public async Task ExecuteAsync(string statement, params NpgsqlParameter[] parameters)
    {
        await _turn.WaitAsync().ConfigureAwait(false);
        try
        {
            await using var command = database.Data.CreateCommand(statement);
            command.Parameters.AddRange(parameters);
            await command.ConnectAsync(checks: false).ConfigureAwait(false);
            Task running = command.ExecuteScalarAsync();
            await running.WaitAsync(Timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!running.IsCompleted || IsTimeout(running.Exception?.InnerException))
                await EndStalledAsync().ConfigureAwait(false);
            await running.ConfigureAwait(false);
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Ends the sessions whose instance has stopped before its commit. It throws no exception.</summary>
    public async Task EndStalledAsync()
    {
        try
        {
            if (await database.Data.EndStalledAsync(Write, KeepLogging, RecordBackup).ConfigureAwait(false) > 0)
                log.Warning("Ended the PostgreSQL session of an instance that stopped in the middle of a batch and kept the fleet store locked");
        }
        catch (Exception failure)
        {
            log.Debug("Cannot end the stalled sessions of other instances: {Problem}", StoreRows.Describe(failure));
        }
    }
}
