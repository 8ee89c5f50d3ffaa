namespace ClusterActors.Manager.Leadership.Rules;

/// <summary>A message of the leader election protocol (rules A1 to A16 in src/ClusterActors.Manager/RULES.md).</summary>
/// <param name="From">The sender's run.</param>
/// <param name="Set">The voter set that the sender uses.</param>
internal closed record LeadershipMessage(ManagerRun From, VoterSetId Set);

/// <summary>A request to a voter, which sends at most one <see cref="VoterReply"/>. <c>Seq</c> is unique within a run.</summary>
internal closed record VoterRequest(ManagerRun From, VoterSetId Set, long Seq, long Epoch) : LeadershipMessage(From, Set)
{
    /// <summary>Asks whether the voter would grant a <see cref="Vote"/>. Changes no state (A7).</summary>
    public sealed record PreVote(ManagerRun From, VoterSetId Set, long Seq, long Epoch, long? Released) : VoterRequest(From, Set, Seq, Epoch);

    /// <summary>
    /// Requests a vote. <c>Released</c> is the epoch that the old leader released to the candidate, if any (A9).
    /// </summary>
    public sealed record Vote(ManagerRun From, VoterSetId Set, long Seq, long Epoch, long? Released) : VoterRequest(From, Set, Seq, Epoch);

    /// <summary>The leader's heartbeat. A voter that acknowledges it votes for no other node for one lease (A2).</summary>
    public sealed record Renew(ManagerRun From, VoterSetId Set, long Seq, long Epoch) : VoterRequest(From, Set, Seq, Epoch);

    /// <summary>Requests the voter's highest promised epoch. Sent by a worker that lost its fence.</summary>
    public sealed record GetPromised(ManagerRun From, VoterSetId Set, long Seq) : VoterRequest(From, Set, Seq, 0);
}

/// <summary>A voter's reply to a <see cref="VoterRequest"/>.</summary>
/// <remarks>
/// <c>Run</c>, <c>Seq</c> and <c>Epoch</c> echo the request. <c>Promised</c>, <c>Incarnation</c> and <c>Table</c> come from
/// the voter's ballot.
/// </remarks>
internal sealed record VoterReply(
    ManagerRun From, VoterSetId Set, string Run, long Seq, long Epoch, VoterRefusal Refusal, long Promised, string Incarnation, IncarnationTable Table)
    : LeadershipMessage(From, Set)
{
    public bool Granted => Refusal == VoterRefusal.None;
}

/// <summary>Why a voter refuses a request.</summary>
internal enum VoterRefusal
{
    /// <summary>The request is granted.</summary>
    None,

    /// <summary>The other voters do not know its incarnation, because its ballot is new or was lost.</summary>
    NotAdmitted,

    /// <summary>It has restarted, and a lease that it granted earlier may still be valid (A3).</summary>
    Silent,

    /// <summary>It has already promised this epoch or a higher one.</summary>
    Promised,

    /// <summary>A lease that it granted to another node has not expired.</summary>
    Leased,

    /// <summary>It uses a different voter set with the same version.</summary>
    OtherVoters,
}

/// <summary>Propagates a newer voter set.</summary>
internal closed record VoterSetMessage(ManagerRun From, VoterSetId Set) : LeadershipMessage(From, Set)
{
    /// <summary>Requests the receiver's voter set, which is newer than the sender's.</summary>
    public sealed record Ask(ManagerRun From, VoterSetId Set) : VoterSetMessage(From, Set);

    /// <summary>Carries the sender's voter set.</summary>
    public sealed record Announcement(ManagerRun From, VoterSet Voters) : VoterSetMessage(From, Voters.Id);
}

