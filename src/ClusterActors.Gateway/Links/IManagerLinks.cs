using Akka.Actor;
using ClusterActors.Core.Configuration;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Gateway.Links;

/// <summary>What the gateway needs from the way in which its fleet is led: who leads, and the actors of the links between servers.</summary>
internal interface IManagerLinks
{
    /// <summary>The cluster address of the newest known leader; null if none is known.</summary>
    string? Leader { get; }

    /// <summary>Whether this node is a manager that may act as leader now.</summary>
    bool IsLeader { get; }

    /// <summary>Called once, when the cluster port is open.</summary>
    void Opened(VoterNames names, IActorRef gateway);

    /// <summary>Returns the props of the <see cref="RequestActor"/> of an accepted connection.</summary>
    Props Accept(Connection connection, RequestContext context);

    /// <summary>Returns the props of the actor that maintains a link to a manager or voter.</summary>
    Props Dial(HostAndPort address, bool reports, GatewayOptions options);

    /// <summary>Returns the props of the link from this node's worker to its own manager.</summary>
    Props LinkToSelf(HostAndPort address, string name, GatewayOptions options);
}
