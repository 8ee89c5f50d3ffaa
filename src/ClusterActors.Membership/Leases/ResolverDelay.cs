namespace ClusterActors.Membership.Leases;

/// <summary>What a member knows about those that the cluster lists as unreachable.</summary>
internal enum Unreachable
{
    /// <summary>There are none.</summary>
    None,

    /// <summary>It gets heartbeats from none of them.</summary>
    Silent,

    /// <summary>It gets heartbeats from one of them, which the resolver would down although it is alive.</summary>
    Disputed,
}

/// <summary>Decides when the split-brain resolver begins its wait again, so that a leader that returns after a stall acts first. Pure.</summary>
/// <param name="HasGrant">Whether this member had a grant from the leader at the last tick.</param>
/// <param name="UnreachableTicks">For how many ticks in a row some member has been unreachable. Unlike time, ticks do not count a stall.</param>
internal readonly record struct ResolverDelay(bool HasGrant, int UnreachableTicks)
{
    /// <summary>After this many ticks, the resolver is no longer delayed. A leader that keeps losing its lease may never down a member.</summary>
    public const int MaxTicks = 30;

    /// <summary>Called once a second.</summary>
    public (ResolverDelay State, bool Restarts) Tick(bool hasGrant, Unreachable unreachable)
    {
        var ticks = unreachable == Unreachable.None ? 0 : UnreachableTicks + 1;
        return (new ResolverDelay(hasGrant, ticks), hasGrant && !HasGrant && unreachable == Unreachable.Disputed && ticks <= MaxTicks);
    }
}
