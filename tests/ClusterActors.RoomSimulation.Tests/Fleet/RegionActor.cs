using Akka.Actor;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Lifecycle;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.RoomSimulation.Tests.Fleet;

/// <summary>The parent of a member's rooms, in place of a region of Akka.Cluster.Sharding.</summary>
internal sealed class RegionActor(World world, Member member) : UntypedActor
{
    public sealed record Passivate;

    /// <summary>Stops a room, and then lets the cluster place it anew.</summary>
    public sealed record HandOff(RoomKey Room);

    private readonly Func<string, Props> _props = RoomActor.EntityProps(member.Instance.Runtime.Features, member);
    private readonly Dictionary<RoomKey, IActorRef> _actors = [];
    private readonly Dictionary<IActorRef, RoomKey> _rooms = [];

    // The requests for the next actor of each stopping room.
    private readonly Dictionary<RoomKey, List<RoomRequest>> _held = [];

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(failure =>
    {
        if (!member.Instance.IsDead)
            world.Scheduler.Fail($"The actor of a room has thrown: {failure}");
        return Directive.Stop;
    });

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case not null when member.Instance.IsDead:
                break;
            case RoomRequest request:
                Deliver(request);
                break;
            case Passivate when _rooms.TryGetValue(Sender, out var idle):
                Stop(idle);
                break;
            case HandOff { Room: var moving } when _actors.ContainsKey(moving):
                Stop(moving);
                break;
            case HandOff { Room: var stopped }:
                world.Cluster.EndMove(member, stopped);
                break;
            case Terminated terminated when _rooms.Remove(terminated.ActorRef, out var room):
                _actors.Remove(room);
                member.Scanners.Remove(room);
                world.Cluster.EndMove(member, room);
                if (_held.Remove(room, out var held))
                    held.ForEach(Deliver);
                break;
        }
    }

    private void Deliver(RoomRequest request)
    {
        if (_held.TryGetValue(request.Room, out var held))
            held.Add(request);
        else if (world.Cluster.OwnerOf(request.Room) != member)
            world.Network.Forward(member.Instance, request);
        else
            (_actors.GetValueOrDefault(request.Room) ?? Start(request.Room)).Tell(request, ActorRefs.NoSender);
    }

    private IActorRef Start(RoomKey room)
    {
        var actor = _actors[room] = Context.Watch(Context.ActorOf(_props(room.ToString())));
        _rooms[actor] = room;
        if (room.Type == AlarmIndex.ScannerType)
            member.Scanners.Add(room);
        else
            world.Journal.Note($"{member.Instance} starts {room}");
        return actor;
    }

    private void Stop(RoomKey room)
    {
        if (_held.TryAdd(room, []))
            _actors[room].Tell(StopRoom.Instance);
    }
}
