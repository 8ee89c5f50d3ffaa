using Npgsql;
using NpgsqlTypes;

namespace ClusterActors.Rooms.PostgreSql;

/// <summary>Replaces the record of a room if that has the expected version.</summary>
/// <param name="Tables">The statements.</param>
/// <param name="Room">The room.</param>
/// <param name="Version">Its new version.</param>
/// <param name="Json">Its new record.</param>
/// <param name="Lifetime">When the record expires; null for never.</param>
/// <param name="Expected">Its present version.</param>
internal sealed record RoomUpdate(RoomTables Tables, RoomKey Room, long Version, ReadOnlyMemory<byte> Json, TimeSpan? Lifetime, long Expected)
{
    /// <summary>The largest record that shares a statement, whose parameters the server holds in memory together.</summary>
    public const int MaxCombinedBytes = 64 * 1024;

    /// <summary>Returns one statement for several updates. Its rows are the new versions of those that succeed.</summary>
    public static Statement Combine(List<RoomUpdate> updates)
    {
        return new Statement(updates[0].Tables.UpdateMany, Parameters, row => row.GetInt64(0));

        NpgsqlParameter[] Parameters() =>
        [
            Column(update => update.Room.Type, NpgsqlDbType.Text),
            Column(update => update.Room.Id, NpgsqlDbType.Text),
            Column(update => update.Version, NpgsqlDbType.Bigint),
            Column(update => update.Json, NpgsqlDbType.Json),
            Column(update => update.Lifetime, NpgsqlDbType.Interval),
            Column(update => update.Expected, NpgsqlDbType.Bigint),
        ];

        NpgsqlParameter<T[]> Column<T>(Func<RoomUpdate, T> select, NpgsqlDbType type) =>
            new() { TypedValue = [.. updates.Select(select)], NpgsqlDbType = NpgsqlDbType.Array | type };
    }
}
