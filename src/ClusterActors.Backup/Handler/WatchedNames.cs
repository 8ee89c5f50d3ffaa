using System.Collections.Concurrent;
using System.Collections.Immutable;
using ClusterActors.Protocol.Data;

namespace ClusterActors.Actors.Data;

/// <summary>
/// Finds the watched keys and prefixes that match a key, with one lookup per prefix length in use. Names come from
/// <see cref="WatchTable.NameOf"/>. One thread at a time changes it, and any thread searches.
/// </summary>
internal sealed class WatchedNames<T>
    where T : class
{
    private readonly ConcurrentDictionary<byte[], T> _values = new(BytesComparer.Instance);
    private volatile ImmutableDictionary<int, int> _prefixLengths = ImmutableDictionary<int, int>.Empty;
    private volatile int _count;

    public ICollection<T> Values => _values.Values;

    public T? Find(byte[] name) => _values.GetValueOrDefault(name);

    public void Add(byte[] name, T value)
    {
        if (_values.TryAdd(name, value))
            Count(name, 1);
    }

    public void Remove(byte[] name)
    {
        if (_values.TryRemove(name, out _))
            Count(name, -1);
    }

    /// <summary>Returns the values of all names that match a key; null if there are none.</summary>
    public List<T>? Matching(ReadOnlySpan<byte> key)
    {
        if (_count == 0 || key.Length > DataLimits.MaxKeyBytes)
            return null;
        var values = _values.GetAlternateLookup<ReadOnlySpan<byte>>();
        Span<byte> name = stackalloc byte[1 + key.Length];
        key.CopyTo(name[1..]);
        name[0] = WatchTable.KeyMark;
        List<T>? found = values.TryGetValue(name, out var exact) ? [exact] : null;
        name[0] = WatchTable.PrefixMark;
        foreach (var (length, _) in _prefixLengths)
        {
            if (length <= name.Length && values.TryGetValue(name[..length], out var value))
                (found ??= []).Add(value);
        }

        return found;
    }

    private void Count(byte[] name, int change)
    {
        _count += change;
        if (name[0] != WatchTable.PrefixMark)
            return;
        var count = _prefixLengths.GetValueOrDefault(name.Length) + change;
        _prefixLengths = count == 0 ? _prefixLengths.Remove(name.Length) : _prefixLengths.SetItem(name.Length, count);
    }
}
