using System.Globalization;
using ClusterActors.Core.Configuration;

namespace ClusterActors.Manager.Leadership.Rules;

/// <summary>The election timings, derived from the lease L. Each node measures them on its own clock.</summary>
internal sealed record LeadershipSettings
{
    /// <summary>The maximum number of vote rounds that the target of a handover starts.</summary>
    public const int TransferTries = 5;

    /// <summary>
    /// The maximum number of messages queued during a ballot or fence write. Further ones are dropped, as the network might
    /// drop them.
    /// </summary>
    public const int MaxWaiting = 64;

    /// <summary>The minimum amount by which force-authority raises the epoch.</summary>
    public const int ForcedEpochs = 1000;

    private const double ValidityShare = 0.6;
    private const double VoteTimeoutShare = 0.16;
    private const double VoteLeaseFactor = 1.5;
    private const int RenewalsPerLease = 10;
    private static readonly TimeSpan MinVoteTimeout = TimeSpan.FromMilliseconds(300);

    /// <summary>L: how long a voter votes for no other node after it has acknowledged a renewal.</summary>
    public required TimeSpan Lease { get; init; }

    /// <summary>
    /// f: how long the leader may act after sending a renewal. 0.6 L is at most L (1 - d) / (1 + d) for a clock drift of up
    /// to d = 25 %.
    /// </summary>
    public required TimeSpan Validity { get; init; }

    /// <summary>The interval of renewals, and of retries for unanswered requests.</summary>
    public required TimeSpan RenewEvery { get; init; }

    /// <summary>VT: how long a candidate waits for pre-votes, and then for votes.</summary>
    public required TimeSpan VoteTimeout { get; init; }

    /// <summary>V: how long a vote binds the voter to the candidate; shorter than L.</summary>
    public required TimeSpan VoteLease { get; init; }

    /// <summary>The election delay per rank. Jitter adds up to half of it.</summary>
    public required TimeSpan Stagger { get; init; }

    /// <summary>The time in which a majority must acknowledge the winner's first renewal.</summary>
    public TimeSpan FirstRenewalWithin => VoteTimeout * 2;

    /// <summary>How long a leader waits for its successor after a handover before it starts an election.</summary>
    public TimeSpan SuccessorWithin => VoteTimeout * 2 + VoteLease;

    /// <summary>How long after sending its last successful write the holder of a lease in a database counts as late (M4).</summary>
    public TimeSpan LateAfter => Lease * 0.25;

    /// <summary>How long such a lease must stay unchanged to prove that its holder is late, even if the clocks drift (M4).</summary>
    public TimeSpan ProvenLateAfter => LateAfter * 1.5;

    /// <summary>Derives the timings from a lease.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The lease is shorter than 1 s or longer than 5 min.</exception>
    public static LeadershipSettings Of(TimeSpan lease)
    {
        if (lease < LeadershipLimits.MinLease || lease > LeadershipLimits.MaxLease)
        {
            throw new ArgumentOutOfRangeException(nameof(lease), string.Create(
                CultureInfo.InvariantCulture,
                $"authority.lease is {lease.TotalSeconds} s; "
                    + $"it must be from {LeadershipLimits.MinLease.TotalSeconds} s to {LeadershipLimits.MaxLease.TotalSeconds} s"));
        }

        var voteTimeout = TimeSpan.FromTicks(Math.Max(MinVoteTimeout.Ticks, (long)(lease.Ticks * VoteTimeoutShare)));
        return new LeadershipSettings
        {
            Lease = lease,
            Validity = lease * ValidityShare,
            RenewEvery = lease / RenewalsPerLease,
            VoteTimeout = voteTimeout,
            VoteLease = voteTimeout * VoteLeaseFactor,
            Stagger = voteTimeout,
        };
    }
}

/// <summary>
/// The safety rules of the election. They are not configurable. They are virtual so that a test can weaken one and show that
/// the fleet then has two leaders, or none.
/// </summary>
internal class LeadershipRules
{
    public static readonly LeadershipRules Standard = new();

    public virtual LeadershipSettings Settings(TimeSpan lease) => LeadershipSettings.Of(lease);

    /// <summary>
    /// Whether a release lets a voter ignore its lease. The epochs must be equal, because after a later promise the lease
    /// may belong to a later leader.
    /// </summary>
    public virtual bool IsReleased(long? released, long promised) => released == promised;

    /// <summary>
    /// Whether a voter grants a pre-vote despite its lease. Without this a leader could not raise its own epoch.
    /// </summary>
    /// <param name="exempt">Whether the voter would ignore its lease in a real vote.</param>
    public virtual bool GrantsPreVoteDespiteLease(bool exempt) => exempt;

    /// <summary>Whether a voter acknowledges a renewal. Its own vote is irrelevant, because only the winner renews.</summary>
    public virtual bool AcceptsRenewal(Ballot ballot, VoterRequest.Renew renewal) => renewal.Epoch >= ballot.Promised;

    /// <summary>
    /// Returns the end of the lease after a vote. A vote never shortens a lease that a leader may still rely on.
    /// </summary>
    /// <param name="until">The end of the current lease.</param>
    /// <param name="voteEnds">The end of the vote lease.</param>
    /// <param name="handedOver">Whether the current lease was released by a node other than the candidate.</param>
    public virtual TimeSpan LeaseAfterVote(TimeSpan until, TimeSpan voteEnds, bool handedOver) =>
        handedOver || voteEnds > until ? voteEnds : until;

    /// <summary>Whether a voter with this ballot may vote and acknowledge.</summary>
    public virtual bool MayAnswer(Ballot ballot) => ballot.Admitted;

    /// <summary>
    /// Whether a reply counts. A voter that has lost its ballot since replying no longer remembers its promise.
    /// </summary>
    public virtual bool Counts(IncarnationTable known, string voter, string incarnation) => known.Find(voter)?.Id == incarnation;

    /// <summary>
    /// Whether another voter's entry confirms this incarnation. Only number 1 does. A readmission wrote any higher number,
    /// and if it was interrupted, the epochs that the others promised never reached this disk.
    /// </summary>
    public virtual bool IsFirstContact(Incarnation known, string own) => known == new Incarnation(1, own);

    /// <summary>Whether a voter that opens its ballot has no trace of an earlier leader (A16).</summary>
    /// <param name="hasBallotFile">Whether a ballot exists, even a damaged one.</param>
    /// <param name="highestSeen">The highest epoch in the node's fence or, if it has lost its ballot while running, in its memory.</param>
    public virtual bool StartsEmpty(bool hasBallotFile, long highestSeen) => !hasBallotFile && highestSeen == 0;

    /// <summary>
    /// Whether a confirmation speaks for a new fleet (A16). First contact alone does not: a single voter that restarts with more voters
    /// meets them for the first time too, while its leader may still act.
    /// </summary>
    public virtual bool IsFromFreshVoter(IncarnationMessage.Confirmed confirmed) => confirmed.IsFresh;

    /// <summary>The initial promise of a readmitted voter: the highest epoch promised by a majority that excludes it.</summary>
    public virtual long PromisedWhenReadmitted(long highest) => highest;

    /// <summary>Returns the fence after a request with a newer epoch. Claims raise it as well as commands.</summary>
    public virtual Fence Raise(Fence? fence, WorkerRequest request) => new(request.Epoch, request.From);
}
