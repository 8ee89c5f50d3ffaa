using System.Collections.Immutable;
using Akka.Actor;
using ClusterActors.Core.Configuration;

namespace ClusterActors.Membership;

/// <summary>
/// Decides which Akka.Cluster this node joins (PROTOCOL.md section 4.7). Two clusters never merge by themselves, so these
/// rules avoid forming a second one and abandon it if it appears.
/// </summary>
internal static class Joining
{
    /// <summary>The maximum number of seed nodes in a join.</summary>
    public const int MaxSeeds = 10;

    /// <summary>After this many ticks, a node that has found no cluster queries only once a second.</summary>
    public const int MaxEarlyTicks = 50;

    /// <summary>
    /// The delay before this node may form a cluster. It gives workers time to reconnect to a restarted manager and report
    /// its previous cluster, because there may be no other manager to do so.
    /// </summary>
    public static readonly TimeSpan FormAfter = TimeSpan.FromSeconds(4);

    /// <summary>Older reports are ignored, because their sender may be gone.</summary>
    public static readonly TimeSpan ReportLifetime = TimeSpan.FromSeconds(5);

    /// <summary>How long Akka retries a join before it gets other seed nodes.</summary>
    public static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long two clusters must be separate before one is abandoned. This is longer than an unreachable member needs to
    /// reappear or be downed (stable-after plus the heartbeat pause).
    /// </summary>
    public static readonly TimeSpan SplitTimeout = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The same for a cluster with hosts that has no lease from the leader. It covers the time that heartbeats need to resume.
    /// </summary>
    public static readonly TimeSpan SplitFromLeaderTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Records the start of a round of queries to the managers.</summary>
    public static MembershipState Asked(MembershipState state, IEnumerable<HostAndPort> managers, TimeSpan now) =>
        state with { Asked = [.. managers], AskedAt = now };

    /// <summary>Handles a report of a cluster, from a manager's reply or from another node's query.</summary>
    /// <param name="state">The current state.</param>
    /// <param name="source">Identifies the sender.</param>
    /// <param name="members">Akka addresses. Those that cannot belong to this fleet are ignored.</param>
    /// <param name="forming">Whether the sender may be about to form a cluster.</param>
    /// <param name="now">The current time.</param>
    public static (MembershipState State, MembershipEffect? Effect) HandleReport(
        MembershipState state, string source, IEnumerable<string> members, bool forming, TimeSpan now)
    {
        var addresses = Parse(members, state.Self);
        var isApart = state.IsMember && addresses.Length > 0 && !addresses.Contains(state.Self);
        var since = isApart ? state.Reports.GetValueOrDefault(source)?.SplitSince ?? now : (TimeSpan?)null;
        var next = state with { Reports = state.Reports.SetItem(source, new ClusterReport(addresses, forming, now, since)) };
        if (next.HasEnded)
            return (next, null);
        if (!next.IsMember)
            return TryJoin(next, OfLeader(next) ?? addresses, now);
        return ShouldYield(next, source, addresses, now - since)
            ? (next with { HasEnded = true }, new MembershipEffect.GiveUp(next.MemberTable.SeedAddresses.Count, addresses.Length))
            : (next, null);
    }

    /// <summary>
    /// Whether the next tick should not wait for the whole second. A node that has just started may get its first link,
    /// become the leader or find a new cluster at any moment. It waits for all replies, because a new query discards those
    /// that are in flight.
    /// </summary>
    public static bool TicksEarly(MembershipState state) =>
        state is { IsMember: false, TriedAt: null, Ticks: < MaxEarlyTicks } && HaveAllReplied(state);

    /// <summary>Called once a second, and sooner while <see cref="TicksEarly"/> holds.</summary>
    public static (MembershipState State, ImmutableArray<MembershipEffect> Effects) Tick(MembershipState state, TimeSpan now)
    {
        if (state.HasEnded)
            return (state, []);
        var next = state with
        {
            Ticks = state.Ticks + 1,
            Reports = state.Reports.RemoveRange(state.Reports.Where(report => now - report.Value.At > ReportLifetime).Select(report => report.Key)),
        };
        var isJoining = !next.IsMember && !next.IsExcluded && next.Reports.Values.Any(report => Others(report.Members, state.Self).Any());
        next = next with { JoiningTicks = isJoining ? next.JoiningTicks + 1 : 0 };
        MembershipEffect? move = null;
        if (!next.IsMember)
            (next, move) = Move(next, now);

        // A member also queries, at half the rate, so that two clusters discover each other. The leader's cluster can leave that to the other.
        var asks = !next.IsMember || (next.Ticks % 2 == 0 && next is not { HasHosts: true, HasFreshGrant: true });
        ImmutableArray<MembershipEffect> effects = asks ? [new MembershipEffect.Ask(next.IsMember ? next.MemberTable.SeedAddresses : [])] : [];
        return (next, move is null ? effects : effects.Insert(0, move));
    }

