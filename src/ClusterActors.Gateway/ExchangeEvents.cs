using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Configuration;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Gateway;

/// <summary>Events of the exchange between workers.</summary>
internal static class ExchangeEvents
{
    /// <summary>Another worker of the fleet has opened a link to this one.</summary>
    /// <param name="Node">Its node id.</param>
    /// <param name="Address">Its cluster port.</param>
    public sealed record PeerConnected(string Node, HostAndPort Address) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>A worker has closed the link to it with "going away".</summary>
    /// <param name="Node">Its node id.</param>
    public sealed record PeerLeft(string Node) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>Group messages from another worker are missing.</summary>
    /// <param name="From">Its node id.</param>
    /// <param name="Gap">The affected groups.</param>
    public sealed record GroupGap(string From, GroupContent.Gap Gap) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>Sends the reply to a request. May be called on any thread.</summary>
    public static void Reply(this ExchangeLinkEvents.RequestReceived came, ExchangeReply reply) =>
        came.Link.Tell(new ExchangeLinkCommands.Answer(came.Request, reply), ActorRefs.NoSender);
}
