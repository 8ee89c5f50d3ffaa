using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using ClusterActors.Actors.Data;
using ClusterActors.Protocol.Data;

namespace ClusterActors.Rooms.Storage;

/// <summary>A store that every worker of a fleet has, so that it needs no identity.</summary>
internal interface IBuiltInRoomStore : IRoomStore
{
    /// <summary>Throws if the store cannot be reached. <paramref name="number"/> counts the probes.</summary>
    Task ProbeAsync(int number, CancellationToken cancellation);

    /// <summary>Returns a view whose writes may use the reserve of a full disk, if the store has one. See <see cref="ReserveRules"/>.</summary>
    IRoomStore WithReserve(ReserveUse reserve) => this;
}

/// <summary>Stores rooms in the fleet store, under the reserved prefix <c>$rooms/</c>.</summary>
/// <remarks>
/// A record has the key <c>$rooms/state/TYPE/ID</c>. An index entry has the key <c>$rooms/alarms/{SHARD}/DUE/TOKEN</c>, with
/// hexadecimal numbers of a fixed width, and the value <c>TYPE/ID</c>. The tag keeps a shard in one partition.
/// </remarks>
/// <param name="store">The fleet store.</param>
/// <param name="forSegments">The write of a segment usually removes entries, or takes over those that its room's record already has.</param>
internal sealed class FleetRoomStore(IFleetStore store, ReserveUse forSegments = ReserveUse.Full) : IBuiltInRoomStore
{
    // A listing reads whole pages. A short range of time is therefore listed by the prefixes of its buckets, which have
    // 4.096 s each, so that it does not read the alarms of the future.
    private const int BucketBits = 12;
    private const int MaxBuckets = 4;

    private const int DueDigits = 12;
    private const int TokenDigits = 16;

    private readonly IFleetStore _records = (store as IBorrowsValues)?.Borrowing() ?? store;

    /// <summary>Returns the room whose record has a key; null for any other key.</summary>
    public static RoomKey? RoomOf(string key) => key.Split('/', 4) is ["$rooms", "state", var type, var id]
        ? new RoomKey(type, type == SegmentRecords.Type ? id : Uri.UnescapeDataString(id))
        : null;

    /// <summary>Returns the key of a record. Braces in an id are escaped, because as a tag they would put many rooms into one partition.</summary>
    public static string KeyOf(RoomKey room) => room.Type == SegmentRecords.Type
        ? $"$rooms/state/{room}"
        : $"$rooms/state/{room.Type}/{room.Id.Replace("%", "%25", StringComparison.Ordinal).Replace("{", "%7B", StringComparison.Ordinal)}";

    /// <summary>Returns the entry of the alarm index that has a key and a value; null if there can be none.</summary>
    public static AlarmEntry? AlarmOf(string key, string value) =>
        key.Split('/') is ["$rooms", "alarms", ['{', .. var shardText, '}'], { Length: DueDigits } dueText, { Length: TokenDigits } tokenText]
        && int.TryParse(shardText, NumberStyles.None, CultureInfo.InvariantCulture, out var shard)
        && long.TryParse(dueText, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var due)
        && long.TryParse(tokenText, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var token)
        && value.Split('/', 2) is [var type, var id]
            ? new AlarmEntry(shard, due, token, new RoomKey(type, id))
            : null;

    // Each probe reads another key, so that one partition that is down does not count.
    public Task ProbeAsync(int number, CancellationToken cancellation) =>
        ReadAsync(new RoomKey("$store", number.ToString(CultureInfo.InvariantCulture)), cancellation);

    public IRoomStore WithReserve(ReserveUse reserve) => new FleetRoomStore(StoreUsing(reserve), reserve);

    public async Task<StoredRoom?> ReadAsync(RoomKey room, CancellationToken cancellation) =>
        await store.GetAsync(KeyOf(room), cancellation).ConfigureAwait(false) is { } entry ? new StoredRoom(entry.Value, entry.Version.ToString()) : null;

    public async Task<string?> TryWriteAsync(RoomKey room, ReadOnlyMemory<byte> json, string? expected, TimeSpan? lifetime, CancellationToken cancellation)
    {
        var target = room.Type == SegmentRecords.Type ? StoreUsing(forSegments) : _records;
        var version = await target.TryPutAsync(KeyOf(room), json, expected is null ? null : Parse(expected), lifetime, cancellation).ConfigureAwait(false);
        return version?.ToString();
    }

    public IAsyncEnumerable<KeyValuePair<string, StoredRoom>> ListRoomsAsync(string type, string prefix, string? after, CancellationToken cancellation)
    {
        var idStart = KeyOf(new RoomKey(type, "")).Length;
        return store.ListAsync(KeyOf(new RoomKey(type, prefix)), after is null ? "" : KeyOf(new RoomKey(type, after)), cancellation)
            .Select(entry => KeyValuePair.Create(
                Uri.UnescapeDataString(entry.Key[idStart..]), new StoredRoom(entry.Value.Value, entry.Value.Version.ToString())));
    }

    public async IAsyncEnumerable<string> ListTypesAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        const string Prefix = "$rooms/state/";
        var after = "";
        while (await store.ListAsync(Prefix, after, cancellation).Select(entry => entry.Key).FirstOrDefaultAsync(cancellation).ConfigureAwait(false) is { } key)
        {
            // The character 0 follows the slash, so the next listing skips all records of this type.
            var type = RoomOf(key)?.Type;
            after = type is null ? key : $"{Prefix}{type}0";
            if (type is not null)
                yield return type;
        }
    }

