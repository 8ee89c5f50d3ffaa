using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Protocol;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Watching;

/// <summary>Polls one room for all of this worker's watchers of it. It belongs to the <see cref="RoomFeedsActor"/>.</summary>
/// <remarks>
/// One poll is always in flight. A second one carries a change of the topics, and makes the room answer the first. Replies are applied
/// in the order of their polls, because each builds on the one before.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "The source has no timer.")]
internal sealed class RoomFeed(RoomContext context, RoomKey room, IActorRef actor)
{
    /// <summary>Tells the actor that a poll has ended or, with neither a reply nor a failure, that a pause has.</summary>
    public sealed record Ended(RoomFeed Feed, WatchPoll Poll, RoomReply? Reply, Exception? Failure)
        : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    // JSON may need six bytes for a character, and a request has at most 100,000.
    private const int MaxAddedLength = 12_000;
    private const int MaxRemoved = 1000;

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LastPause = TimeSpan.FromSeconds(2);

    private readonly Dictionary<string, WatchedTopic> _byName = new(StringComparer.Ordinal);
    private readonly Dictionary<long, WatchedTopic> _byNumber = [];
    private readonly HashSet<WatchedTopic> _added = [];
    private readonly HashSet<long> _removed = [];
    private readonly Dictionary<long, byte[]> _replies = [];
    private readonly Requests.Envelope? _envelope = context.Types.Find(room.Type) is { HasRules: true } ? Requests.Envelope.ForRules(Caller.Server) : null;
    private CancellationTokenSource _cancel = new();
    private long _id = Random.Shared.NextInt64();
    private long _generation = 1;
    private long? _sender;
    private long _sequence;
    private long _applied;
    private long _lastNumber;
    private int _failures;
    private bool _isPaused;

    public RoomKey Room => room;

    public int Watchers { get; private set; }

    public bool IsFinished => _byName.Count == 0 && InFlight == 0 && !_isPaused;

    private long InFlight => _sequence - _applied;

    private bool HasChanges => _added.Count > 0 || _removed.Count > 0;

    /// <summary>Whether a failure comes from an outage or a deployment, so that a watch waits.</summary>
    public static bool EndsByItself(RoomException failure) => failure.Error is RoomError.Timeout or RoomError.Overloaded or RoomError.Unknown;

    public WatchedTopic Join(string name)
    {
        if (!_byName.TryGetValue(name, out var topic))
        {
            _byName[name] = _byNumber[++_lastNumber] = topic = new WatchedTopic(_lastNumber, name);
            _added.Add(topic);
        }

        topic.Watchers++;
        Count(topic, 1);
        return topic;
    }

    public void Leave(WatchedTopic topic)
    {
        if (_byName.GetValueOrDefault(topic.Name) != topic)
            return;
        Count(topic, -1);
        if (--topic.Watchers == 0)
            Remove(topic);
    }

    /// <summary>Sends the polls that are needed.</summary>
    public void Continue()
    {
        while (!_isPaused && (InFlight == 0 ? HasChanges || _byName.Count > 0 : HasChanges && InFlight == 1))
        {
            var length = 0;
            var added = _added.TakeWhile(topic => (length += topic.Name.Length + 4) <= MaxAddedLength).ToList();
            var poll = new WatchPoll(_id, ++_sequence, added.ToDictionary(topic => topic.Number, topic => topic.Name), [.. _removed.Take(MaxRemoved)])
            {
                TakesParts = true,
            };
            _added.ExceptWith(added);
            _removed.ExceptWith(poll.Removed);
            var now = context.Clock.Now;
            var call = new OutgoingCall(room, new WatchRequest(poll).In(_envelope), now, now + WatchPoll.Timeout);
            context.Caller.Start<RoomReply>(call, _cancel.Token)
                .PipeTo(actor, success: reply => new Ended(this, poll, reply, null), failure: failure => new Ended(this, poll, null, failure));
        }
    }

    public void End(Ended ended)
    {
        if (ended.Poll.Feed != _id)
            return;
        if (ended is { Reply: null, Failure: null })
        {
            _isPaused = false;
        }
        else if (ended.Reply is { Json: [_, ..] reply } && (_sender ??= WatchReply.SenderOf(reply)) == WatchReply.SenderOf(reply))
        {
            _failures = 0;
            _replies[ended.Poll.Sequence] = reply;
            for (; _replies.Remove(_applied + 1, out var next); _applied++)
            {
                foreach (var (number, value) in WatchReply.Read(next, number => _byNumber.GetValueOrDefault(number)?.Received))
                    Show(_byNumber[number], value);
            }
        }
        else
        {
            BeginAgain(ended.Failure as RoomException);
        }
    }

    /// <summary>Ends all watches with a failure.</summary>
    public void Fail(RoomException failure)
    {
        foreach (var topic in _byName.Values.ToList())
            Show(topic, TopicValue.Of(failure));
    }

    private void Count(WatchedTopic topic, int change) => Watchers += topic.IsCounted ? change : 0;

    private void Show(WatchedTopic topic, TopicValue value)
    {
        topic.Show(value, _generation);
        if (value.Error is not null)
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

    /// <summary>Begins a new feed, after a failure or because the room does not know this one.</summary>
    private void BeginAgain(RoomException? failure)
    {
        var waits = failure is not null && EndsByItself(failure);
        if (waits)
            context.Monitor!.Failed(context.Types.Find(room.Type)!, room.Id, "watch", $"{failure!.Message} Its {Watchers} watchers on this worker wait.");
        else if (failure is not null)
            Fail(failure);
        _cancel.Cancel();
        _cancel = new CancellationTokenSource();
        _id = Random.Shared.NextInt64();
        _generation++;
        _sender = null;
        _sequence = 0;
        _applied = 0;
        _isPaused = waits;
        _replies.Clear();
        _removed.Clear();
        _added.UnionWith(_byName.Values);
        var resumed = new Ended(this, new WatchPoll(_id, 0, [], []), null, null);
        if (waits)
            context.Clock.DelayAsync(Backoff.Pause(FirstPause, LastPause, _failures++)).PipeTo(actor, success: () => resumed);
    }
}
