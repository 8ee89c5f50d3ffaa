using System.Collections.Immutable;
using Akka.Actor;
using ClusterActors.Core.Configuration;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Membership;

/// <summary>
/// The immutable state from which <see cref="Joining"/> decides how to join the fleet's Akka.Cluster. Times are measured
/// from the start of the node on a monotonic clock.
/// </summary>
/// <param name="Self">This node's Akka address.</param>
/// <param name="SelfKey">This node's key in <see cref="MemberTable"/>.</param>
internal sealed record MembershipState(Address Self, string SelfKey)
{
    /// <summary>The members, as this node sees them.</summary>
    public MemberTable MemberTable { get; init; } = MemberTable.Empty;

    /// <summary>Whether this node is the leader.</summary>
    public bool IsLeader { get; init; }

    /// <summary>
    /// Whether this node or another member of its cluster runs rooms or users' actors. They run only in the leader's cluster,
    /// so that cluster is kept whatever its size.
    /// </summary>
    public bool HasHosts { get; init; }

    /// <summary>Whether the leader has recently renewed this member's lease.</summary>
    public bool HasGrant { get; init; }

    /// <summary>Whether it has done so in the last second, so that it has not restarted since.</summary>
    public bool HasFreshGrant { get; init; }

    /// <summary>The source of the leader's reports, if a leader is known.</summary>
    public string? Leader { get; init; }

    /// <summary>Whether no cluster of an earlier leader can be running.</summary>
    public bool IsFirstLeader { get; init; }

    /// <summary>Whether this node must join no cluster now, because it uses another database or cannot reach the leader.</summary>
    public bool IsExcluded { get; init; }

    /// <summary>Whether this node has left or is leaving its cluster. It then joins no other.</summary>
    public bool HasEnded { get; init; }

    /// <summary>The managers queried in the current round; null before the first.</summary>
    public ImmutableArray<HostAndPort>? Asked { get; init; }

    /// <summary>When that round began.</summary>
    public TimeSpan AskedAt { get; init; }

    /// <summary>The number of ticks so far.</summary>
    public int Ticks { get; init; }

    /// <summary>The newest cluster report of each sender.</summary>
    public ImmutableDictionary<string, ClusterReport> Reports { get; init; } =
        ImmutableDictionary.Create<string, ClusterReport>(StringComparer.Ordinal);

    /// <summary>When this node last tried to join a cluster or to form one.</summary>
    public TimeSpan? TriedAt { get; init; }

    /// <summary>For how many ticks in a row it has known a running cluster without getting in. Unlike time, ticks do not count a stall.</summary>
    public int JoiningTicks { get; init; }

    /// <summary>Whether this node belongs to a cluster.</summary>
    public bool IsMember => MemberTable.Find(SelfKey) is not null;

    /// <summary>The reply to a query for the running cluster.</summary>
    public ClusterAnswer Answer => HasEnded && !IsMember
        ? ClusterAnswer.None
        : new ClusterAnswer(IsMember ? MemberTable.SeedAddresses : [], Forming: IsLeader && !IsMember);

    /// <summary>Replaces the member list, and sets <see cref="HasEnded"/> if this node is leaving or was removed.</summary>
    public MembershipState With(MemberTable book)
    {
        var next = this with { MemberTable = book };
        return next with { HasEnded = HasEnded || (IsMember && next.MemberTable.Find(SelfKey) is null or { Phase: MemberPhase.Leaving or MemberPhase.Down }) };
    }
}

/// <summary>A member of the Akka.Cluster. A process that restarts at the same address is a different member.</summary>
/// <param name="Address">Its Akka address.</param>
/// <param name="Node">Its node id; null if it is not a ClusterActors node.</param>
/// <param name="Phase">Its lifecycle phase.</param>
/// <param name="IsReachable">Whether every member that monitors it can reach it.</param>
/// <param name="Order">The number of members seen before it.</param>
internal sealed record ClusterMember(string Address, string? Node, MemberPhase Phase, bool IsReachable, long Order)
{
    /// <summary>Whether it can serve as a seed node.</summary>
    public bool CanBeSeed => IsReachable && Phase is (MemberPhase.Joining or MemberPhase.Up);

