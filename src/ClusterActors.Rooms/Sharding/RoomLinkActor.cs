using System.Buffers;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using ClusterActors.Core.Logs;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using Cluster = Akka.Cluster.Cluster;

namespace ClusterActors.Rooms.Sharding;

/// <summary>Carries this worker's requests to their rooms, and the replies of its rooms back to other workers.</summary>
/// <remarks>
/// <para>
/// Akka.Cluster.Sharding decides where a room lives, but sends each message on its own, which costs several times as much as the
/// call. So this actor remembers which worker last replied for each shard, and sends that worker whatever has accumulated in
/// the mailbox as one batch. The receiver passes the requests to its own region, which forwards them if the shard has moved.
/// </para>
/// <para>
/// As in Nagle's algorithm, a batch that closely follows another waits until that worker has sent something, or for a moment.
/// Replies also wait for those of the same batch of requests, while the thread pool is busy. Batches therefore grow with the
/// load, and a lone call is not delayed.
/// </para>
/// <para>
/// Each change of a watched room costs a reply and a new poll for each worker that watches. No caller waits for those, so on a busy link they
/// wait for the next call or reply, or for <see cref="PollInterval"/>.
/// </para>
/// <para>It has no children and one behavior. A supervisor may resume it, because callers resend what was lost.</para>
/// </remarks>
internal sealed class RoomLinkActor : UntypedActor
{
    /// <summary>Names the shard region once it has started.</summary>
    public sealed record UseRegion(IActorRef Region) : INoSerializationVerificationNeeded;

    /// <summary>The region is about to hand off its shards. It can stop only when no request waits in it.</summary>
    public sealed record Leaving : INoSerializationVerificationNeeded;

    private sealed record Flush : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record FlushPolls : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>Another worker with rooms.</summary>
    private sealed class Peer(ICanTell link)
    {
        /// <summary>Its link actor: a path until it has sent a batch, and then the reference, which is cheaper.</summary>
        public ICanTell Link { get; set; } = link;

        public ArrayBufferWriter<byte> Batch { get; } = new();

        /// <summary>The timestamp of the last batch to it; 0 before the first.</summary>
        public long SentAt { get; set; }

        /// <summary>The same, or 0 if it has sent a batch since.</summary>
        public long UnansweredSince { get; set; }

        /// <summary>How many requests of its last batch have no reply yet. Polls do not count, because their rooms hold them.</summary>
        public int Running { get; set; }

        /// <summary>The timestamp at which <see cref="Batch"/> began to wait for a flush; null if it is empty, or has only items that may wait.</summary>
        public long? DueSince { get; set; }

        /// <summary>Whether further replies are about to follow. Calls that await something leave the pool idle, and do not count.</summary>
        public bool ExpectsReplies => Running > 0 && ThreadPool.PendingWorkItemCount > 0;

        public bool IsUp { get; set; }

        public bool IsReachable { get; set; } = true;
    }

    /// <summary>The actor's name, which is the same on all workers.</summary>
    public const string Name = "rooms";

    /// <summary>A link counts as busy for this long after a batch. A poll or its reply then waits for up to the same time.</summary>
    public static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    // An item adds less than 16 KB to its JSON, and Akka.Remote's frames hold 128,000 bytes.
    private const int MaxBatchBytes = 100_000;

    private static readonly TimeSpan MaxHold = TimeSpan.FromMilliseconds(1);

    private readonly ILoggingAdapter _log = Context.GetPartLogger();
    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly Dictionary<Address, Peer> _peers = [];
    private readonly Peer?[] _homes = new Peer?[RoomShards.Count];
    private readonly List<Peer> _unflushed = [];
    private readonly IRoomReplyTarget _replies;
    private readonly Func<RoomRequest, bool> _tryDeliver;
    private readonly Action _onWorkerLost;
    private readonly TimeProvider _time;
    private IActorRef? _region;
    private ITimer? _holdTimer;
    private ITimer? _pollTimer;
    private bool _isLeaving;
    private bool _isFlushDue;
    private bool _isPollFlushDue;

    public RoomLinkActor(IRoomReplyTarget replies, Func<RoomRequest, bool> tryDeliver, Action onWorkerLost, TimeProvider time)
    {
        _replies = replies;
        _tryDeliver = tryDeliver;
        _onWorkerLost = onWorkerLost;
        _time = time;
    }

