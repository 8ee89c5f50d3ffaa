using Akka.Actor;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Hosting;

namespace ClusterActors.Rooms.Lifecycle;

/// <summary>Creates the actors of rooms without reflection.</summary>
internal sealed class RoomActorProducer(RoomRuntime runtime, IRoomParent parent) : IIndirectActorProducer
{
    public Type ActorType => typeof(RoomActor);

    public ActorBase Produce() => new RoomActor(runtime, parent);

    public void Release(ActorBase actor)
    {
    }
}
