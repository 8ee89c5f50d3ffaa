using Akka.Actor;
using Akka.Event;
using ClusterActors.Core;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using Cluster = Akka.Cluster.Cluster;

namespace ClusterActors.Rooms.Sharding;

/// <summary>
/// The parent of the <em>guests</em>: the rooms that run on this worker because the owner of their shard lacks their type. A guest acts only under a
/// sublease from that owner (rule M6 in <c>src/ClusterActors.Manager/RULES.md</c>). It has one behavior, and is silent without guests.
/// </summary>
/// <param name="worker">What it needs of this worker.</param>
internal sealed class GuestRoomsActor(GuestRoomsActor.Worker worker) : UntypedActor, IWithTimers
{
    /// <param name="Clock">The clock of its leases.</param>
    /// <param name="Parent">The parent of its own rooms.</param>
    /// <param name="RoomProps">Returns the props of a room.</param>
    /// <param name="Link">Returns the replies.</param>
    /// <param name="MustMove">Whether the rooms of a type should go to another worker now.</param>
    public sealed record Worker(TimeProvider Clock, IRoomParent Parent, Func<IRoomParent, Props> RoomProps, RoomLinkOutbox Link, Func<string, bool> MustMove);

    /// <summary>Stops all guests for good, and completes the task when they have stopped.</summary>
    public sealed record StopAll(TaskCompletionSource Done) : INoSerializationVerificationNeeded;

    private sealed record Tick : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record StopMe : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record Guest(Owner Owner, long Number, string Type, IActorRef Actor);

    /// <summary>An unbroken series of grants from one owner. Once it has lapsed, it is never extended. Its guests read it on any thread.</summary>
    private sealed class Sublease(Worker worker, TimeSpan until) : IRoomParent
    {
        private long _until = until.Ticks;

        public bool IsHeld => worker.Clock.GetElapsedTime(0).Ticks < Volatile.Read(ref _until);

        public bool MayAct => IsHeld && worker.Parent.MayAct;

        public string InactiveReason => IsHeld ? worker.Parent.InactiveReason : "The room's worker has no contact with the worker that has its shard.";

        public bool MovesRooms => true;

        public object Passivate { get; } = new StopMe();

        public void Extend(TimeSpan end) => Volatile.Write(ref _until, Math.Max(_until, end.Ticks));
    }

    private sealed class Owner(Incarnation member)
    {
        public Incarnation Member => member;

        public Sublease? Sublease { get; set; }

        public Dictionary<long, Guest> Guests { get; } = [];

        /// <summary>The guests that must not start again, because the owner may have been told that they have ended; and since when.</summary>
        public Dictionary<long, TimeSpan> Closed { get; } = [];
    }

    /// <summary>The actor's name, which is the same on all workers.</summary>
    public const string Name = "guest-rooms";

    private static readonly TimeSpan RenewEvery = TimeSpan.FromMilliseconds(200);

    // Longer than a message can be on its way.
    private static readonly TimeSpan RememberFor = TimeSpan.FromMinutes(1);

    private readonly long _uid = Cluster.Get(Context.System).SelfUniqueAddress.Uid;
    private readonly Dictionary<Incarnation, Owner> _owners = [];
    private readonly Dictionary<IActorRef, Guest> _guests = [];
    private readonly HashSet<string> _types = [];
    private TaskCompletionSource? _stopped;

    public ITimerScheduler Timers { get; set; } = null!;

    private TimeSpan Now => worker.Clock.GetElapsedTime(0);

    public static Props Props(Worker worker) => Akka.Actor.Props.Create(() => new GuestRoomsActor(worker));

    /// <summary>A room's actor fails only through a bug. Its callers retry, which starts a new one.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => new DutyStrategy(Directive.Stop);

