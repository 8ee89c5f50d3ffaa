using Akka.Actor;
using ClusterActors.Gateway;
using ClusterActors.Gateway.Links;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Membership;

/// <summary>Replies to one link's queries for the live Akka.Cluster (PROTOCOL.md section 4.7), and forwards the members they list.</summary>
/// <param name="cluster">The reply.</param>
/// <param name="gateway">Receives <see cref="GatewayEvents.ClusterTold"/>.</param>
/// <param name="id">The link.</param>
/// <param name="send">Writes a reply to the link.</param>
/// <param name="time">The clock.</param>
internal sealed class ClusterQueryHandler(LivingCluster cluster, IActorRef gateway, LinkId id, Action<Reply> send, TimeProvider time) : ILinkHandler
{
    // Queries normally arrive once per second. Faster ones get a reply but are not forwarded.
    private static readonly TimeSpan Spacing = TimeSpan.FromMilliseconds(500);

    private long? _forwardedAt;

    public bool TryReceive(Message message, IActorRef link)
    {
        if (message is not ClusterQuery query)
            return false;
        send(cluster.Current.ToReply(query.Seq));
        if (query.Known.Count == 0 || (_forwardedAt is { } at && time.GetElapsedTime(at) < Spacing))
            return true;
        _forwardedAt = time.GetTimestamp();
        gateway.Tell(new GatewayEvents.ClusterTold(id, query.Known), ActorRefs.NoSender);
        return true;
    }
}
