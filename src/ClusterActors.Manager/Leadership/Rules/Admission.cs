using System.Collections.Immutable;
using ClusterActors.Core.Configuration;

namespace ClusterActors.Manager.Leadership.Rules;

/// <summary>First contact: a voter may vote once every other voter has persisted its incarnation (A6).</summary>
internal static class Admission
{
    /// <summary>When a voter that is not admitted sends its next request or becomes admitted.</summary>
    public static TimeSpan? DueAt(LeadershipState state)
    {
        if (state.Voter is not { Ballot.Admitted: false, Pending: null } voter || !state.IsVoter)
            return null;
        return voter.Readmission?.AdmittedAt ?? voter.NextAskAt;
    }

    /// <summary>Runs the work that is due.</summary>
    public static LeadershipStep RunDue(LeadershipStep step, TimeSpan now)
    {
        if (!(now >= DueAt(step.State)))
            return step;
        var voter = step.State.Voter!;
        if (voter.Readmission?.AdmittedAt is not null)
            return Admit(step, voter);
        step = step.With(step.State with { Voter = voter with { NextAskAt = now + step.State.Settings.RenewEvery } });
        var self = step.State.Self;
        return voter.Readmission is { } readmission
            ? step.SendToOtherVoters(new IncarnationMessage.Readmit(self, step.State.Voters.Id, readmission.New))
            : step.SendToOtherVoters(new IncarnationMessage.Confirm(self, step.State.Voters.Id, voter.Ballot.Incarnation));
    }

    /// <summary>Records the incarnation of a voter that is not admitted. An existing entry is never replaced.</summary>
    public static LeadershipStep Answer(LeadershipStep step, IncarnationMessage.Confirm confirm, TimeSpan now)
    {
        var state = step.State;
        var ballot = state.Voter!.Ballot;
        if (confirm.Set != state.Voters.Id || !state.Voters.Voters.Contains(confirm.From.Node))
            return step;
        if (ballot.Table.Find(confirm.From.Node) is { } known)
            return step.Send(confirm.From.Node, Reply(known));

        var first = new Incarnation(1, confirm.Id);
        ballot = ballot with { Table = ballot.Table.With(confirm.From.Node, first) };
        ImmutableArray<LeadershipEffect> after = [new LeadershipEffect.Send(confirm.From.Node, Reply(first))];

        // This voter's own request goes first. The other one then replies before it can vote, and so while it is still fresh (A16).
        if (IsFresh(state) && !state.Voter.ConfirmedBy.Contains(confirm.From.Node))
            after = [new LeadershipEffect.Send(confirm.From.Node, new IncarnationMessage.Confirm(state.Self, state.Voters.Id, ballot.Incarnation)), .. after];
        return VoteCount.Learn(step.Write(ballot, after), ballot.Table, now);

        IncarnationMessage.Confirmed Reply(Incarnation entry) => new(state.Self, state.Voters.Id, confirm.Id, entry) { IsFresh = IsFresh(state) };
    }

    /// <summary>
    /// Handles another voter's reply. Anything but first contact means a lost ballot or an interrupted readmission.
    /// </summary>
    public static LeadershipStep HandleConfirmed(LeadershipStep step, IncarnationMessage.Confirmed confirmed, TimeSpan now)
    {
        var voter = step.State.Voter!;
        if (voter.Ballot.Admitted || confirmed.Id != voter.Ballot.Incarnation || confirmed.Set != step.State.Voters.Id)
            return step;
        if (!step.State.Rules.IsFirstContact(confirmed.Known, voter.Ballot.Incarnation))
        {
            step = VoteCount.Learn(step, IncarnationTable.Empty.With(step.State.Self.Node, confirmed.Known), now);
            return voter.NeedsReadmission
                ? step
                : step.With(step.State with { Voter = step.State.Voter! with { NeedsReadmission = true } })
                    .Log(new LeadershipNotice.NeedsReadmission(confirmed.From.Node));
        }
        if (!voter.ConfirmedBy.Contains(confirmed.From.Node))
        {
            voter = voter with
            {
                ConfirmedBy = voter.ConfirmedBy.Add(confirmed.From.Node),
                MayBeInNewFleet = voter.MayBeInNewFleet && step.State.Rules.IsFromFreshVoter(confirmed),
            };
        }

        step = step.With(step.State with { Voter = voter });
        if (!step.State.Voters.Voters.All(other => other == step.State.Self.Node || voter.ConfirmedBy.Contains(other)))
            return step;

        // All voters are fresh, so none has granted a lease that its silence would protect (A16).
        return Admit(step, IsFresh(step.State) && now < voter.SilentUntil ? voter with { SilentUntil = now } : voter);
    }

    /// <summary>Whether this voter has started empty with the configured voters, and has seen no sign of a leader since (A16).</summary>
    private static bool IsFresh(LeadershipState state) =>
        state is { Voter: { MayBeInNewFleet: true, Ballot.Promised: 0 }, Leader: null, Voters.Id.Version: 0 };

    private static LeadershipStep Admit(LeadershipStep step, VoterState voter) =>
        step.With(step.State with { Voter = voter with { Readmission = null, NeedsReadmission = false } })
            .Write(
                voter.Ballot with { Admitted = true },
                new LeadershipEffect.Log(new LeadershipNotice.Admitted(voter.Ballot.Incarnation)));
}

/// <summary>The last resort when a majority of voters is permanently lost: new voters and a much higher epoch (A11).</summary>
internal static class ForcedAuthority
{
    private const int RandomBits = 20;

    /// <summary>Handles <c>force-authority</c>. The operator has confirmed that the other voters are stopped.</summary>
    public static LeadershipStep HandleForce(LeadershipStep step, LeadershipInput.Force force, TimeSpan now)
    {
        var state = step.State;
        if (Refusal(state, force.Voters) is { } reason)
            return step.Then(new LeadershipEffect.RefuseRequest(force, reason));

        // Two halves of a fleet that are forced concurrently must not get the same set version or the same epoch.
        // The next version belongs to a change of one voter (A14) or of the lease (A15).
        var versions = (long)(state.Random.NextBits(out var random) >> (64 - RandomBits));
        var epochs = (long)(random.NextBits(out random) >> (64 - RandomBits));
        var voters = VoterSet.Create(force.Voters, state.ConfiguredLease, state.Voters.Id.Version + 2 + versions);
        step = ChangeOfVoters.SwitchTo(step.With(state with { Random = random }), voters, now);

        var voter = step.State.Voter!;
        var ballot = voter.Ballot with
        {
            Voters = voters,
            Promised = Math.Max(voter.Ballot.Promised, state.HighestSeen) + LeadershipSettings.ForcedEpochs + epochs,
            VotedFor = null,
            Admitted = voter.Ballot.Admitted || voters.Voters.Length == 1,
        };
        var until = now + ballot.LongestLease;
        return step.With(step.State.ObserveEpoch(ballot.Promised) with
        {
            Voter = voter with { SilentUntil = until > voter.SilentUntil ? until : voter.SilentUntil },
        }).Write(ballot);
    }

    private static string? Refusal(LeadershipState state, ImmutableArray<string> voters)
    {
        var listed = string.Join(", ", voters);
        if (voters.Length is < 1 or > LeadershipLimits.MaxVoters || voters.Distinct(StringComparer.Ordinal).Count() != voters.Length)
            return $"invalid voters ({listed}); specify 1 to {LeadershipLimits.MaxVoters} different ones";
        return voters.Contains(state.Self.Node) ? null : $"{state.Self.Node} is not one of the new voters ({listed}); send the request to one of them";
    }
}