    protected override void PostStop() => _stopped?.TrySetResult();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case GuestEnvelope envelope when envelope.To == _uid:
                Handle(envelope.Message, OwnerOf(new Incarnation(Sender.Path.Address, envelope.From)));
                break;
            case StopMe when _guests.TryGetValue(Sender, out var guest):
                Close(guest);
                break;
            case Terminated terminated when _guests.Remove(terminated.ActorRef, out var guest):
                guest.Owner.Guests.Remove(guest.Number);
                Close(guest.Owner, guest.Number);
                break;
            case Tick:
                OnTick();
                break;
            case StopAll stop:
                _stopped = stop.Done;
                CloseAll(_guests.Values);
                break;
        }

        if (_guests.Count == 0)
            _stopped?.TrySetResult();
    }

    private static void Send(Owner owner, GuestMessage message) => GuestEnvelope.Send(Context, owner.Member, RoomDelegationActor.Name, message);

    private Owner OwnerOf(Incarnation member)
    {
        if (_owners.TryGetValue(member, out var owner))
            return owner;
        if (_owners.Count == 0)
            Timers.StartPeriodicTimer(nameof(Tick), new Tick(), RenewEvery);
        return _owners[member] = new Owner(member);
    }

    private void Handle(GuestMessage message, Owner owner)
    {
        switch (message)
        {
            case GuestMessage.Call call:
                Deliver(owner, call.Guest, RoomExtractor.Replyable(call.Request, worker.Link));
                break;
            case GuestMessage.Recall recall:
                Close(owner, recall.Guest);
                break;
            case GuestMessage.Granted granted:
                foreach (var number in granted.Recalled)
                    Close(owner, number);
                if (KeepsSublease(owner))
                    owner.Sublease!.Extend(granted.Until);
                else
                    owner.Sublease = new Sublease(worker, granted.Until);
                break;
            case GuestMessage.Ended or GuestMessage.Renew:
                // These go to the owner.
                break;
        }
    }

    private void Deliver(Owner owner, long number, RoomRequest request)
    {
        // The grant usually arrives before the caller's next attempt.
        if (!KeepsSublease(owner))
            Send(owner, new GuestMessage.Renew(Now));
        if (owner.Sublease is null || owner.Closed.ContainsKey(number) || _stopped is not null)
        {
            Close(owner, number);
            request.ReplyTo?.OnReply(RoomReply.Of(request, RoomStatus.Retry, "the room is moving, or its worker waits for the worker that has its shard"));
            return;
        }

        if (!owner.Guests.TryGetValue(number, out var guest))
        {
            guest = new Guest(owner, number, request.Room.Type, Context.Watch(Context.ActorOf(worker.RoomProps(owner.Sublease))));
            _guests[guest.Actor] = owner.Guests[number] = guest;
            _types.Add(guest.Type);
        }

        guest.Actor.Tell(request, ActorRefs.NoSender);
    }

    private void OnTick()
    {
        var now = Now;
        foreach (var owner in _owners.Values)
        {
            KeepsSublease(owner);
            foreach (var (number, since) in owner.Closed)
            {
                if (now - since > RememberFor && !owner.Guests.ContainsKey(number))
                    owner.Closed.Remove(number);
            }

            if (owner.Guests.Count + owner.Closed.Count == 0)
                _owners.Remove(owner.Member);
            else if (owner.Sublease is not null)
                Send(owner, new GuestMessage.Renew(now));
        }

        foreach (var type in _types.Where(worker.MustMove))
            CloseAll(_guests.Values.Where(guest => guest.Type == type));
        if (_owners.Count == 0)
            Timers.Cancel(nameof(Tick));
    }

    /// <summary>Returns whether the sublease is held. If it has lapsed, this stops its guests.</summary>
    private bool KeepsSublease(Owner owner)
    {
        if (owner.Sublease is { IsHeld: false })
        {
            owner.Sublease = null;
            CloseAll(owner.Guests.Values);
        }

        return owner.Sublease is not null;
    }

    private void CloseAll(IEnumerable<Guest> guests)
    {
        foreach (var guest in guests)
            Close(guest);
    }

    private void Close(Guest guest) => Close(guest.Owner, guest.Number);

    /// <summary>Stops a guest, and keeps it from starting again. If it is not running, this tells its owner.</summary>
    private void Close(Owner owner, long number)
    {
        var isNew = !owner.Closed.ContainsKey(number);
        owner.Closed[number] = Now;
        if (!owner.Guests.TryGetValue(number, out var guest))
            Send(owner, new GuestMessage.Ended(number));
        else if (isNew)
            guest.Actor.Tell(StopRoom.Instance);
    }
}
