using Akka.Actor;
using Akka.Event;
using ClusterActors.Core;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Features;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Lifecycle;

/// <summary>The parent of all rooms on a node that is alone. It starts a room for its first request, and stops it when it asks.</summary>
internal sealed class LocalRoomsActor(RoomFeatures features) : UntypedActor
{
    /// <summary>Stops all rooms gracefully, and completes the task when they have stopped.</summary>
    /// <param name="Done">The task.</param>
    /// <param name="IsPermanent">Whether later requests are refused. Otherwise they start their rooms again.</param>
    public sealed record StopAll(TaskCompletionSource Done, bool IsPermanent) : INoSerializationVerificationNeeded;

    /// <summary>Sends requests to the actor.</summary>
    public sealed class Router(IActorRef actor) : IRoomRouter
    {
        public bool MayHaveLost(RoomKey room, long sentAt) => false;

        public void Send(RoomRequest request) => actor.Tell(request, ActorRefs.NoSender);
    }

    private sealed record PassivateMe : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed class Parent : IRoomParent
    {
        public bool MayAct => true;

        public object Passivate { get; } = new PassivateMe();
    }

    private readonly Func<string, Props> _props = RoomActor.EntityProps(features, new Parent());
    private readonly Dictionary<RoomKey, IActorRef> _rooms = [];
    private readonly Dictionary<IActorRef, RoomKey> _keys = [];

    // The requests for the next actor of each stopping room. The callers limit how many there are.
    private readonly Dictionary<RoomKey, List<RoomRequest>> _stopping = [];
    private readonly List<TaskCompletionSource> _waiting = [];
    private bool _isClosed;

    public static Props Props(RoomFeatures features) => Akka.Actor.Props.Create(() => new LocalRoomsActor(features));

    /// <summary>A room's actor fails only through a bug. Its callers retry, which starts a new one.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => new DutyStrategy(Directive.Stop);

    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(DeadLetter));

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case RoomRequest request:
                Deliver(request);
                break;
            case DeadLetter { Message: RoomRequest dropped }:
                dropped.ReplyTo?.OnReply(RoomReply.Of(dropped, RoomStatus.Retry, "The room has stopped."));
                break;
            case PassivateMe when _keys.TryGetValue(Sender, out var key):
                Stop(key);
                break;
            case Terminated terminated when _keys.Remove(terminated.ActorRef, out var key):
                _rooms.Remove(key);
                if (_stopping.Remove(key, out var held))
                    held.ForEach(Deliver);
                NotifyIfStopped();
                break;
            case StopAll stop:
                _isClosed |= stop.IsPermanent;
                _waiting.Add(stop.Done);
                foreach (var room in _rooms.Keys)
                    Stop(room);
                NotifyIfStopped();
                break;
        }
    }

    private void Deliver(RoomRequest request)
    {
        if (_stopping.TryGetValue(request.Room, out var held))
        {
            held.Add(request);
        }
        else if (_isClosed)
        {
            request.ReplyTo?.OnReply(RoomReply.Of(request, RoomStatus.Refused, "This node is stopping."));
        }
        else
        {
            if (!_rooms.TryGetValue(request.Room, out var room))
            {
                _rooms[request.Room] = room = Context.Watch(Context.ActorOf(_props(request.Room.ToString())));
                _keys[room] = request.Room;
            }

            room.Tell(request, ActorRefs.NoSender);
        }
    }

    private void Stop(RoomKey room)
    {
        if (_stopping.TryAdd(room, []))
            _rooms[room].Tell(StopRoom.Instance);
    }

    private void NotifyIfStopped()
    {
        if (_stopping.Count > 0)
            return;
        _waiting.ForEach(done => done.TrySetResult());
        _waiting.Clear();
    }
}
