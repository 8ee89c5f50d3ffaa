using System.Diagnostics.CodeAnalysis;
using System.IO.Hashing;
using System.Numerics;
using ClusterActors.Actors.Backup.Rules;
using ClusterActors.Actors.Data;
using ClusterActors.Protocol.Data;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Log;

namespace ClusterActors.Actors.Backup;

/// <summary>
/// What an owner has: the entries that were applied to its store, and in front of them the newest writes, which follow some hundred at a time on a thread of their
/// own. One thread commits, and waits for that only when much has come meanwhile; any thread reads, and waits for neither.
/// </summary>
/// <param name="disk">The store.</param>
/// <param name="lives">When entries are over.</param>
internal sealed class CommittedEntries(PrimaryDisk disk, EntryLives lives)
{
    private const int ManyWrites = 1024;
    private const int ManyBytes = 512 * 1024;

    // So many times as much may come while others are applied.
    private const int MostTimes = 8;

    private readonly EntryApplier _applier = disk.Applier;
    private NewestWrites _newest = new();
    private NewestWrites _applying = new();
    private List<RecordGroup> _groups = [];
    private long _committed;
    private int _bytes;

    /// <summary>When entries are over.</summary>
    public EntryLives Lives => lives;

    /// <summary>Takes a group that is committed: whoever reads from now on finds it.</summary>
    /// <param name="writes">The group.</param>
    /// <param name="records">The same as it stands in the log.</param>
    /// <exception cref="IOException">The disk refused.</exception>
    /// <exception cref="LogDamagedException">A record that was whole is not any more.</exception>
    public void Commit(WriteGroup writes, RecordGroup records)
    {
        // Committed with it at the latest, and in no group that came here: what was found at the start, for one.
        if (records.First.Sequence != _committed + 1)
        {
            Apply();
            disk.ApplyThrough(records.First.Sequence - 1);
        }

        _newest.Add(writes);
        _groups.Add(records);
        _committed = records.Last.Sequence;
        _bytes += records.Bytes.Length;
    }

    /// <summary>Has what was committed applied, once that is much.</summary>
    /// <inheritdoc cref="Apply"/>
    public void ApplyMany()
    {
        if (_newest.Count < ManyWrites && _bytes < ManyBytes)
            return;
        if (_newest.Count >= ManyWrites * MostTimes || _bytes >= ManyBytes * MostTimes)
            _applier.Wait();
        if (!_applier.IsBusy)
            BeginToApply();
    }

    /// <summary>Returns when all that was committed is applied to the store, which nobody else changes then.</summary>
    /// <exception cref="IOException">The disk refused.</exception>
    /// <exception cref="LogDamagedException">A record that was whole is not any more.</exception>
    public void Apply()
    {
        _applier.Wait();
        if (_groups.Count > 0)
        {
            BeginToApply();
            _applier.Wait();
        }

        if (_applying.Count > 0)
            Volatile.Write(ref _applying, new NewestWrites());
    }

    private void BeginToApply()
    {
        // In this order: whoever looks for a write meanwhile finds it in one or the other.
        Volatile.Write(ref _applying, _newest);
        Volatile.Write(ref _newest, _newest.Next());
        _applier.Begin(_groups);
        _groups = [];
        _bytes = 0;
    }

    /// <summary>What a key has, dead or alive; <see langword="null"/> when there is nothing.</summary>
    /// <exception cref="EntriesDamagedException">It cannot be read as it was written.</exception>
    /// <exception cref="ObjectDisposedException">The store is closed.</exception>
    public DataEntry? Get(ReadOnlySpan<byte> key)
    {
        // In this order: what is applied in between is found in the store.
        if ((Volatile.Read(ref _newest).Find(key) ?? Volatile.Read(ref _applying).Find(key)) is { } change)
            return change.Entry;
        return disk.Entries.Get(key) is { } entry ? new DataEntry(entry.Value, entry.Version.ToPeer()) { ExpiresAt = entry.Expiry } : null;
    }

