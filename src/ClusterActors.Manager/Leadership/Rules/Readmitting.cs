using System.Collections.Immutable;

namespace ClusterActors.Manager.Leadership.Rules;

/// <summary>Readmits a voter that lost its ballot. A majority that excludes it reports what it may have promised (A6).</summary>
internal static class Readmitting
{
    /// <summary>Handles the operator's <c>readmit</c>.</summary>
    public static LeadershipStep StartReadmission(LeadershipStep step, TimeSpan now)
    {
        var state = step.State;
        var voter = state.Voter!;
        if (!state.IsVoter)
            return Refuse("is no longer a voter; add it with 'voters add'");
        if (voter.Ballot.Admitted)
            return Refuse("can already vote; readmit is only for a voter that lost its ballot");
        if (voter.Readmission is not null)
            return Refuse("is already being readmitted; wait for the result");
        if (state.Voters.Voters.Length - 1 < state.Voters.Majority)
            return Refuse(
                $"cannot be readmitted: that needs {state.Voters.Majority} other voters and there are {state.Voters.Voters.Length - 1}; use force-authority");
        return step.With(Restart(state, voter, 0, now));

        LeadershipStep Refuse(string reason) => step.Then(new LeadershipEffect.RefuseRequest(LeadershipInput.Readmit.Instance, $"{state.Self.Node} {reason}"));
    }

    /// <summary>
    /// Handles another voter's request. Only an admitted voter replies, and only a higher number replaces an entry.
    /// </summary>
    public static LeadershipStep Answer(LeadershipStep step, IncarnationMessage.Readmit readmit, TimeSpan now)
    {
        var state = step.State;
        var ballot = state.Voter!.Ballot;
        var back = readmit.From.Node;
        if (!ballot.Admitted || readmit.Set != state.Voters.Id || !state.Voters.Voters.Contains(back) || back == state.Self.Node)
            return step;
        if (ballot.Table.Find(back) is { } known && known.Number >= readmit.New.Number)
            return step.Send(back, Reply(ballot, known));
        ballot = ballot with { Table = ballot.Table.With(back, readmit.New) };
        return VoteCount.Learn(step.Write(ballot, new LeadershipEffect.Send(back, Reply(ballot, readmit.New))), ballot.Table, now);

        IncarnationMessage.Readmitted Reply(Ballot from, Incarnation entry) => new(
            state.Self, state.Voters.Id, readmit.New, entry, from.Incarnation, from.Promised, from.Table, from.LongestLease);
    }

    /// <summary>
    /// Collects replies. With a majority, persists their highest promise and stays silent for the longest lease.
    /// </summary>
    public static LeadershipStep HandleReadmitted(LeadershipStep step, IncarnationMessage.Readmitted answer, TimeSpan now)
    {
        if (step.State.Voter is not { Ballot.Admitted: false, Readmission: { AdmittedAt: null } readmission } voter
            || answer.New != readmission.New
            || answer.Set != step.State.Voters.Id)
            return step;
        if (answer.Known != answer.New)
            return step.With(Restart(step.State, voter, answer.Known.Number, now));

        step = VoteCount.Learn(step, answer.Table, now);
        voter = step.State.Voter!;
        readmission = voter.Readmission!;
        if (!step.State.Rules.Counts(step.State.Known, answer.From.Node, answer.Incarnation)
            || readmission.Replies.Any(reported => reported.From.Node == answer.From.Node))
            return step;
        readmission = readmission with { Replies = readmission.Replies.Add(answer) };
        step = step.With(step.State with { Voter = voter with { Readmission = readmission } });
        return readmission.Replies.Length < step.State.Voters.Majority ? step : PersistPromise(step, voter, readmission, now);
    }

    private static LeadershipStep PersistPromise(LeadershipStep step, VoterState voter, Readmission readmission, TimeSpan now)
    {
        var own = voter.Ballot;
        var reported = readmission.Replies;
        var longest = reported.Max(one => one.LongestLease);
        var ballot = own with
        {
            Promised = step.State.Rules.PromisedWhenReadmitted(Math.Max(own.Promised, reported.Max(one => one.Promised))),
            Table = reported.Aggregate(own.Table, (table, one) => table.Merge(one.Table)).With(step.State.Self.Node, readmission.New),
            LongestLease = longest > own.LongestLease ? longest : own.LongestLease,
        };
        var until = now + ballot.LongestLease;
        step = step.With(step.State.ObserveEpoch(ballot.Promised) with
        {
            Voter = voter with
            {
                Readmission = readmission with { AdmittedAt = until },
                SilentUntil = until > voter.SilentUntil ? until : voter.SilentUntil,
            },
        });
        return VoteCount.Learn(step.Write(ballot), ballot.Table, now);
    }

    private static LeadershipState Restart(LeadershipState state, VoterState voter, int taken, TimeSpan now)
    {
        var number = Math.Max(taken, Math.Max(Number(state.Known), Number(voter.Ballot.Table))) + 1;
        return state with
        {
            Voter = voter with
            {
                Readmission = new Readmission(new Incarnation(number, voter.Ballot.Incarnation), ImmutableArray<IncarnationMessage.Readmitted>.Empty, null),
                NextAskAt = now,
            },
        };

        int Number(IncarnationTable table) => table.Find(state.Self.Node)?.Number ?? 0;
    }
}
