using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol.Data;

namespace ClusterActors.Actors.Data;

/// <summary>
/// Maps keys and prefixes to the clients that watch them. Worker threads add and remove watches, and the store's thread
/// looks up each change. That costs one counter read if there are no watches, and otherwise one lookup per watched prefix
/// length.
/// </summary>
/// <param name="origin">The origin to name in pushes; null for the local store.</param>
internal sealed class WatchTable(string? origin = null) : IDataListener
{
    public const byte KeyMark = (byte)'=';
    public const byte PrefixMark = (byte)'*';

    private readonly ConcurrentDictionary<byte[], ImmutableDictionary<IClient, MessageKind>> _watchers = new(BytesComparer.Instance);

    // Number of watches per prefix length, so that unused lengths are skipped.
    private readonly int[] _prefixes = new int[DataLimits.MaxKeyBytes + 1];
    private readonly List<ImmutableDictionary<IClient, MessageKind>> _found = [];
    private readonly HashSet<IClient> _notified = [];
    private int _count;

    /// <summary>Watches of all clients.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>Returns the dictionary key for a watched key or prefix.</summary>
    public static byte[] NameOf(ReadOnlySpan<byte> name, bool isPrefix) => [isPrefix ? PrefixMark : KeyMark, .. name];

    /// <summary>Adds a watch. The client receives every change that is reported after this call returns.</summary>
    /// <param name="name">From <see cref="NameOf"/>.</param>
    /// <param name="client">The watching client.</param>
    /// <param name="kind">The message kind of pushes.</param>
    /// <param name="isNew">False if the client already has this watch.</param>
    public void Add(byte[] name, IClient client, MessageKind kind, bool isNew)
    {
        if (isNew)
        {
            // Count first: lookups would miss a watch that exists but is not counted.
            if (name[0] == PrefixMark)
                Interlocked.Increment(ref _prefixes[name.Length - 1]);
            Interlocked.Increment(ref _count);
        }

        _watchers.AddOrUpdate(
            name,
            static (_, watch) => ImmutableDictionary<IClient, MessageKind>.Empty.Add(watch.client, watch.kind),
            static (_, others, watch) => others.SetItem(watch.client, watch.kind),
            (client, kind));
    }

    /// <summary>Removes a watch that was added.</summary>
    public void Remove(byte[] name, IClient client)
    {
        while (_watchers.TryGetValue(name, out var watchers))
        {
            var left = watchers.Remove(client);
            if (left.IsEmpty ? _watchers.TryRemove(new(name, watchers)) : _watchers.TryUpdate(name, left, watchers))
                break;
        }

        if (name[0] == PrefixMark)
            Interlocked.Decrement(ref _prefixes[name.Length - 1]);
        Interlocked.Decrement(ref _count);
    }

    /// <inheritdoc/>
    public void Changed(in DataChange change)
    {
        if (Count == 0)
            return;
        Find(change.Key);
        if (_found.Count > 0)
            SendPushes(change);
        _found.Clear();
        _notified.Clear();
    }

    /// <inheritdoc/>
    public void Ended(string why)
    {
        foreach (var client in _watchers.Values.SelectMany(watchers => watchers.Keys).Distinct())
            client.Close(why);
    }

    private void Find(ReadOnlySpan<byte> key)
    {
        var watchers = _watchers.GetAlternateLookup<ReadOnlySpan<byte>>();
        Span<byte> name = stackalloc byte[1 + DataLimits.MaxKeyBytes];
        key.CopyTo(name[1..]);
        name[0] = KeyMark;
        if (watchers.TryGetValue(name[..(1 + key.Length)], out var exact))
            _found.Add(exact);
        name[0] = PrefixMark;
        for (var length = 0; length <= key.Length; length++)
        {
            if (Volatile.Read(ref _prefixes[length]) > 0 && watchers.TryGetValue(name[..(1 + length)], out var some))
                _found.Add(some);
        }
    }

    private void SendPushes(in DataChange change)
    {
        var fits = change.Kind != DataChangeKind.Put || DataReplyWriter.IsText(change.Value);
        byte[]? text = null, binary = null;
        foreach (var watchers in _found)
        {
            foreach (var (client, kind) in watchers)
            {
                // Push once, even if several watches of the client match.
                if (_found.Count > 1 && !_notified.Add(client))
                    continue;
                if (kind == MessageKind.Text && fits)
                    client.Send(MessageKind.Text, text ??= Encode(change, isText: true));
                else
                    client.Send(MessageKind.Binary, binary ??= Encode(change, isText: false));
            }
        }
    }

    private byte[] Encode(in DataChange change, bool isText)
    {
        var push = ReplyBuffer.Rent();
        DataReplyWriter.WriteChange(push, change.Kind, change.Key, change.Version, change.Value, isText, origin);
        return push.WrittenSpan.ToArray();
    }
}

/// <summary>The watches of one client. Used only within the handler's calls for that client.</summary>
internal sealed class ClientWatches(IClient client, WatchTable table)
{
    public const int MaxWatches = 100;

    public static readonly string TooMany = $"this client has {MaxWatches} watches, which is the maximum; remove one, or watch a prefix instead of many keys";

    private HashSet<byte[]>? _names;

    /// <summary>Adds a watch on a key or prefix. For an existing watch, only the message kind of its pushes changes.</summary>
    /// <returns>False if the client has reached the limit.</returns>
    public bool TryAdd(ReadOnlySpan<byte> name, bool isPrefix, MessageKind kind)
    {
        _names ??= new HashSet<byte[]>(BytesComparer.Instance);
        var watched = WatchTable.NameOf(name, isPrefix);
        if (_names.Count >= MaxWatches && !_names.Contains(watched))
            return false;
        table.Add(watched, client, kind, isNew: _names.Add(watched));
        return true;
    }

    public void Remove(ReadOnlySpan<byte> name, bool isPrefix)
    {
        var watched = WatchTable.NameOf(name, isPrefix);
        if (_names?.Remove(watched) == true)
            table.Remove(watched, client);
    }

    public void RemoveAll()
    {
        foreach (var watched in _names ?? [])
            table.Remove(watched, client);
        _names = null;
    }
}

/// <summary>Compares byte arrays by content, and supports lookup by span.</summary>
internal sealed class BytesComparer : IEqualityComparer<byte[]>, IAlternateEqualityComparer<ReadOnlySpan<byte>, byte[]>
{
    public static BytesComparer Instance { get; } = new();

    public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

    public int GetHashCode([DisallowNull] byte[] obj) => GetHashCode(obj.AsSpan());

    public bool Equals(ReadOnlySpan<byte> alternate, byte[] other) => alternate.SequenceEqual(other);

    public int GetHashCode(ReadOnlySpan<byte> alternate)
    {
        var hash = default(HashCode);
        hash.AddBytes(alternate);
        return hash.ToHashCode();
    }

    public byte[] Create(ReadOnlySpan<byte> alternate) => alternate.ToArray();
}
