using System.Collections.Immutable;

namespace ClusterActors.Membership.Leases;

/// <summary>
/// Decides until when this member has certainly not been downed. Members are named by address and incarnation. Times are on
/// this node's boot clock.
/// </summary>
/// <remarks>
/// The leader downs a member only after it has not renewed the member's lease for a whole <see cref="Duration"/> (see
/// <see cref="Downing"/>). The member trusts 80 % of that time, counted from its request. Three things renew the lease
/// (rules M1 to M5 in src/ClusterActors.Manager/RULES.md):
/// <list type="bullet">
/// <item>The leader grants it.</item>
/// <item>A majority of the voters knows of no acting leader, or the database shows that it is late, and the lease has not
/// lapsed. A leader then waits a whole duration first. So an election does not interrupt the rooms.</item>
/// <item>All other hosts confirm this member, so none of them runs its rooms. So the rooms survive while a fleet's only
/// manager is down.</item>
/// </list>
/// </remarks>
internal sealed record LeaseState
{
    /// <summary>The longest lease. It must end before the split-brain resolver can act, which takes 15 seconds.</summary>
    public static readonly TimeSpan MaxDuration = TimeSpan.FromSeconds(10);

    public static readonly LeaseState None = new();

    /// <summary>The part of a lease that its member relies on.</summary>
    public const double TrustedShare = 0.8;

    private const int SmallCluster = 5;
    private const int RoundsPerLease = 5;

    /// <summary>The longest lease that this member relies on, whatever a leader grants. The other members know it from its role (M5).</summary>
    public TimeSpan MaxLease { get; init; } = MaxDuration;

    /// <summary>The length of the leader's last grant if it is not <see cref="MaxLease"/>, which means that their settings differ.</summary>
    public TimeSpan? DifferingLease { get; private init; }

    /// <summary>When the lease ends.</summary>
    public TimeSpan Until { get; private init; } = TimeSpan.MinValue;

    /// <summary>When the last lease that the leader granted ends.</summary>
    public TimeSpan GrantedUntil { get; private init; } = TimeSpan.MinValue;

    /// <summary>When this member sent the last request that the leader granted.</summary>
    public TimeSpan GrantedAt { get; private init; } = TimeSpan.MinValue;

    /// <summary>The member that granted it.</summary>
    public string? Leader { get; private init; }

    /// <summary>The length of a lease, as the leader last reported it.</summary>
    public TimeSpan Duration { get; private init; }

    /// <summary>
    /// The other hosts that could run this member's rooms; null until it is known to be in the leader's cluster. A host that
    /// was downed counts until the leader's next grant, because it may be on the leader's side of a partition.
    /// </summary>
    private ImmutableHashSet<string>? Witnesses { get; init; }

    /// <summary>The <see cref="LeaseReply.Epoch"/> of the last grant.</summary>
    private long Epoch { get; init; }

    /// <summary>When this member last granted a lease as the leader.</summary>
    private TimeSpan LedAt { get; init; } = TimeSpan.MinValue;

    /// <summary>The time of the newest request that each member has confirmed.</summary>
    private ImmutableDictionary<string, TimeSpan> Confirmed { get; init; } = ImmutableDictionary<string, TimeSpan>.Empty;

    /// <summary>The replies that there is no leader, to the requests that can still extend the lease.</summary>
    private LeaderlessReplies Leaderless { get; init; } = LeaderlessReplies.None;

    /// <summary>Returns the length of a member's lease for an <c>authority.lease</c>.</summary>
    public static TimeSpan DurationFor(TimeSpan lease) => lease < MaxDuration ? lease : MaxDuration;