    /// <param name="replies">Receives the replies to this worker's calls.</param>
    /// <param name="tryDeliver">Passes a request to its room if that is running on this worker.</param>
    /// <param name="onWorkerLost">Called when another worker has been removed without a hand-off.</param>
    /// <param name="time">The clock by which batches wait.</param>
    public static Props Props(IRoomReplyTarget replies, Func<RoomRequest, bool> tryDeliver, Action onWorkerLost, TimeProvider time) =>
        Akka.Actor.Props.Create(() => new RoomLinkActor(replies, tryDeliver, onWorkerLost, time));

    protected override void PreStart()
    {
        _holdTimer = CreateTimer(new Flush());
        _pollTimer = CreateTimer(new FlushPolls());
        _cluster.Subscribe(Self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent), typeof(ClusterEvent.ReachabilityEvent));
        Context.System.EventStream.Subscribe(Self, typeof(AllDeadLetters));
    }

    protected override void PostStop()
    {
        _holdTimer?.Dispose();
        _pollTimer?.Dispose();
        Context.System.EventStream.Unsubscribe(Self);
        _cluster.Unsubscribe(Self);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case RoomRequest request:
                Route(request);
                break;
            case ReturnPath path:
                Return(path);
                break;
            case LinkBatch batch:
                Unpack(batch);
                break;
            case Flush:
                FlushPending();
                break;
            case FlushPolls:
                SendPolls();
                break;
            case AllDeadLetters dropped:
                Bounce(WrappedMessage.Unwrap(dropped.Message));
                break;
            case ClusterEvent.IMemberEvent changed:
                Change(changed.Member, peer => peer.IsUp = changed.Member.Status == MemberStatus.Up);
                if (changed is ClusterEvent.MemberRemoved removed && _peers.Remove(removed.Member.Address, out var gone)
                    && (!gone.IsReachable || removed.PreviousStatus == MemberStatus.Down))
                    _onWorkerLost();
                break;
            case ClusterEvent.ReachabilityEvent changed:
                Change(changed.Member, peer => peer.IsReachable = changed is ClusterEvent.ReachableMember);
                break;
            case UseRegion use:
                _region = use.Region;
                break;
            case Leaving:
                _isLeaving = true;
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private static void Refuse(RoomRequest request, RoomStatus status, string reason) => request.ReplyTo?.OnReply(RoomReply.Of(request, status, reason));

    private ITimer CreateTimer(object message)
    {
        var self = Self;
        return _time.CreateTimer(due => self.Tell(due, ActorRefs.NoSender), message, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    private void Route(RoomRequest request)
    {
        var home = _homes[RoomShards.Of(request.Room)] ?? (_isLeaving ? _peers.Values.FirstOrDefault(peer => peer is { IsUp: true, IsReachable: true }) : null);
        if (home is not null)
            RoomCodec.Write(BatchFor(home, request.Body.Wire.Payload.Length, request.IsPoll), request, wantsReply: request.ReplyTo is not null);
        else if (_isLeaving)
            Refuse(request, RoomStatus.Refused, "this worker is shutting down, and no other worker runs rooms");
        else
            Deliver(new RoutedRequest(request, request.ReplyTo is null ? null : _cluster.SelfAddress));
    }

    private void Deliver(RoutedRequest routed)
    {
        if (_region is null || _isLeaving)
            Refuse(RoomExtractor.Replyable(routed, Self), RoomStatus.Retry, "the room's worker is starting or leaving");
        else
            _region.Tell(routed, ActorRefs.NoSender);
    }

    private void Return(ReturnPath path)
    {
        if (_peers.TryGetValue(path.Origin, out var peer))
        {
            // A room that refuses a poll is moving, and its watchers must follow it.
            var mayWait = path is { IsForPoll: true, Reply.Status: RoomStatus.Done or RoomStatus.InProgress };
            RoomCodec.Write(BatchFor(peer, path.Reply!.Json.Length, mayWait), path.Shard, path.Reply);
            if (!path.IsForPoll && peer.Running-- > 0 && !_isFlushDue && !peer.ExpectsReplies)
                ScheduleFlush();
        }
        else if (path.Origin.Equals(_cluster.SelfAddress))
        {
            // Another worker has sent this worker's request back, so the shard has moved here.
            _homes[path.Shard] = null;
            _replies.OnReply(path.Reply!);
        }
    }

    private void Unpack(LinkBatch batch)
    {
        var origin = Sender.Path.Address;
        if (_peers.TryGetValue(origin, out var peer))
        {
            peer.Link = Sender;
            peer.UnansweredSince = 0;
            peer.Running = 0;
        }

        try
        {
            foreach (var item in RoomCodec.Read(batch.Bytes, origin))
            {
                if (item is RoomCodec.ShardReply(var shard, var reply))
                {
                    _homes[shard] = reply.Status != RoomStatus.Retry && peer is { IsUp: true, IsReachable: true } ? peer : null;
                    _replies.OnReply(reply);
                }
                else if (item is RoutedRequest routed)
                {
                    if (routed.Origin is not null && _tryDeliver(RoomExtractor.Replyable(routed, Self)))
                        peer?.Running += routed.Request.IsPoll ? 0 : 1;
                    else
                        Deliver(routed);
                }
            }
        }
        catch (SerializationException failure)
        {
            LogThrottle.Of(Context.System).Log(_log, LogLevel.WarningLevel, Name, "Dropped room calls from {Remote}: {Reason}", origin, failure.Message);
        }

        // The callers that have just got their replies run first, so that their next requests join the batch.
        if (peer is { DueSince: not null })
            ScheduleFlush();
    }

    /// <summary>Sharding drops requests during a hand-off and when its buffer is full. Their callers need not wait to resend them.</summary>
    private void Bounce(object message)
    {
        if ((message is RoutedRequest routed ? RoomExtractor.Replyable(routed, Self) : message as RoomRequest) is { } request)
            Refuse(request, RoomStatus.Retry, "the room is moving, or its worker cannot be reached");
    }

    private void Change(Member member, Action<Peer> change)
    {
        if (!member.HasRole(ShardedRooms.Role) || member.Address.Equals(_cluster.SelfAddress))
            return;
        if (!_peers.TryGetValue(member.Address, out var peer))
            _peers[member.Address] = peer = new Peer(Context.ActorSelection(new RootActorPath(member.Address) / "user" / Name));
        change(peer);
        if (peer is not { IsUp: true, IsReachable: true })
            _homes.AsSpan().Replace(peer, null);
    }

    /// <summary>Returns the batch to which to append an item, and makes sure that it is sent.</summary>
    /// <param name="peer">The receiver.</param>
    /// <param name="jsonBytes">The size of the item's JSON.</param>
    /// <param name="mayWait">Whether the item may wait for others while the link is busy.</param>
    private ArrayBufferWriter<byte> BatchFor(Peer peer, int jsonBytes, bool mayWait)
    {
        if (peer.Batch.WrittenCount > 0 && peer.Batch.WrittenCount + jsonBytes > MaxBatchBytes)
            Send(peer);
        if (peer.DueSince is not null)
            return peer.Batch;
        if (mayWait && !_isLeaving && _time.GetElapsedTime(peer.SentAt) < PollInterval)
        {
            SchedulePolls();
        }
        else
        {
            _unflushed.Add(peer);
            peer.DueSince = _time.GetTimestamp();
            ScheduleFlush();
        }

        return peer.Batch;
    }

    private void SchedulePolls()
    {
        if (!_isPollFlushDue)
            _pollTimer!.Change(PollInterval, Timeout.InfiniteTimeSpan);
        _isPollFlushDue = true;
    }

    /// <summary>Sends the batches that no call or reply has taken along.</summary>
    private void SendPolls()
    {
        _isPollFlushDue = false;
        foreach (var peer in _peers.Values)
        {
            if (peer is { DueSince: null, Batch.WrittenCount: > 0 })
                Send(peer);
        }
    }

    /// <summary>Flushes after the work that is ready to run now.</summary>
    /// <remarks>
    /// A thread runs its own newest work first, so a plain message would flush after each item. The thread pool's shared queue
    /// lets the other rooms and callers add their items, and delays nothing while a thread is idle.
    /// </remarks>
    private void ScheduleFlush()
    {
        if (!_isFlushDue)
            ThreadPool.UnsafeQueueUserWorkItem(static self => self.Tell(new Flush(), ActorRefs.NoSender), Self, preferLocal: false);
        _isFlushDue = true;
    }

    private void FlushPending()
    {
        _isFlushDue = false;
        for (var index = _unflushed.Count - 1; index >= 0; index--)
        {
            var peer = _unflushed[index];
            var heldSince = peer.UnansweredSince == 0 && peer.ExpectsReplies ? peer.DueSince!.Value : peer.UnansweredSince;
            if (heldSince != 0 && _time.GetElapsedTime(heldSince) < MaxHold)
                continue;
            _unflushed.RemoveAt(index);
            peer.DueSince = null;
            Send(peer);
        }

        if (_unflushed.Count > 0)
            _holdTimer!.Change(MaxHold, Timeout.InfiniteTimeSpan);
    }

    private void Send(Peer peer)
    {
        peer.Link.Tell(new LinkBatch(peer.Batch.WrittenSpan.ToArray()), Self);
        peer.Batch.ResetWrittenCount();
        peer.SentAt = _time.GetTimestamp();
        peer.UnansweredSince = peer.SentAt;
    }
}
