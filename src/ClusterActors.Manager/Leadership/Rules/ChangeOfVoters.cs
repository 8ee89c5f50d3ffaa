namespace ClusterActors.Manager.Leadership.Rules;

/// <summary>Replaces the voter set with a newer one. A node that has a ballot persists the set first (A12, A14, A15).</summary>
internal static class ChangeOfVoters
{
    /// <summary>
    /// Whether to adopt a received set. A newer version is always adopted. A non-voter also adopts a different set with the
    /// same version from one of its voters, because voters know better than a non-voter's configuration.
    /// </summary>
    public static bool ShouldAdopt(LeadershipState state, VoterSetMessage.Announcement reported) =>
        reported.Set.Version > state.Voters.Id.Version
        || (state.Voter is null && reported.Set.Version == state.Voters.Id.Version && reported.Set != state.Voters.Id
            && reported.Voters.Voters.Contains(reported.From.Node));

    /// <summary>Handles a received set that is to be adopted.</summary>
    public static LeadershipStep HandleVoterSet(LeadershipStep step, LeadershipInput.Received received, VoterSetMessage.Announcement reported, TimeSpan now)
    {
        if (step.State.Voter is not null)
            return VoterRequestHandler.Receive(step, received, now);
        step = SwitchTo(step, reported.Voters, now);
        if (!reported.Voters.Voters.Contains(step.State.Self.Node))
            return step;
        var incarnation = step.State.Random.NextBits(out var rest).ToString("x16", null);
        step = VoterRequestHandler.Open(step.With(step.State with { Random = rest }), null, incarnation, now);

        // An added voter has granted no lease. One that has lost its ballot is silent after its readmission.
        return reported.Voters.IsFromChange ? step.With(step.State with { Voter = step.State.Voter! with { SilentUntil = now } }) : step;
    }

    /// <summary>Adopts a newer set on a node that has a ballot.</summary>
    public static LeadershipStep Adopt(LeadershipStep step, VoterSet voters, TimeSpan now)
    {
        var (old, self) = (step.State.Voters, step.State.Self.Node);
        if (voters.Id.Version <= old.Id.Version)
            return step;
        var ballot = step.State.Voter!.Ballot;
        ballot = ballot with { Voters = voters, LongestLease = voters.Lease > ballot.LongestLease ? voters.Lease : ballot.LongestLease };

        // The others forget a removed voter's incarnation, so its address can return with or without its disk.
        if (voters.IsFromChange && !Stays(self))
            ballot = ballot with { Admitted = false, Table = IncarnationTable.Empty.With(self, new Incarnation(1, ballot.Incarnation)) };
        else if (voters.Follows(old))
            ballot = ballot with { Table = ballot.Table.Where(Stays) };
        step = SwitchTo(step.With(step.State with { Voter = step.State.Voter with { Ballot = ballot } }), voters, now);
        return step.Write(ballot);

        bool Stays(string voter) => old.Voters.Contains(voter) && voters.Voters.Contains(voter);
    }

    /// <summary>
    /// Switches to another voter set. Requests sent under the old set no longer count. Neither does an election, but a leader
    /// whose voters differ by one keeps acting until the new ones have elected it. A leader that changes the lease gives up its
    /// epoch and starts an election, so that every epoch has one lease.
    /// </summary>
    public static LeadershipStep SwitchTo(LeadershipStep step, VoterSet voters, TimeSpan now)
    {
        var before = step.State;
        var leader = before.MayAct(now) && before.LeaderState is { VotersChangedAt: null } acting && voters.Follows(before.Voters)
            ? acting with
            {
                VotersChangedAt = now,
                NextRenewalAt = now,
                Acknowledged = acting.Acknowledged.RemoveAll(one => !voters.Voters.Contains(one.Voter)),
            }
            : null;
        var state = before with
        {
            Voters = voters,
            Settings = before.Rules.Settings(voters.Lease),
            LeaseSince = voters.Lease == before.Voters.Lease ? before.LeaseSince : now,
            LeaderState = leader,
            CandidateState = null,
            Release = null,
        };
        if (state.Fencing is { } fencing)
            state = state with { Fencing = fencing with { Replies = [], FirstValidSeq = state.Seq + 1 } };
        if (state.Voter is { } voter)
            state = state with
            {
                Voter = voter with { ConfirmedBy = [], Readmission = null, NeedsReadmission = voter.NeedsReadmission && !voters.IsFromChange },
            };

        // As after a restart, only the incarnations in the ballot are known. A leader without a ballot keeps those of the voters that
        // stay, or their acknowledgements would stop counting.
        if (voters.IsFromChange)
            state = state with { Known = state.Voter?.Ballot.Table ?? before.Known.Where(voter => leader is not null && voters.Voters.Contains(voter)) };
        if (voters.IsFromChange || voters.Lease != before.Voters.Lease)
            state = state.DrawDelay();
        step = step.With(state).Log(new LeadershipNotice.VotersChanged(voters));
        var seeksElection = before.MayAct(now) && voters.ChangesLeaseOf(before.Voters);
        if (leader is null && !seeksElection)
            return step;
        foreach (var other in before.Voters.Voters.Union(voters.Voters).Where(other => other != state.Self.Node))
            step = step.Send(other, new VoterSetMessage.Announcement(state.Self, voters));
        return seeksElection ? Election.Start(step, now) : step;
    }

    /// <summary>Starts the election that completes a change, once a majority of the new voters is able to reply.</summary>
    public static LeadershipStep ElectIfDue(LeadershipStep step, TimeSpan now) =>
        step.State is { CandidateState: null, LeaderState: { VotersChangedAt: { } changed } leader } state
        && leader.Acknowledged.Count(one => one.SentAt >= changed) >= state.Voters.Majority
            ? Election.Start(step, now)
            : step;
}
