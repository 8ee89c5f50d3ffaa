namespace ClusterActors.Manager.Leadership.Rules;

/// <summary>The candidate's rules: starting, winning and abandoning an election.</summary>
internal static class Election
{
    // A leader's lease ends at the same moment on all voters, so a shorter delay keeps the candidates apart (A7).
    private const double DelayShareAfterLeader = 0.25;

    /// <summary>When this node starts an election unless it sees a leader first; null if it starts none.</summary>
    public static TimeSpan? StartsAt(LeadershipState state)
    {
        if (state is not { Rank: not null, Leaving: false, CandidateState: null, LeaderState: null, Release: null, Voter: { Ballot.Admitted: true } voter }
            || !state.IsVoter)
            return null;

        // A leader that has shortened the lease need not wait for the longer one, which the voters have granted to itself (A15).
        var hasShortened = voter.LeaseHolder == state.Self && voter.Ballot.LongestLease > state.Voters.Lease;
        var from = voter.LeaseUntil > voter.SilentUntil && !hasShortened ? voter.LeaseUntil : voter.SilentUntil;
        if (from <= state.GaveUpAt)
            return state.GaveUpAt + state.ElectionDelay;
        if (from <= voter.SilentUntil || voter.LeaseHolder is not { } holder || holder.Node != state.Leader?.Node)
            return from + state.ElectionDelay;

        // The lost leader's turn is skipped.
        var skipped = state.RanksAfter(holder.Node) ? state.Settings.Stagger : TimeSpan.Zero;
        return from + ((state.ElectionDelay - skipped) * DelayShareAfterLeader);
    }

    /// <summary>Runs the work that is due.</summary>
    public static LeadershipStep RunDue(LeadershipStep step, TimeSpan now)
    {
        var state = step.State;
        if (state.CandidateState is { } candidacy && now >= candidacy.Deadline)
            step = GiveUp(step, candidacy, now);
        if (state is { Release: { } release, CandidateState: null } && now >= release.ElectionAt)
        {
            step = step.Log(new LeadershipNotice.SuccessorMissing(release.Epoch, release.Target));
            return Start(step.With(step.State with { Release = null }), now);
        }
        return now >= StartsAt(step.State) ? Start(step, now) : step;
    }

    /// <summary>Starts the pre-vote for an epoch above every epoch seen.</summary>
    public static LeadershipStep Start(LeadershipStep step, TimeSpan now)
    {
        if (step.State.Leaving)
            return step;
        var state = step.State.NextSeq();
        var epoch = state.HighestSeen + 1;
        state = state with { CandidateState = new CandidateState(epoch, false, state.Seq, now + state.Settings.VoteTimeout, null, 0, [], []) };
        return step.With(state).Log(new LeadershipNotice.ElectionStarted(epoch))
            .SendToVoters(new VoterRequest.PreVote(state.Self, state.Voters.Id, state.Seq, epoch, null));
    }

    /// <summary>Handles a handover to this node by requesting votes immediately.</summary>
    public static LeadershipStep HandleTransfer(LeadershipStep step, Transfer transfer, TimeSpan now)
    {
        var state = step.State.ObserveEpoch(transfer.Epoch);
        if (state.Leaving || state.LeaderState is not null || state.CandidateState?.Released >= transfer.Epoch)
            return step.With(state);
        return AskForVotes(
            step.With(state).Log(new LeadershipNotice.ElectionStarted(state.HighestSeen + 1)),
            state.HighestSeen + 1,
            transfer.Epoch,
            LeadershipSettings.TransferTries - 1,
            now);
    }

