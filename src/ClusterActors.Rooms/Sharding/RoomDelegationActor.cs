using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Akka.Event;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using Cluster = Akka.Cluster.Cluster;

namespace ClusterActors.Rooms.Sharding;

/// <summary>
/// Has other workers run the rooms of this worker's shards whose type it lacks (rule M6 in <c>src/ClusterActors.Manager/RULES.md</c>). A
/// <see cref="StandInActor"/> takes each room's place in its shard, and stops only after the room has. It has no children and one behavior.
/// </summary>
/// <param name="restOfLease">Returns what is left of this worker's lease.</param>
/// <param name="hosts">Returns the current workers.</param>
internal sealed class RoomDelegationActor(Func<TimeSpan> restOfLease, Func<RoomHosts> hosts) : UntypedActor
{
    /// <summary>This worker's region is about to stop, after which its shards can start elsewhere.</summary>
    public sealed record Leaving : INoSerializationVerificationNeeded;

    private enum Phase
    {
        Running,
        Recalled,
        Ended,
    }

    private sealed class Delegation(long guest, IActorRef standIn, Incarnation host)
    {
        public long Guest => guest;

        public IActorRef StandIn => standIn;

        public Incarnation Host => host;

        public Phase Phase { get; set; }
    }

    /// <summary>The actor's name, which is the same on all workers.</summary>
    public const string Name = "room-delegation";

    /// <summary>Sharding kills a stand-in 5 s after it was told to stop, and a stopping region after 4 s. A sublease must have ended by then.</summary>
    public static readonly TimeSpan MaxSublease = TimeSpan.FromSeconds(3);

    // As many as fit into a frame of Akka.Remote.
    private const int MaxRecalled = 10_000;

    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly Dictionary<IActorRef, Delegation> _byStandIn = [];

    // Those that have not ended, by the number of their guest.
    private readonly Dictionary<long, Delegation> _open = [];
    private readonly HashSet<Delegation> _recalled = [];
    private long _lastGuest;
    private bool _isLeaving;

    public static Props Props(Func<TimeSpan> restOfLease, Func<RoomHosts> hosts) => Akka.Actor.Props.Create(() => new RoomDelegationActor(restOfLease, hosts));

    protected override void PreStart() => _cluster.Subscribe(Self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.MemberRemoved));

    protected override void PostStop() => _cluster.Unsubscribe(Self);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case RoomRequest request:
                Forward(request, Sender);
                break;
            case StopRoom when _byStandIn.GetValueOrDefault(Sender) is { Phase: not Phase.Ended } delegation:
                Recall(delegation);
                break;
            case StopRoom:
                Sender.Tell(PoisonPill.Instance);
                break;
            case Terminated terminated when _byStandIn.Remove(terminated.ActorRef, out var delegation) && delegation.Phase == Phase.Running:
                Recall(delegation);
                break;
            case GuestEnvelope envelope when envelope.To == _cluster.SelfUniqueAddress.Uid:
                Handle(envelope.Message, new Incarnation(Sender.Path.Address, envelope.From));
                break;
            case ClusterEvent.MemberRemoved removed:
                _open.Values.Where(delegation => delegation.Host == Incarnation.Of(removed.Member.UniqueAddress)).ToList().ForEach(End);
                break;
            case Leaving:
                _isLeaving = true;
                break;
        }
    }

    private void Handle(GuestMessage message, Incarnation host)
    {
        if (message is GuestMessage.Ended ended && _open.TryGetValue(ended.Guest, out var delegation))
            End(delegation);
        else if (message is GuestMessage.Renew renew && !_isLeaving && restOfLease() is { Ticks: > 0 } remaining)
            Grant(host, renew.AskedAt + (remaining < MaxSublease ? remaining : MaxSublease));
    }

    // The grant repeats the recalls, so a guest whose recall was lost cannot run on.
    private void Grant(Incarnation host, TimeSpan until)
    {
        List<long> recalled = [.. _recalled.Where(each => each.Host.Uid == host.Uid).Select(each => each.Guest).Take(MaxRecalled)];
        GuestEnvelope.Send(Context, host, GuestRoomsActor.Name, new GuestMessage.Granted(recalled.Count < MaxRecalled ? until : TimeSpan.MinValue, recalled));
    }

    private void Forward(RoomRequest request, IActorRef standIn)
    {
        if ((_byStandIn.GetValueOrDefault(standIn) ?? Begin(request.Room, standIn)) is not { Phase: Phase.Running } delegation)
        {
            request.ReplyTo?.OnReply(RoomReply.Of(request, RoomStatus.Retry, "the room is moving, or no worker with its type is up"));
            return;
        }

        var origin = request.ReplyTo is null ? null : (request.ReplyTo as ReturnPath)?.Origin ?? _cluster.SelfAddress;
        GuestEnvelope.Send(Context, delegation.Host, GuestRoomsActor.Name, new GuestMessage.Call(delegation.Guest, new RoutedRequest(request, origin)));
    }

    private Delegation Begin(RoomKey room, IActorRef standIn)
    {
        var host = ChooseHost(room);
        var delegation = new Delegation(++_lastGuest, Context.Watch(standIn), host ?? default);
        _byStandIn[standIn] = _open[delegation.Guest] = delegation;
        if (host is null)
            End(delegation);
        return delegation;
    }

    // The rooms of a shard get the same host, because a caller remembers one worker for each shard.
    private Incarnation? ChooseHost(RoomKey room)
    {
        var cluster = _cluster.State;
        var up = RoomTypeRoles.WorkersWith(room.Type, cluster).FindAll(worker => worker.Status == MemberStatus.Up && !cluster.Unreachable.Contains(worker));
        var staying = hosts().Staying;
        var chosen = up.FindAll(worker => staying.Contains(worker.Address)) is { Count: > 0 } preferred ? preferred : up;
        return chosen.Count == 0 ? null : Incarnation.Of(chosen[RoomShards.Of(room) % chosen.Count].UniqueAddress);
    }

    private void Recall(Delegation delegation)
    {
        delegation.Phase = Phase.Recalled;
        _recalled.Add(delegation);
        GuestEnvelope.Send(Context, delegation.Host, GuestRoomsActor.Name, new GuestMessage.Recall(delegation.Guest));
    }

    private void End(Delegation delegation)
    {
        delegation.StandIn.Tell(delegation.Phase == Phase.Recalled ? PoisonPill.Instance : new StandInActor.RoomEnded());
        delegation.Phase = Phase.Ended;
        _open.Remove(delegation.Guest);
        _recalled.Remove(delegation);
    }
}

/// <summary>The entity of a room that runs on another worker. It passes everything to the <see cref="RoomDelegationActor"/>, which stops it.</summary>
internal sealed class StandInActor(IActorRef delegation) : UntypedActor
{
    /// <summary>The room has stopped by itself, or with its worker.</summary>
    public sealed record RoomEnded : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    public static Props Props(IActorRef delegation) => Akka.Actor.Props.Create(() => new StandInActor(delegation));

    protected override void OnReceive(object message)
    {
        if (message is RoomEnded)
            Context.Parent.Tell(new Passivate(StopRoom.Instance));
        else
            delegation.Tell(message);
    }
}
