using System.Collections.Immutable;
using ClusterActors.Manager.Leadership.Database;

namespace ClusterActors.Manager.Leadership.Rules;

/// <summary>
/// A node's immutable leadership state. <see cref="LeadershipDecisions"/> computes the next state from an input.
/// </summary>
/// <remarks>
/// All times come from a local monotonic clock that counts through suspend and ignores changes to the time of day. Deadlines
/// are compared with that clock. Timers decide nothing.
/// </remarks>
internal sealed record LeadershipState
{
    /// <summary>An empty ordinal set. It is a set because a fleet may have thousands of workers.</summary>
    public static readonly ImmutableSortedSet<string> NoNames = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    /// <summary>How this node wins and keeps an epoch.</summary>
    public ILeaderElection Method { get; init; } = VoterElection.Instance;

    /// <summary>Null unless a database holds the lease. There are no voters then.</summary>
    public DatabaseState? Database { get; init; }

    public required LeadershipRules Rules { get; init; }

    public required ManagerRun Self { get; init; }

    /// <summary>
    /// The zero-based position among the managers that start elections while they are voters; null if this node never does.
    /// </summary>
    public int? Rank { get; init; }

    /// <summary>The configured voters that have a lower <see cref="Rank"/>.</summary>
    public ImmutableArray<string> RankedBefore { get; init; } = [];

    public required VoterSet Voters { get; init; }

    /// <summary>This node's <c>authority.lease</c>. The voters adopt it when all of them have the same (A15), or by force.</summary>
    public required TimeSpan ConfiguredLease { get; init; }

    /// <summary>Since when this node has used the lease of <see cref="Voters"/>.</summary>
    public TimeSpan LeaseSince { get; init; }

    /// <summary>The timings derived from the lease of <see cref="Voters"/>.</summary>
    public required LeadershipSettings Settings { get; init; }

    public required RandomStream Random { get; init; }

    /// <summary>Null if this node has no ballot. A removed voter keeps its ballot, and with it the newest voter set.</summary>
    public VoterState? Voter { get; init; }

    /// <summary>Null if this node is not a worker.</summary>
    public FencingState? Fencing { get; init; }

    /// <summary>The newest incarnations seen. Only replies from these count.</summary>
    public IncarnationTable Known { get; init; } = IncarnationTable.Empty;

    /// <summary>The highest epoch seen.</summary>
    public long HighestSeen { get; init; }

    /// <summary>The last sequence number used in this run.</summary>
    public long Seq { get; init; }

    /// <summary>The last ticket used for a write.</summary>
    public long Ticket { get; init; }

    /// <summary>Set while this node is a candidate.</summary>
    public CandidateState? CandidateState { get; init; }

    /// <summary>Set while this node is the leader.</summary>
    public LeaderState? LeaderState { get; init; }

    /// <summary>Set after a handover, until a successor is known.</summary>
    public Release? Release { get; init; }

    /// <summary>The newest known leader; null before the first.</summary>
    public KnownLeader? Leader { get; init; }

    /// <summary>Whether this node is shutting down. It still votes but starts no election.</summary>
    public bool Leaving { get; init; }

    /// <summary>The workers that the leader must claim.</summary>
    public ImmutableSortedSet<string> Workers { get; init; } = NoNames;

    /// <summary>When this node started, or last lost an election or its lease.</summary>
    public required TimeSpan GaveUpAt { get; init; }

    /// <summary>The delay before an election, by rank plus jitter. Drawn again after each lost election.</summary>
    public TimeSpan ElectionDelay { get; init; }

    /// <summary>Whether this node is in the voter set.</summary>
    public bool IsVoter => Voters.Voters.Contains(Self.Node);

    /// <summary>Whether this node's status shows it as a voter. A removed voter does until its removal is durable.</summary>
    public bool ReportsAsVoter => Voter is { } voter && (IsVoter || voter.Pending is not null);

    /// <summary>Whether this node may act as leader. Check it in the same step that sends, immediately before sending.</summary>
    public bool MayAct(TimeSpan now) => LeaderState?.MayAct(now) == true;

    /// <summary>Whether this node may act as leader and the worker has acknowledged its claim.</summary>
    public bool MayCommand(string worker, TimeSpan now) => MayAct(now) && LeaderState!.Claimed.Contains(worker);

    /// <summary>
    /// Whether a leader appears to be alive. A leader renews ten times per lease, so one that was silent for a whole lease
    /// may no longer act.
    /// </summary>
    public bool HasLiveLeader(TimeSpan now) =>
        Leader is { } leader && (leader.Node == Self.Node ? MayAct(now) : now - leader.LastSeenAt < Settings.Lease);

    /// <summary>Whether a queued command may still run, which requires that no newer leader has claimed this worker.</summary>
    public bool MayRun(ManagerRun from, long epoch) => Fencing?.Fence is { } fence && fence.Epoch == epoch && fence.Leader == from;

