using System.Collections.Immutable;

namespace ClusterActors.Membership.Leases;

/// <summary>A member that has not been downed, as the leader sees it.</summary>
/// <param name="IsHost">Whether it runs rooms or users' actors.</param>
/// <param name="Order">The number of members seen before it.</param>
internal sealed record WatchedMember(bool IsHost, long Order)
{
    /// <summary>The longest lease that it relies on (M5); null if it is no host, or names none.</summary>
    public TimeSpan? MaxLease { get; init; }

    /// <summary>Since when some member has been missing its heartbeats; null if it is reachable.</summary>
    public TimeSpan? UnreachableSince { get; init; }

    /// <summary>When this node last granted it a lease.</summary>
    public TimeSpan? GrantedAt { get; init; }

    /// <summary>The number of members whose heartbeats it was missing then.</summary>
    public int Suspects { get; init; }

    /// <summary>Whether it gets no further lease.</summary>
    public bool IsRevoked { get; init; }
}

/// <summary>
/// Decides which members the leader downs. Every member tracks this state, because any node can become the leader. See
/// <see cref="LeaseState"/> for the other side.
/// </summary>
/// <param name="Self">This node's member.</param>
internal sealed record Downing(string Self)
{
    /// <summary>How many leases two members may fail to reach each other before one of them is removed.</summary>
    private const int LeasesUntilRevoked = 2;

    /// <summary>The members that have not been downed.</summary>
    public ImmutableDictionary<string, WatchedMember> Members { get; private init; } = ImmutableDictionary<string, WatchedMember>.Empty;

    /// <summary>The epoch at which this node leads, and since when; null if it does not lead.</summary>
    private (long Epoch, TimeSpan Since)? Leading { get; init; }

    /// <summary>When a lease was last revoked, or a member was downed without that.</summary>
    private TimeSpan? ActedAt { get; init; }

    /// <summary>The other leader that last granted this node a lease, and when this node last gave it a reason to extend its own.</summary>
    private (string Member, long Epoch, TimeSpan Lease, TimeSpan ConfirmedAt)? Predecessor { get; init; }

    /// <summary>The longest lease with which this node has led. A host that names no limit may still rely on it.</summary>
    private TimeSpan LongestGranted { get; init; }

    private long NextOrder { get; init; }

    public Downing Add(string member, bool isHost, TimeSpan? maxLease = null) => Members.ContainsKey(member)
        ? this
        : this with { Members = Members.Add(member, new WatchedMember(isHost, NextOrder) { MaxLease = maxLease }), NextOrder = NextOrder + 1 };

    public Downing Remove(string member) => this with { Members = Members.Remove(member) };

    /// <summary>Records a change of reachability.</summary>
    public Downing Mark(string member, bool isReachable, TimeSpan now) =>
        Change(member, known => known with { UnreachableSince = isReachable ? null : known.UnreachableSince ?? now });

    /// <summary>Records that this node, as the leader, has received a request. A revoked lease is not renewed.</summary>
    public Downing Grant(string member, int suspects, TimeSpan now) =>
        (Predecessor is { } last && last.Member == member ? this with { Predecessor = last with { Epoch = 0 } } : this)
        .Change(member, known => known.IsRevoked ? known : known with { GrantedAt = now, Suspects = suspects });

    /// <summary>Records that this node has replied to a request while it was not the leader.</summary>
    public Downing Confirm(string member, TimeSpan now) =>
        Predecessor is { } last && last.Member == member ? this with { Predecessor = last with { ConfirmedAt = now } } : this;

    /// <summary>Records a grant that this node has received while it was not the leader.</summary>
    public Downing Follow(string leader, LeaseReply grant, TimeSpan now) =>
        leader == Self || (Predecessor is { Epoch: > 0 } last && last.Member == leader && last.Epoch == grant.Epoch)
            ? this
            : this with { Predecessor = (leader, grant.Epoch, grant.Duration, now) };

