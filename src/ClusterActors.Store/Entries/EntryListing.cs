using ClusterActors.Store.Log;

namespace ClusterActors.Store.Entries;

/// <summary>Queries that iterate over the entries.</summary>
internal static class EntryListing
{
    private static ReadOnlySpan<byte> ExpiriesOnly => "x"u8;

    public static EntryPage List(
        EntryCursor cursor, ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> after, int limit, int maxBytes, Func<LogPoint, long, bool> isOver)
    {
        var names = new List<EntryName>();
        var bytes = 0;
        Span<byte> within = [EntryLayout.Entries, .. prefix];
        for (var found = SeekAfter(cursor, prefix, after); found; found = cursor.Next(within))
        {
            var expiry = EntryLayout.ReadExpiry(cursor.Value);
            if (expiry > 0 && isOver(EntryLayout.ReadVersion(cursor.Value), expiry))
                continue;
            bytes += cursor.Key.Length - 1;
            if (names.Count == limit || (names.Count > 0 && bytes > maxBytes))
                return new EntryPage(names, true);
            names.Add(new EntryName(cursor.Key[1..].ToArray(), EntryLayout.ReadVersion(cursor.Value), expiry));
        }

        return new EntryPage(names, false);
    }

    public static IReadOnlyList<EntryName> Expired(EntryCursor cursor, KeySpace keys, long until, int limit, EntryName? after)
    {
        var names = new List<EntryName>();
        Span<byte> buffer = stackalloc byte[EntryLayout.MaxKeyBytes];
        Span<byte> start = after is null ? [EntryLayout.Expiries] : [.. EntryLayout.WriteExpiryKey(buffer, after.Expiry, after.Key.Span), 0];
        for (var found = cursor.Seek(start, ExpiriesOnly); found && names.Count < limit; found = cursor.Next(ExpiriesOnly))
        {
            var expiry = EntryLayout.ReadExpiryOfKey(cursor.Key);
            if (expiry > until)
                break;
            var key = cursor.Key[EntryLayout.ExpiryPrefix..];
            if (keys.Get(EntryLayout.WriteKey(buffer, key)) is { } stored && EntryLayout.ReadExpiry(stored) == expiry)
                names.Add(new EntryName(key.ToArray(), EntryLayout.ReadVersion(stored), expiry));
        }

        return names;
    }

    public static long? NextExpiry(EntryCursor cursor) =>
        cursor.Seek(ExpiriesOnly, ExpiriesOnly) ? EntryLayout.ReadExpiryOfKey(cursor.Key) : null;

    /// <summary>Moves to the first entry that has the prefix and sorts after a key.</summary>
    public static bool SeekAfter(EntryCursor cursor, ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> after)
    {
        Span<byte> within = [EntryLayout.Entries, .. prefix];
        if (after.IsEmpty || after.SequenceCompareTo(prefix) < 0)
            return cursor.Seek(within, within);
        Span<byte> start = [EntryLayout.Entries, .. after, 0];
        return cursor.Seek(start, within);
    }
}

/// <summary>One page of keys.</summary>
/// <param name="Names">The keys, in byte order.</param>
/// <param name="HasMore">Whether more keys follow.</param>
[EditorBrowsable(Never)]
public sealed record EntryPage(IReadOnlyList<EntryName> Names, bool HasMore);

/// <summary>Iterates over RocksDB keys in order. Not thread-safe.</summary>
internal sealed unsafe class EntryCursor : IDisposable
{
    private readonly KeySpace _keys;
    private readonly bool _hasEntered;
    private nint _iterator;

    /// <summary>Creates a cursor over the current data. It keeps the database open.</summary>
    /// <exception cref="ObjectDisposedException">The database is closed.</exception>
    public EntryCursor(KeySpace keys)
    {
        keys.Rocks.Enter();
        _hasEntered = true;
        _keys = keys;
        _iterator = keys.Rocks.Iterate(0);
    }

    /// <summary>
    /// Creates a cursor. The caller keeps the database open and the read options alive until it is disposed of.
    /// </summary>
    public EntryCursor(KeySpace keys, nint readOptions)
    {
        _keys = keys;
        _iterator = keys.Rocks.Iterate(readOptions);
    }

    /// <summary>The current key without the prefix of its store, valid until the cursor moves.</summary>
    public ReadOnlySpan<byte> Key => WholeKey[_keys.Prefix.Length..];

    /// <summary>The current stored bytes, valid until the cursor moves.</summary>
    public ReadOnlySpan<byte> Value => new((void*)RocksApi.Value(_iterator, out var length), checked((int)length));

    private ReadOnlySpan<byte> WholeKey => new((void*)RocksApi.Key(_iterator, out var length), checked((int)length));

    /// <summary>
    /// Moves to the first key at or after <paramref name="key"/>. Returns whether one exists and has the prefix.
    /// </summary>
    public bool Seek(ReadOnlySpan<byte> key, ReadOnlySpan<byte> prefix)
    {
        byte[] whole = [.. _keys.Prefix, .. key];
        RocksApi.Seek(_iterator, whole, whole.Length);
        return IsWithin(prefix);
    }

    /// <summary>Moves to the next key. Returns whether one exists and has the prefix.</summary>
    public bool Next(ReadOnlySpan<byte> prefix)
    {
        RocksApi.Next(_iterator);
        return IsWithin(prefix);
    }

    public void Dispose()
    {
        if (_iterator == 0)
            return;
        RocksApi.DestroyIterator(_iterator);
        _iterator = 0;
        if (_hasEntered)
            _keys.Rocks.Leave();
    }

    private bool IsWithin(ReadOnlySpan<byte> prefix) => _keys.Rocks.IsValid(_iterator) && WholeKey.StartsWith(_keys.Prefix) && Key.StartsWith(prefix);
}

/// <summary>The hash of a key range. It is equal in two stores that applied the same records.</summary>
/// <param name="Through">The last key of the range; <see langword="null"/> if the range extends to the end.</param>
/// <param name="Count">The number of entries.</param>
/// <param name="Hash">XXH128 over keys, versions, expiries and values.</param>
[EditorBrowsable(Never)]
public sealed record RangeHash(ReadOnlyMemory<byte>? Through, long Count, UInt128 Hash);