    /// <summary>Starts an election at the operator's request, without the usual delay.</summary>
    public static LeadershipStep TakeOver(LeadershipStep step, TimeSpan now)
    {
        var state = step.State;
        var reason = state switch
        {
            { LeaderState: not null } => "is already the leader",
            { Leaving: true } => "is shutting down",
            { CandidateState: not null } => "is already a candidate; wait for the result of the election",
            _ => null,
        };
        return reason is null
            ? Start(step.With(state with { Release = null }), now)
            : step.Then(new LeadershipEffect.RefuseRequest(LeadershipInput.TakeOver.Instance, $"{state.Self.Node} {reason}"));
    }

    public static LeadershipStep HandleVote(LeadershipStep step, VoterReply reply, TimeSpan now)
    {
        var state = step.State;
        if (state.CandidateState is not { } candidacy || reply.Seq != candidacy.Seq || !state.Voters.Voters.Contains(reply.From.Node))
            return step;
        var voter = reply.From.Node;
        if (!reply.Granted)
        {
            // A voter refuses a duplicate request, but its first vote remains valid.
            if (candidacy.Refused.Contains(voter) || candidacy.Granted.Any(vote => vote.Key == voter))
                return step;
            candidacy = candidacy with { Refused = candidacy.Refused.Add(voter) };
        }
        else if (state.Rules.Counts(state.Known, voter, reply.Incarnation) && !candidacy.Granted.Any(vote => vote.Key == voter))
        {
            candidacy = candidacy with
            {
                Granted = candidacy.Granted.Add(KeyValuePair.Create(voter, reply.Incarnation)),
                Refused = candidacy.Refused.Remove(voter),
                PreVote = candidacy.IsVoting ? candidacy.PreVote : (Math.Max(candidacy.PreVote?.Promised ?? 0, reply.Promised), candidacy.Deadline),
            };
        }
        else
        {
            return step;
        }

        step = step.With(state with { CandidateState = candidacy });
        if (candidacy.Granted.Length >= state.Voters.Majority)
            return candidacy.IsVoting ? Win(step, candidacy, now) : AskForVotes(step, candidacy.Epoch, null, 0, now);
        return candidacy is { TriesLeft: > 0, Released: { } released } && candidacy.Refused.Length > state.Voters.Voters.Length - state.Voters.Majority
            ? AskForVotes(step, state.HighestSeen + 1, released, candidacy.TriesLeft - 1, now)
            : step;
    }

    private static LeadershipStep AskForVotes(LeadershipStep step, long epoch, long? released, int triesLeft, TimeSpan now)
    {
        var state = step.State.NextSeq().ObserveEpoch(epoch);
        var voting = new CandidateState(epoch, true, state.Seq, now + state.Settings.VoteTimeout, released, triesLeft, [], []);
        state = state with { CandidateState = released is null ? voting with { PreVote = state.CandidateState?.PreVote } : voting };
        return step.With(state).SendToVoters(new VoterRequest.Vote(state.Self, state.Voters.Id, state.Seq, epoch, released));
    }

    private static LeadershipStep Win(LeadershipStep step, CandidateState candidacy, TimeSpan now)
    {
        // A leader elected since the pre-vote would still bind the voters (A8). A single voter does not wait after a restart (A3).
        long? expired = candidacy.PreVote is var (promised, deadline) && now < deadline && step.State.Voters.Voters.Length > 1 ? promised : null;
        var leader = new LeaderState { Epoch = candidacy.Epoch, WonAt = now, NextRenewalAt = now, ExpiredEpoch = expired };
        return step.With(step.State with { CandidateState = null, Release = null, LeaderState = leader }).Log(new LeadershipNotice.Won(candidacy.Epoch));
    }

    private static LeadershipStep GiveUp(LeadershipStep step, CandidateState candidacy, TimeSpan now) =>
        step.With((step.State with { CandidateState = null, GaveUpAt = now }).DrawDelay()).Log(new LeadershipNotice.ElectionLost(candidacy.Epoch));
}

