using Akka.Actor;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.Replication.Hosting;

/// <summary>Accepts a link that carries requests to a store (PROTOCOL.md section 4.14), and stops when that link ends.</summary>
/// <param name="offer">The link.</param>
/// <param name="node">This worker.</param>
internal abstract class RequestLinkActor(PeerLinkEvents.Offered offer, string node) : UntypedActor
{
    protected PeerLinkEvents.Offered Offer => offer;

    protected bool IsOpen { get; private set; }

    protected sealed override void PreStart()
    {
        Context.Watch(offer.Link);
        offer.Link.Tell(new PeerLinkCommands.Accept(Self, node));
    }

    /// <summary>Handles the events of the link. A subclass passes on the messages that it does not know.</summary>
    protected override void OnReceive(object message)
    {
        if (message is PeerLinkEvents.Opened)
            IsOpen = true;
        else if (message is PeerLinkEvents.Ended or Terminated)
            Context.Stop(Self);
        else
            Unhandled(message);
    }

    /// <summary>Returns the requests in a message. If it has anything else, closes the link and returns null.</summary>
    protected IReadOnlyList<StoreRequest>? ReadOrClose(BackupMessage message)
    {
        var requests = message is BackupMessage.Forwarded forwarded ? StoreCodec.ReadRequests(forwarded.Items) : null;
        if (requests is null)
            Close("this link accepts only action 50, with whole requests");
        return requests;
    }

    protected void Close(string reason) => offer.Link.Tell(new PeerLinkCommands.Close(reason));
}
