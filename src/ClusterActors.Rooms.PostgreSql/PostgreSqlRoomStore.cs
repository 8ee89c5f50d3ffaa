using System.Globalization;
using Microsoft.Extensions.Logging;
using Npgsql;
using NpgsqlTypes;

namespace ClusterActors.Rooms.PostgreSql;

/// <summary>Stores each room in a row, with a random version that every write replaces.</summary>
internal sealed class PostgreSqlRoomStore(NpgsqlDataSource source, bool ownsSource, ILogger log) : IRoomStore, IDisposable
{
    private const string HasTables = "SELECT to_regclass('clusteractors_rooms') IS NOT NULL AND to_regclass('clusteractors_room_alarms') IS NOT NULL";

    // IF NOT EXISTS alone fails when two sessions create a table concurrently. The number is "ClActRms" in ASCII.
    private const string CreateTables = """
        SELECT pg_advisory_xact_lock(4858329993435049331);
        CREATE TABLE IF NOT EXISTS clusteractors_rooms (
            type text COLLATE "C" NOT NULL,
            id text COLLATE "C" NOT NULL,
            version bigint NOT NULL,
            record json NOT NULL,
            expires_at timestamptz,
            PRIMARY KEY (type, id));
        CREATE INDEX IF NOT EXISTS clusteractors_rooms_expiry ON clusteractors_rooms (expires_at) WHERE expires_at IS NOT NULL;
        CREATE TABLE IF NOT EXISTS clusteractors_room_alarms (
            shard integer NOT NULL,
            due bigint NOT NULL,
            token bigint NOT NULL,
            type text NOT NULL,
            id text NOT NULL,
            PRIMARY KEY (shard, due, token));
        """;

    private const string Read = "SELECT record, version FROM clusteractors_rooms WHERE type = $1 AND id = $2 AND (expires_at IS NULL OR expires_at > now())";

    private const string Insert = """
        INSERT INTO clusteractors_rooms AS room (type, id, version, record, expires_at) VALUES ($1, $2, $3, $4, now() + $5)
        ON CONFLICT (type, id) DO UPDATE SET version = $3, record = $4, expires_at = now() + $5 WHERE room.expires_at <= now()
        """;

    private const string Update = """
        UPDATE clusteractors_rooms SET version = $3, record = $4, expires_at = now() + $5
        WHERE type = $1 AND id = $2 AND version = $6 AND (expires_at IS NULL OR expires_at > now())
        """;

    private const string RemoveExpired = """
        DELETE FROM clusteractors_rooms WHERE (type, id) IN
            (SELECT type, id FROM clusteractors_rooms WHERE expires_at <= now() LIMIT 1000 FOR UPDATE SKIP LOCKED)
        """;

    private const string AddAlarm = "INSERT INTO clusteractors_room_alarms (shard, due, token, type, id) VALUES ($1, $2, $3, $4, $5) ON CONFLICT DO NOTHING";
    private const string RemoveAlarm = "DELETE FROM clusteractors_room_alarms WHERE shard = $1 AND due = $2 AND token = $3";

    private const string ListAlarms = """
        SELECT due, token, type, id FROM clusteractors_room_alarms
        WHERE shard = $1 AND (due, token) > ($2, $3) AND due <= $4 ORDER BY due, token LIMIT $5
        """;

    private const long CleanUpMilliseconds = 60_000;

    private readonly GroupCommit _writes = new(source);
    private Task? _tables;
    private long _nextCleanUp;

    public async Task<StoredRoom?> ReadAsync(RoomKey room, CancellationToken cancellation)
    {
        await EnsureTablesAsync(cancellation).ConfigureAwait(false);
        await using var command = Command(Read, Value(room.Type), Value(room.Id));
        await using var reader = await command.ExecuteReaderAsync(cancellation).ConfigureAwait(false);
        return await reader.ReadAsync(cancellation).ConfigureAwait(false)
            ? new StoredRoom(reader.GetFieldValue<byte[]>(0), reader.GetInt64(1).ToString(CultureInfo.InvariantCulture))
            : null;
    }

