using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Akka.Remote;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Logs;
using ClusterActors.Membership.Remote;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using Cluster = Akka.Cluster.Cluster;

namespace ClusterActors.Rooms.Sharding;

/// <summary>Carries this worker's requests to their rooms, and the replies of its rooms back to other workers.</summary>
/// <remarks>
/// <para>
/// Akka.Cluster.Sharding decides where a room lives, but sends each message on its own, which costs several times as much as the
/// call. So this actor remembers which worker last replied for each shard, and sends that worker whatever has accumulated
/// as one batch. The receiver passes the requests to its own region, which forwards them if the shard has moved.
/// </para>
/// <para>
/// Items gather in the <see cref="RoomLinkOutbox"/> while other work is ready to run, and for a <see cref="Beat"/> while the CPU is short. Batches
/// therefore grow with the load, and a lone call is not delayed.
/// </para>
/// <para>Heartbeats and leases must not wait behind the batches. <see cref="BulkConnectionPeer"/> and <see cref="UnplacedRequests"/> see to that.</para>
/// <para>It passes the events that can lose a call to the <see cref="LossCollector"/>.</para>
/// <para>It has no children and one behavior. A supervisor may resume it, because callers resend what was lost.</para>
/// </remarks>
internal sealed class RoomLinkActor : UntypedActor
{
    /// <summary>Names the shard region once it has started.</summary>
    public sealed record UseRegion(IActorRef Region) : INoSerializationVerificationNeeded;

    /// <summary>The region is about to hand off its shards. It can stop only when no request waits in it.</summary>
    public sealed record Leaving : INoSerializationVerificationNeeded;

    /// <summary>Completes <paramref name="Sent"/> when the items that are waiting now have left, except those for unreachable workers.</summary>
    public sealed record AwaitBacklog(TaskCompletionSource Sent) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The actor's name, which is the same on all workers.</summary>
    public const string Name = "rooms";

    // A worker that has gone counts as unreachable after fewer, and the membership reports that.
    private const int RefusalsOfLostWorker = 10;

    private const string Moving = "the room is moving, or its worker cannot be reached";

    private readonly ILoggingAdapter _log = Context.GetPartLogger();
    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly Dictionary<Address, RoomLinkPeer> _peers = [];
    private readonly RoomLinkPeer?[] _homes = new RoomLinkPeer?[RoomShards.Count];
    private readonly List<RoomLinkPeer> _unflushed = [];
    private readonly RoomLinkOutbox _outbox;
    private readonly IRoomReplyTarget _replies;
    private readonly Func<RoomRequest, bool> _tryDeliver;
    private readonly LossCollector _losses;
    private readonly Action _onWorkerLost;
    private readonly RoomLinkConnections? _connections;
    private readonly UnplacedRequests? _unplaced;
    private IActorRef? _region;
    private TaskCompletionSource? _backlogSent;
    private bool _isLeaving;

    public RoomLinkActor(
        RoomLinkOutbox outbox,
        IRoomReplyTarget replies,
        Func<RoomRequest, bool> tryDeliver,
        LossEvidence losses,
        Action onWorkerLost,
        RoomLinkConnections? connections)
    {
        _outbox = outbox;
        _replies = replies;
        _tryDeliver = tryDeliver;
        _losses = new LossCollector(losses, _cluster.SelfAddress);
        _onWorkerLost = onWorkerLost;
        _connections = connections;
        _unplaced = connections is null ? null : new UnplacedRequests(connections, probe => Deliver(new RoutedRequest(probe, _cluster.SelfAddress)));
    }