    public Task AddAlarmAsync(AlarmEntry entry, CancellationToken cancellation) =>
        store.PutAsync(KeyOf(entry.Shard, entry.Due, entry.Token), entry.Room.ToString(), cancellation);

    public Task RemoveAlarmAsync(AlarmEntry entry, CancellationToken cancellation) =>
        store.RemoveAsync(KeyOf(entry.Shard, entry.Due, entry.Token), cancellation);

    public async Task<IReadOnlyList<AlarmEntry>> ListAlarmsAsync(int shard, (long Due, long Token) after, long until, int limit, CancellationToken cancellation)
    {
        var entries = new List<AlarmEntry>();
        var start = KeyOf(shard, after.Due, after.Token);
        foreach (var prefix in PrefixesOf(shard, after.Due, until))
        {
            await foreach (var (key, value) in store.ListAsync(prefix, string.CompareOrdinal(start, prefix) > 0 ? start : "", cancellation).ConfigureAwait(
                false))
            {
                var entry = AlarmOf(key, Encoding.UTF8.GetString(value.Value.Span))
                    ?? throw new InvalidDataException(
                        $"The key {key} of the fleet store is not an entry of the alarm index. Only rooms may write below $rooms/.");
                if (entry.Due > until)
                    return entries;
                entries.Add(entry);
                if (entries.Count == limit)
                    return entries;
            }
        }

        return entries;
    }

    private IFleetStore StoreUsing(ReserveUse reserve) => (store as IHasReserve)?.Using(reserve) ?? store;

    private static string PrefixOf(int shard) => string.Create(CultureInfo.InvariantCulture, $"$rooms/alarms/{{{shard}}}/");

    private static string KeyOf(int shard, long due, long token) => string.Create(CultureInfo.InvariantCulture, $"{PrefixOf(shard)}{due:x12}/{token:x16}");

    private static IEnumerable<string> PrefixesOf(int shard, long from, long until)
    {
        var first = from >> BucketBits;
        var last = until >> BucketBits;
        return last - first >= MaxBuckets
            ? [PrefixOf(shard)]
            : Enumerable.Range(0, (int)Math.Max(last - first + 1, 0))
                .Select(offset => string.Create(CultureInfo.InvariantCulture, $"{PrefixOf(shard)}{first + offset:x9}"));
    }

    private static EntryVersion Parse(string version) => EntryVersion.TryParse(Encoding.UTF8.GetBytes(version), out var parsed)
        ? parsed
        : throw new ArgumentException($"\"{version}\" is not a version of the fleet store.", nameof(version));
}
