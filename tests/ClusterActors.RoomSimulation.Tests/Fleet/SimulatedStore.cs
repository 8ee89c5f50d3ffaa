using System.Globalization;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;
using ClusterActors.RoomSimulation.Tests.Engine;

namespace ClusterActors.RoomSimulation.Tests.Fleet;

/// <summary>The data of a fleet. Each operation is atomic. Instances reach it through a <see cref="StoreConnection"/>.</summary>
internal sealed class SimulatedStore(Scheduler scheduler)
{
    private sealed record Row(StoredRoom Room, long ExpiresAt);

    private readonly Dictionary<RoomKey, Row> _rows = [];
    private readonly List<AlarmEntry>[] _shards = [.. Enumerable.Range(0, AlarmIndex.Shards).Select(_ => new List<AlarmEntry>())];
    private long _writes;

    public IEnumerable<KeyValuePair<RoomKey, StoredRoom>> Records =>
        _rows.Where(row => row.Value.ExpiresAt > scheduler.Now).Select(row => KeyValuePair.Create(row.Key, row.Value.Room));

    public IEnumerable<AlarmEntry> Index => _shards.SelectMany(shard => shard);

    public StoredRoom? Read(RoomKey room) => _rows.TryGetValue(room, out var row) && row.ExpiresAt > scheduler.Now ? row.Room : null;

    public string? TryWrite(RoomKey room, byte[] json, string? expected, TimeSpan? lifetime)
    {
        if (Read(room)?.Version != expected)
            return null;
        var stored = new StoredRoom(json, (++_writes).ToString(CultureInfo.InvariantCulture));
        _rows[room] = new Row(stored, lifetime is { } span ? scheduler.Now + (long)span.TotalMilliseconds : long.MaxValue);
        return stored.Version;
    }

    public List<KeyValuePair<string, StoredRoom>> List(string type, string prefix, string? after, int limit) =>
    [
        .. Records
            .Where(room => room.Key.Type == type && room.Key.Id.StartsWith(prefix, StringComparison.Ordinal) && string.CompareOrdinal(room.Key.Id, after) > 0)
            .Select(room => KeyValuePair.Create(room.Key.Id, room.Value))
            .OrderBy(room => room.Key, StringComparer.Ordinal)
            .Take(limit),
    ];

    public bool Add(AlarmEntry entry)
    {
        var shard = _shards[entry.Shard];
        if (shard.Contains(entry))
            return false;
        shard.Insert(shard.FindLastIndex(other => (other.Due, other.Token).CompareTo((entry.Due, entry.Token)) < 0) + 1, entry);
        return true;
    }

    public bool Contains(AlarmEntry entry) => _shards[entry.Shard].Contains(entry);

    public bool Remove(AlarmEntry entry) => _shards[entry.Shard].Remove(entry);

    public IReadOnlyList<AlarmEntry> List(int shard, (long Due, long Token) after, long until, int limit)
    {
        List<AlarmEntry>? found = null;
        foreach (var entry in _shards[shard])
        {
            if (entry.Due <= until && (entry.Due, entry.Token).CompareTo(after) > 0 && (found ??= []).Count < limit)
                found.Add(entry);
        }

        return found ?? (IReadOnlyList<AlarmEntry>)[];
    }

    /// <summary>Returns the data of this moment, as a backup has them.</summary>
    public SimulatedStore Copy()
    {
        var copy = new SimulatedStore(scheduler) { _writes = _writes };
        foreach (var (room, row) in _rows)
            copy._rows[room] = row;
        foreach (var entry in Index)
            copy._shards[entry.Shard].Add(entry);
        return copy;
    }
}