    /// <summary>Lists keys, in the order of their bytes.</summary>
    /// <param name="range">Which.</param>
    /// <param name="now">Entries that are over by then are left out.</param>
    /// <inheritdoc cref="Get"/>
    public DataListing List(in DataRange range, ExpiryMoment now)
    {
        var newest = Volatile.Read(ref _newest).Within(range.Prefix, range.After);
        foreach (var (key, change) in Volatile.Read(ref _applying).Within(range.Prefix, range.After))
            newest.TryAdd(key, change);

        // So many that some are left, should the newest writes have removed that many of them.
        var page = disk.Entries.List(
            range.Prefix, range.After, range.Limit + newest.Count, range.MaxBytes + (newest.Count * DataLimits.MaxKeyBytes), (point, expiry) => now.IsOver(point.ToPeer(), expiry));
        var stored = page.Names.Select(name => name.Key);
        if (newest.Count == 0)
            return new DataListing(null, [.. stored], page.HasMore);
        var written = newest.Values.Where(change => change.LivesAt(now)).Select(change => change.Key);
        if (page.HasMore)
            written = written.Where(key => key.Span.SequenceCompareTo(page.Names[^1].Key.Span) <= 0);
        ReadOnlyMemory<byte>[] keys = [.. stored.Where(key => !newest.ContainsKey(key)), .. written];
        Array.Sort(keys, (one, other) => one.Span.SequenceCompareTo(other.Span));
        var count = HowMany(keys, range.Limit, range.MaxBytes);
        return new DataListing(null, keys[..count], page.HasMore || count < keys.Length);
    }

    private static int HowMany(ReadOnlyMemory<byte>[] keys, int limit, int maxBytes)
    {
        var (count, bytes) = (0, 0);
        while (count < Math.Min(limit, keys.Length) && (count == 0 || bytes + keys[count].Length <= maxBytes))
            bytes += keys[count++].Length;
        return count;
    }
}

/// <summary>Some hundred committed writes, found by their keys. One thread adds; any thread searches, and waits for nobody.</summary>
/// <param name="expected">How many there will likely be.</param>
internal sealed class NewestWrites(int expected = 0)
{
    private const int FirstCapacity = 64;

    private readonly record struct Place(WriteGroup Group, int At)
    {
        public GroupChange Change => Group.Changes[At];
    }

    // Nothing in it is changed once it is counted. Hashes stand by themselves, since many are compared with one instruction.
    private sealed class Table(int capacity)
    {
        private int _count;

        public int[] Hashes { get; } = new int[capacity];

        public Place[] Places { get; } = new Place[capacity];

        public int Count
        {
            get => Volatile.Read(ref _count);
            set => Volatile.Write(ref _count, value);
        }
    }

    private Table _table = new(Math.Max(FirstCapacity, (int)BitOperations.RoundUpToPowerOf2((uint)expected)));

    /// <summary>How many there are.</summary>
    public int Count => Volatile.Read(ref _table).Count;

    /// <summary>Adds the writes of a group, which can be found once this returns.</summary>
    public void Add(WriteGroup group)
    {
        var table = _table;
        var count = table.Count;
        if (count + group.Changes.Count > table.Hashes.Length)
        {
            table = new Table(Math.Max(table.Hashes.Length * 2, count + group.Changes.Count));
            Array.Copy(_table.Hashes, table.Hashes, count);
            Array.Copy(_table.Places, table.Places, count);
        }

        for (var i = 0; i < group.Changes.Count; i++, count++)
        {
            table.Hashes[count] = HashOf(group.Changes[i].Key.Span);
            table.Places[count] = new Place(group, i);
        }

        table.Count = count;
        Volatile.Write(ref _table, table);
    }

    /// <summary>An empty one for those that come behind these. There will likely be as many.</summary>
    public NewestWrites Next() => new(Count);

    /// <summary>What the newest write of a key did; <see langword="null"/> when none of them was about it.</summary>
    public GroupChange? Find(ReadOnlySpan<byte> key)
    {
        var table = Volatile.Read(ref _table);
        var left = table.Hashes.AsSpan(0, table.Count);
        if (left.IsEmpty)
            return null;
        for (var hash = HashOf(key); left.LastIndexOf(hash) is >= 0 and var at; left = left[..at])
        {
            if (table.Places[at].Change is var change && change.Key.Span.SequenceEqual(key))
                return change;
        }

        return null;
    }

