using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Sharding;

/// <summary>The requests and replies that a <see cref="RoomLinkActor"/> cannot send yet. It belongs to that actor.</summary>
/// <remarks>
/// It has two lanes, which share the connection by bytes, so that other calls do not wait for a backlog of large replies. Requests keep their
/// order, and so do the replies to polls. The items refer to JSON that their calls and rooms hold anyway.
/// </remarks>
internal sealed class RoomLinkQueue(RoomClock clock, long maxBytes)
{
    private readonly record struct Entry(RoomLinkOutbox.Item Item, long Since, long Number);

    /// <summary>More than a link of 100 Mbit/s carries within the default timeout of a call.</summary>
    public const long DefaultMaxBytes = 512 << 20;

    // A larger reply is bulky. A smaller item counts as this large for the limit, which so limits their number too.
    private const int SmallBytes = 2048;

    // About what the codec adds to the JSON.
    private const int HeaderBytes = 100;

    // A lane that has been idle gets at most this much in a row.
    private const int MaxLeadBytes = 100_000;

    // If the clocks differ, the deadline of every call can seem to have passed. Its room then tells the caller to check them.
    private const int MinWaitMilliseconds = 1000;

    private readonly Queue<Entry> _bulky = new();
    private readonly Queue<Entry> _others = new();
    private readonly HashSet<RoomCallId> _calls = [];
    private long _bytes;

    // How many more bytes the bulky lane has sent lately.
    private int _leadOfBulky;

    public bool IsEmpty => _bulky.Count == 0 && _others.Count == 0;

    /// <summary>How many items have been added so far.</summary>
    public long Added { get; private set; }

    /// <summary>Returns whether any of the first <paramref name="count"/> items that were added is still waiting.</summary>
    public bool HasAnyOfFirst(long count) =>
        (_bulky.TryPeek(out var bulky) && bulky.Number < count) || (_others.TryPeek(out var other) && other.Number < count);

    /// <summary>Returns whether the request of a call, its large reply or the last reply to a poll is waiting here.</summary>
    public bool Holds(RoomCallId call) => _calls.Contains(call);

    /// <summary>Adds an item, unless the queue is full.</summary>
    public bool TryAdd(in RoomLinkOutbox.Item item)
    {
        DropExpired();
        if (_bytes + Math.Max(item.JsonBytes, SmallBytes) > maxBytes)
            return false;
        _bytes += Math.Max(item.JsonBytes, SmallBytes);
        (IsBulky(item) ? _bulky : _others).Enqueue(new Entry(item, clock.Uptime, Added++));
        List(item, isQueued: true);
        return true;
    }

    /// <summary>Takes the next item whose call has not timed out.</summary>
    public bool TryTake(out RoomLinkOutbox.Item item)
    {
        DropExpired();
        item = default;
        if (IsEmpty)
            return false;
        var isBulky = _others.Count == 0 || (_bulky.Count > 0 && _leadOfBulky < 0);
        item = Dequeue(isBulky ? _bulky : _others);
        _leadOfBulky = Math.Clamp(_leadOfBulky + ((item.JsonBytes + HeaderBytes) * (isBulky ? 1 : -1)), -MaxLeadBytes, MaxLeadBytes);
        return true;
    }

    private static bool IsBulky(in RoomLinkOutbox.Item item) => item.Reply is not null && (item.IsPoll || item.JsonBytes > SmallBytes);

    private void List(in RoomLinkOutbox.Item item, bool isQueued)
    {
        if (!item.HasCaller || (item.Reply is not null && !IsBulky(item)))
            return;
        item.Path?.NoteQueued(isQueued);

        // A room must see each attempt of a poll, and a push does not end one.
        if (item.IsPoll && item.Reply is not { Status: RoomStatus.Done })
            return;
        if (isQueued)
            _calls.Add(item.Id);
        else
            _calls.Remove(item.Id);
    }

    // The callers have reported their timeouts.
    private void DropExpired()
    {
        foreach (var lane in (ReadOnlySpan<Queue<Entry>>)[_bulky, _others])
        {
            while (lane.TryPeek(out var entry) && HasExpired(entry))
                Dequeue(lane);
        }
    }

    private bool HasExpired(in Entry entry) => clock.Uptime - entry.Since >= MinWaitMilliseconds && Tolerances.HasExpired(entry.Item.AwaitedUntil, clock.Now);

    private RoomLinkOutbox.Item Dequeue(Queue<Entry> lane)
    {
        var item = lane.Dequeue().Item;
        _bytes -= Math.Max(item.JsonBytes, SmallBytes);
        List(item, isQueued: false);
        return item;
    }
}