    /// <param name="outbox">Has what this worker sends. The actor disposes of it.</param>
    /// <param name="replies">Receives the replies to this worker's calls.</param>
    /// <param name="tryDeliver">Passes a request to its room if that is running on this worker.</param>
    /// <param name="losses">Learns of the events that can lose this worker's calls.</param>
    /// <param name="onWorkerLost">Called when another worker has been removed without a hand-off.</param>
    /// <param name="connections">Null if the fleet has no secret, so that Akka's own transport has the port.</param>
    public static Props Props(
        RoomLinkOutbox outbox,
        IRoomReplyTarget replies,
        Func<RoomRequest, bool> tryDeliver,
        LossEvidence losses,
        Action onWorkerLost,
        RoomLinkConnections? connections = null) =>
        Akka.Actor.Props.Create(() => new RoomLinkActor(outbox, replies, tryDeliver, losses, onWorkerLost, connections));

    protected override void PreStart()
    {
        _losses.NoteStart();
        _outbox.Attach(Self);
        _connections?.Transport.Receive(Self);
        _cluster.Subscribe(Self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent), typeof(ClusterEvent.ReachabilityEvent));
        Context.System.EventStream.Subscribe(Self, typeof(AllDeadLetters));
        Context.System.EventStream.Subscribe(Self, typeof(AssociationEvent));
        Context.System.EventStream.Subscribe(Self, typeof(ShardMoved));
    }

    protected override void PostStop()
    {
        _outbox.Dispose();
        _backlogSent?.TrySetResult();
        foreach (var peer in _peers.Values)
            peer.Close();
        Context.System.EventStream.Unsubscribe(Self);
        _cluster.Unsubscribe(Self);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case RoomLinkOutbox.Flush:
                Flush();
                break;
            case RoomLinkBatch { Bytes: [] }:
                _losses.NoteEarlierLoss();
                break;
            case RoomLinkBatch batch:
                _peers.GetValueOrDefault(Sender.Path.Address)?.Link = Sender;
                Unpack(batch.Bytes, Sender.Path.Address);
                break;
            case BulkEvent.Received received:
                Unpack(received.Message.Span, received.Peer);
                break;
            case BulkEvent change:
                HandleOwnConnection(change);
                break;
            case BulkConnectionPeer.Redial due:
                Redial(due.Peer);
                break;
            case AllDeadLetters dropped:
                Bounce(WrappedMessage.Unwrap(dropped.Message));
                break;
            case AssociationEvent change:
                HandleAssociation(change);
                break;
            case ShardMoved moved:
                _losses.NoteShard(moved);
                break;
            case ClusterEvent.IMemberEvent changed:
                _losses.NoteMember(changed.Member);
                Change(changed.Member, peer => peer.IsUp = changed.Member.Status == MemberStatus.Up);
                if (changed is ClusterEvent.MemberRemoved removed)
                    Remove(removed);
                break;
            case ClusterEvent.ReachabilityEvent changed:
                Change(changed.Member, peer => peer.IsReachable = changed is ClusterEvent.ReachableMember);
                break;
            case UseRegion use:
                _region = use.Region;
                break;
            case Leaving:
                _isLeaving = true;
                for (var shard = 0; shard < RoomShards.Count; shard++)
                    Release(shard, RoomReply.Of(default(RoomCallId), RoomStatus.Retry, "this worker is leaving"), null);
                break;
            case AwaitBacklog backlog:
                FlushBeforeStop();
                _backlogSent = backlog.Sent;
                break;
            default:
                Unhandled(message);
                break;
        }

        if (_backlogSent is not null && !_peers.Values.Any(peer => peer.IsReachable && peer.HasAwaitedBacklog))
        {
            _backlogSent.TrySetResult();
            _backlogSent = null;
        }
    }

    private static void Refuse(RoomRequest request, RoomStatus status, string reason) => request.ReplyTo?.OnReply(RoomReply.Of(request, status, reason));

    /// <summary>An empty batch reports a reconnection to the other workers.</summary>
    private void HandleAssociation(AssociationEvent change)
    {
        if (!_peers.TryGetValue(change.RemoteAddress, out var peer))
            return;
        if (_losses.NoteAssociation(change))
        {
            foreach (var each in _peers.Values)
                each.Link.Tell(new RoomLinkBatch([]), Self);
        }
        else if (change is not AssociatedEvent)
        {
            peer.DistrustConnection();
        }
    }

    private void HandleOwnConnection(BulkEvent change)
    {
        if (!_peers.TryGetValue(change.Peer, out var peer))
            (change as BulkEvent.Opened)?.Connection.Close();
        else if (peer.Handle(change))
            _losses.NoteEarlierLoss();
    }

    private void Redial(BulkConnectionPeer peer)
    {
        if (!_peers.ContainsValue(peer))
            return;
        if (peer is { Refusals: > RefusalsOfLostWorker, IsUp: true, IsReachable: true })
        {
            const string Line = "Cannot open the connection for room calls to {Remote}: {Reason}. Check that its akkaPort accepts new connections";
            LogThrottle.Of(Context.System).Log(_log, LogLevel.WarningLevel, "room dial", Line, peer.Address, peer.Problem);
        }

        peer.Dial();
    }

    private void Flush()
    {
        try
        {
            TakeItems();
        }
        finally
        {
            _outbox.EndFlush(SendBatches());
        }
    }

    // The outbox may be holding the last replies for a beat.
    private void FlushBeforeStop()
    {
        TakeItems();
        SendBatches();
        foreach (var peer in _peers.Values)
            peer.AwaitBacklog();
    }

    private void TakeItems()
    {
        for (var count = _outbox.Count; count > 0 && _outbox.TryTake(out var item); count--)
        {
            if (item.Request is { } request)
                Route(request);
            else
                Return(item.Path!, item.Reply!);
        }
    }

    private void Route(RoomRequest request)
    {
        var shard = RoomShards.Of(request.Room);
        var home = _homes[shard] ?? (_isLeaving ? _peers.Values.FirstOrDefault(peer => peer is { IsUp: true, IsReachable: true }) : null);
        if (home is not null)
            Send(home, request);
        else if (_isLeaving)
            Refuse(request, RoomStatus.Refused, "this worker is shutting down, and no other worker runs rooms");
        else if (request.ReplyTo is null || _region is null || _unplaced is null || _peers.Count == 0 || !_unplaced.TryHold(shard, request))
            Deliver(new RoutedRequest(request, request.ReplyTo is null ? null : _cluster.SelfAddress));
    }

    private void Send(RoomLinkPeer peer, RoomRequest request)
    {
        if (request.IsResend && peer.Holds(request.Id))
            request.ReplyTo?.OnReply(RoomReply.Of(request, RoomStatus.InProgress));
        else
            Add(peer, new RoomLinkOutbox.Item(request, null, null));
    }

    /// <summary>Sends the requests that have waited for the home of a shard to the worker that has replied, or else to the region.</summary>
    private void Release(int shard, RoomReply reply, RoomLinkPeer? replier)
    {
        for (var waiting = _unplaced?.Release(shard); waiting is not null && waiting.TryTake(out var item);)
        {
            if (reply.Status == RoomStatus.Retry)
                Refuse(item.Request!, RoomStatus.Retry, reply.Error ?? Moving);
            else if (replier is not null)
                Add(replier, item);
            else
                Deliver(new RoutedRequest(item.Request!, _cluster.SelfAddress));
        }
    }

    private void Deliver(RoutedRequest routed)
    {
        if (_region is null || _isLeaving)
            Refuse(RoomExtractor.Replyable(routed, _outbox), RoomStatus.Retry, "the room's worker is starting or leaving");
        else
            _region.Tell(routed, ActorRefs.NoSender);
    }

    private void Return(ReturnPath path, RoomReply reply)
    {
        if (_peers.TryGetValue(path.Origin, out var peer))
        {
            Add(peer, new RoomLinkOutbox.Item(null, path, reply));
        }
        else if (path.Origin.Equals(_cluster.SelfAddress))
        {
            // Another worker has sent this worker's request back, so the shard has moved here.
            _homes[path.Shard] = null;
            Release(path.Shard, reply, null);
            _replies.OnReply(reply);
        }
    }

    private void Unpack(ReadOnlySpan<byte> batch, Address origin)
    {
        // The actor of the feeds then takes all pushes of the batch together, on this thread.
        using var turn = InlineTurn.Begin();
        var peer = _peers.GetValueOrDefault(origin);
        try
        {
            foreach (var item in RoomCodec.Read(batch, origin))
            {
                if (item is RoomCodec.ShardReply(var shard, var reply))
                {
                    _homes[shard] = reply.Status != RoomStatus.Retry && peer is { IsUp: true, IsReachable: true } ? peer : null;
                    Release(shard, reply, peer);
                    _replies.OnReply(reply);
                }
                else if (item is RoutedRequest routed && (routed.Origin is null || !_tryDeliver(RoomExtractor.Replyable(routed, _outbox))))
                {
                    Deliver(routed);
                }
                else if (item is RoomCodec.Announcement announced)
                {
                    peer?.NoteAnnounced(announced.Call);
                }
                else if (item is RoomCodec.LossReport)
                {
                    peer?.NoteLostReplies();
                    _losses.NoteEarlierLoss();
                }
            }
        }
        catch (SerializationException failure)
        {
            LogThrottle.Of(Context.System).Log(_log, LogLevel.WarningLevel, Name, "Dropped room calls from {Remote}: {Reason}", origin, failure.Message);
        }

        SendBatches();
    }

    /// <summary>Sharding drops requests during a hand-off and when its buffer is full, and Akka.Remote while it has no connection.</summary>
    private void Bounce(object message)
    {
        if (message is RoomLinkBatch)
            _losses.NoteDroppedBatch();
        if (message is GuestEnvelope { Message: GuestMessage.Call call })
            message = call.Request;
        if ((message is RoutedRequest routed ? RoomExtractor.Replyable(routed, _outbox) : message as RoomRequest) is { } request)
            Refuse(request, RoomStatus.Retry, Moving);
    }

    private void Change(Member member, Action<RoomLinkPeer> change)
    {
        if (!member.HasRole(ShardedRooms.Role) || member.Address.Equals(_cluster.SelfAddress))
            return;
        if (!_peers.TryGetValue(member.Address, out var peer))
            _peers[member.Address] = peer = NewPeer(member);
        change(peer);
        if (peer is not { IsUp: true, IsReachable: true })
            _homes.AsSpan().Replace(peer, null);
    }

    private RoomLinkPeer NewPeer(Member member)
    {
        var link = Context.ActorSelection(new RootActorPath(member.Address) / "user" / Name);
        if (_connections is null)
            return new AkkaRemotePeer(link, Self);
        var peer = new BulkConnectionPeer(member.Address, link, Self, _connections);
        if (member.Status != MemberStatus.Removed)
            peer.Dial();
        return peer;
    }

    private void Remove(ClusterEvent.MemberRemoved removed)
    {
        if (!_peers.Remove(removed.Member.Address, out var gone))
            return;
        gone.Close();
        if (!gone.IsReachable || removed.PreviousStatus == MemberStatus.Down)
            _onWorkerLost();
    }

    private void Add(RoomLinkPeer peer, in RoomLinkOutbox.Item item)
    {
        if (peer.Items++ == 0)
            _unflushed.Add(peer);
        peer.Add(item);
    }

    /// <returns>The largest number of items for one worker.</returns>
    private int SendBatches()
    {
        // The actors of Akka.Remote then need no work items of their own.
        using var turn = InlineTurn.Begin();
        var largest = 0;
        foreach (var peer in _unflushed)
        {
            largest = Math.Max(largest, peer.Items);
            peer.Items = 0;
            peer.Flush();
        }

        _unflushed.Clear();
        return largest;
    }
}
