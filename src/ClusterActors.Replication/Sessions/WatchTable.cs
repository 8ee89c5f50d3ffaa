using System.Diagnostics.CodeAnalysis;
using ClusterActors.Actors.Data;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol.Data;
using Watchers = System.Collections.Immutable.ImmutableDictionary<ClusterActors.Actors.Worker.IClient, ClusterActors.Actors.Worker.MessageKind>;

namespace ClusterActors.Replication.Sessions;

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

    private readonly WatchedNames<Watchers> _watchers = new();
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
        Interlocked.Add(ref _count, isNew ? 1 : 0);
        _watchers.Update(name, watchers => (watchers ?? Watchers.Empty).SetItem(client, kind));
    }

    /// <summary>Removes a watch that was added.</summary>
    public void Remove(byte[] name, IClient client)
    {
        _watchers.Update(name, watchers => watchers?.Remove(client) is { IsEmpty: false } others ? others : null);
        Interlocked.Decrement(ref _count);
    }

    /// <inheritdoc/>
    public void Changed(in DataChange change)
    {
        if (_watchers.Matching(change.Key) is { } found)
            SendPushes(change, found);
    }

    /// <inheritdoc/>
    public void Ended(string why)
    {
        foreach (var client in _watchers.Values.SelectMany(watchers => watchers.Keys).Distinct())
            client.Close(why);
    }

    private void SendPushes(in DataChange change, List<Watchers> found)
    {
        var fits = change.Kind != DataChangeKind.Put || DataReplyWriter.IsText(change.Value);
        byte[]? text = null, binary = null;
        foreach (var watchers in found)
        {
            foreach (var (client, kind) in watchers)
            {
                // Push once, even if several watches of the client match.
                if (found.Count > 1 && !_notified.Add(client))
                    continue;
                if (kind == MessageKind.Text && fits)
                    client.Send(MessageKind.Text, text ??= Encode(change, isText: true));
                else
                    client.Send(MessageKind.Binary, binary ??= Encode(change, isText: false));
            }
        }

        _notified.Clear();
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
