using ClusterActors.Store.Log;

namespace ClusterActors.Store.Entries;

/// <summary>Queries that iterate over the entries.</summary>
internal static class EntryListing
{
    public static EntryPage List(
        KeySpace keys, ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> after, int limit, int maxBytes, Func<LogPoint, long, bool> isOver)
    {
        var names = new List<EntryName>();
        var bytes = 0;
        using var cursor = new EntryCursor(keys, EndOf(prefix));
        for (var found = SeekAfter(cursor, prefix, after); found; found = cursor.Next())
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

    public static IReadOnlyList<EntryName> Expired(KeySpace keys, long until, int limit, EntryName? after)
    {
        var names = new List<EntryName>();
        Span<byte> buffer = stackalloc byte[EntryLayout.MaxKeyBytes];
        Span<byte> start = after is null ? [EntryLayout.Expiries] : [.. EntryLayout.WriteExpiryKey(buffer, after.Expiry, after.Key.Span), 0];
        using var cursor = new EntryCursor(keys, Successor(EntryLayout.WriteExpiryKey(buffer, Math.Max(until, 0), [])));
        for (var found = cursor.Seek(start); found && names.Count < limit; found = cursor.Next())
        {
            var expiry = EntryLayout.ReadExpiryOfKey(cursor.Key);
            var key = cursor.Key[EntryLayout.ExpiryPrefix..];
            if (keys.GetHeader(EntryLayout.WriteKey(buffer, key)) is { } stored && EntryLayout.ReadExpiry(stored) == expiry)
                names.Add(new EntryName(key.ToArray(), EntryLayout.ReadVersion(stored), expiry));
        }

        return names;
    }

    /// <summary>Returns the end of a cursor over the entries whose keys have a prefix.</summary>
    public static byte[] EndOf(ReadOnlySpan<byte> prefix) => Successor([EntryLayout.Entries, .. prefix]);

    /// <summary>Returns the first position after the entry of a key.</summary>
    public static byte[] After(ReadOnlySpan<byte> key) => [EntryLayout.Entries, .. key, 0];

    /// <summary>Moves to the first entry that sorts at or after the prefix, and after a key.</summary>
    public static bool SeekAfter(EntryCursor cursor, ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> after) =>
        cursor.Seek(after.IsEmpty || after.SequenceCompareTo(prefix) < 0 ? [EntryLayout.Entries, .. prefix] : After(after));

    /// <summary>Returns the first key that sorts after all keys with a prefix.</summary>
    private static byte[] Successor(ReadOnlySpan<byte> prefix)
    {
        var end = prefix.TrimEnd(byte.MaxValue).ToArray();
        end[^1]++;
        return end;
    }
}

/// <summary>One page of keys.</summary>
/// <param name="Names">The keys, in byte order.</param>
/// <param name="HasMore">Whether more keys follow.</param>
internal sealed record EntryPage(IReadOnlyList<EntryName> Names, bool HasMore);

/// <summary>The hash of a key range. It is equal in two stores that applied the same records.</summary>
/// <param name="Through">The last key of the range; <see langword="null"/> if the range extends to the end.</param>
/// <param name="Count">The number of entries.</param>
/// <param name="Hash">XXH128 over keys, versions, expiries and values.</param>
internal sealed record RangeHash(ReadOnlyMemory<byte>? Through, long Count, UInt128 Hash);
