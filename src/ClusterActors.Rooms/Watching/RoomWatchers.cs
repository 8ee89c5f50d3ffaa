using System.Runtime.InteropServices;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Time;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Watching;

/// <summary>
/// The workers that watch a room, and the durable value of each topic. It is not stored, and belongs to one
/// <see cref="Lifecycle.RoomActor"/>.
/// </summary>
/// <remarks>
/// A watch takes these steps:
/// <list type="number">
/// <item><see cref="RoomFeeds"/> adds the watcher to its worker's <see cref="RoomFeed"/> for the room, which sends a <see cref="WatchPoll"/>.</item>
/// <item>This class holds the poll. After each turn, it has a turn of the kind <see cref="Turns.TurnKind.View"/> compute the views.</item>
/// <item>When the earlier turns are durable (R7), it pushes the topics that have changed. When the poll's credit is used up, the feed sends the next.</item>
/// <item>One <see cref="WakeUpPass"/> resumes the watchers. Each takes the newest <see cref="TopicVersion"/> and its patch.</item>
/// </list>
/// A poll is routed and repeated like a call, so it starts the room again after a move or a crash.
/// <para>
/// The same turn asks the room's rules about each <see cref="ReadRight"/>. The head of the history needs no turn, so it waits for those answers.
/// </para>
/// <para>Each push has <see cref="ReplyVersions"/>. A worker whose call has asked for a version gets a push for it, even if no topic has changed.</para>
/// </remarks>
internal sealed class RoomWatchers(RoomType type, RecentCalls recent, RoomClock clock, RoomVersion version)
{
    private sealed class Topic(string name)
    {
        public string Name => name;

        public TopicValue? Value { get; set; }

        /// <summary>The <see cref="_clock"/> when the value was last computed.</summary>
        public long ShownAt { get; set; }

        public int Feeds { get; set; }
    }

    /// <summary>A topic in one feed. It waits for a value that was computed after it was added.</summary>
    private sealed class Watch(long number, Topic topic, long addedAt)
    {
        public long Number => number;

        public Topic Topic => topic;

        /// <summary>The value that the feed has, or is receiving in parts.</summary>
        public TopicValue? Sent { get; private set; }

        /// <summary>What the feed has of it.</summary>
        public TopicValue? Received { get; private set; }

        /// <summary>The reply that has carried it. Topics that did not fit into a reply are first in the next.</summary>
        public long SentIn { get; private set; }

        /// <summary>The <see cref="_clock"/> when <see cref="Sent"/> began to travel. It was the newest value then.</summary>
        public long BegunAt { get; private set; }

        /// <summary>When the oldest value that the feed can still show was last the newest; <see langword="null"/> if it has been sent none.</summary>
        public long? OldestAt { get; private set; }

        /// <summary>The <see cref="_clock"/> when a right first had to be sent.</summary>
        public long? GrantedAt { get; set; }

        /// <summary>A <see cref="RoomVersion.Count"/> at which <see cref="Sent"/> was the newest value.</summary>
        public long SentCount { get; private set; }

        /// <summary>The same for the last value that the feed has in full; <see langword="null"/> if it has none.</summary>
        public long? ReceivedCount { get; private set; }

        /// <inheritdoc cref="TopicChange.OlderCount"/>
        public long? OlderCount => ReferenceEquals(Next, topic.Value) ? null : SentCount;

        /// <summary>A value that travels in parts is completed first. Otherwise a busy room might never deliver one.</summary>
        public TopicValue Next => Received is { IsIncomplete: true } ? Sent! : topic.Value!;

        /// <summary>Its place in a reply. Failures are first, so that a lost right arrives before the values that it would have covered.</summary>
        public long Rank => topic.Value!.Error is null ? SentIn : -1;

        public bool IsDue => topic.ShownAt > addedAt && (Received is { IsIncomplete: true } || !ReferenceEquals(topic.Value, Sent));

        /// <summary>Whether it is a <see cref="ReadRight"/> that the feed does not have yet.</summary>
        public bool IsNewRight => Sent is null && topic.Value!.Error is null && Topics.IsRight(topic.Name);

        /// <summary>Notes that <see cref="Next"/>, or a further part of it, is in a reply.</summary>
        public void NoteSent(TopicValue received, long reply, long clock)
        {
            if (Received is not { IsIncomplete: true })
                BegunAt = clock;
            if (OldestAt is null || !received.IsIncomplete)
                OldestAt = BegunAt;
            (Sent, Received, SentIn) = (Next, received, reply);
        }

