using System.Buffers;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Akka.Remote;
using ClusterActors.Core.Hosting;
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
/// call. So this actor remembers which worker last replied for each shard, and sends that worker whatever has accumulated
/// as one batch. The receiver passes the requests to its own region, which forwards them if the shard has moved.
/// </para>
/// <para>
/// Items gather in the <see cref="LinkOutbox"/> while other work is ready to run, and for a <see cref="Beat"/> while the CPU is short. Batches
/// therefore grow with the load, and a lone call is not delayed.
/// </para>
/// <para>It also collects the <see cref="LossEvidence"/>.</para>
/// <para>It has no children and one behavior. A supervisor may resume it, because callers resend what was lost.</para>
/// </remarks>
internal sealed class RoomLinkActor : UntypedActor
{
    /// <summary>Names the shard region once it has started.</summary>
    public sealed record UseRegion(IActorRef Region) : INoSerializationVerificationNeeded;

    /// <summary>The region is about to hand off its shards. It can stop only when no request waits in it.</summary>
    public sealed record Leaving : INoSerializationVerificationNeeded;

    /// <summary>Another worker with rooms.</summary>
    private sealed class Peer(ICanTell link)
    {
        /// <summary>Its link actor: a path until it has sent a batch, and then the reference, which is cheaper.</summary>
        public ICanTell Link { get; set; } = link;

        public ArrayBufferWriter<byte> Batch { get; } = new();

        /// <summary>How many items the running flush has had for it.</summary>
        public int Items { get; set; }

        public bool ReportsReconnections { get; set; }

        public bool IsUp { get; set; }

        public bool IsReachable { get; set; } = true;

        /// <summary>Whether a connection with it has failed since this worker last connected to it.</summary>
        public bool WasDisconnected { get; set; }
    }

    /// <summary>The actor's name, which is the same on all workers.</summary>
    public const string Name = "rooms";

    /// <summary>The Akka.Cluster role of the workers that report their reconnections. Versions up to 0.13 lack it.</summary>
    public const string Role = "fleet:room-reconnections";

    // An item adds less than 16 KB to its JSON, and Akka.Remote's frames hold 128,000 bytes.
    private const int MaxBatchBytes = 100_000;

    private readonly ILoggingAdapter _log = Context.GetPartLogger();
    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly Dictionary<Address, Peer> _peers = [];
    private readonly Peer?[] _homes = new Peer?[RoomShards.Count];
    private readonly List<Peer> _unflushed = [];
    private readonly LinkOutbox _outbox;
    private readonly IRoomReplyTarget _replies;
    private readonly Func<RoomRequest, bool> _tryDeliver;
    private readonly LossEvidence _losses;
    private readonly Action _onWorkerLost;
    private IActorRef? _region;
    private bool _isLeaving;

    public RoomLinkActor(LinkOutbox outbox, IRoomReplyTarget replies, Func<RoomRequest, bool> tryDeliver, LossEvidence losses, Action onWorkerLost)
    {
        _outbox = outbox;
        _replies = replies;
        _tryDeliver = tryDeliver;
        _losses = losses;
        _onWorkerLost = onWorkerLost;
    }

    /// <param name="outbox">Has what this worker sends. The actor disposes of it.</param>
    /// <param name="replies">Receives the replies to this worker's calls.</param>
    /// <param name="tryDeliver">Passes a request to its room if that is running on this worker.</param>
    /// <param name="losses">Learns of the events that can lose this worker's calls.</param>
    /// <param name="onWorkerLost">Called when another worker has been removed without a hand-off.</param>
    public static Props Props(LinkOutbox outbox, IRoomReplyTarget replies, Func<RoomRequest, bool> tryDeliver, LossEvidence losses, Action onWorkerLost) =>
        Akka.Actor.Props.Create(() => new RoomLinkActor(outbox, replies, tryDeliver, losses, onWorkerLost));

