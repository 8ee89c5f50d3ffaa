using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Protocol;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Watching;

/// <summary>Polls one room for all of this worker's watchers of it. It belongs to the <see cref="RoomFeedsActor"/>.</summary>
/// <remarks>
/// One poll is always in flight. A second one carries a change of the topics, and makes the room answer the first. Replies are applied
/// in the order of their polls and numbers, because each builds on the one before. After a gap, the feed begins again with whole values.
/// The poll that removes the last topic never waits for the others, because it keeps the room's worker from sending their replies.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "The source has no timer.")]
internal sealed class RoomFeed(RoomContext context, RoomKey room, IActorRef actor)
{
    /// <summary>Tells the actor that a poll has ended or, with neither a reply nor a failure, that a pause has.</summary>
    public sealed record Ended(RoomFeed Feed, WatchPoll Poll, RoomReply? Reply, Exception? Failure)
        : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>Gives the actor a reply that does not end its poll.</summary>
    public sealed record Pushed(RoomFeed Feed, WatchPoll Poll, byte[] Reply) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The replies to one poll in flight.</summary>
    private sealed class Replies
    {
        public Queue<byte[]> Unapplied { get; } = new(1);

        public int Count { get; set; }

        public bool AreComplete { get; set; }
    }

    private const int Credit = 64 * WatchPoll.MinPushBytes;

    // JSON may need six bytes for a character, and a request has at most 100,000.
    private const int MaxAddedLength = 12_000;
    private const int MaxRemoved = 1000;

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LastPause = TimeSpan.FromSeconds(2);

    private readonly Dictionary<string, WatchedTopic> _byName = new(StringComparer.Ordinal);
    private readonly Dictionary<long, WatchedTopic> _byNumber = [];
    private readonly HashSet<WatchedTopic> _added = [];
    private readonly HashSet<long> _removed = [];
    private readonly Dictionary<long, Replies> _replies = [];
    private readonly Dictionary<TopicValue, TopicVersion> _versionsOfReply = new(ReferenceEqualityComparer.Instance);
    private readonly WakeUpPass _pass = new(context.Clock);
    private readonly Requests.Envelope? _envelope = context.Types.Find(room.Type) is { HasRules: true } ? Requests.Envelope.ForRules(Caller.Server) : null;

    // The watchers that wait for the room's latest version: those who need another poll, and those whose poll has the given sequence number.
    private Freshness? _unasked;
    private Queue<(long Sequence, Freshness Freshness)>? _asked;
    private FeedProgress? _progress;
    private CancellationTokenSource _cancel = new();
    private long _id = Random.Shared.NextInt64();
    private long _generation = 1;
    private long? _sender;
    private long _sequence;
    private long _applied;
    private long _lastNumber;
    private long _lastVersion;
    private int _failures;
    private bool _isPaused;

    public RoomKey Room => room;

    public int Watchers { get; private set; }

    public bool IsFinished => _byName.Count == 0 && InFlight == 0 && !_isPaused;

    private long InFlight => _sequence - _applied;

    private bool HasChanges => _added.Count > 0 || _removed.Count > 0 || _unasked is not null;

    /// <summary>Whether a failure comes from an outage or a deployment, so that a watch waits.</summary>
    public static bool EndsByItself(RoomException failure) => failure.Error is RoomError.Timeout or RoomError.Overloaded or RoomError.Unknown;

    public WatchedTopic Join(string name, Watcher watcher, VersionedWatch? versioned)
    {
        if (!_byName.TryGetValue(name, out var topic))
        {
            _byName[name] = _byNumber[++_lastNumber] = topic = new WatchedTopic(_lastNumber, name);
            _added.Add(topic);
        }

        topic.Add(watcher);
        Count(topic, 1);
        versioned?.Attach(_progress ??= new FeedProgress(), FreshnessOf(topic));
        return topic;
    }

    public void Leave(WatchedTopic topic, Watcher watcher)
    {
        if (_byName.GetValueOrDefault(topic.Name) != topic)
            return;
        Count(topic, -1);
        topic.Remove(watcher);
        if (topic.Watchers == 0)
            Remove(topic);
    }

    /// <summary>Sends the polls that are needed.</summary>
    public void Continue()
    {
        while (!_isPaused && (InFlight == 0 ? HasChanges || _byName.Count > 0 : HasChanges && (InFlight == 1 || _byName.Count == 0)))
        {
            var length = 0;
            var added = _added.TakeWhile(topic => (length += topic.Name.Length + 4) <= MaxAddedLength).ToList();
            var poll = new WatchPoll(_id, ++_sequence, added.ToDictionary(topic => topic.Number, topic => topic.Name), [.. _removed.Take(MaxRemoved)])
            {
                Credit = Credit,
                WantsVersion = _unasked is not null,
            };
            if (_unasked is not null)
                (_asked ??= new()).Enqueue((_sequence, _unasked));
            _unasked = null;
            _added.ExceptWith(added);
            _removed.ExceptWith(poll.Removed);
            Send(poll);
        }
    }

    public void Receive(Pushed pushed)
    {
        if (pushed.Poll.Feed == _id && pushed.Poll.Sequence > _applied && !TryReceive(pushed.Poll, pushed.Reply, isLast: false))
            BeginAgain(failure: null);
    }

    public void End(Ended ended)
    {
        if (ended.Poll.Feed != _id)
            return;
        if (ended is { Reply: null, Failure: null })
            _isPaused = false;
        else if (ended.Reply is not { Json: [_, ..] reply } || !TryReceive(ended.Poll, reply, isLast: true))
            BeginAgain(ended.Failure as RoomException);
    }

