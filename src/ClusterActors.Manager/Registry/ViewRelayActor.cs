using Akka.Actor;
using ClusterActors.Gateway;
using static ClusterActors.Manager.Registry.ManagerQueries;

namespace ClusterActors.Manager.Registry;

/// <summary>Completes one view with that of the leader, replies and stops. The gateway replies even if the leader does not.</summary>
internal sealed class ViewRelayActor(FleetView own, int events, IActorRef gateway, IActorRef replyTo) : UntypedActor
{
    public static Props Props(FleetView own, int events, IActorRef gateway, IActorRef replyTo) =>
        Akka.Actor.Props.Create(() => new ViewRelayActor(own, events, gateway, replyTo));

    protected override void PreStart() => gateway.Tell(new GatewayCommands.AskView(events));

    protected override void OnReceive(object message)
    {
        if (message is not GatewayEvents.ViewAnswered answered)
        {
            Unhandled(message);
            return;
        }

        replyTo.Tell(PartialRegistry.Complete(own, answered.Reply), Context.Parent);
        Context.Stop(Self);
    }
}