    public async Task<string?> TryWriteAsync(RoomKey room, ReadOnlyMemory<byte> json, string? expected, TimeSpan? lifetime, CancellationToken cancellation)
    {
        await EnsureTablesAsync(cancellation).ConfigureAwait(false);
        if (lifetime is not null)
            CleanUpIfDue();
        var version = Random.Shared.NextInt64();
        long? condition = expected is null ? null : long.Parse(expected, CultureInfo.InvariantCulture);
        var rows = await _writes.ExecuteAsync(room, condition is null ? Insert : Update, AddParameters, cancellation).ConfigureAwait(false);
        return rows == 1 ? version.ToString(CultureInfo.InvariantCulture) : null;

        void AddParameters(NpgsqlParameterCollection parameters)
        {
            parameters.Add(Value(room.Type));
            parameters.Add(Value(room.Id));
            parameters.Add(Value(version));
            parameters.Add(new NpgsqlParameter<ReadOnlyMemory<byte>> { TypedValue = json, NpgsqlDbType = NpgsqlDbType.Json });
            parameters.Add(new NpgsqlParameter<TimeSpan?> { TypedValue = lifetime, NpgsqlDbType = NpgsqlDbType.Interval });
            if (condition is { } current)
                parameters.Add(Value(current));
        }
    }

    public Task AddAlarmAsync(AlarmEntry entry, CancellationToken cancellation) => WriteAsync(
        entry.Room, AddAlarm, () => [Value(entry.Shard), Value(entry.Due), Value(entry.Token), Value(entry.Room.Type), Value(entry.Room.Id)], cancellation);

    public Task RemoveAlarmAsync(AlarmEntry entry, CancellationToken cancellation) =>
        WriteAsync(entry.Room, RemoveAlarm, () => [Value(entry.Shard), Value(entry.Due), Value(entry.Token)], cancellation);

    public async Task<IReadOnlyList<AlarmEntry>> ListAlarmsAsync(int shard, (long Due, long Token) after, long until, int limit, CancellationToken cancellation)
    {
        await EnsureTablesAsync(cancellation).ConfigureAwait(false);
        await using var command = Command(ListAlarms, Value(shard), Value(after.Due), Value(after.Token), Value(until), Value(limit));
        await using var reader = await command.ExecuteReaderAsync(cancellation).ConfigureAwait(false);
        var entries = new List<AlarmEntry>();
        while (await reader.ReadAsync(cancellation).ConfigureAwait(false))
            entries.Add(new AlarmEntry(shard, reader.GetInt64(0), reader.GetInt64(1), new RoomKey(reader.GetString(2), reader.GetString(3))));
        return entries;
    }

    public void Dispose()
    {
        _writes.Dispose();
        if (ownsSource)
            source.Dispose();
    }

    private static NpgsqlParameter<T> Value<T>(T value) => new() { TypedValue = value };

    private NpgsqlCommand Command(string sql, params NpgsqlParameter[] parameters)
    {
        var command = source.CreateCommand(sql);
        command.Parameters.AddRange(parameters);
        return command;
    }

    private async Task WriteAsync(RoomKey room, string sql, Func<NpgsqlParameter[]> values, CancellationToken cancellation)
    {
        await EnsureTablesAsync(cancellation).ConfigureAwait(false);
        await _writes.ExecuteAsync(room, sql, parameters => parameters.AddRange(values()), cancellation).ConfigureAwait(false);
    }

    /// <summary>Waits for the tables. After a failure, the next operation tries again. A race only repeats the check.</summary>
    private Task EnsureTablesAsync(CancellationToken cancellation)
    {
        var tables = Volatile.Read(ref _tables);
        if (tables is null or { IsCompleted: true, IsCompletedSuccessfully: false })
            Volatile.Write(ref _tables, tables = CreateTablesAsync());
        return tables.WaitAsync(cancellation);
    }

    private async Task CreateTablesAsync()
    {
        await using var connection = await source.OpenConnectionAsync().ConfigureAwait(false);

        // Checked first, so that a role without the right to create tables can use existing ones.
        await using var check = new NpgsqlCommand(HasTables, connection);
        if (await check.ExecuteScalarAsync().ConfigureAwait(false) is true)
            return;
        await using var transaction = await connection.BeginTransactionAsync().ConfigureAwait(false);
        await using var create = new NpgsqlCommand(CreateTables, connection, transaction);
        await create.ExecuteNonQueryAsync().ConfigureAwait(false);
        await transaction.CommitAsync().ConfigureAwait(false);
    }

    private void CleanUpIfDue()
    {
        var (due, now) = (Volatile.Read(ref _nextCleanUp), Environment.TickCount64);
        if (now >= due && Interlocked.CompareExchange(ref _nextCleanUp, now + CleanUpMilliseconds, due) == due)
            _ = RemoveExpiredAsync();
    }

    private async Task RemoveExpiredAsync()
    {
        try
        {
            await using var command = source.CreateCommand(RemoveExpired);
            while (await command.ExecuteNonQueryAsync().ConfigureAwait(false) > 0)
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