    private static (MembershipState State, MembershipEffect? Effect) Move(MembershipState state, TimeSpan now)
    {
        var largest = OfLeader(state)
            ?? state.Reports.OrderBy(report => report.Key, StringComparer.Ordinal)
                .Select(report => report.Value)
                .MaxBy(report => report.Members.Length)?.Members ?? [];
        if (Others(largest, state.Self).Any())
            return TryJoin(state, largest, now);
        return MayForm(state, now) && !IsTrying(state, now)
            ? (state with { TriedAt = now }, new MembershipEffect.Form())
            : (state, null);
    }

    /// <summary>
    /// Whether every reachable manager has replied to the newest query, and no node knows or is forming a cluster.
    /// </summary>
    private static bool MayForm(MembershipState state, TimeSpan now) =>
        state.IsLeader
        && (now >= FormAfter || state is { HasHosts: true, IsFirstLeader: true })
        && HaveAllReplied(state)
        && state.Reports.Values.All(report => !report.Forming && !Others(report.Members, state.Self).Any());

    private static bool HaveAllReplied(MembershipState state) =>
        state.Asked is { } asked
        && asked.All(manager => state.Reports.GetValueOrDefault(manager.ToString()) is { } report && report.At >= state.AskedAt);

    private static (MembershipState State, MembershipEffect? Effect) TryJoin(MembershipState state, ImmutableArray<Address> members, TimeSpan now)
    {
        ImmutableArray<Address> through = [.. Others(members, state.Self).Take(MaxSeeds)];
        return through.IsEmpty || state.IsExcluded || IsTrying(state, now)
            ? (state, null)
            : (state with { TriedAt = now }, new MembershipEffect.Join(through));
    }

    private static bool IsTrying(MembershipState state, TimeSpan now) => state.TriedAt is { } at && now - at < JoinTimeout;

    /// <summary>The leader's cluster, if this node has to join that one and knows it.</summary>
    private static ImmutableArray<Address>? OfLeader(MembershipState state) =>
        state is { HasHosts: true, Leader: { } leader } && state.Reports.TryGetValue(leader, out var report) && Others(report.Members, state.Self).Any()
            ? report.Members
            : null;

    private static bool ShouldYield(MembershipState state, string source, ImmutableArray<Address> others, TimeSpan? apart)
    {
        if (state.HasHosts && (state.IsLeader || state.HasGrant))
            return false;

        // A leader that has not yielded to a larger cluster in twice the usual time has hosts, and never will.
        if (source == state.Leader && apart >= (state.HasHosts ? SplitFromLeaderTimeout : SplitTimeout * 2))
            return true;
        return apart >= SplitTimeout && IsSmaller(state.MemberTable.SeedAddresses, others);
    }

    /// <summary>
    /// The smaller cluster yields, which disturbs fewer clients. On a tie, the one with the lowest address stays.
    /// </summary>
    private static bool IsSmaller(IReadOnlyList<string> own, ImmutableArray<Address> others) =>
        others.Length != own.Count
            ? others.Length > own.Count
            : string.CompareOrdinal(others.Select(member => member.ToString()).Min(StringComparer.Ordinal), own.Min(StringComparer.Ordinal)) < 0;

    // Joining through itself would form a cluster, and a restarted node may still appear in some lists.
    private static IEnumerable<Address> Others(ImmutableArray<Address> members, Address self) => members.Where(member => !member.Equals(self));

    private static ImmutableArray<Address> Parse(IEnumerable<string> members, Address self) =>
    [
        .. members
            .Select(text => ActorPath.TryParseAddress(text, out var address) ? address : null)
            .OfType<Address>()
            .Where(address => address.System == self.System && address.Protocol == self.Protocol && address.HasGlobalScope)
            .Distinct(),
    ];
}