        /// <summary>Notes the count of the value that is in a reply, or that the feed has and is still the newest.</summary>
        public void NoteCount(long count)
        {
            SentCount = count;
            if (Received is { IsIncomplete: false })
                ReceivedCount = count;
        }

        /// <summary>Notes that the feed's value, if it has one, is still the newest.</summary>
        public void NoteUnchanged(long clock) => OldestAt = Sent is null ? null : clock;
    }

    private sealed class Feed
    {
        public Dictionary<long, Watch> Watches { get; } = [];

        public long Sender { get; } = Random.Shared.NextInt64();

        public long Sequence { get; set; }

        public FeedInterest Interest { get; } = new();

        /// <summary>The <see cref="RoomCallId.Caller"/> of its worker.</summary>
        public long Caller { get; init; }

        public OwedVersions Owed { get; } = new();

        public RoomRequest? Held { get; set; }

        /// <summary>Where the last reply to its latest poll has gone, if that is another worker.</summary>
        public IQueuedReplyTarget? SentTo { get; set; }

        /// <summary>What is left of the held poll's <see cref="WatchPoll.Credit"/>.</summary>
        public int Credit { get; set; }

        /// <summary>The number of the next reply to the held poll.</summary>
        public int NextNumber { get; set; }

        /// <summary>Counts the replies to all of its polls.</summary>
        public long Replies { get; set; }

        /// <summary>When to answer the held poll or, if there is none, to forget the feed.</summary>
        public long Due { get; set; }
    }

    private readonly Dictionary<long, Feed> _feeds = [];
    private readonly Dictionary<string, Topic> _topics = new(StringComparer.Ordinal);
    private readonly HashSet<string> _views = new(StringComparer.Ordinal);
    private readonly HashSet<string> _stale = new(StringComparer.Ordinal);
    private readonly List<(Task Durable, Dictionary<string, TopicValue> Views, HistoryExtent History, long Count)> _unsaved = [];
    private readonly List<Watch> _due = [];
    private readonly List<TopicChange> _changes = [];
    private HistoryLog? _shownHistory;
    private HistoryExtent _checkedHistory;
    private RoomVersion _latest = version;
    private long _shownCount;
    private string?[]? _readers;
    private int _rights;
    private long _clock;
    private bool _hasNews;

    public bool IsEmpty => _feeds.Count == 0;

    public WatchedQueries Queries { get; } = new();

    public bool HasStaleViews => _stale.Count > 0 || Queries.IsDue;

    /// <summary>The users about whose topics the room's rules decide.</summary>
    public string?[] Readers => _readers ??= [.. _topics.Keys.SelectMany(Topics.ReadersOf).Distinct()];

    /// <summary>When <see cref="Check"/> is due, as in <see cref="RoomClock.Now"/>.</summary>
    public long NextCheck
    {
        get
        {
            var due = CheckTimer.Never;
            foreach (var feed in _feeds.Values)
                due = Math.Min(due, feed.Due);
            return due;
        }
    }

    public void Accept(RoomRequest request, WatchPoll poll)
    {
        var feed = _feeds.GetValueOrDefault(poll.Feed) ?? new Feed { Caller = request.Id.Caller };
        if (type.View is null && poll.Added.Values.Any(Topics.IsView))
        {
            recent.Refuse(request, RoomStatus.Unknown, $"The room's worker has a version of {type.Class.Name} that has no view.");
            return;
        }

        if (poll.Sequence != feed.Sequence + 1)
        {
            Reply(request, [], interest: null);
            return;
        }

        EndPoll(feed);
        _feeds[poll.Feed] = feed;
        feed.Sequence = poll.Sequence;
        feed.Held = request;
        feed.Credit = poll.Credit;
        feed.NextNumber = 1;
        feed.Owed.IsAsked |= poll.WantsVersion;
        feed.Due = clock.Now + WatchPoll.MaxHold;
        _hasNews = true;
        foreach (var (number, name) in poll.Added)
            feed.Watches[number] = Add(number, name);
        Remove(feed, poll.Removed);
        if (feed.Watches.Count > 0)
            return;
        feed.Interest.HasEnded = true;
        EndPoll(feed);
        _feeds.Remove(poll.Feed);
    }