/// <summary>Exchanged between voters so that each knows the incarnations of the others (A6).</summary>
internal closed record IncarnationMessage(ManagerRun From, VoterSetId Set) : LeadershipMessage(From, Set)
{
    /// <summary>First contact: a voter that is not yet admitted asks the receiver to persist its incarnation <c>Id</c>.</summary>
    public sealed record Confirm(ManagerRun From, VoterSetId Set, string Id) : IncarnationMessage(From, Set);

    /// <summary>
    /// The reply to <see cref="Confirm"/>. <c>Known</c> is the persisted entry for the requester. It confirms the request
    /// only if it is the echoed <c>Id</c> with number 1.
    /// </summary>
    public sealed record Confirmed(ManagerRun From, VoterSetId Set, string Id, Incarnation Known) : IncarnationMessage(From, Set)
    {
        /// <summary>Whether the sender has started empty and knows of no leader (A16).</summary>
        public bool IsFresh { get; init; }
    }

    /// <summary>
    /// Sent after the operator's <c>readmit</c>. Asks the receiver to persist the new incarnation and to return its promised
    /// epoch. The number of <c>New</c> is higher than any that the sender has seen.
    /// </summary>
    public sealed record Readmit(ManagerRun From, VoterSetId Set, Incarnation New) : IncarnationMessage(From, Set);

    /// <summary>An admitted voter's reply to <see cref="Readmit"/>, sent after it has persisted the entry.</summary>
    /// <remarks>
    /// <c>Known</c> is its entry for the requester. An entry other than the echoed <c>New</c> is a refusal. The remaining
    /// fields come from the replying voter's ballot.
    /// </remarks>
    public sealed record Readmitted(
        ManagerRun From, VoterSetId Set, Incarnation New, Incarnation Known, string Incarnation, long Promised, IncarnationTable Table, TimeSpan LongestLease)
        : IncarnationMessage(From, Set);
}

/// <summary>A request from the leader to a worker. The fence checks all kinds alike. <c>Seq</c> is unique within a run.</summary>
internal closed record WorkerRequest(ManagerRun From, VoterSetId Set, long Seq, long Epoch) : LeadershipMessage(From, Set)
{
    /// <summary>Claims the worker, which then rejects older epochs. Precedes every command of an epoch (A5).</summary>
    public sealed record Claim(ManagerRun From, VoterSetId Set, long Seq, long Epoch) : WorkerRequest(From, Set, Seq, Epoch);

    /// <summary>A command, or the notification of a client allocation. <c>Token</c> identifies the work to do.</summary>
    public sealed record Command(ManagerRun From, VoterSetId Set, long Seq, long Epoch, string Token) : WorkerRequest(From, Set, Seq, Epoch);
}

/// <summary>A worker's reply to a <see cref="WorkerRequest"/>. The result of a command is sent separately.</summary>
/// <remarks>
/// <c>Run</c>, <c>Seq</c> and <c>Epoch</c> echo the request. <c>Fence</c> is the newest epoch that the worker has accepted,
/// or 0 while that is unknown.
/// </remarks>
internal sealed record WorkerReply(
    ManagerRun From, VoterSetId Set, string Run, long Seq, long Epoch, FenceVerdict Verdict, long Fence) : LeadershipMessage(From, Set);

/// <summary>The result of checking a manager's request against a worker's fence.</summary>
internal enum FenceVerdict
{
    /// <summary>The request has the newest epoch and comes from the leader of that epoch.</summary>
    Accepted,

    /// <summary>The request has an older epoch (<c>stale-epoch</c>).</summary>
    Stale,

    /// <summary>The request has the newest epoch, but its sender is not the leader of that epoch.</summary>
    AnotherLeader,

    /// <summary>The fence was lost, and too few voters have replied to restore it.</summary>
    Unknown,
}

/// <summary>
/// The leader has released <c>Epoch</c> permanently. The receiver starts an election without waiting for the lease (A9).
/// </summary>
internal sealed record Transfer(ManagerRun From, VoterSetId Set, long Epoch) : LeadershipMessage(From, Set);

/// <summary>Identifies one run of a manager. After a restart the same node is a different candidate or leader.</summary>
/// <param name="Node">The node's name.</param>
/// <param name="Run">A random id, new at each start.</param>
internal readonly record struct ManagerRun(string Node, string Run);
