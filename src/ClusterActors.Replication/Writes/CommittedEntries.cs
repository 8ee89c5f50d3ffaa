using System.Diagnostics.CodeAnalysis;
using System.IO.Hashing;
using System.Numerics;
using ClusterActors.Actors.Data;
using ClusterActors.Protocol.Data;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Rules;
using ClusterActors.Replication.Transfer;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Writes;

/// <summary>
/// The committed entries of a primary: RocksDB, overlaid by the newest writes in memory. Those are applied a few hundred at
/// a time on another thread. One thread commits, and blocks only if the backlog is large. Any thread can read without
/// waiting for either.
/// </summary>
internal sealed class CommittedEntries(StoreDisk disk, ExpiryTracker expiryTracker)
{
    private const int ApplyThresholdWrites = 1024;
    private const int ApplyThresholdBytes = 512 * 1024;

    // The backlog may grow to this multiple while earlier writes are being applied.
    private const int MaxBacklogFactor = 8;

    private readonly BackgroundWork _applier = disk.Applier;
    private NewestWrites _newest = new();
    private NewestWrites _applying = new();
    private List<RecordGroup> _batches = [];
    private long _committed;
    private int _bytes;

    public ExpiryTracker ExpiryTracker => expiryTracker;

    /// <summary>Makes a committed batch visible to readers.</summary>
    /// <exception cref="IOException">A disk operation failed.</exception>
    /// <exception cref="LogDamagedException">A log record is corrupt.</exception>
    public void Commit(WriteBatch writes, RecordGroup records)
    {
        // Earlier records that never passed through here, such as those found at startup, are now committed too.
        if (records.First.Sequence != _committed + 1)
        {
            Apply();
            disk.ApplyThrough(records.First.Sequence - 1);
        }

        _newest.Add(writes);
        _batches.Add(records);
        _committed = records.Last.Sequence;
        _bytes += records.Bytes.Length;
    }

    /// <summary>Starts to apply the committed writes if enough have accumulated.</summary>
    /// <inheritdoc cref="Apply"/>
    public void ApplyIfDue()
    {
        if (_newest.Count < ApplyThresholdWrites && _bytes < ApplyThresholdBytes)
            return;
        if (_newest.Count >= ApplyThresholdWrites * MaxBacklogFactor || _bytes >= ApplyThresholdBytes * MaxBacklogFactor)
            _applier.Wait();
        if (!_applier.IsBusy)
            BeginToApply();
    }

    /// <summary>Blocks until all committed writes are applied and the applier is idle.</summary>
    /// <exception cref="IOException">A disk operation failed.</exception>
    /// <exception cref="LogDamagedException">A log record is corrupt.</exception>
    public void Apply()
    {
        _applier.Wait();
        if (_batches.Count > 0)
        {
            BeginToApply();
            _applier.Wait();
        }

        ApplyIfIdle();
    }

    /// <summary>Starts to apply the committed writes, or frees those that are applied, unless the applier is busy.</summary>
    /// <inheritdoc cref="Apply"/>
    public void ApplyIfIdle()
    {
        if (_applier.IsBusy)
            return;
        _applier.ThrowIfFailed();
        if (_batches.Count > 0)
            BeginToApply();
        else if (_applying.Count > 0)
            Volatile.Write(ref _applying, new NewestWrites());
    }

    private void BeginToApply()
    {
        // In this order, a concurrent reader finds each write in one table or the other.
        Volatile.Write(ref _applying, _newest);
        Volatile.Write(ref _newest, _newest.Next());
        var batches = _batches;
        _applier.Begin(() => disk.Entries.Apply(batches));
        _batches = [];
        _bytes = 0;
    }

    /// <summary>Returns an entry even if it has expired; <see langword="null"/> if the key does not exist.</summary>
    /// <exception cref="EntriesDamagedException">The entries are corrupt.</exception>
    /// <exception cref="ObjectDisposedException">The store is closed.</exception>
    public DataEntry? Get(ReadOnlySpan<byte> key)
    {
        TryGet(key, mayBlock: true, out var entry);
        return entry;
    }

    /// <summary>Like <see cref="Get"/>. Returns false if the read needs the disk, but must not block.</summary>
    public bool TryGet(ReadOnlySpan<byte> key, bool mayBlock, out DataEntry? entry)
    {
        if (FindInMemory(key) is { } change)
        {
            entry = change.ToEntry();
            return true;
        }

        var isRead = disk.Entries.TryGet(key, mayBlock, out var stored);
        entry = stored is null ? null : new DataEntry(stored.Value, stored.Version.ToPeer()) { ExpiresAt = stored.Expiry };
        return isRead;
    }