    /// <summary>Notes the version of a reply. The views that are computed from now on have it.</summary>
    /// <param name="caller">The <see cref="RoomCallId.Caller"/> of the worker that gets the reply.</param>
    /// <param name="latest">The version.</param>
    public void NoteReply(long caller, RoomVersion latest)
    {
        _latest = latest;
        _hasNews |= latest.Count <= _shownCount;
        foreach (var feed in _feeds.Values)
        {
            if (feed.Caller == caller)
                feed.Owed.Add(latest.Count);
        }
    }

    /// <summary>Notes that the room may look different now.</summary>
    public void MarkStale()
    {
        foreach (var name in _views)
            _stale.Add(name);
        Queries.MarkStale();
    }

    /// <summary>Ends the watches of all views and queries, once the changes before are durable.</summary>
    public void EndViews(RoomException reason, Task durable)
    {
        MarkStale();
        var names = TakeStale().Concat(Queries.Take()?.Topics.Keys ?? []);
        Hold(names.ToDictionary(name => name, _ => TopicValue.Of(reason), StringComparer.Ordinal), HistoryLog.Empty, durable);
    }

    /// <summary>Returns the views to compute.</summary>
    public string[] TakeStale()
    {
        string[] stale = [.. _stale];
        _stale.Clear();
        return stale;
    }

    /// <summary>Keeps computed views until the changes that they show are durable.</summary>
    /// <param name="views">The values by topic.</param>
    /// <param name="history">The history at the time when they were computed.</param>
    /// <param name="durable">Completes when those changes are durable.</param>
    public void Hold(Dictionary<string, TopicValue> views, HistoryLog history, Task durable)
    {
        if (_unsaved is not [.., var (last, earlier, _, _)] || last != durable)
        {
            _unsaved.Add((durable, views, HistoryExtent.Of(history), _latest.Count));
            return;
        }

        foreach (var (name, value) in views)
            earlier[name] = value;
        _unsaved[^1] = (durable, earlier, HistoryExtent.Of(history), _latest.Count);
    }

    /// <summary>Sends the feeds what has changed.</summary>
    /// <param name="history">The durable history.</param>
    public void Continue(HistoryLog history)
    {
        for (; _unsaved is [({ IsCompletedSuccessfully: true }, var views, var extent, var count), ..]; _unsaved.RemoveAt(0))
        {
            _checkedHistory = extent;
            _hasNews |= count != _shownCount;
            _shownCount = count;
            foreach (var (name, value) in views)
                Show(name, value);
        }

        var isChecked = _rights == 0 || _checkedHistory.Covers(HistoryExtent.Of(history));
        if (isChecked && !ReferenceEquals(history, _shownHistory) && _topics.ContainsKey(Topics.History))
            Show(Topics.History, new TopicValue(HistoryHead.Write(_shownHistory = history)));
        if (!_hasNews)
            return;
        _hasNews = false;
        foreach (var feed in _feeds.Values)
        {
            if (feed.Held is not null)
                SendChanges(feed);
        }
    }

    /// <summary>Answers the polls that have been held for long, and forgets the feeds that have sent no further one.</summary>
    public void Check(long now)
    {
        foreach (var (id, feed) in _feeds)
        {
            if (now < feed.Due)
                continue;
            if (feed.Held is not null)
                EndPoll(feed);
            else if (feed.SentTo is { IsQueued: true })
                feed.Due = now + WatchPoll.Timeout;
            else if (_feeds.Remove(id))
                Remove(feed, [.. feed.Watches.Keys]);
        }
    }

    /// <summary>Refuses the held polls, which then go to the room's next actor.</summary>
    public void Close(RoomReply reply)
    {
        foreach (var held in _feeds.Values.Select(feed => feed.Held).OfType<RoomRequest>())
            recent.Refuse(held, reply);
        _feeds.Clear();
    }

    private Watch Add(long number, string name)
    {
        if (!_topics.TryGetValue(name, out var topic))
        {
            _topics[name] = topic = new Topic(name);
            _rights += Topics.IsRight(name) ? 1 : 0;
            _readers = null;

            // The topic may have been watched before, and has missed the turns since then.
            foreach (var (_, views, _, _) in _unsaved)
                views.Remove(name);
        }

        topic.Feeds++;
        if (name == Topics.History)
        {
            _shownHistory = null;
        }
        else if (QueryTopic.Is(name))
        {
            Queries.Add(name);
        }
        else
        {
            _views.Add(name);
            _stale.Add(name);
        }

        return new Watch(number, topic, _clock);
    }

