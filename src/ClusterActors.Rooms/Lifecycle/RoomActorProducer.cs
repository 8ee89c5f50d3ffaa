using Akka.Actor;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Features;

namespace ClusterActors.Rooms.Lifecycle;

/// <summary>Creates the actors of rooms without reflection.</summary>
internal sealed class RoomActorProducer(RoomFeatures features, IRoomParent parent) : IIndirectActorProducer
{
    public Type ActorType => typeof(RoomActor);

    public ActorBase Produce() => new RoomActor(features, parent);

    public void Release(ActorBase actor)
    {
    }
}
