using ClusterActors.Manager.Leadership;

namespace ClusterActors.Membership;

/// <summary>Decides whether a host is ready when hosts reach each other's cluster port, but cannot share an Akka.Cluster (M7). Pure.</summary>
/// <param name="Member">This host's membership.</param>
/// <param name="Peers">The other nodes whose status is current.</param>
internal sealed record Lockout(MembershipState Member, IReadOnlyList<PeerStatus> Peers)
{
    /// <summary>After how many ticks of one second a join counts as failed. It has then had three attempts.</summary>
    public const int AfterTicks = 12;

    /// <summary>Whether this host keeps failing to join a running cluster.</summary>
    public bool IsLockedOut => !Member.IsMember && Member.JoiningTicks >= AfterTicks;

    /// <summary>Whether clients should go elsewhere. That needs a host that can serve them, or the load balancer would have none.</summary>
    public bool IsUnready => IsLockedOut && Peers.Any(peer => peer.Host == HostState.Serving);
}