    /// <summary>Ends all watches with a failure.</summary>
    public void Fail(RoomException failure) => Fail(failure, _byName.Values);

    private void Fail(RoomException failure, IEnumerable<WatchedTopic> topics)
    {
        var version = NewVersion(TopicValue.Of(failure));
        foreach (var topic in topics.ToList())
            Show(topic, version);
        _pass.Start();
    }

    // The room computes a topic that a poll adds.
    private Freshness FreshnessOf(WatchedTopic topic) => _added.Contains(topic) ? new Freshness(_generation).Require(0) : _unasked ??= new(_generation);

    private void Send(WatchPoll poll)
    {
        var now = context.Clock.Now;
        var request = new WatchRequest(poll) { OnPush = reply => actor.Tell(new Pushed(this, poll, reply), ActorRefs.NoSender) };
        _replies[poll.Sequence] = new Replies();
        context.Caller.Start<RoomReply>(new OutgoingCall(room, request.In(_envelope), now, now + WatchPoll.Timeout), _cancel.Token)
            .PipeTo(actor, success: reply => new Ended(this, poll, reply, null), failure: failure => new Ended(this, poll, null, failure));
    }

    /// <returns>False if the reply does not continue what the feed has.</returns>
    private bool TryReceive(WatchPoll poll, byte[] reply, bool isLast)
    {
        if ((_sender ??= WatchReply.SenderOf(reply)) != WatchReply.SenderOf(reply))
            return false;
        var replies = _replies[poll.Sequence];
        if (WatchReply.NumberOf(reply) is var number && number != replies.Count + 1)
            return !isLast && number <= replies.Count;
        _failures = 0;
        replies.Count++;
        replies.AreComplete = isLast;
        replies.Unapplied.Enqueue(reply);
        while (_replies.TryGetValue(_applied + 1, out var oldest))
        {
            while (oldest.Unapplied.TryDequeue(out var next))
                Apply(next);
            if (!oldest.AreComplete)
                break;
            _replies.Remove(++_applied);
        }

        _pass.Start();
        return true;
    }

    private void Apply(byte[] reply)
    {
        foreach (var (number, value) in WatchReply.Read(reply, number => _byNumber.GetValueOrDefault(number)?.Received))
        {
            if (value.IsIncomplete)
                _byNumber[number].ReceivePart(value);
            else if (value is { Error: null, Code: null } && _byNumber[number].Name is var name && QueryTopic.Is(name))
                Show(_byNumber[number], NewVersion(TopicValue.Of(QueryTopic.Unknown(QueryTopic.Parse(name).Name))));
            else
                Show(_byNumber[number], CollectionsMarshal.GetValueRefOrAddDefault(_versionsOfReply, value, out _) ??= NewVersion(value));
        }

        _versionsOfReply.Clear();
        if (_progress is null || WatchReply.VersionsOf(reply) is not { } versions)
            return;
        for (; _asked is { Count: > 0 } && _asked.Peek().Sequence <= _applied + 1; _asked.Dequeue())
            _asked.Peek().Freshness.Require(versions.Latest);
        if (_progress.Advance(new FeedProgress.Point(_generation, new RoomVersion(versions.Epoch, versions.Floor))))
            _pass.Add(_progress);
    }

    private TopicVersion NewVersion(TopicValue value) => new(++_lastVersion, value) { Generation = _generation };

    private void Count(WatchedTopic topic, int change) => Watchers += topic.IsCounted ? change : 0;

    private void Show(WatchedTopic topic, TopicVersion version)
    {
        topic.Show(version);
        _pass.Add(topic);
        if (version.Value.Error is not null)
            Remove(topic);
    }

    private void Remove(WatchedTopic topic)
    {
        Count(topic, -topic.Watchers);
        _byName.Remove(topic.Name);
        _byNumber.Remove(topic.Number);
        if (!_added.Remove(topic))
            _removed.Add(topic.Number);
    }

    /// <summary>Begins a new feed, after a failure or a lost reply, or because the room does not know this one.</summary>
    private void BeginAgain(RoomException? failure)
    {
        var waits = failure is not null && EndsByItself(failure);
        if (waits)
            context.Monitor.Failed(context.Types.Find(room.Type)!, room.Id, "watch", $"{failure!.Message} Its {Watchers} watchers on this worker wait.");
        else if (failure is not null)
            Fail(failure);

        // A room with tables can lack the memory to load for as long as the others run. Only those who have a value wait for that.
        if (failure is { Error: RoomError.Overloaded } && context.Types.Find(room.Type)!.Code.Tables.Count > 0)
        {
            var refusal = new RoomException(RoomError.Overloaded, "The room cannot be watched now. Try again later.") { Code = ClientRefusal.OverloadedCode };
            Fail(refusal, _byName.Values.Where(topic => topic.Current.Number == 0));
        }

        _cancel.Cancel();
        _cancel = new CancellationTokenSource();
        _id = Random.Shared.NextInt64();
        _generation++;
        _sender = null;
        _sequence = 0;
        _applied = 0;
        _isPaused = waits;
        (_unasked, _asked) = (null, null);
        _replies.Clear();
        _removed.Clear();
        _added.UnionWith(_byName.Values);
        var resumed = new Ended(this, new WatchPoll(_id, 0, [], []), null, null);
        if (waits)
            context.Clock.DelayAsync(Backoff.Pause(FirstPause, LastPause, _failures++)).PipeTo(actor, success: () => resumed);
    }
}