    /// <summary>
    /// Returns the pause between two requests to all members. Their cost grows with the square of the cluster, and they are due when it is
    /// overloaded. There is no pause while voters can extend the lease, because they do so only shortly before its end (M2).
    /// </summary>
    public TimeSpan PauseBetweenRounds(int members, LeaderView leader, TimeSpan now) => members <= SmallCluster || (!leader.HasDatabase && now < Until)
        ? TimeSpan.Zero
        : (Duration > TimeSpan.Zero ? Duration : leader.Lease) / RoundsPerLease;

    /// <summary>Records a host that has joined.</summary>
    public LeaseState HostJoined(string host) => this with { Witnesses = Witnesses?.Add(host) };

    /// <summary>Records a member that has stopped its actors and left gracefully.</summary>
    public LeaseState WithoutMember(string member) => this with { Witnesses = Witnesses?.Remove(member), Confirmed = Confirmed.Remove(member) };

    /// <summary>Ends the lease early.</summary>
    public LeaseState Ended() => this with { Until = TimeSpan.MinValue, GrantedUntil = TimeSpan.MinValue };

    /// <summary>Records that this member has granted a lease. Its successor will not wait for it, so no election extends its own (M3).</summary>
    public LeaseState Leading(TimeSpan now) => this with { LedAt = now };

    /// <summary>Extends the lease if the database shows that the leader who granted it is late (M4).</summary>
    public LeaseState Follow(LeaderView leader) => leader.LateLeader is var (epoch, at) && epoch == Epoch && MayBridge(at) ? RenewedAt(at) : this;

    /// <summary>Handles a reply. A member also sends each request to itself.</summary>
    /// <param name="from">The member that replied.</param>
    /// <param name="reply">Its reply.</param>
    /// <param name="hosts">The other hosts of this member's cluster that are neither down nor exiting.</param>
    public LeaseState Handle(string from, LeaseReply reply, ImmutableHashSet<string> hosts)
    {
        var duration = reply.Duration < MaxLease ? reply.Duration : MaxLease;
        if (reply.Kind == LeaseReplyKind.Granted)
        {
            var granted = (this with { Duration = duration, Leader = from, Epoch = reply.Epoch, Witnesses = hosts, Confirmed = Confirmed.Clear() })
                .RenewedAt(reply.SentAt);
            return reply.SentAt < GrantedAt ? this : granted with
            {
                GrantedAt = reply.SentAt,
                GrantedUntil = granted.EndOf(reply.SentAt),
                DifferingLease = (long)reply.Duration.TotalMilliseconds == (long)MaxLease.TotalMilliseconds ? null : reply.Duration,
            };
        }

        var next = this with { Confirmed = Confirmed.SetItem(from, reply.SentAt) };
        if (Witnesses is null && reply.Kind == LeaseReplyKind.LeasedMember)
            next = next with { Witnesses = hosts, Duration = duration };
        if (reply.Quorum == 0)
        {
            next = next with { Leaderless = Leaderless.Without(from) };
        }
        else if (MayBridge(reply.SentAt))
        {
            next = next with { Leaderless = Leaderless.With(from, reply.SentAt, oldest: Until - (Duration * TrustedShare)) };
            if (next.Leaderless.CountFor(reply.SentAt) >= reply.Quorum)
                return next.RenewedAt(reply.SentAt);
        }

        return next.Witnesses switch
        {
            null => next,

            // A lone host that was paused cannot know whether another one has joined meanwhile.
            { IsEmpty: true } => reply.SentAt < Until ? next.RenewedAt(reply.SentAt) : next,
            var witnesses => witnesses.All(next.Confirmed.ContainsKey) ? next.RenewedAt(witnesses.Min(host => next.Confirmed[host])) : next,
        };
    }

    private bool MayBridge(TimeSpan at) => at < Until && (LedAt == TimeSpan.MinValue || GrantedAt > LedAt);

    private TimeSpan EndOf(TimeSpan sentAt) => sentAt + (Duration * TrustedShare);

    private LeaseState RenewedAt(TimeSpan sentAt) => EndOf(sentAt) > Until ? this with { Until = EndOf(sentAt) } : this;
}