    /// <summary>
    /// Records a leader, unless a newer one is known. This is for operators and clients; elections do not use it.
    /// </summary>
    /// <remarks><paramref name="secondHand"/> marks a second-hand report. Direct knowledge replaces it at any epoch.</remarks>
    public LeadershipState ObserveLeader(string leader, long epoch, TimeSpan now, bool secondHand = false)
    {
        if (epoch <= 0)
            return this;
        if (Leader is { } known && (secondHand || !known.IsIndirect) && (epoch < known.Epoch || (epoch == known.Epoch && leader != known.Node)))
            return this;
        var observed = Leader?.Epoch == epoch && Leader.Node == leader
            ? Leader with { LastSeenAt = now, IsIndirect = secondHand && Leader.IsIndirect }
            : new KnownLeader(leader, epoch, now, now, secondHand);
        return this with { Leader = observed, Release = Release is { } release && release.Epoch >= epoch ? release : null };
    }

    /// <summary>Increments <see cref="Seq"/>.</summary>
    public LeadershipState NextSeq() => this with { Seq = Seq + 1 };

    /// <summary>Raises <see cref="HighestSeen"/> to the epoch.</summary>
    public LeadershipState ObserveEpoch(long epoch) => epoch > HighestSeen ? this with { HighestSeen = epoch } : this;

    /// <summary>Whether <see cref="ElectionDelay"/> includes the turn of another voter.</summary>
    public bool RanksAfter(string voter) => Voters.IsFromChange
        ? Voters.Voters.IndexOf(voter) is >= 0 and var rank && rank < Voters.Voters.IndexOf(Self.Node)
        : RankedBefore.Contains(voter);

    /// <summary>Draws a new delay for the next election.</summary>
    public LeadershipState DrawDelay()
    {
        // A single voter has no other candidate to wait for.
        if (Voters.Voters.Length == 1)
            return this with { ElectionDelay = TimeSpan.Zero };

        // After a change, the configurations may list other voters.
        var rank = Voters.IsFromChange ? Math.Max(Voters.Voters.IndexOf(Self.Node), 0) : Rank ?? 0;
        var delay = Settings.Stagger * rank + Settings.Stagger / 2 * Random.Next(out var rest);
        return this with { ElectionDelay = delay, Random = rest };
    }
}

/// <summary>A voter's ballot and its in-memory state.</summary>
internal sealed record VoterState
{
    /// <summary>The ballot on disk, or the one being written while <see cref="Pending"/> is set.</summary>
    public required Ballot Ballot { get; init; }

    /// <summary>Until this time the voter votes only for <see cref="LeaseHolder"/>.</summary>
    public required TimeSpan LeaseUntil { get; init; }

    /// <summary>Until this time a leader may act on a renewal that the voter has acknowledged.</summary>
    public TimeSpan SupportsUntil { get; init; } = TimeSpan.MinValue;

    /// <summary>The run that has the voter's lease; null if the voter has granted none since it started.</summary>
    public ManagerRun? LeaseHolder { get; init; }

    /// <summary>Until this time the voter grants no vote (A3).</summary>
    public required TimeSpan SilentUntil { get; init; }

    /// <summary>The ballot write in flight. A voter handles one input at a time.</summary>
    public PendingWrite? Pending { get; init; }

    /// <summary>The inputs that arrived during the write, in order.</summary>
    public ImmutableList<LeadershipInput> Waiting { get; init; } = [];

    /// <summary>The other voters that confirmed this incarnation at first contact.</summary>
    public ImmutableArray<string> ConfirmedBy { get; init; } = [];

    /// <summary>Whether this voter has started empty, and neither a renewal nor another voter has shown it an older fleet (A16).</summary>
    public bool MayBeInNewFleet { get; init; }

    /// <summary>Another voter knows an older incarnation of this one.</summary>
    public bool NeedsReadmission { get; init; }

    /// <summary>When a voter that is not admitted next requests confirmation or readmission.</summary>
    public required TimeSpan NextAskAt { get; init; }

    /// <summary>The readmission in progress.</summary>
    public Readmission? Readmission { get; init; }
}

/// <summary>A worker's fence, and the state of restoring a lost one.</summary>
internal sealed record FencingState
{
    /// <summary>The fence on disk, or the one being written while <see cref="Pending"/> is set; null if it was lost.</summary>
    public Fence? Fence { get; init; }

    /// <summary>The fence write in flight. A worker checks one request at a time.</summary>
    public PendingWrite? Pending { get; init; }

    /// <summary>The requests that arrived during the write, in order.</summary>
    public ImmutableList<WorkerRequest> Waiting { get; init; } = [];

    /// <summary>When to query the voters next, while the fence is lost.</summary>
    public TimeSpan NextAskAt { get; init; }

    /// <summary>The first sequence number used since the fence was lost. Replies to earlier ones do not count.</summary>
    public long FirstValidSeq { get; init; }

    /// <summary>The replies, one per voter.</summary>
    public ImmutableArray<VoterReply> Replies { get; init; } = [];
}

