using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;

namespace ClusterActors.Replication.Writes;

/// <summary>
/// A queue that any thread fills and one actor drains. The actor is woken only once until it drains the queue, so that one message
/// covers many items. Its users limit what they add.
/// </summary>
internal sealed class WakeUpQueue<T>
{
    private readonly ConcurrentQueue<T> _items = new();
    private int _wakeUpSent;

    public int Count => _items.Count;

    public void Add(T item) => _items.Enqueue(item);

    /// <summary>Returns true if the caller must wake the actor.</summary>
    public bool ClaimWakeUp() => !_items.IsEmpty && Interlocked.Exchange(ref _wakeUpSent, 1) == 0;

    /// <summary>Call it before draining the queue. The next item then wakes the actor again.</summary>
    public void ResetWakeUp() => Interlocked.Exchange(ref _wakeUpSent, 0);

    public bool TryTake([MaybeNullWhen(false)] out T item) => _items.TryDequeue(out item);

    /// <summary>Takes the items that are queued now. Later ones wake the actor again.</summary>
    public IEnumerable<T> Drain()
    {
        ResetWakeUp();
        for (var count = _items.Count; count > 0 && _items.TryDequeue(out var item); count--)
            yield return item;
    }
}