    private void Remove(Feed feed, long[] numbers)
    {
        foreach (var number in numbers)
        {
            if (feed.Watches.Remove(number, out var watch) && --watch.Topic.Feeds == 0 && _topics.Remove(watch.Topic.Name))
            {
                _views.Remove(watch.Topic.Name);
                _stale.Remove(watch.Topic.Name);
                if (QueryTopic.Is(watch.Topic.Name))
                    Queries.Remove(watch.Topic.Name);
                _rights -= Topics.IsRight(watch.Topic.Name) ? 1 : 0;
                _readers = null;
            }
        }
    }

    private void Show(string name, TopicValue value)
    {
        if (_topics.TryGetValue(name, out var topic))
        {
            topic.Value = value.IsSameAs(topic.Value) ? topic.Value : value;
            topic.ShownAt = ++_clock;
            _hasNews = true;
        }
    }

    /// <summary>Pushes the topics that are due. What does not fit waits for the next poll, so a large value travels at the worker's pace.</summary>
    private void SendChanges(Feed feed)
    {
        foreach (var watch in feed.Watches.Values)
        {
            if (watch.IsDue)
            {
                _due.Add(watch);
                continue;
            }

            watch.NoteUnchanged(_clock);
            watch.NoteCount(_shownCount);
        }

        if (_due.Count == 0 && !feed.Owed.IsDue(_shownCount))
            return;
        var hasWithheld = _rights > 0 && WithholdNewRights();
        _due.Sort(static (first, second) => (first.Rank, first.Number).CompareTo((second.Rank, second.Number)));
        foreach (var watch in _due)
            _changes.Add(new TopicChange(watch.Number, watch.Received, watch.Next) { OlderCount = watch.OlderCount });
        var versions = new ReplyVersions(_latest.Epoch, _latest.Count, _shownCount);
        var reply = WatchReply.Write(feed.Sender, feed.NextNumber++, CollectionsMarshal.AsSpan(_changes), out var written, versions);
        feed.Replies++;
        for (var index = 0; index < written.Count; index++)
        {
            _due[index].NoteSent(written[index], feed.Replies, _clock);
            _due[index].NoteCount(_changes[index].OlderCount ?? _shownCount);
        }

        var floor = _shownCount;
        foreach (var watch in _due)
            floor = Math.Min(floor, watch.ReceivedCount ?? floor);
        WatchReply.SetFloor(reply, floor);
        feed.Owed.NoteSent(floor, _latest.Count);
        var isAllSent = !hasWithheld && !_due.Exists(static watch => watch.IsDue);
        _due.Clear();
        _changes.Clear();
        feed.Credit -= Math.Max(reply.Length, WatchPoll.MinPushBytes);
        if (isAllSent && feed.Credit > 0)
            Send(feed.Held!, new RoomReply(feed.Held!.Id, RoomStatus.InProgress, reply) { Interest = feed.Interest });
        else
            EndPoll(feed, reply);
    }

    /// <summary>Keeps a new right back while the feed can show a shared view from before it.</summary>
    /// <remarks>Only the views that were due with the right delay it, each by at most two values.</remarks>
    /// <returns>Whether it has removed one from the due watches.</returns>
    private bool WithholdNewRights()
    {
        if (!_due.Exists(static watch => watch.IsNewRight))
            return false;
        var oldest = _due.Where(static watch => Topics.IsShared(watch.Topic.Name)).Min(static watch => watch.OldestAt);
        return _due.RemoveAll(watch => watch.IsNewRight && (watch.GrantedAt ??= _clock) > oldest) > 0;
    }

    /// <summary>Sends the last reply to the held poll, if there is one.</summary>
    private void EndPoll(Feed feed, byte[]? reply = null)
    {
        if (feed.Held is not { } held)
            return;
        (feed.Held, feed.SentTo) = (null, held.ReplyTo as IQueuedReplyTarget);
        feed.Due = clock.Now + WatchPoll.Timeout;
        Reply(held, reply ?? WatchReply.Write(feed.Sender, feed.NextNumber, [], out _), feed.Interest);
    }

    // It counts as recorded, so that a resend gets the same reply without a write.
    private void Reply(RoomRequest request, byte[] bytes, FeedInterest? interest) =>
        Send(request, new RoomReply(request.Id, RoomStatus.Done, bytes) { IsRecorded = true, Interest = interest });

    private void Send(RoomRequest request, RoomReply reply)
    {
        recent.Set(request, reply);
        request.ReplyTo!.OnReply(reply);
    }
}
