using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.Keys;

/// <summary>What a <see cref="KeyTable"/> knows of a key.</summary>
internal enum KeyStatus
{
    /// <summary>The call may run.</summary>
    New,

    /// <summary>The call has run, and gets its first reply.</summary>
    Repeated,

    /// <summary>Another call has used the key.</summary>
    Reused,

    /// <summary>Its client has declared that it will not repeat the call. The call may have run.</summary>
    Superseded,

    /// <summary>The store has lost keys, and this may be one of them.</summary>
    Lost,

    /// <summary>The key is new, and there is no space for it.</summary>
    Full,
}

/// <summary>The keys that a room's calls have used, and where each is stored. It reads no clock and does no I/O.</summary>
/// <remarks>
/// A new key is stored in the room's record, and so in the same write as the state. Once those keys have a few kilobytes, they move to a
/// segment. A segment is never changed. A new one takes over the keys of those that are not much larger, so the record names only a few,
/// and a key is copied only a few times. A key is forgotten when it expires, or when a later key of its session says that it is done with.
/// The order in which keys are added does not matter.
/// </remarks>
internal sealed class KeyTable
{
    private sealed class Session
    {
        public long Oldest { get; set; }

        public SortedSet<UsedKey> Keys { get; } = new(ByNumber);
    }

    /// <summary>How many keys that the application has given a room can have.</summary>
    public const int MaxKeys = 250_000;

    /// <summary>The limit for those keys with their replies. The keys and journals of nested calls have the same limit of their own.</summary>
    public const int MaxBytes = 64 * 1024 * 1024;

    public const int MaxSegmentBytes = 256 * 1024;

    private const long SweepInterval = 1000;

    private static readonly Comparer<UsedKey> ByNumber =
        Comparer<UsedKey>.Create((first, second) => (first.Key.Session!.Number, first.Place).CompareTo((second.Key.Session!.Number, second.Place)));

    private readonly Dictionary<UInt128, UsedKey> _byPlace = [];
    private readonly Dictionary<UInt128, Session> _sessions = [];
    private readonly KeySegment _recent = new(id: 0, []);
    private readonly List<KeySegment> _segments = [];
    private readonly List<SegmentName> _lost = [];
    private StoredKeys? _stored;
    private long _sweptAt;
    private int _given;
    private int _required;
    private long _givenBytes;
    private long _nestedBytes;

    public int Count => _byPlace.Count;

    /// <summary>The size of the keys that are in no segment.</summary>
    public int RecentBytes => _recent.LiveBytes;

    public bool IsFullForNested => _nestedBytes >= MaxBytes;

    /// <summary>Until when <see cref="KeyStatus.Lost"/> applies.</summary>
    public long LostUntil { get; private set; }

    /// <summary>Creates the table of a loaded room.</summary>
    /// <param name="stored">The keys in its record.</param>
    /// <param name="segments">The keys of each segment by its id. One that is missing and has not expired counts as lost.</param>
    /// <param name="now">The current time.</param>
    /// <exception cref="FormatException">The record's own keys are malformed.</exception>
    public static KeyTable Load(StoredKeys stored, IReadOnlyDictionary<long, List<UsedKey>> segments, long now)
    {
        var table = new KeyTable();
        table._byPlace.EnsureCapacity(segments.Values.Sum(keys => keys.Count));
        foreach (var name in stored.Segments.Where(name => name.Expires > now))
        {
            if (segments.TryGetValue(name.Id, out var keys))
            {
                var segment = new KeySegment(name.Id, keys);
                table._segments.Add(segment);
                foreach (var used in keys.Where(used => used.Expires > now))
                    table.Insert(used, segment);
            }
            else if (stored.Required)
            {
                table._lost.Add(name);
                table.LostUntil = Math.Max(table.LostUntil, name.Expires);
            }
        }

        foreach (var used in UsedKey.ReadAll(stored.Recent).Where(used => used.Expires > now))
            table.Add(used);
        return table;
    }