/// <summary>Counts replies against the newest incarnation table, and recounts them when the table changes.</summary>
internal static class VoteCount
{
    /// <summary>Merges a received table.</summary>
    public static LeadershipStep Learn(LeadershipStep step, IncarnationTable table, TimeSpan now)
    {
        var known = step.State.Known.Merge(table);
        return ReferenceEquals(known, step.State.Known) ? step : ApplyTable(step, known, now);
    }

    /// <summary>
    /// Replaces this node's own incarnation after its ballot was recreated at run time. Other nodes may never have seen the
    /// old one.
    /// </summary>
    public static LeadershipStep Forget(LeadershipStep step, string incarnation, TimeSpan now)
    {
        var (state, self) = (step.State, step.State.Self.Node);
        var known = state.Known.With(self, new Incarnation(state.Known.Find(self)?.Number ?? 1, incarnation));
        return ApplyTable(step, known, now);
    }

    /// <summary>Recomputes the validity: the send time of the newest renewal that a majority has acknowledged, plus f.</summary>
    public static LeaderState Validate(LeadershipState state, LeaderState leader)
    {
        var majority = state.Voters.Majority;
        if (leader.Acknowledged.Length < majority)
            return leader;
        var sent = leader.Acknowledged.Select(acknowledged => acknowledged.SentAt).OrderDescending().ElementAt(majority - 1);
        return leader with { ValidUntil = sent + state.Settings.Validity };
    }

    private static LeadershipStep ApplyTable(LeadershipStep step, IncarnationTable known, TimeSpan now)
    {
        var state = step.State;
        var rules = state.Rules;
        state = state with { Known = known };
        if (state.CandidateState is { } candidacy)
            state = state with
            {
                CandidateState = candidacy with { Granted = candidacy.Granted.RemoveAll(vote => !rules.Counts(known, vote.Key, vote.Value)) },
            };
        if (state.Fencing is { Replies.IsEmpty: false } fencing)
            state = state with
            {
                Fencing = fencing with { Replies = fencing.Replies.RemoveAll(reported => !rules.Counts(known, reported.From.Node, reported.Incarnation)) },
            };
        if (state.Voter is { Readmission: { AdmittedAt: null } readmission } voter)
        {
            var reported = readmission.Replies.RemoveAll(answer => !rules.Counts(known, answer.From.Node, answer.Incarnation));
            state = state with { Voter = voter with { Readmission = readmission with { Replies = reported } } };
        }

        return step.With(state.LeaderState is { } leader ? state with { LeaderState = Recount(state, leader, now) } : state);
    }

    private static LeaderState Recount(LeadershipState state, LeaderState leader, TimeSpan now)
    {
        var acknowledged = leader.Acknowledged.RemoveAll(one => !state.Rules.Counts(state.Known, one.Voter, one.Incarnation));
        if (acknowledged.Length == leader.Acknowledged.Length)
            return leader;
        var left = leader with { Acknowledged = acknowledged };
        if (acknowledged.Length >= state.Voters.Majority)
            return Validate(state, left);
        return leader.ValidUntil is null ? left : left with { ValidUntil = now };
    }
}

/// <summary>An immutable random number generator (SplitMix64). The same value always yields the same number.</summary>
/// <param name="State">The seed.</param>
internal readonly record struct RandomStream(ulong State)
{
    private const int DoubleBits = 53;

    /// <summary>A number from 0 up to, not including, 1.</summary>
    public double Next(out RandomStream rest)
    {
        var bits = NextBits(out rest);
        return (bits >> (64 - DoubleBits)) * (1.0 / (1UL << DoubleBits));
    }

    /// <summary>64 random bits.</summary>
    public ulong NextBits(out RandomStream rest)
    {
        var state = State + 0x9E3779B97F4A7C15UL;
        rest = new RandomStream(state);
        var mixed = (state ^ (state >> 30)) * 0xBF58476D1CE4E5B9UL;
        mixed = (mixed ^ (mixed >> 27)) * 0x94D049BB133111EBUL;
        return mixed ^ (mixed >> 31);
    }
}
