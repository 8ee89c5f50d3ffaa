using Akka.Actor;
using Akka.Cluster;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Calls;

namespace ClusterActors.RoomSimulation.Tests.Fleet;

/// <summary>One membership of an instance. An instance that outlives its lease joins again as a new member.</summary>
internal sealed class Member : IRoomParent
{
    public Member(World world, Instance instance, int number)
    {
        Instance = instance;
        JoinedAt = world.Scheduler.Now;
        Address = new UniqueAddress(new Address("akka", "rooms"), number);
        Region = instance.Host.System.ActorOf(Props.Create<RegionActor>(world, this));
    }

    public Instance Instance { get; }

    public long JoinedAt { get; }

    public UniqueAddress Address { get; }

    public IActorRef Region { get; }

    /// <summary>The alarm scanners that run here.</summary>
    public HashSet<RoomKey> Scanners { get; } = [];

    /// <summary>Whether its lease lasts.</summary>
    public bool MayAct { get; set; } = true;

    public bool MovesRooms => true;

    public object Passivate { get; } = new RegionActor.Passivate();
}
