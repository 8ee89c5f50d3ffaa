namespace ClusterActors.Rooms;

/// <summary>The address of a room.</summary>
/// <param name="Type">The name in the room's <see cref="RoomAttribute"/>. It contains no slash.</param>
/// <param name="Id">The room's id.</param>
public readonly record struct RoomKey(string Type, string Id)
{
    /// <summary>Returns <c>type/id</c>.</summary>
    public override string ToString() => $"{Type}/{Id}";
}

/// <summary>The stored record of a room.</summary>
/// <param name="Json">The record, exactly as it was written.</param>
/// <param name="Version">Identifies the write. A room never has the same version twice, even after its record has expired.</param>
public sealed record StoredRoom(ReadOnlyMemory<byte> Json, string Version);

/// <summary>An entry of the alarm index, which tells when to wake a room.</summary>
/// <param name="Shard">The part of the index that holds the entry.</param>
/// <param name="Due">When to wake the room, in Unix milliseconds. Not negative, and below 2^48. It can lie after the year 9999.</param>
/// <param name="Token">A positive random number. Together with the shard and the time it identifies the entry.</param>
/// <param name="Room">The room.</param>
public readonly record struct AlarmEntry(int Shard, long Due, long Token, RoomKey Room);

/// <summary>Stores the records of rooms and the index of their alarms. Register one to replace the fleet store.</summary>
/// <remarks>
/// All members are thread-safe. Operations on one room are linearizable, and a write is durable when its task completes.
/// After an exception, a write may or may not take effect.
/// </remarks>
public interface IRoomStore
{
    /// <summary>Reads the record of a room.</summary>
    /// <returns>The record, or <see langword="null"/> if it does not exist or has expired.</returns>
    Task<StoredRoom?> ReadAsync(RoomKey room, CancellationToken cancellation);

    /// <summary>Writes the record of a room only if it has the expected version.</summary>
    /// <param name="room">The room.</param>
    /// <param name="json">The record, a JSON object of up to 1 MiB.</param>
    /// <param name="expected">The version that the record must have; <see langword="null"/> if it must not exist.</param>
    /// <param name="lifetime">Time to live, at least 1 s; <see langword="null"/> for no expiry.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <returns>The new version; <see langword="null"/> if the condition did not hold.</returns>
    Task<string?> TryWriteAsync(RoomKey room, ReadOnlyMemory<byte> json, string? expected, TimeSpan? lifetime, CancellationToken cancellation);

    /// <summary>
    /// Lists the unexpired records of one type with their ids, ordered by id in a collation of the store's choice. It reads further
    /// pages as you enumerate. <see cref="IRooms.ListAsync"/>, the dashboard and <c>rooms delete --all</c> need it.
    /// </summary>
    /// <param name="type">The room type.</param>
    /// <param name="prefix">The beginning of the ids; empty for all.</param>
    /// <param name="after">Lists only the ids after this one; <see langword="null"/> to start with the first.</param>
    /// <param name="cancellation">Ends the enumeration.</param>
    IAsyncEnumerable<KeyValuePair<string, StoredRoom>> ListRoomsAsync(string type, string prefix, string? after, CancellationToken cancellation) =>
        throw new NotSupportedException($"{GetType().Name} cannot list rooms. Implement IRoomStore.ListRoomsAsync, or address the rooms by id.");

    /// <summary>Lists the types that have records, each once. The dashboard shows those that no worker has. By default it lists none.</summary>
    /// <remarks>It may include a type whose records have all expired.</remarks>
    IAsyncEnumerable<string> ListTypesAsync(CancellationToken cancellation) => AsyncEnumerable.Empty<string>();

    /// <summary>Adds an entry to the alarm index. Adding it again has no effect.</summary>
    Task AddAlarmAsync(AlarmEntry entry, CancellationToken cancellation);

    /// <summary>Removes an entry from the alarm index. A missing entry is not an error.</summary>
    Task RemoveAlarmAsync(AlarmEntry entry, CancellationToken cancellation);

    /// <summary>Lists the entries of one shard, ordered by time and then by token.</summary>
    /// <param name="shard">The shard.</param>
    /// <param name="after">Lists only entries after this position.</param>
    /// <param name="until">Lists only entries that are due at or before this time.</param>
    /// <param name="limit">The maximum number of entries.</param>
    /// <param name="cancellation">Stops waiting.</param>
    Task<IReadOnlyList<AlarmEntry>> ListAlarmsAsync(int shard, (long Due, long Token) after, long until, int limit, CancellationToken cancellation);
}