    /// <summary>Returns what a write checks of an entry, even if it has expired; <see langword="null"/> if the key does not exist.</summary>
    /// <inheritdoc cref="Get"/>
    public PresentEntry? Find(ReadOnlySpan<byte> key, bool needsValue)
    {
        if (needsValue)
            return Get(key) is { } entry ? new PresentEntry(entry.Version, entry.ExpiresAt) { Value = entry.Value } : null;
        if (FindInMemory(key) is { } change)
            return change.Present;
        return disk.Entries.GetHeader(key) is var (version, expiry) ? new PresentEntry(version.ToPeer(), expiry) : null;
    }

    /// <summary>Lists keys in byte order, without the entries that have expired at <paramref name="now"/>.</summary>
    /// <inheritdoc cref="Get"/>
    public DataListing List(in DataRange range, ExpiryMoment now)
    {
        var newest = Volatile.Read(ref _newest).Within(range.Prefix, range.After);
        foreach (var (key, change) in Volatile.Read(ref _applying).Within(range.Prefix, range.After))
            newest.TryAdd(key, change);

        // Read extra keys, because each of the newest writes may have removed one.
        var page = disk.Entries.List(
            range.Prefix,
            range.After,
            range.Limit + newest.Count,
            range.MaxBytes + (newest.Count * DataLimits.MaxKeyBytes),
            (point, expiry) => now.IsExpired(point.ToPeer(), expiry));
        var stored = page.Names.Select(name => name.Key);
        if (newest.Count == 0)
            return new DataListing(null, [.. stored], page.HasMore);
        var written = newest.Values.Where(change => change.IsLiveAt(now)).Select(change => new ReadOnlyMemory<byte>(change.Key.ToArray()));
        if (page.HasMore)
            written = written.Where(key => key.Span.SequenceCompareTo(page.Names[^1].Key.Span) <= 0);
        ReadOnlyMemory<byte>[] keys = [.. stored.Where(key => !newest.ContainsKey(key)), .. written];
        Array.Sort(keys, (one, other) => one.Span.SequenceCompareTo(other.Span));
        var count = CountWithin(keys, range.Limit, range.MaxBytes);
        return new DataListing(null, keys[..count], page.HasMore || count < keys.Length);
    }

    // In this order, and before RocksDB is read, so that a write that is applied meanwhile is found there.
    private BatchChange? FindInMemory(ReadOnlySpan<byte> key) => Volatile.Read(ref _newest).Find(key) ?? Volatile.Read(ref _applying).Find(key);

    private static int CountWithin(ReadOnlyMemory<byte>[] keys, int limit, int maxBytes)
    {
        var count = 0;
        var bytes = 0;
        while (count < Math.Min(limit, keys.Length) && (count == 0 || bytes + keys[count].Length <= maxBytes))
            bytes += keys[count++].Length;
        return count;
    }
}

/// <summary>A few hundred committed writes, searchable by key. One thread adds; any thread searches without locks.</summary>
internal sealed class NewestWrites(int expected = 0)
{
    private const int FirstCapacity = 16;

    private readonly record struct Slot(WriteBatch Batch, int At)
    {
        public BatchChange Change => Batch.Changes[At];
    }

    // Slots below Count never change. Hashes have their own array so that the search is vectorized.
    private sealed class Table(int capacity)
    {
        private int _count;

        public int[] Hashes { get; } = new int[capacity];

        public Slot[] Slots { get; } = new Slot[capacity];

        public int Count
        {
            get => Volatile.Read(ref _count);
            set => Volatile.Write(ref _count, value);
        }
    }

    private Table _table = new(Math.Max(FirstCapacity, (int)BitOperations.RoundUpToPowerOf2((uint)expected)));

    public int Count => Volatile.Read(ref _table).Count;

    /// <summary>Adds the writes of a batch. They are visible when this returns.</summary>
    public void Add(WriteBatch batch)
    {
        var table = _table;
        var count = table.Count;
        if (count + batch.Changes.Count > table.Hashes.Length)
        {
            table = new Table(Math.Max(table.Hashes.Length * 2, count + batch.Changes.Count));
            Array.Copy(_table.Hashes, table.Hashes, count);
            Array.Copy(_table.Slots, table.Slots, count);
        }

        for (var i = 0; i < batch.Changes.Count; i++, count++)
        {
            table.Hashes[count] = HashOf(batch.Changes[i].Key.Span);
            table.Slots[count] = new Slot(batch, i);
        }

        table.Count = count;
        Volatile.Write(ref _table, table);
    }

