using System.Globalization;
using System.Runtime.CompilerServices;
using ClusterActors.Core.Hosting;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Storage;
using Microsoft.Extensions.Logging;
using Npgsql;
using NpgsqlTypes;

namespace ClusterActors.Rooms.PostgreSql;

/// <summary>Stores each room in a row, with a random version that every write replaces. It uses at most five connections.</summary>
internal class PostgreSqlRoomStore(ConnectionPool pool, bool ownsPool, string? schema, ILogger log) : IFailoverRoomStore, IDisposable
{
    public const int MaxConnections = 5;

    // In milliseconds.
    private const long Second = 1000;
    private const long Minute = 60_000;

    // A record can have 1 MiB.
    // The pages of a listing grow, so that a short one reads little.
    private const int FirstRowsPerList = 16;
    private const int MaxRowsPerList = 64;

    private static readonly TimeSpan FirstLockRetry = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan LastLockRetry = TimeSpan.FromSeconds(1);
    private static readonly object Changed = new();

    private readonly SaveQueue _saves = new(pool, new Beat(), log);

    // For new records, alarms, and the saves that the other queue declines.
    private readonly StatementQueue _writes = new(pool, connections: 1, writes: true);
    private readonly StatementQueue _reads = new(pool, connections: 2, writes: false);

    // For the statements that have met a lock, and the removal of expired rows.
    private readonly StatementQueue _slow = new(pool, connections: 1, writes: true);
    private Lazy<Task<RoomTables>>? _tables;
    private long _nextCleanUp;
    private long _nextLockWarning;
    private long _nextStallCheck;

    public async Task<StoredRoom?> ReadAsync(RoomKey room, CancellationToken cancellation)
    {
        var tables = await OpenAsync(cancellation).ConfigureAwait(false);
        var read = new Statement(tables.Read, () => [Value(room.Type), Value(room.Id)], RoomIn);
        return (StoredRoom?)(await RunAsync(_reads, read, room, cancellation).ConfigureAwait(false)).FirstOrDefault();
    }

    public async Task<string?> ReadVersionAsync(RoomKey room, CancellationToken cancellation)
    {
        var tables = await OpenAsync(cancellation).ConfigureAwait(false);
        var read = new Statement(tables.ReadVersion, () => [Value(room.Type), Value(room.Id)], row => row.GetString(0));
        return (string?)(await RunAsync(_reads, read, room, cancellation).ConfigureAwait(false)).FirstOrDefault();
    }

    /// <remarks>
    /// A pooler keeps its connections open while the server changes. A server that recovers from the crash of one of its processes keeps its
    /// start time, and ends all connections. The value therefore covers both.
    /// </remarks>
    public async Task<string> ReadContinuityAsync(CancellationToken cancellation) =>
        $"{await ReadServerStartAsync(cancellation).ConfigureAwait(false)}/{pool.Hosts.Generation}";

    public async Task<string?> TryWriteAsync(RoomKey room, ReadOnlyMemory<byte> json, string? expected, TimeSpan? lifetime, CancellationToken cancellation)
    {
        var tables = await OpenAsync(cancellation).ConfigureAwait(false);
        if (lifetime is not null && IsDue(ref _nextCleanUp, Minute))
            _ = RemoveExpiredAsync(tables);
        if (pool.Hosts.LacksUnicode)
            json = JsonText.ToAscii(json);
        var version = Random.Shared.NextInt64();
        long? condition = expected is null ? null : long.Parse(expected, CultureInfo.InvariantCulture);
        var outcome = SaveOutcome.Declined;
        if (condition is { } old)
        {
            var save = new PendingSave { Tables = tables, Room = room, Expected = old, Version = version, Json = json, Lifetime = lifetime };
            using (cancellation.UnsafeRegister(static (save, token) => ((PendingSave)save!).TrySetCanceled(token), save))
            {
                _saves.Add(save);
                outcome = await save.Task.ConfigureAwait(false);
            }
        }

        var isWritten = outcome == SaveOutcome.Declined
            ? await RunAsync(_writes, WriteOf(tables, room, version, json, lifetime, condition), room, cancellation).ConfigureAwait(false) is not []
            : outcome == SaveOutcome.Written;
        return isWritten ? version.ToString(CultureInfo.InvariantCulture) : null;
    }

