using System.Collections.Immutable;

namespace ClusterActors.Membership.Leases;

/// <summary>A member that has not been downed, as the leader sees it.</summary>
/// <param name="IsHost">Whether it runs rooms or users' actors.</param>
/// <param name="Order">The number of members seen before it.</param>
internal sealed record WatchedMember(bool IsHost, long Order)
{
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

    /// <summary>When a lease was last revoked.</summary>
    private TimeSpan? RevokedAt { get; init; }

    private long NextOrder { get; init; }

    public Downing Add(string member, bool isHost) =>
        Members.ContainsKey(member) ? this : this with { Members = Members.Add(member, new WatchedMember(isHost, NextOrder)), NextOrder = NextOrder + 1 };

    public Downing Remove(string member) => this with { Members = Members.Remove(member) };

    /// <summary>Records a change of reachability.</summary>
    public Downing Mark(string member, bool isReachable, TimeSpan now) =>
        Change(member, known => known with { UnreachableSince = isReachable ? null : known.UnreachableSince ?? now });

    /// <summary>Records that this node, as the leader, has received a request. A revoked lease is not renewed.</summary>
    public Downing Grant(string member, int suspects, TimeSpan now) =>
        Change(member, known => known.IsRevoked ? known : known with { GrantedAt = now, Suspects = suspects });

    /// <summary>Returns the members to down now.</summary>
    /// <param name="epoch">The epoch at which this node may act as leader now; null if it may not.</param>
    /// <param name="lease">The length of a lease.</param>
    /// <param name="now">The current time.</param>
    public (Downing State, ImmutableArray<string> Down) Tick(long? epoch, TimeSpan lease, TimeSpan now)
    {
        if (epoch is null)
            return (this with { Leading = null }, []);

        // An earlier leader may have granted leases until this one took over.
        if (Leading is not { } leading || leading.Epoch != epoch)
            return (this with { Leading = (epoch.Value, now) }, []);
        if (now - leading.Since < lease)
            return (this, []);

        var lost = Members.Where(member => member.Key != Self && IsLost(member.Value)).Select(member => member.Key).ToImmutableArray();
        if (lost.IsEmpty)
            return (RevokeOne(lease, now), []);

        // Without a reachable host the rooms have nowhere to go. It is then more likely that this node is the one cut off.
        var hasHost = Members.Any(member =>
            member.Value.IsHost && !lost.Contains(member.Key) && (member.Key == Self || HasRecentGrant(member.Value, lease, now)));
        return hasHost ? (this with { Members = Members.RemoveRange(lost) }, lost) : (this, []);

        // A member that never asks for a lease runs an older version. It gets the same time from when it became unreachable.
        bool IsLost(WatchedMember member) =>
            (member.IsRevoked || member.UnreachableSince is not null) && now - (member.GrantedAt ?? member.UnreachableSince) >= lease;
    }

    private static bool HasRecentGrant(WatchedMember member, TimeSpan lease, TimeSpan now) => now - member.GrantedAt < lease / 2;

    /// <summary>
    /// Members that reach the leader but not each other stall the cluster. This removes the one with the most broken
    /// connections, or else the youngest, and then gives the others time to recover.
    /// </summary>
    private Downing RevokeOne(TimeSpan lease, TimeSpan now)
    {
        var limit = lease * LeasesUntilRevoked;
        if (now - RevokedAt < limit || !Members.Values.Any(member => now - member.UnreachableSince >= limit))
            return this;
        var involved = Members
            .Where(member => member.Key != Self && HasRecentGrant(member.Value, lease, now)
                && (member.Value.Suspects > 0 || member.Value.UnreachableSince is not null))
            .OrderByDescending(member => member.Value.Suspects)
            .ThenByDescending(member => member.Value.Order)
            .Select(member => member.Key);
        return involved.FirstOrDefault() is { } worst ? Change(worst, known => known with { IsRevoked = true }) with { RevokedAt = now } : this;
    }

    private Downing Change(string member, Func<WatchedMember, WatchedMember> change) =>
        Members.TryGetValue(member, out var known) ? this with { Members = Members.SetItem(member, change(known)) } : this;
}
