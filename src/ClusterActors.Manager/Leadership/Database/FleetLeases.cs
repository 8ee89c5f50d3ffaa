namespace ClusterActors.Manager.Leadership.Database;

/// <summary>The range of <c>authority.lease</c> among the nodes, which differ during a rolling change of that setting (D10). Pure.</summary>
/// <param name="Shortest">Sets the pace of this node's requests and statuses, so that no other node takes it for silent.</param>
/// <param name="Longest">Is written into the lease, so that a candidate waits for it whichever write a failover leaves.</param>
internal sealed record FleetLeases(TimeSpan Shortest, TimeSpan Longest)
{
    /// <summary>When a node with the longest lease was last seen.</summary>
    private TimeSpan LongestSeenAt { get; init; }

    /// <summary>Records the leases that the linked nodes report. A longer one counts until it would have run out twice.</summary>
    public FleetLeases Observe(TimeSpan own, IEnumerable<KnownServer> linked, TimeSpan now)
    {
        var leases = linked.Select(peer => peer.Status.Lease ?? own).Append(own).ToList();
        var longest = leases.Max();
        return longest < Longest && now - LongestSeenAt < Longest * 2
            ? this with { Shortest = leases.Min() }
            : new FleetLeases(leases.Min(), longest) { LongestSeenAt = now };
    }
}
