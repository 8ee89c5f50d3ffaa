using System.Text;
using System.Threading.Channels;
using ClusterActors.Protocol.Data;

namespace ClusterActors.Client;

/// <summary>An item of a watch of <see cref="FleetStoreClient"/>.</summary>
/// <param name="Kind">What happened.</param>
/// <param name="Key">The key that changed. For <see cref="WatchEventKind.Reset"/>, the watched key or prefix.</param>
/// <param name="Value">The new value of a <see cref="WatchEventKind.Put"/>; otherwise empty.</param>
/// <param name="Version">The version of the change. A later change of the same key has a greater version.</param>
public sealed record WatchEvent(WatchEventKind Kind, string Key, ReadOnlyMemory<byte> Value, EntryVersion Version)
{
    /// <summary>The new value as UTF-8 text.</summary>
    public string Text => Encoding.UTF8.GetString(Value.Span);

    /// <summary>
    /// For a <see cref="WatchEventKind.Reset"/>, why the worker no longer receives changes; <see langword="null"/> if the watch is
    /// active. Another reset follows when it is active again.
    /// </summary>
    public string? Interruption { get; init; }
}

/// <summary>The kinds of <see cref="WatchEvent"/>.</summary>
public enum WatchEventKind
{
    /// <summary>
    /// Changes may be missing. Unless <see cref="WatchEvent.Interruption"/> is set, all later ones are reported: read the watched entries again.
    /// </summary>
    Reset,

    /// <summary>The entry was created or replaced.</summary>
    Put,

    /// <summary>The entry was removed.</summary>
    Removed,

    /// <summary>The entry has expired.</summary>
    Expired,
}

/// <summary>A watched key, or a watched prefix.</summary>
internal sealed record WatchTarget(string Name, bool IsPrefix)
{
    public bool Matches(string key) => IsPrefix ? key.StartsWith(Name, StringComparison.Ordinal) : key == Name;
}

/// <summary>The unread events of one watch on one connection. When too many are unread, a reset replaces them.</summary>
internal sealed class StoreWatch(WatchTarget target)
{
    private const int MaxEvents = 10_000;
    private const long MaxBytes = 64 * 1024 * 1024;

    private readonly Channel<WatchEvent> _events = Channel.CreateBounded<WatchEvent>(MaxEvents);
    private long _bytes;

    public WatchTarget Target => target;

    public WatchEvent Reset { get; } = new(WatchEventKind.Reset, target.Name, default, default);

    /// <summary>Queues a push if it concerns this watch. Only the connection's receive loop calls this.</summary>
    public void Offer(DataPush push)
    {
        if (push.Kind == DataChangeKind.Reset ? target != new WatchTarget(push.Key, push.IsPrefix) : !target.Matches(push.Key))
            return;
        var change = push.Kind switch
        {
            DataChangeKind.Put => new WatchEvent(WatchEventKind.Put, push.Key, push.Value, push.Version),
            DataChangeKind.Remove => new WatchEvent(WatchEventKind.Removed, push.Key, default, push.Version),
            DataChangeKind.Expire => new WatchEvent(WatchEventKind.Expired, push.Key, default, push.Version),
            _ => Reset with { Interruption = push.Interruption },
        };
        if (Interlocked.Add(ref _bytes, change.Value.Length) <= MaxBytes && _events.Writer.TryWrite(change))
            return;
        Interlocked.Add(ref _bytes, -change.Value.Length);
        while (_events.Reader.TryRead(out var dropped))
            Interlocked.Add(ref _bytes, -dropped.Value.Length);
        _events.Writer.TryWrite(Reset with { Interruption = change.Interruption });
    }

    /// <summary>Ends the watch, because its connection has ended.</summary>
    public void End() => _events.Writer.TryComplete();

    /// <returns>The next event, or <see langword="null"/> after the last one.</returns>
    public async ValueTask<WatchEvent?> ReadAsync(CancellationToken cancellation)
    {
        while (await _events.Reader.WaitToReadAsync(cancellation).ConfigureAwait(false))
        {
            if (!_events.Reader.TryRead(out var change))
                continue;
            Interlocked.Add(ref _bytes, -change.Value.Length);
            return change;
        }

        return null;
    }
}
