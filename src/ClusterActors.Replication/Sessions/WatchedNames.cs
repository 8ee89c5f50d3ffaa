using System.Collections.Concurrent;
using System.Collections.Immutable;
using ClusterActors.Protocol.Data;

namespace ClusterActors.Replication.Sessions;

/// <summary>
/// Finds the watched keys and prefixes that match a key, with one lookup per prefix length in use. Names come from
/// <see cref="WatchTable.NameOf"/>. Thread-safe.
/// </summary>
internal sealed class WatchedNames<T>
    where T : class
{
    private readonly ConcurrentDictionary<byte[], T> _values = new(BytesComparer.Instance);
    private ImmutableDictionary<int, int> _prefixLengths = ImmutableDictionary<int, int>.Empty;
    private int _count;

    public ICollection<T> Values => _values.Values;

    public T? Find(byte[] name) => _values.GetValueOrDefault(name);

    public void Add(byte[] name, T value) => Update(name, present => present ?? value);

    public void Remove(byte[] name) => Update(name, static _ => null);

    /// <summary>Replaces the value of a name, where null means none. <paramref name="change"/> may be called several times.</summary>
    public void Update(byte[] name, Func<T?, T?> change)
    {
        // Count first: lookups would miss a name that exists but is not counted.
        Count(name, 1);
        while (true)
        {
            var before = Find(name);
            var after = change(before);
            var isDone = before is null ? after is null || _values.TryAdd(name, after)
                : after is null ? _values.TryRemove(KeyValuePair.Create(name, before))
                : _values.TryUpdate(name, after, before);
            if (!isDone)
                continue;
            Count(name, (after is null ? -1 : 0) - (before is null ? 0 : 1));
            return;
        }
    }

    /// <summary>Returns the values of all names that match a key; null if there are none.</summary>
    public List<T>? Matching(ReadOnlySpan<byte> key)
    {
        if (Volatile.Read(ref _count) == 0 || key.Length > DataLimits.MaxKeyBytes)
            return null;
        var values = _values.GetAlternateLookup<ReadOnlySpan<byte>>();
        Span<byte> name = stackalloc byte[1 + key.Length];
        key.CopyTo(name[1..]);
        name[0] = WatchTable.KeyMark;
        List<T>? found = values.TryGetValue(name, out var exact) ? [exact] : null;
        name[0] = WatchTable.PrefixMark;
        foreach (var (length, _) in Volatile.Read(ref _prefixLengths))
        {
            if (length <= name.Length && values.TryGetValue(name[..length], out var value))
                (found ??= []).Add(value);
        }

        return found;
    }

    private void Count(byte[] name, int change)
    {
        Interlocked.Add(ref _count, change);
        if (name[0] == WatchTable.PrefixMark)
        {
            ImmutableInterlocked.Update(ref _prefixLengths, lengths =>
                lengths.GetValueOrDefault(name.Length) + change is > 0 and var count ? lengths.SetItem(name.Length, count) : lengths.Remove(name.Length));
        }
    }
}
