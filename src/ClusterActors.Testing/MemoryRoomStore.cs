using System.Collections.Concurrent;
using System.Globalization;
using ClusterActors.Rooms;

namespace ClusterActors.Testing;

/// <summary>Stores the rooms of a <see cref="TestRoom"/> in memory.</summary>
internal sealed class MemoryRoomStore : IRoomStore
{
    private sealed record Row(StoredRoom Room, long ExpiresAt)
    {
        public StoredRoom? Current => Environment.TickCount64 < ExpiresAt ? Room : null;
    }

    private readonly ConcurrentDictionary<RoomKey, Row> _rooms = new();
    private readonly ConcurrentDictionary<AlarmEntry, bool> _alarms = new();
    private long _lastVersion;

    /// <summary>The entries of all shards of the alarm index.</summary>
    public ICollection<AlarmEntry> Alarms => _alarms.Keys;

    public Task<StoredRoom?> ReadAsync(RoomKey room, CancellationToken cancellation) => Task.FromResult(_rooms.GetValueOrDefault(room)?.Current);

    public Task<string?> TryWriteAsync(RoomKey room, ReadOnlyMemory<byte> json, string? expected, TimeSpan? lifetime, CancellationToken cancellation)
    {
        var version = Interlocked.Increment(ref _lastVersion).ToString(CultureInfo.InvariantCulture);
        var row = new Row(
            new StoredRoom(json.ToArray(), version), lifetime is { } span ? Environment.TickCount64 + (long)span.TotalMilliseconds : long.MaxValue);
        var before = _rooms.GetValueOrDefault(room);
        var isWritten = before?.Current?.Version == expected && (before is null ? _rooms.TryAdd(room, row) : _rooms.TryUpdate(room, row, before));
        return Task.FromResult(isWritten ? version : null);
    }

    public IAsyncEnumerable<KeyValuePair<string, StoredRoom>> ListRoomsAsync(
        string type, string prefix, string? after, CancellationToken cancellation) => _rooms
        .Where(room => room.Key.Type == type && room.Value.Current is not null)
        .Select(room => KeyValuePair.Create(room.Key.Id, room.Value.Room))
        .Where(room => room.Key.StartsWith(prefix, StringComparison.Ordinal) && string.CompareOrdinal(room.Key, after) > 0)
        .OrderBy(room => room.Key, StringComparer.Ordinal)
        .ToAsyncEnumerable();

    public IAsyncEnumerable<string> ListTypesAsync(CancellationToken cancellation) => _rooms.Keys.Select(room => room.Type).Distinct().ToAsyncEnumerable();

    public Task AddAlarmAsync(AlarmEntry entry, CancellationToken cancellation) => Task.FromResult(_alarms.TryAdd(entry, true));

    public Task RemoveAlarmAsync(AlarmEntry entry, CancellationToken cancellation) => Task.FromResult(_alarms.TryRemove(entry, out _));

    public Task<IReadOnlyList<AlarmEntry>> ListAlarmsAsync(int shard, (long Due, long Token) after, long until, int limit, CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<AlarmEntry>>(
        [
            .. Alarms
                .Where(entry => entry.Shard == shard && entry.Due <= until && (entry.Due, entry.Token).CompareTo(after) > 0)
                .OrderBy(entry => (entry.Due, entry.Token))
                .Take(limit),
        ]);
}