    /// <summary>Decides what to do with a call.</summary>
    /// <param name="key">Its key.</param>
    /// <param name="now">The current time.</param>
    /// <param name="first">The first outcome, for <see cref="KeyStatus.Repeated"/>.</param>
    public KeyStatus Find(CallKey key, long now, out UsedKey? first)
    {
        SweepIfDue(now);
        first = Get(key.Id, now) ?? Get(UsedKey.PlaceOfRefusal(key), now);
        if (first is not null)
            return first.Key.Fingerprint == key.Fingerprint ? KeyStatus.Repeated : KeyStatus.Reused;
        var session = key.Session is null ? null : _sessions.GetValueOrDefault(key.Session.Id);
        if (session is not null && key.Session!.Number < session.Oldest)
            return KeyStatus.Superseded;
        if (key.IsRequired && now < LostUntil)
            return KeyStatus.Lost;

        // Its reply may be larger than the one that it replaces, so only the number of keys has this exception.
        var replacesOne = session is not null && session.Keys.Min!.Key.Session!.Number < key.Session!.Oldest;
        var isFull = key.Origin == KeyOrigin.Given ? (_given >= MaxKeys && !replacesOne) || _givenBytes >= MaxBytes : IsFullForNested;
        return isFull ? KeyStatus.Full : KeyStatus.New;
    }

    /// <summary>Returns the key at a <see cref="UsedKey.Place"/>, unless it has expired.</summary>
    public UsedKey? Get(UInt128 place, long now) => _byPlace.TryGetValue(place, out var used) && used.Expires > now ? used : null;

    public void Add(UsedKey used)
    {
        _recent.Keys.Add(used);
        Insert(used, _recent);
        if (KeyAliases.EntryFor(used) is { } alias)
            Add(alias);
    }

    /// <summary>Forgets a key. If a segment has it, the room's next actor may keep it for its whole lifetime.</summary>
    public void Remove(UInt128 place)
    {
        if (_byPlace.TryGetValue(place, out var used))
            Forget(used);
    }

    /// <summary>Lets the key of a nested call expire early, because its outer call will not run again.</summary>
    /// <remarks>That causes no write, so the room's next actor may keep the key for its whole lifetime.</remarks>
    public void Release(UInt128 id, long expires)
    {
        if (!_byPlace.TryGetValue(id, out var used) || used.Key.Origin == KeyOrigin.Given)
            return;
        used.Expires = Math.Min(used.Expires, expires);
        used.Home!.FirstExpiry = Math.Min(used.Home.FirstExpiry, used.Expires);
    }

    /// <summary>Returns new segments for the recent keys and those of small segments. Nothing changes before <see cref="Adopt"/>.</summary>
    /// <param name="newId">Returns an id that no segment of the room has had.</param>
    public List<KeySegment> Cut(Func<long> newId)
    {
        List<List<UsedKey>> parts = [[]];
        var bytes = 0;
        foreach (var used in _recent.Live)
        {
            if (bytes > 0 && bytes + used.Bytes > MaxSegmentBytes)
            {
                parts.Add([]);
                bytes = 0;
            }

            parts[^1].Add(used);
            bytes += used.Bytes;
        }

        foreach (var segment in _segments.OrderBy(segment => segment.LiveBytes))
        {
            if (2 * segment.LiveBytes > 3 * bytes || bytes + segment.LiveBytes > MaxSegmentBytes)
                break;
            parts[^1].AddRange(segment.Live);
            bytes += segment.LiveBytes;
        }

        return [.. parts.Where(keys => keys.Count > 0).Select(keys => new KeySegment(newId(), keys))];
    }

    /// <summary>Moves keys to their new segments. Those must be in the store before a record names them.</summary>
    public void Adopt(IEnumerable<KeySegment> segments)
    {
        _stored = null;
        foreach (var segment in segments)
        {
            _segments.Add(segment);
            foreach (var used in segment.Keys.Where(used => used.Home is not null))
                Move(used, segment);
        }
    }

