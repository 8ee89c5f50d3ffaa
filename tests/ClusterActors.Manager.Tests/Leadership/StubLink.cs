using Akka.Actor;
using ClusterActors.Gateway;
using ClusterActors.Manager.Leadership;

namespace ClusterActors.Manager.Tests.Leadership;

/// <summary>One end of a link without sockets: what it is told to write the other end reads. It ends with the other one.</summary>
internal sealed class StubLink : UntypedActor
{
    /// <summary>The other end.</summary>
    public sealed record Meet(IActorRef End);

    private sealed record Arrived(object Said);

    private readonly IActorRef _authority;
    private readonly bool _accepted;
    private IActorRef _end = ActorRefs.Nobody;

    public StubLink(IActorRef authority, bool accepted)
    {
        _authority = authority;
        _accepted = accepted;
    }

    public static Props Props(IActorRef authority, bool accepted) => Akka.Actor.Props.Create(() => new StubLink(authority, accepted));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Meet meet:
                _end = Context.Watch(meet.End);
                break;
            case Terminated:
                Context.Stop(Self);
                break;
            case Arrived { Said: PeerNotices.Notify notify }:
                _authority.Tell(new LeadershipEvents.MessageReceived(Self, notify.Message));
                break;
            case Arrived { Said: PeerNotices.Introduce introduce }:
                _authority.Tell(new LeadershipEvents.StatusReceived(Self, _accepted, introduce.OwnPeerStatus));
                break;
            case Arrived { Said: PeerNotices.Announce announce }:
                _authority.Tell(new LeadershipEvents.Moved(announce.Leader, announce.Epoch));
                break;
            case Arrived { Said: LinkCommands.Send send }:
                _authority.Tell(new CommandEvents.Received(send.Request, "a manager"));
                break;
            case PeerNotices.Notify or PeerNotices.Introduce or PeerNotices.Announce or LinkCommands.Send:
                _end.Tell(new Arrived(message));
                break;
        }
    }
}