    /// <summary>Creates an empty table, sized for as many writes as this one.</summary>
    public NewestWrites Next() => new(Count);

    /// <summary>Returns the newest change to a key, or <see langword="null"/>.</summary>
    public BatchChange? Find(ReadOnlySpan<byte> key)
    {
        var table = Volatile.Read(ref _table);
        var left = table.Hashes.AsSpan(0, table.Count);
        if (left.IsEmpty)
            return null;
        for (var hash = HashOf(key); left.LastIndexOf(hash) is >= 0 and var at; left = left[..at])
        {
            if (table.Slots[at].Change is var change && change.Key.Span.SequenceEqual(key))
                return change;
        }

        return null;
    }

    /// <summary>Returns the newest change to each key that has the prefix and sorts after <paramref name="after"/>.</summary>
    public Dictionary<ReadOnlyMemory<byte>, BatchChange> Within(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> after)
    {
        var found = new Dictionary<ReadOnlyMemory<byte>, BatchChange>(ByteKeys.Instance);
        var table = Volatile.Read(ref _table);
        foreach (var slot in table.Slots.AsSpan(0, table.Count))
        {
            var change = slot.Change;
            if (change.Key.Span.StartsWith(prefix) && change.Key.Span.SequenceCompareTo(after) > 0)
                found[change.Key] = change;
        }

        return found;
    }

    private static int HashOf(ReadOnlySpan<byte> key) => (int)XxHash3.HashToUInt64(key);
}

/// <summary>The part of an entry that a condition is checked against.</summary>
/// <param name="Version">The write that stored it.</param>
/// <param name="Expiry">Expiry time in Unix milliseconds; 0 for none.</param>
internal readonly record struct PresentEntry(EntryVersion Version, long Expiry)
{
    /// <summary>The value, which only an increment needs. It may be missing for other writes.</summary>
    public ReadOnlyMemory<byte> Value { get; init; }
}

/// <summary>The result of a write that is not committed yet.</summary>
/// <param name="Sequence">The sequence of the write.</param>
/// <param name="Entry">The entry; <see langword="null"/> for a removal.</param>
internal readonly record struct UncommittedEntry(long Sequence, PresentEntry? Entry);

/// <summary>Compares keys by their bytes.</summary>
internal sealed class ByteKeys : IEqualityComparer<ReadOnlyMemory<byte>>
{
    private ByteKeys()
    {
    }

    public static ByteKeys Instance { get; } = new();

    /// <inheritdoc/>
    public bool Equals(ReadOnlyMemory<byte> x, ReadOnlyMemory<byte> y) => x.Span.SequenceEqual(y.Span);

    /// <inheritdoc/>
    public int GetHashCode([DisallowNull] ReadOnlyMemory<byte> obj) => (int)XxHash3.HashToUInt64(obj.Span);
}

/// <summary>A point in time at which expiry is evaluated.</summary>
internal readonly record struct ExpiryMoment(ExpiryClock Clock, ClockReading Now)
{
    /// <inheritdoc cref="ExpiryClock.IsExpired"/>
    public bool IsExpired(EntryVersion version, long expiry) => expiry != 0 && Clock.IsExpired(version, expiry, Now);

    /// <inheritdoc cref="ExpiryClock.ExpiryOf"/>
    public long ExpiryOf(TimeSpan? life) => life is { } time ? Clock.ExpiryOf(time, Now) : 0;

    /// <summary>Returns an entry as a reader sees it now; <see langword="null"/> if it has expired.</summary>
    public DataEntry? AsVisible(DataEntry? entry)
    {
        if (entry is null or { ExpiresAt: 0 })
            return entry;
        if (IsExpired(entry.Version, entry.ExpiresAt))
            return null;
        var shown = Clock.Shown(entry.Version, entry.ExpiresAt, Now);
        return shown == entry.ExpiresAt ? entry : entry with { ExpiresAt = shown };
    }
}

/// <summary>Tracks the clocks that expire a primary's entries. The primary's thread updates it; any thread reads.</summary>
/// <param name="time">The wall clock.</param>
/// <param name="clock">The monotonic clock, which counts through suspend.</param>
/// <param name="term">The primary's term.</param>
internal sealed class ExpiryTracker(TimeProvider time, TimeProvider clock, LogTerm term)
{
    private ExpiryClock _state = ExpiryClock.Begin(term, Read(time, clock));

    public ExpiryMoment Now => new(Volatile.Read(ref _state), Read(time, clock));

    /// <summary>Reads the clocks and records any jump of the wall clock.</summary>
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