    public async IAsyncEnumerable<KeyValuePair<string, StoredRoom>> ListRoomsAsync(
        string type, string prefix, string? after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var tables = await OpenAsync(cancellation).ConfigureAwait(false);
        for (var limit = FirstRowsPerList; ; limit = Math.Min(2 * limit, MaxRowsPerList))
        {
            var list = new Statement(
                tables.List,
                () => [Value(type), Value(prefix), Value(after ?? ""), Value(limit)],
                row => KeyValuePair.Create(row.GetString(2), RoomIn(row)));
            var rows = await RunAsync(_reads, list, null, cancellation).ConfigureAwait(false);
            foreach (var room in rows.Cast<KeyValuePair<string, StoredRoom>>())
            {
                after = room.Key;
                yield return room;
            }

            if (rows.Count < limit)
                yield break;
        }
    }

    public async IAsyncEnumerable<string> ListTypesAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        var tables = await OpenAsync(cancellation).ConfigureAwait(false);
        var after = "";
        while (await RunAsync(_reads, NextAfter(after), null, cancellation).ConfigureAwait(false) is [string type])
        {
            after = type;
            yield return type;
        }

        Statement NextAfter(string type) => new(tables.NextType, () => [Value(type)], row => row.GetString(0));
    }

    public async Task AddAlarmAsync(AlarmEntry entry, CancellationToken cancellation)
    {
        var tables = await OpenAsync(cancellation).ConfigureAwait(false);
        var add = new Statement(
            tables.AddAlarm, () => [Value(entry.Shard), Value(entry.Due), Value(entry.Token), Value(entry.Room.Type), Value(entry.Room.Id)], _ => Changed);
        await RunAsync(_writes, add, entry.Room, cancellation).ConfigureAwait(false);
    }

    public async Task RemoveAlarmAsync(AlarmEntry entry, CancellationToken cancellation)
    {
        var tables = await OpenAsync(cancellation).ConfigureAwait(false);
        var remove = new Statement(tables.RemoveAlarm, () => [Value(entry.Shard), Value(entry.Due), Value(entry.Token)], _ => Changed);
        await RunAsync(_writes, remove, entry.Room, cancellation).ConfigureAwait(false);
    }

    public virtual async Task<IReadOnlyList<AlarmEntry>> ListAlarmsAsync(
        int shard, (long Due, long Token) after, long until, int limit, CancellationToken cancellation)
    {
        var tables = await OpenAsync(cancellation).ConfigureAwait(false);
        var list = new Statement(
            tables.ListAlarms,
            () => [Value(shard), Value(after.Due), Value(after.Token), Value(until), Value(limit)],
            row => new AlarmEntry(shard, row.GetInt64(0), row.GetInt64(1), new RoomKey(row.GetString(2), row.GetString(3))));
        return [.. (await RunAsync(_reads, list, null, cancellation).ConfigureAwait(false)).Cast<AlarmEntry>()];
    }

    public void Dispose()
    {
        _writes.Dispose();
        _reads.Dispose();
        _slow.Dispose();
        if (!ownsPool)
            return;
        pool.Dispose();
        pool.Hosts.Dispose();
    }

    private static NpgsqlParameter<T> Value<T>(T value) => new() { TypedValue = value };

    private static Statement WriteOf(RoomTables tables, RoomKey room, long version, ReadOnlyMemory<byte> json, TimeSpan? lifetime, long? expected) => new(
        expected is null ? tables.Insert : tables.Update,
        () =>
        [
            Value(room.Type),
            Value(room.Id),
            Value(version),
            new NpgsqlParameter<ReadOnlyMemory<byte>> { TypedValue = json, NpgsqlDbType = NpgsqlDbType.Json },
            new NpgsqlParameter<TimeSpan?> { TypedValue = lifetime, NpgsqlDbType = NpgsqlDbType.Interval },
            .. expected is { } current ? [Value(current)] : Array.Empty<NpgsqlParameter>(),
        ],
        _ => Changed);

    /// <summary>Returns true once in a period.</summary>
    private static bool IsDue(ref long next, long period)
    {
        var (due, now) = (Volatile.Read(ref next), Environment.TickCount64);
        return now >= due && Interlocked.CompareExchange(ref next, now + period, due) == due;
    }

    // A room must read the bytes that it has written, because the sizes of entries decide where the segments of a history end.
    private StoredRoom RoomIn(NpgsqlDataReader row) => new(
        pool.Hosts.LacksUnicode ? JsonText.Compact(row.GetFieldValue<byte[]>(0)) : row.GetFieldValue<byte[]>(0),
        row.GetInt64(1).ToString(CultureInfo.InvariantCulture));

    /// <summary>Runs a statement. While it meets a lock, it tries again without holding a connection in between.</summary>
    private async Task<List<object>> RunAsync(StatementQueue queue, Statement statement, RoomKey? room, CancellationToken cancellation)
    {
        for (var pause = FirstLockRetry; ; (queue, pause) = (_slow, 2 * pause < LastLockRetry ? 2 * pause : LastLockRetry))
        {
            try
            {
                return await queue.ExecuteAsync(statement, cancellation).ConfigureAwait(false);
            }
            catch (PostgresException failure)
                when (failure.SqlState is PostgresErrorCodes.LockNotAvailable or PostgresErrorCodes.DeadlockDetected or PostgresErrorCodes.SerializationFailure)
            {
                if (pause == LastLockRetry && room is not null && IsDue(ref _nextLockWarning, Minute))
                    log.LogWarning("Room {Room} waits for a lock on its row or table in PostgreSQL. End the transaction that holds it", room);
                if (pause == LastLockRetry && IsDue(ref _nextStallCheck, Second))
                    await EndStalledAsync(await OpenAsync(cancellation).ConfigureAwait(false)).WaitAsync(cancellation).ConfigureAwait(false);
            }

            await Task.Delay(pause, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the <see cref="DatabaseHosts.StartTime"/> of the server that runs the statements now.</summary>
    protected virtual async Task<string?> ReadServerStartAsync(CancellationToken cancellation)
    {
        var read = new Statement($"SELECT {DatabaseHosts.StartTime}", () => [], row => row.GetString(0));
        return (string)(await RunAsync(_reads, read, null, cancellation).ConfigureAwait(false))[0];
    }

    /// <summary>Waits for the tables. After a failure, the next operation tries again.</summary>
    protected virtual Task<RoomTables> OpenAsync(CancellationToken cancellation)
    {
        if (Volatile.Read(ref _tables) is var last && last?.Value is null or { IsCompleted: true, IsCompletedSuccessfully: false })
            Interlocked.CompareExchange(ref _tables, new(() => RoomTables.OpenAsync(pool, schema, log)), last);
        return Volatile.Read(ref _tables)!.Value.WaitAsync(cancellation);
    }

    /// <summary>The server's TCP timeouts notice neither a frozen worker nor one behind a pooler.</summary>
    private async Task EndStalledAsync(RoomTables tables)
    {
        try
        {
            if (await pool.EndStalledAsync(tables.Writes).ConfigureAwait(false) > 0)
                log.LogWarning("Ended the PostgreSQL session of a worker that stopped in the middle of a batch and kept rooms locked");
        }
        catch (NpgsqlException failure)
        {
            log.LogDebug("Cannot end the stalled sessions of other workers: {Problem}", failure.Message);
        }
    }

    private async Task RemoveExpiredAsync(RoomTables tables)
    {
        try
        {
            // The parameter is unused. Without one, the server would keep the plan of a prepared statement, whatever plan_cache_mode says.
            while (await _slow.ExecuteAsync(
                new Statement(tables.RemoveExpired, () => [Value(0)], _ => Changed), CancellationToken.None).ConfigureAwait(false) is not [])
            {
                // Short statements hold few locks.
            }
        }
        catch (Exception failure) when (failure is NpgsqlException or InvalidOperationException)
        {
            log.LogWarning("Cannot remove the expired rows of clusteractors_rooms: {Problem}", failure.Message);
        }
    }
}