    /// <summary>Returns what the room's record must hold now; <see langword="null"/> if nothing.</summary>
    public StoredKeys? ToStored(long now)
    {
        SweepIfDue(now);
        if (_stored is not null)
            return _stored;
        _segments.RemoveAll(segment => segment.LiveBytes == 0);
        _recent.Keys.RemoveAll(used => used.Home != _recent);
        return _stored = Count == 0 && _lost.Count == 0 ? null : new StoredKeys(
            Required: _required > 0 || _lost.Count > 0,
            Lifetime: Math.Max(Math.Max(LastExpiry(), LostUntil) - now, 0),
            UsedKey.WriteAll(_recent.Keys),
            _segments.Count + _lost.Count == 0 ? [] : [.. _segments.Select(segment => segment.Name), .. _lost]);
    }

    private static void Move(UsedKey used, KeySegment? home)
    {
        used.Home?.LiveBytes -= used.Bytes;
        used.Home = home;
        if (home is null)
            return;
        home.LiveBytes += used.Bytes;
        home.FirstExpiry = Math.Min(home.FirstExpiry, used.Expires);
    }

    private long LastExpiry()
    {
        var last = 0L;
        foreach (var used in _recent.Keys)
            last = Math.Max(last, used.Expires);
        foreach (var segment in _segments)
            last = Math.Max(last, segment.Name.Expires);
        return last;
    }

    private void Insert(UsedKey used, KeySegment home)
    {
        if (_byPlace.TryGetValue(used.Place, out var other) && other.Expires >= used.Expires)
            return;
        var oldest = used.Key.Session is { } known ? Math.Max(known.Oldest, _sessions.GetValueOrDefault(known.Id)?.Oldest ?? 0) : 0;
        if (used.Key.Session?.Number < oldest)
            return;
        if (other is not null)
            Forget(other);
        _byPlace.Add(used.Place, used);
        Move(used, home);
        Account(used, +1);
        if (used.Key.Session is not { Id: var id })
            return;
        if (!_sessions.TryGetValue(id, out var session))
            _sessions[id] = session = new Session();
        session.Oldest = oldest;
        session.Keys.Add(used);
        while (session.Keys.Min!.Key.Session!.Number < oldest)
            Forget(session.Keys.Min);
    }

    private void Forget(UsedKey used)
    {
        _byPlace.Remove(used.Place);
        Move(used, home: null);
        Account(used, -1);
        if (used.Key.Session is { Id: var id } && _sessions[id].Keys is var keys && keys.Remove(used) && keys.Count == 0)
            _sessions.Remove(id);
    }

    private void Account(UsedKey used, int sign)
    {
        _stored = null;
        _required += used.Key.IsRequired ? sign : 0;
        if (used.Key.Origin == KeyOrigin.Given)
        {
            _given += sign;
            _givenBytes += sign * used.Bytes;
        }
        else
        {
            _nestedBytes += sign * used.Bytes;
        }
    }

    private void SweepIfDue(long now)
    {
        if (Math.Abs(now - _sweptAt) >= SweepInterval)
            Sweep(now);
    }

    /// <summary>Forgets the keys that have expired. It looks only into the segments that have some.</summary>
    private void Sweep(long now)
    {
        _sweptAt = now;
        if (_lost.RemoveAll(name => name.Expires <= now) > 0)
            _stored = null;
        foreach (var segment in _segments.Append(_recent).Where(segment => segment.FirstExpiry <= now))
        {
            foreach (var used in segment.Live.Where(used => used.Expires <= now))
                Forget(used);
            segment.Keys.RemoveAll(used => used.Home != segment);
            segment.FirstExpiry = segment.Keys.Count == 0 ? long.MaxValue : segment.Keys.Min(used => used.Expires);
        }
    }
}
