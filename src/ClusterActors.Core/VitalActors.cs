using Akka.Actor;
using ClusterActors.Transport;

namespace ClusterActors.Core;

/// <summary>Marks the node's actors directly below <c>/user</c> of an actor system as vital. It has listed them when it returns.</summary>
internal delegate void MarkTopLevelVital(ActorSystem system);

/// <summary>Names the actors that a node cannot work without, and that nothing replaces. The node ends when one of them has stopped.</summary>
/// <remarks>The top-level actors that exist at the end of the node's start are vital without this. Without a node, it has no effect.</remarks>
internal static class VitalActors
{
    /// <summary>Marks an actor as vital, and returns it. If it has stopped already, the node ends now.</summary>
    public static IActorRef MarkVital(this ActorSystem system, IActorRef actor)
    {
        system.EventStream.Publish(new VitalMark(actor, IsVital: true));
        return actor;
    }

    /// <summary>Starts a vital child.</summary>
    public static IActorRef StartVital(this IActorContext context, Props props, string? name = null) => context.System.MarkVital(context.ActorOf(props, name));

    /// <summary>Starts a vital top-level actor after the node's start.</summary>
    public static IActorRef StartVital(this ActorSystem system, Props props, string? name = null) => system.MarkVital(system.ActorOf(props, name));

    /// <summary>Allows a vital actor to stop. Call it before you stop the actor.</summary>
    public static void UnmarkVital(this ActorSystem system, IActorRef actor) => system.EventStream.Publish(new VitalMark(actor, IsVital: false));
}