    /// <summary>Returns the members to down now.</summary>
    public (Downing State, ImmutableArray<string> Down) Tick(LeaderView leader, TimeSpan now)
    {
        var (epoch, lease) = leader;
        if (epoch is null)
            return (this with { Leading = null }, []);

        if (Leading is not { } leading || leading.Epoch != epoch)
            return (this with { Leading = (epoch.Value, now), LongestGranted = lease > LongestGranted ? lease : LongestGranted }).Tick(leader, now);

        // Leases may have been extended until this leader took over, or while it was late. Earlier ones may be longer (M2, M4, M5).
        var waited = now - (leader.LateUntil > leading.Since ? leader.LateUntil.Value : leading.Since);
        if (waited < lease || waited < Predecessor?.Lease || Members.Values.Any(member => member.IsHost && waited < (member.MaxLease ?? LongestGranted)))
            return LostPredecessor(leader, now) is { } predecessor ? (Remove(predecessor), [predecessor]) : (this, []);

        var lost = Members.Where(member => member.Key != Self && IsLost(member.Value)).Select(member => member.Key).ToImmutableArray();
        if (lost.IsEmpty)
            return (RevokeOne(lease, now), []);

        // Without a reachable host the rooms have nowhere to go. It is then more likely that this node is the one cut off.
        var hasHost = Members.Any(member =>
            member.Value.IsHost && !lost.Contains(member.Key) && (member.Key == Self || HasRecentGrant(member.Value, lease, now)));

        // The lost members may have marked healthy ones as unreachable, and those marks need a moment to disappear.
        var actedAt = lost.All(member => Members[member].IsRevoked) ? ActedAt : now;
        return hasHost ? (this with { Members = Members.RemoveRange(lost), ActedAt = actedAt }, lost) : (this, []);

        // A member may never have asked this leader for a lease. It gets the same time from when it became unreachable.
        bool IsLost(WatchedMember member) =>
            (member.IsRevoked || member.UnreachableSince is not null) && now - (member.GrantedAt ?? member.UnreachableSince) >= lease;
    }

    private static bool HasRecentGrant(WatchedMember member, TimeSpan lease, TimeSpan now) => now - member.GrantedAt < lease / 2;

    /// <summary>Returns the previous leader if it is unreachable and its lease has ended with its leadership (M3).</summary>
    private string? LostPredecessor(LeaderView leader, TimeSpan now) =>
        Predecessor is { Epoch: > 0 } last && last.Epoch == leader.ExpiredEpoch && now - last.ConfirmedAt >= last.Lease
        && Members.GetValueOrDefault(Self) is { IsHost: true }
        && Members.GetValueOrDefault(last.Member) is { UnreachableSince: not null } member && !(now - member.GrantedAt < leader.Lease)
        && !(member.MaxLease > last.Lease)
            ? last.Member
            : null;

    /// <summary>
    /// Members that reach the leader but not each other stall the cluster. This removes the one with the most broken
    /// connections, or else the youngest, and then gives the others time to recover.
    /// </summary>
    private Downing RevokeOne(TimeSpan lease, TimeSpan now)
    {
        var limit = lease * LeasesUntilRevoked;
        if (now - ActedAt < limit || !Members.Values.Any(member => now - member.UnreachableSince >= limit))
            return this;
        var involved = Members
            .Where(member => member.Key != Self && HasRecentGrant(member.Value, lease, now)
                && (member.Value.Suspects > 0 || member.Value.UnreachableSince is not null))
            .OrderByDescending(member => member.Value.Suspects)
            .ThenByDescending(member => member.Value.Order)
            .Select(member => member.Key);
        return involved.FirstOrDefault() is { } worst ? Change(worst, known => known with { IsRevoked = true }) with { ActedAt = now } : this;
    }

    private Downing Change(string member, Func<WatchedMember, WatchedMember> change) =>
        Members.TryGetValue(member, out var known) ? this with { Members = Members.SetItem(member, change(known)) } : this;
}
