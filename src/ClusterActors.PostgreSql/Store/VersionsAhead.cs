using Akka.Event;
using static ClusterActors.PostgreSql.Store.StoreRows;

namespace ClusterActors.PostgreSql.Store;

/// <summary>Keeps the log of changes short while the versions are in the future, because the server's clock was ahead (P3).</summary>
/// <remarks>Batches take the age of a change from its version, and would keep all changes until the wrong time. Only the poller's loop uses it.</remarks>
/// <param name="database">The database.</param>
/// <param name="time">Measures the age of changes.</param>
/// <param name="log">Receives the failures.</param>
internal sealed class VersionsAhead(FleetDatabase database, TimeProvider time, ILoggingAdapter log)
{
    private const int MaxChanges = 1_000_000;

    private static readonly TimeSpan Retention = TimeSpan.FromMicroseconds(StorePoller.Retention);

    private readonly UpkeepTask _removal = new("remove old changes", log);

    // The change with the version itself stays, because it may be the last one (P5). Locking the rows would need the privilege UPDATE (S5).
    // Instead, batches remove only past changes and this only future ones, and an advisory lock admits one instance. Its key is "ClAc" in ASCII.
    private readonly string _remove = $"""
        DELETE FROM {database.Schema}.clusteractors_store_changes WHERE version = ANY (ARRAY(
            SELECT version FROM {database.Schema}.clusteractors_store_changes
            WHERE version > (extract(epoch FROM now()) * 1000000)::bigint AND version < $1
                AND (SELECT pg_try_advisory_xact_lock(1131168099, to_regnamespace($2)::oid::integer))
            ORDER BY version LIMIT {MaxChanges}))
        """;

    private (long Version, long At)? _seen;
    private long _removedBefore;

    /// <summary>Notes the result of a poll, and removes the changes that an earlier one has seen long enough ago. The task never fails.</summary>
    /// <param name="version">The store's last version.</param>
    /// <param name="micros">The server's time or an earlier one, in Unix microseconds.</param>
    public Task NoteAsync(long version, long micros)
    {
        if (version <= micros + StorePoller.Retention || version == _removedBefore)
        {
            _seen = null;
            return Task.CompletedTask;
        }

        var (old, at) = _seen ??= (version, time.GetTimestamp());
        if (time.GetElapsedTime(at) < Retention)
            return Task.CompletedTask;
        _seen = (version, time.GetTimestamp());
        _removedBefore = old;
        return _removal.StartAsync(async () =>
        {
            await using var command = database.Data.CreateCommand(_remove);
            command.Parameters.Add(Value(old));
            command.Parameters.Add(Value(database.Schema));
            await command.ExecuteScalarAsync().ConfigureAwait(false);
        });
    }
}
