using ClusterActors.Manager.Leadership.Rules;
using static ClusterActors.Manager.Tests.Leadership.AuthorityDriver;

namespace ClusterActors.Manager.Tests.Leadership;

public class AdmissionSpecs
{
    [Fact]
    public void A_new_voter_writes_its_incarnation_before_it_asks_for_confirmation()
    {
        var voter = New();

        Assert.Equal("fresh", Assert.IsType<LeadershipEffect.WriteBallot>(Assert.Single(voter.Effects)).Ballot.Incarnation);
        voter.Written();
        Assert.Equal(["m1", "m2"], voter.Effects.OfType<LeadershipEffect.Send>().Select(send => send.To));
        Assert.All(voter.Sent, sent => Assert.Equal("fresh", Assert.IsType<IncarnationMessage.Confirm>(sent).Id));
    }

    [Fact]
    public void A_new_voter_votes_once_all_other_voters_have_confirmed_and_the_admission_is_on_disk()
    {
        var voter = New();
        voter.Written();
        voter.Advance(Lease.TotalSeconds);

        voter.Receive(Confirmed(M1, new Incarnation(1, "fresh")));
        voter.Receive(Confirmed(M1, new Incarnation(1, "fresh")));
        Assert.Equal(VoterRefusal.NotAdmitted, voter.Vote(M1, 1).Refusal);
        voter.Receive(Confirmed(M2, new Incarnation(1, "fresh")));
        Assert.True(Assert.Single(voter.Effects.OfType<LeadershipEffect.WriteBallot>()).Ballot.Admitted);
        voter.Written();

        Assert.True(voter.Vote(M1, 1).Granted);
    }

    [Fact]
    public void A_late_confirmation_of_an_earlier_incarnation_is_no_sign_of_a_lost_ballot()
    {
        var voter = New();
        voter.Written();

        voter.Receive(new IncarnationMessage.Confirmed(M1, Three.Id, "earlier", new Incarnation(1, "earlier")));

        Assert.False(voter.State.Voter!.NeedsReadmission);
    }

    [Fact]
    public void A_failed_admission_write_is_retried_on_the_next_confirmation()
    {
        var voter = New();
        voter.Written();
        var ballot = voter.State.Voter!.Ballot;
        voter.Receive(Confirmed(M1, new Incarnation(1, "fresh")));
        voter.Receive(Confirmed(M2, new Incarnation(1, "fresh")));
        voter.Give(new LeadershipInput.BallotFailed(voter.Effects.OfType<LeadershipEffect.WriteBallot>().Single().Ticket, ballot));

        voter.Receive(Confirmed(M1, new Incarnation(1, "fresh")));

        Assert.True(voter.Effects.OfType<LeadershipEffect.WriteBallot>().Single().Ballot.Admitted);
    }

    [Fact]
    public void A_sole_voter_is_admitted_without_confirmation()
    {
        var voter = new AuthorityDriver(voters: VoterSet.Create(["m0"], Lease));

        Assert.True(voter.Effects.OfType<LeadershipEffect.WriteBallot>().Single().Ballot.Admitted);
    }

    [Fact]
    public void A_new_voter_resends_unanswered_confirmation_requests()
    {
        var voter = New();
        voter.Written();
        voter.Advance(0.5);
        voter.Give(LeadershipInput.Tick.Instance);

        Assert.Equal(2, voter.Sent.OfType<IncarnationMessage.Confirm>().Count());
    }

    [Fact]
    public void An_incarnation_is_written_at_first_contact_and_then_stays()
    {
        var voter = New();
        voter.Written();

        voter.Receive(new IncarnationMessage.Confirm(M1, Three.Id, "a"));
        Assert.Empty(voter.Sent);
        Assert.Equal(new Incarnation(1, "a"), voter.Effects.OfType<LeadershipEffect.WriteBallot>().Single().Ballot.Table.Find("m1"));
        voter.Written();
        Assert.Equal(new Incarnation(1, "a"), Assert.Single(voter.Sent.OfType<IncarnationMessage.Confirmed>()).Known);

        var other = voter.Reply<IncarnationMessage.Confirmed>(new IncarnationMessage.Confirm(M1, Three.Id, "b"));
        Assert.Equal(("b", new Incarnation(1, "a")), (other.Id, other.Known));
        Assert.Equal(new Incarnation(1, "a"), voter.State.Voter!.Ballot.Table.Find("m1"));
    }

    [Fact]
    public void A_confirmation_request_from_a_non_voter_is_ignored()
    {
        var voter = Voter();

        voter.Receive(new IncarnationMessage.Confirm(new ManagerRun("m9", "m9#1"), Three.Id, "a"));

        Assert.Empty(voter.Effects);
    }

    [Fact]
    public void A_voter_known_by_another_incarnation_is_not_admitted_and_logs_once_that_it_needs_readmission()
    {
        var voter = New();
        voter.Written();

        voter.Receive(Confirmed(M1, new Incarnation(1, "m0@1")));
        Assert.Contains(voter.Effects, effect => effect is LeadershipEffect.Log { Notice: LeadershipNotice.NeedsReadmission { Node: "m1" } });
        voter.Receive(Confirmed(M2, new Incarnation(1, "m0@1")));
        Assert.Empty(voter.Effects);
        Assert.False(voter.State.Voter!.Ballot.Admitted);
    }

    [Fact]
    public void An_interrupted_readmission_is_not_treated_as_first_contact()
    {
        var voter = New();
        voter.Written();

        voter.Receive(Confirmed(M1, new Incarnation(2, "fresh")));
        voter.Receive(Confirmed(M2, new Incarnation(2, "fresh")));

        Assert.Empty(voter.State.Voter!.ConfirmedBy);
        Assert.False(voter.State.Voter!.Ballot.Admitted);
    }

    private static AuthorityDriver New() => new(rank: null);

    private static IncarnationMessage.Confirmed Confirmed(ManagerRun from, Incarnation known) => new(from, Three.Id, "fresh", known);
}