    /// <summary>The state that views show.</summary>
    public MemberState State => this switch
    {
        { IsReachable: false } or { Phase: MemberPhase.Down } => MemberState.Unreachable,
        { Phase: MemberPhase.Leaving } => MemberState.Leaving,
        { Phase: MemberPhase.Up } => MemberState.Up,
        _ => MemberState.None,
    };
}

/// <summary>A simplified form of Akka.Cluster's member status.</summary>
internal enum MemberPhase
{
    /// <summary>Known to some members; not yet to all.</summary>
    Joining,

    /// <summary>A full member.</summary>
    Up,

    /// <summary>It is leaving gracefully and will be removed.</summary>
    Leaving,

    /// <summary>It was downed and will be removed.</summary>
    Down,
}

/// <summary>An action that results from a decision of <see cref="Joining"/>.</summary>
internal closed record MembershipEffect
{
    private MembershipEffect()
    {
    }

    /// <summary>Queries every manager for the running cluster, and sends along the live members of this node's cluster.</summary>
    public sealed record Ask(IReadOnlyList<string> Known) : MembershipEffect;

    /// <summary>Joins a running cluster. The seed nodes never include this node.</summary>
    public sealed record Join(ImmutableArray<Address> Through) : MembershipEffect;

    /// <summary>Forms a cluster that contains only this node.</summary>
    public sealed record Form : MembershipEffect;

    /// <summary>
    /// Stops the membership system because its cluster must yield to another. The numbers are the live members of each.
    /// </summary>
    public sealed record GiveUp(int Members, int Others) : MembershipEffect;
}

/// <summary>A node's newest report of the cluster that it knows.</summary>
/// <param name="Members">The live members; empty if the sender is in no cluster.</param>
/// <param name="Forming">Whether the sender may be about to form a cluster.</param>
/// <param name="At">When the report arrived.</param>
/// <param name="SplitSince">Since when the sender has continuously reported a cluster other than this node's.</param>
internal sealed record ClusterReport(ImmutableArray<Address> Members, bool Forming, TimeSpan At, TimeSpan? SplitSince);

/// <summary>
/// This node's immutable view of the Akka.Cluster members. A key includes the member's incarnation, because the old and the
/// new incarnation of a restarted process can coexist for a while.
/// </summary>
internal sealed record MemberTable
{
    public static readonly MemberTable Empty = new();

    private ImmutableDictionary<string, ClusterMember> Members { get; init; } =
        ImmutableDictionary.Create<string, ClusterMember>(StringComparer.Ordinal);

    private long NextOrder { get; init; }

    /// <summary>
    /// The addresses that can serve as seed nodes. Members that are up come first, then the order of discovery.
    /// </summary>
    public IReadOnlyList<string> SeedAddresses =>
        [
            .. Members.Values.Where(member => member.CanBeSeed)
                .OrderBy(member => member.Phase != MemberPhase.Up)
                .ThenBy(member => member.Order)
                .Select(member => member.Address),
        ];

    /// <summary>The node ids of the members.</summary>
    public IEnumerable<string> Nodes => Members.Values.Select(member => member.Node).OfType<string>().Distinct();

    /// <summary>The member with that key, or null.</summary>
    public ClusterMember? Find(string key) => Members.GetValueOrDefault(key);

    /// <summary>Returns the state of a node's newest incarnation.</summary>
    public MemberState StateOf(string node) =>
        Members.Values.Where(member => member.Node == node).MaxBy(member => member.Order)?.State ?? MemberState.None;

    /// <summary>Adds a member or updates its phase. A new member starts as reachable.</summary>
    public MemberTable Put(string key, string address, string? node, MemberPhase phase) => Find(key) is { } known
        ? this with { Members = Members.SetItem(key, known with { Phase = phase }) }
        : this with
        {
            Members = Members.Add(key, new ClusterMember(address, node, phase, IsReachable: true, NextOrder)),
            NextOrder = NextOrder + 1,
        };

    /// <summary>Sets a member's reachability. Ignores an unknown member.</summary>
    public MemberTable Mark(string key, bool isReachable) => Find(key) is { } known
        ? this with { Members = Members.SetItem(key, known with { IsReachable = isReachable }) }
        : this;

    public MemberTable Remove(string key) => this with { Members = Members.Remove(key) };
}