    protected override void PreStart()
    {
        _losses.NoteNewMembership();
        _outbox.Attach(Self);
        _cluster.Subscribe(Self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent), typeof(ClusterEvent.ReachabilityEvent));
        Context.System.EventStream.Subscribe(Self, typeof(AllDeadLetters));
        Context.System.EventStream.Subscribe(Self, typeof(AssociationEvent));
        Context.System.EventStream.Subscribe(Self, typeof(ShardMoved));
    }

    protected override void PostStop()
    {
        _outbox.Dispose();
        Context.System.EventStream.Unsubscribe(Self);
        _cluster.Unsubscribe(Self);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case LinkOutbox.Flush:
                Flush();
                break;
            case LinkBatch { Bytes: [] }:
                _losses.NoteConnected();
                break;
            case LinkBatch batch:
                Unpack(batch);
                break;
            case AllDeadLetters dropped:
                Bounce(WrappedMessage.Unwrap(dropped.Message));
                break;
            case AssociationEvent connection:
                NoteConnection(connection);
                break;
            case ShardMoved { IsHandOff: false } placed:
                _losses.NoteNewHome(placed.Shard);
                break;
            case ShardMoved moved:
                _losses.NoteForShard(moved.Shard);
                break;
            case ClusterEvent.IMemberEvent changed:
                NoteMembership(changed.Member);
                Change(changed.Member, peer => peer.IsUp = changed.Member.Status == MemberStatus.Up);
                if (changed is ClusterEvent.MemberRemoved removed && _peers.Remove(removed.Member.Address, out var gone)
                    && (!gone.IsReachable || removed.PreviousStatus == MemberStatus.Down))
                    _onWorkerLost();
                _losses.HasOlderWorker = _peers.Values.Any(peer => !peer.ReportsReconnections);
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

    /// <summary>A worker that leaves takes calls with it. The others drop their replies to this one until they know that it has joined.</summary>
    private void NoteMembership(Member changed)
    {
        if (changed.HasRole(ShardedRooms.Role) && changed.Status is not (MemberStatus.Joining or MemberStatus.WeaklyUp or MemberStatus.Up))
            _losses.NoteForAll();
        else if (changed.Address.Equals(_cluster.SelfAddress))
            _losses.NoteConnected();
    }

    /// <summary>Notes the event as evidence, and reports a reconnection to the other workers with an empty batch.</summary>
    /// <remarks>
    /// If a firewall has reset only this end, the peer's Akka.Remote replaces the connection without an event. The lost messages can also
    /// include the forwarded requests of any other worker.
    /// </remarks>
    private void NoteConnection(AssociationEvent connection)
    {
        if (!_peers.TryGetValue(connection.RemoteAddress, out var peer))
            return;
        if (connection is not AssociatedEvent)
        {
            _losses.NoteForAll();
            peer.WasDisconnected = true;
            return;
        }

        _losses.NoteConnected();
        if (!connection.IsInbound && peer.WasDisconnected)
        {
            peer.WasDisconnected = false;
            foreach (var each in _peers.Values)
                each.Link.Tell(new LinkBatch([]), Self);
        }
    }

    private void Flush()
    {
        try
        {
            for (var count = _outbox.Count; count > 0 && _outbox.TryTake(out var item); count--)
            {
                if (item.Request is { } request)
                    Route(request);
                else
                    Return(item.Path!, item.Reply!);
            }
        }
        finally
        {
            SendBatches();
        }
    }

    private void Route(RoomRequest request)
    {
        var home = _homes[RoomShards.Of(request.Room)] ?? (_isLeaving ? _peers.Values.FirstOrDefault(peer => peer is { IsUp: true, IsReachable: true }) : null);
        if (home is not null)
            RoomCodec.Write(BatchFor(home, request.Body.Wire.Payload.Length), request, wantsReply: request.ReplyTo is not null);
        else if (_isLeaving)
            Refuse(request, RoomStatus.Refused, "this worker is shutting down, and no other worker runs rooms");
        else
            Deliver(new RoutedRequest(request, request.ReplyTo is null ? null : _cluster.SelfAddress));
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
            RoomCodec.Write(BatchFor(peer, reply.Json.Length), path.Shard, reply);
        }
        else if (path.Origin.Equals(_cluster.SelfAddress))
        {
            // Another worker has sent this worker's request back, so the shard has moved here.
            _homes[path.Shard] = null;
            _replies.OnReply(reply);
        }
    }

    private void Unpack(LinkBatch batch)
    {
        // The actor of the feeds then takes all pushes of the batch together, on this thread.
        using var turn = InlineTurn.Begin();
        var origin = Sender.Path.Address;
        if (_peers.TryGetValue(origin, out var peer))
            peer.Link = Sender;
        try
        {
            foreach (var item in RoomCodec.Read(batch.Bytes, origin))
            {
                if (item is RoomCodec.ShardReply(var shard, var reply))
                {
                    _homes[shard] = reply.Status != RoomStatus.Retry && peer is { IsUp: true, IsReachable: true } ? peer : null;
                    _replies.OnReply(reply);
                }
                else if (item is RoutedRequest routed && (routed.Origin is null || !_tryDeliver(RoomExtractor.Replyable(routed, _outbox))))
                {
                    Deliver(routed);
                }
            }
        }
        catch (SerializationException failure)
        {
            LogThrottle.Of(Context.System).Log(_log, LogLevel.WarningLevel, Name, "Dropped room calls from {Remote}: {Reason}", origin, failure.Message);
        }
    }

    /// <summary>Sharding drops requests during a hand-off and when its buffer is full, and Akka.Remote while it has no connection.</summary>
    private void Bounce(object message)
    {
        if (message is LinkBatch)
            _losses.NoteForAll();
        if (message is GuestEnvelope { Message: GuestMessage.Call call })
            message = call.Request;
        if ((message is RoutedRequest routed ? RoomExtractor.Replyable(routed, _outbox) : message as RoomRequest) is { } request)
            Refuse(request, RoomStatus.Retry, "the room is moving, or its worker cannot be reached");
    }

    private void Change(Member member, Action<Peer> change)
    {
        if (!member.HasRole(ShardedRooms.Role) || member.Address.Equals(_cluster.SelfAddress))
            return;
        if (!_peers.TryGetValue(member.Address, out var peer))
            _peers[member.Address] = peer = new Peer(Context.ActorSelection(new RootActorPath(member.Address) / "user" / Name));
        peer.ReportsReconnections = member.HasRole(Role);
        change(peer);
        if (peer is not { IsUp: true, IsReachable: true })
            _homes.AsSpan().Replace(peer, null);
    }

    /// <summary>Returns the batch to which to append an item.</summary>
    /// <param name="peer">The receiver.</param>
    /// <param name="jsonBytes">The size of the item's JSON.</param>
    private ArrayBufferWriter<byte> BatchFor(Peer peer, int jsonBytes)
    {
        if (peer.Batch.WrittenCount > 0 && peer.Batch.WrittenCount + jsonBytes > MaxBatchBytes)
            Send(peer);
        if (peer.Items++ == 0)
            _unflushed.Add(peer);
        return peer.Batch;
    }

    private void SendBatches()
    {
        // The actors of Akka.Remote then need no work items of their own.
        using var turn = InlineTurn.Begin();
        var largest = 0;
        foreach (var peer in _unflushed)
        {
            largest = Math.Max(largest, peer.Items);
            peer.Items = 0;
            Send(peer);
        }

        _unflushed.Clear();
        _outbox.EndFlush(largest);
    }

    private void Send(Peer peer)
    {
        peer.Link.Tell(new LinkBatch(peer.Batch.WrittenSpan.ToArray()), Self);
        peer.Batch.ResetWrittenCount();
    }
}