/// <summary>The state of a candidate during an election.</summary>
/// <param name="Epoch">The epoch of the election.</param>
/// <param name="IsVoting">False during the pre-vote, true during the vote.</param>
/// <param name="Seq">The request's sequence number. Replies to earlier ones do not count.</param>
/// <param name="Deadline">When the candidate gives up.</param>
/// <param name="Released">The epoch that the old leader released to it, if any.</param>
/// <param name="TriesLeft">The remaining retries after a refusal.</param>
/// <param name="Granted">The voters that agreed, with their incarnations.</param>
/// <param name="Refused">The voters that refused.</param>
internal sealed record CandidateState(
    long Epoch,
    bool IsVoting,
    long Seq,
    TimeSpan Deadline,
    long? Released,
    int TriesLeft,
    ImmutableArray<KeyValuePair<string, string>> Granted,
    ImmutableArray<string> Refused)
{
    /// <summary>The highest epoch that a voter had promised when it granted the pre-vote, and the pre-vote's deadline; null without one.</summary>
    public (long Promised, TimeSpan Deadline)? PreVote { get; init; }
}

/// <summary>An epoch that this run has won and that is neither released nor expired. Never persisted or restored.</summary>
internal sealed record LeaderState
{
    public required long Epoch { get; init; }

    /// <summary>When the election was won. Winning alone does not allow the node to act.</summary>
    public required TimeSpan WonAt { get; init; }

    public required TimeSpan NextRenewalAt { get; init; }

    /// <summary>Until when the leader may act; null until a majority has acknowledged a renewal.</summary>
    public TimeSpan? ValidUntil { get; init; }

    /// <summary>The epoch whose lease had run out before the election, with no leader since; null after a handover or if unknown (M3).</summary>
    public long? ExpiredEpoch { get; init; }

    /// <summary>When a late write of the lease in a database last succeeded; null if none was late (M4).</summary>
    public TimeSpan? LateUntil { get; init; }

    /// <summary>When a voter was added or removed; null if the present voters have elected this leader.</summary>
    public TimeSpan? VotersChangedAt { get; init; }

    /// <summary>The renewals whose acknowledgements still matter.</summary>
    public ImmutableArray<Renewal> Renewals { get; init; } = [];

    /// <summary>The newest acknowledged renewal of each voter.</summary>
    public ImmutableArray<Acknowledgement> Acknowledged { get; init; } = [];

    /// <summary>The workers that acknowledged the claim of this epoch.</summary>
    public ImmutableSortedSet<string> Claimed { get; init; } = LeadershipState.NoNames;

    /// <summary>Whether the leader may act. Check it in the same step that sends, immediately before sending.</summary>
    public bool MayAct(TimeSpan now) => now < ValidUntil;

    /// <summary>When the renewal was sent on which the leader acts; null before the first has succeeded.</summary>
    public TimeSpan? RenewedAt(LeadershipSettings settings) => ValidUntil - settings.Validity;

    /// <summary>Returns <see cref="LateUntil"/>, or <paramref name="now"/> if the next write is late already.</summary>
    public TimeSpan? LateAsOf(LeadershipSettings settings, TimeSpan now) => now - RenewedAt(settings) >= settings.LateAfter ? now : LateUntil;

    /// <summary>When leadership expires if no further acknowledgement arrives.</summary>
    public TimeSpan ExpiresAt(LeadershipSettings settings) => ValidUntil ?? WonAt + settings.FirstRenewalWithin;
}

/// <summary>The newest renewal that a voter acknowledged, identified by the time it was sent.</summary>
internal readonly record struct Acknowledgement(string Voter, string Incarnation, TimeSpan SentAt);

/// <summary>A renewal that was sent to the voters.</summary>
/// <param name="Seq">The number that acknowledgements echo.</param>
/// <param name="SentAt">Read from the clock before the first byte was queued.</param>
internal readonly record struct Renewal(long Seq, TimeSpan SentAt);

/// <summary>
/// An epoch that this node handed over to <c>Target</c> and never uses again. If no successor is known at <paramref name="ElectionAt"/>,
/// this node starts an election.
/// </summary>
internal sealed record Release(long Epoch, string Target, TimeSpan ElectionAt);

/// <summary>A known leader, whose lease may have expired since. The epoch shows which of two leaders is newer.</summary>
/// <param name="Node">The leader's name.</param>
/// <param name="Epoch">The leader's epoch.</param>
/// <param name="Since">When it was first seen at that epoch.</param>
/// <param name="LastSeenAt">When it was last seen.</param>
/// <param name="IsIndirect">Known only from other nodes, not from this node's voter, fence or own leadership.</param>
internal sealed record KnownLeader(string Node, long Epoch, TimeSpan Since, TimeSpan LastSeenAt, bool IsIndirect = false);

/// <summary>A file write in flight. The effects in <c>After</c> run when it is durable and are dropped if it fails.</summary>
internal sealed record PendingWrite(long Ticket, ImmutableArray<LeadershipEffect> After);

/// <summary>The readmission of a voter that lost its ballot.</summary>
/// <param name="New">The incarnation that the other voters must persist.</param>
/// <param name="Replies">The replies, one per voter.</param>
/// <param name="AdmittedAt">When the voter will be admitted. Set when enough replies have arrived to be persisted.</param>
internal sealed record Readmission(Incarnation New, ImmutableArray<IncarnationMessage.Readmitted> Replies, TimeSpan? AdmittedAt);
