using ClusterActors.Manager.Leadership.Rules;
using static ClusterActors.Manager.Tests.Leadership.AuthorityDriver;

namespace ClusterActors.Manager.Tests.Leadership;

public class ReadmittingSpecs
{
    private static readonly Incarnation Second = new(2, "fresh");

    [Fact]
    public void Readmit_asks_the_other_voters_for_a_higher_incarnation_number()
    {
        var voter = Wiped();

        voter.Give(LeadershipInput.Readmit.Instance);

        Assert.Equal(["m1", "m2"], voter.Effects.OfType<LeadershipEffect.Send>().Select(send => send.To));
        Assert.All(voter.Sent, sent => Assert.Equal(Second, Assert.IsType<IncarnationMessage.Readmit>(sent).New));
    }

    [Fact]
    public void Readmission_needs_a_majority_of_other_voters_and_keeps_their_highest_epoch_and_lease()
    {
        var voter = Readmitting();
        voter.Receive(Answer(M1, promised: 7, longest: 1));
        voter.Receive(Answer(M1, promised: 7, longest: 1));
        Assert.Empty(voter.Effects);

        voter.Receive(Answer(M2, promised: 4, longest: 3));

        var ballot = voter.Effects.OfType<LeadershipEffect.WriteBallot>().Single().Ballot;
        Assert.Equal((7, Lease * 3, false), (ballot.Promised, ballot.LongestLease, ballot.Admitted));
        Assert.Equal(Second, ballot.Table.Find("m0"));
        Assert.Equal(new Incarnation(1, "m2@1"), ballot.Table.Find("m2"));
    }

    [Fact]
    public void A_readmitted_voter_waits_for_the_longest_lease_and_votes_only_above_the_promised_epochs()
    {
        var voter = Readmitting();
        voter.Receive(Answer(M1, promised: 7, longest: 3));
        voter.Receive(Answer(M2, promised: 4, longest: 1));
        voter.Written();

        voter.Advance(14.999);
        voter.Give(LeadershipInput.Tick.Instance);
        Assert.Equal(VoterRefusal.NotAdmitted, voter.Renew(M1, 7).Refusal);
        voter.Advance(0.001);
        voter.Give(LeadershipInput.Tick.Instance);
        Assert.True(voter.Effects.OfType<LeadershipEffect.WriteBallot>().Single().Ballot.Admitted);
        voter.Written();

        Assert.Equal((false, voter.Now), (voter.State.Voter!.NeedsReadmission, voter.State.Voter.SilentUntil));
        Assert.Equal(VoterRefusal.Promised, voter.Vote(M1, 7).Refusal);
        Assert.True(voter.Vote(M1, 8).Granted);
    }

    [Fact]
    public void A_readmitted_voter_keeps_its_own_lease_if_that_is_the_longest()
    {
        var voter = Readmitting();

        voter.Receive(Answer(M1, promised: 7) with { LongestLease = Lease / 5 });
        voter.Receive(Answer(M2, promised: 7) with { LongestLease = Lease / 5 });

        Assert.Equal(Lease, voter.State.Voter!.Ballot.LongestLease);
    }

    [Fact]
    public void An_answer_of_a_voter_that_lost_its_own_ballot_since_does_not_count()
    {
        var voter = Readmitting();
        voter.Receive(Answer(M1, promised: 7));

        voter.Receive(Answer(M2, promised: 4) with { Table = Table("m0", "m2").With("m1", new Incarnation(2, "m1@2")) });

        Assert.Equal(["m2"], voter.State.Voter!.Readmission!.Replies.Select(told => told.From.Node));
    }

    [Fact]
    public void An_incarnation_number_in_use_restarts_the_readmission_with_a_higher_number()
    {
        var voter = Readmitting();
        voter.Receive(Answer(M1, promised: 7));

        voter.Receive(Answer(M2, promised: 4) with { Known = new Incarnation(5, "another") });

        Assert.All(voter.Sent, sent => Assert.Equal(new Incarnation(6, "fresh"), Assert.IsType<IncarnationMessage.Readmit>(sent).New));
        Assert.Empty(voter.State.Voter!.Readmission!.Replies);
    }

    [Fact]
    public void A_voter_writes_a_readmitted_incarnation_before_it_replies_and_then_keeps_it()
    {
        var helper = Voter(promised: 9);
        var ask = new IncarnationMessage.Readmit(M1, Three.Id, new Incarnation(2, "m1@2"));

        helper.Receive(ask);
        Assert.Empty(helper.Sent);
        helper.Written();

        var answer = Assert.IsType<IncarnationMessage.Readmitted>(Assert.Single(helper.Sent));
        Assert.Equal((ask.New, 9, Lease, "m0@1"), (answer.Known, answer.Promised, answer.LongestLease, answer.Incarnation));
        Assert.Equal(ask.New, helper.State.Known.Find("m1"));

        // Asked again because the answer was lost.
        Assert.Equal(ask.New, helper.Reply<IncarnationMessage.Readmitted>(ask).Known);
        // An older number does not come back.
        Assert.Equal(ask.New, helper.Reply<IncarnationMessage.Readmitted>(ask with { New = new Incarnation(2, "m1@3") }).Known);
    }

    [Fact]
    public void A_voter_that_is_not_admitted_ignores_a_readmission_request()
    {
        var helper = Wiped();

        helper.Receive(new IncarnationMessage.Readmit(M1, Three.Id, new Incarnation(2, "m1@2")));

        Assert.Empty(helper.Effects);
    }

    [Fact]
    public void Readmit_is_refused_on_an_admitted_voter_and_on_a_non_voter()
    {
        var voter = Voter();
        voter.Give(LeadershipInput.Readmit.Instance);
        Assert.Contains("can already vote", Assert.Single(voter.Effects.OfType<LeadershipEffect.RefuseRequest>()).Reason, StringComparison.Ordinal);

        var other = new AuthorityDriver(new ManagerRun("m9", "m9#1"), rank: null);
        other.Give(LeadershipInput.Readmit.Instance);
        Assert.Contains("is not a voter; send the request to one of m0, m1, m2", Assert.Single(other.Effects.OfType<LeadershipEffect.RefuseRequest>()).Reason, StringComparison.Ordinal);
    }

    private static AuthorityDriver Wiped()
    {
        var voter = new AuthorityDriver(rank: null);
        voter.Written();
        voter.Receive(new IncarnationMessage.Confirmed(M1, Three.Id, "fresh", new Incarnation(1, "m0@1")));
        return voter;
    }

    private static AuthorityDriver Readmitting()
    {
        var voter = Wiped();
        voter.Give(LeadershipInput.Readmit.Instance);
        return voter;
    }

    private static IncarnationMessage.Readmitted Answer(ManagerRun from, long promised, int longest = 1) => new(
        from, Three.Id, Second, Second, $"{from.Node}@1", promised, Table("m0", "m1", "m2").With("m0", Second), Lease * longest);
}
