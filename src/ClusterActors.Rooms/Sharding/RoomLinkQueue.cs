using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Sharding;

/// <summary>The requests and replies that a <see cref="RoomLinkActor"/> cannot send yet. It belongs to that actor.</summary>
/// <remarks>
/// Bulky replies and other items share the connection by bytes, so that other calls do not wait for a backlog of large replies. Calls and polls
/// share each half in the same way, because polls may wait much longer. Each of these four lanes keeps its order, and all replies to polls are
/// in one. The items refer to JSON that their calls and rooms hold anyway.
/// </remarks>
internal sealed class RoomLinkQueue(RoomClock clock, long maxBytes)
{
    private readonly record struct Entry(RoomLinkOutbox.Item Item, long Since, long Number);

    /// <summary>Lets two sides send the same number of bytes while both have items.</summary>
    private struct Share
    {
        // How many more bytes the second side has sent lately.
        private int _lead;

        public readonly bool IsSecondNext(bool hasFirst, bool hasSecond) => !hasFirst || (hasSecond && _lead < 0);

        public void Note(int bytes, bool isSecond) => _lead = Math.Clamp(_lead + (isSecond ? bytes : -bytes), -MaxLeadBytes, MaxLeadBytes);
    }

    /// <summary>The lanes of one half.</summary>
    private sealed class Lanes
    {
        private Share _share;

        public Queue<Entry> Calls { get; } = new();

        public Queue<Entry> Polls { get; } = new();

        public bool HasItems => Calls.Count > 0 || Polls.Count > 0;

        public Queue<Entry> Next => _share.IsSecondNext(Calls.Count > 0, Polls.Count > 0) ? Polls : Calls;

        /// <summary>Counts only what has made the other lane wait, so that polls cannot save up a lead.</summary>
        public void NoteSent(int bytes, bool isPoll) => _share.Note((isPoll ? Calls : Polls).Count > 0 ? bytes : 0, isPoll);
    }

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

    private readonly Lanes _bulky = new();
    private readonly Lanes _others = new();
    private readonly HashSet<RoomCallId> _calls = [];
    private long _bytes;
    private Share _share;

    public bool IsEmpty => !_bulky.HasItems && !_others.HasItems;

    /// <summary>How many items have been added so far.</summary>
    public long Added { get; private set; }

    private Queue<Entry>[] AllLanes => field ??= [_bulky.Calls, _bulky.Polls, _others.Calls, _others.Polls];

    /// <summary>Returns whether any of the first <paramref name="count"/> items that were added is still waiting.</summary>
    public bool HasAnyOfFirst(long count) => Array.Exists(AllLanes, lane => lane.TryPeek(out var first) && first.Number < count);

    /// <summary>Returns whether the request of a call, its large reply or the last reply to a poll is waiting here.</summary>
    public bool Holds(RoomCallId call) => _calls.Contains(call);

    /// <summary>Adds an item, unless the queue is full.</summary>
    public bool TryAdd(in RoomLinkOutbox.Item item)
    {
        DropExpired();
        if (_bytes + Math.Max(item.JsonBytes, SmallBytes) > maxBytes)
            return false;
        _bytes += Math.Max(item.JsonBytes, SmallBytes);
        var half = IsBulky(item) ? _bulky : _others;
        (item.IsPoll ? half.Polls : half.Calls).Enqueue(new Entry(item, clock.Uptime, Added++));
        List(item, isQueued: true);
        return true;
    }

    /// <summary>Takes the next item whose call has not timed out. A reply that no watcher needs any more loses its values.</summary>
    public bool TryTake(out RoomLinkOutbox.Item item)
    {
        DropExpired();
        item = default;
        if (IsEmpty)
            return false;
        var half = _share.IsSecondNext(_others.HasItems, _bulky.HasItems) ? _bulky : _others;
        item = Dequeue(half.Next);
        item = item with { Reply = item.Reply?.AsNeededNow() };
        _share.Note(item.JsonBytes + HeaderBytes, half == _bulky);
        half.NoteSent(item.JsonBytes + HeaderBytes, item.IsPoll);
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
        foreach (var lane in AllLanes)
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