    /// <summary>What the newest write of each key did, for keys that begin with a prefix and stand behind another one.</summary>
    /// <param name="prefix">What they begin with.</param>
    /// <param name="after">The other one; nothing for all.</param>
    public Dictionary<ReadOnlyMemory<byte>, GroupChange> Within(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> after)
    {
        var found = new Dictionary<ReadOnlyMemory<byte>, GroupChange>(ByteKeys.Instance);
        var table = Volatile.Read(ref _table);
        foreach (var place in table.Places.AsSpan(0, table.Count))
        {
            var change = place.Change;
            if (change.Key.Span.StartsWith(prefix) && change.Key.Span.SequenceCompareTo(after) > 0)
                found[change.Key] = change;
        }

        return found;
    }

    private static int HashOf(ReadOnlySpan<byte> key) => (int)XxHash3.HashToUInt64(key);
}

/// <summary>What a condition is judged by: an entry, without its value.</summary>
/// <param name="Version">Which write made it.</param>
/// <param name="Expiry">When it ends, in milliseconds since 1970 (UTC); 0 when it does not.</param>
internal readonly record struct PresentEntry(EntryVersion Version, long Expiry);

/// <summary>What a write that is not committed yet leaves behind.</summary>
/// <param name="Sequence">Its sequence.</param>
/// <param name="Entry">The entry; <see langword="null"/> when it removes it.</param>
internal readonly record struct UncommittedEntry(long Sequence, PresentEntry? Entry);

/// <summary>Compares keys by their bytes.</summary>
internal sealed class ByteKeys : IEqualityComparer<ReadOnlyMemory<byte>>
{
    private ByteKeys()
    {
    }

    /// <summary>The only one.</summary>
    public static ByteKeys Instance { get; } = new();

    /// <inheritdoc/>
    public bool Equals(ReadOnlyMemory<byte> x, ReadOnlyMemory<byte> y) => x.Span.SequenceEqual(y.Span);

    /// <inheritdoc/>
    public int GetHashCode([DisallowNull] ReadOnlyMemory<byte> obj) => (int)XxHash3.HashToUInt64(obj.Span);
}

/// <summary>A moment, and which entries are over at it.</summary>
/// <param name="Clock">What is known of the clocks.</param>
/// <param name="Now">What they show.</param>
internal readonly record struct ExpiryMoment(ExpiryClock Clock, ClockReading Now)
{
    /// <inheritdoc cref="ExpiryClock.IsOver"/>
    public bool IsOver(EntryVersion version, long expiry) => expiry != 0 && Clock.IsOver(version, expiry, Now);

    /// <inheritdoc cref="ExpiryClock.EndOf"/>
    public long EndOf(TimeSpan? life) => life is { } time ? Clock.EndOf(time, Now) : 0;

    /// <summary>An entry as somebody sees it at this moment; <see langword="null"/> when it is over.</summary>
    public DataEntry? See(DataEntry? entry)
    {
        if (entry is null or { ExpiresAt: 0 })
            return entry;
        if (IsOver(entry.Version, entry.ExpiresAt))
            return null;
        var shown = Clock.Shown(entry.Version, entry.ExpiresAt, Now);
        return shown == entry.ExpiresAt ? entry : entry with { ExpiresAt = shown };
    }
}

/// <summary>The lives of the entries of an owner. Its own thread observes the clocks; any thread asks.</summary>
/// <param name="time">Clock of the day.</param>
/// <param name="clock">The clock that does not jump, and counts through suspend.</param>
/// <param name="term">The term of what the owner writes.</param>
internal sealed class EntryLives(TimeProvider time, TimeProvider clock, LogTerm term)
{
    private ExpiryClock _state = ExpiryClock.Begin(term, Read(time, clock));

    /// <summary>This moment.</summary>
    public ExpiryMoment Now => new(Volatile.Read(ref _state), Read(time, clock));

    /// <summary>This moment, of which notice is taken.</summary>
    /// <param name="next">Sequence of the next record.</param>
    public ExpiryMoment Observe(long next)
    {
        var now = Read(time, clock);
        var state = _state.Observe(now, next);
        Volatile.Write(ref _state, state);
        return new ExpiryMoment(state, now);
    }

    private static ClockReading Read(TimeProvider time, TimeProvider clock) =>
        new(time.GetUtcNow().ToUnixTimeMilliseconds(), (long)clock.GetElapsedTime(0).TotalMilliseconds);
}
