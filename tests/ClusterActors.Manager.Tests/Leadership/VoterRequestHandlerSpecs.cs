using ClusterActors.Manager.Leadership.Rules;
using static ClusterActors.Manager.Tests.Leadership.AuthorityDriver;

namespace ClusterActors.Manager.Tests.Leadership;

public class VoterRequestHandlerSpecs
{
    [Fact]
    public void A_vote_is_sent_only_after_it_is_on_disk()
    {
        var voter = Voter();

        voter.Receive(new VoterRequest.Vote(M1, Three.Id, 1, 4, null));
        var write = Assert.IsType<LeadershipEffect.WriteBallot>(Assert.Single(voter.Effects));
        Assert.Equal((4, M1), (write.Ballot.Promised, write.Ballot.VotedFor));

        voter.Give(new LeadershipInput.BallotWritten(write.Ticket));
        Assert.True(Assert.IsType<VoterReply>(Assert.Single(voter.Sent)).Granted);
    }

    [Fact]
    public void An_adopted_epoch_is_on_disk_before_the_acknowledgement_is_sent()
    {
        var voter = Voter();

        voter.Receive(new VoterRequest.Renew(M1, Three.Id, 1, 4));

        Assert.Empty(voter.Sent);
        Assert.Equal(4, Assert.IsType<LeadershipEffect.WriteBallot>(Assert.Single(voter.Effects)).Ballot.Promised);
    }

    [Fact]
    public void A_renewal_of_the_promised_epoch_needs_no_disk()
    {
        var voter = Voter(promised: 4);

        voter.Receive(new VoterRequest.Renew(M1, Three.Id, 1, 4));

        Assert.IsType<LeadershipEffect.Send>(Assert.Single(voter.Effects));
    }

    [Fact]
    public void A_request_during_a_ballot_write_waits_and_is_checked_against_the_written_ballot()
    {
        var voter = Voter();
        voter.Receive(new VoterRequest.Vote(M1, Three.Id, 1, 4, null));
        var ticket = voter.Effects.OfType<LeadershipEffect.WriteBallot>().Single().Ticket;

        voter.Receive(new VoterRequest.Vote(M2, Three.Id, 2, 4, null));
        Assert.Empty(voter.Effects);

        voter.Give(new LeadershipInput.BallotWritten(ticket));
        Assert.Equal(
            [("m1#1", VoterRefusal.None), ("m2#1", VoterRefusal.Promised)],
            voter.Sent.Cast<VoterReply>().Select(reply => (reply.Run, reply.Refusal)));
    }

    [Fact]
    public void A_request_beyond_the_waiting_limit_is_dropped_and_logged()
    {
        var voter = Voter();
        voter.Receive(new VoterRequest.Vote(M1, Three.Id, 1, 4, null));

        for (var i = 0; i < LeadershipSettings.MaxWaiting; i++)
        {
            voter.Receive(new VoterRequest.Renew(M1, Three.Id, i, 4));
            Assert.Empty(voter.Effects);
        }
        voter.Receive(new VoterRequest.Renew(M1, Three.Id, 99, 4));

        Assert.IsType<LeadershipNotice.Dropped>(Assert.IsType<LeadershipEffect.Log>(Assert.Single(voter.Effects)).Notice);
        Assert.Equal(LeadershipSettings.MaxWaiting, voter.State.Voter!.Waiting.Count);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(4)] // it got there all the same
    public void A_failed_ballot_write_sends_no_reply_and_keeps_the_ballot_on_disk(long onDisk)
    {
        var voter = Voter();
        voter.Receive(new VoterRequest.Vote(M1, Three.Id, 1, 4, null));
        var ticket = voter.Effects.OfType<LeadershipEffect.WriteBallot>().Single().Ticket;

        voter.Give(new LeadershipInput.BallotFailed(ticket, BallotOf("m0", onDisk)));

        Assert.Empty(voter.Sent);
        Assert.Equal(onDisk, voter.State.Voter!.Ballot.Promised);
    }

    [Fact]
    public void A_ballot_lost_in_a_failed_write_starts_a_new_incarnation_that_may_not_vote()
    {
        var voter = Voter();
        voter.Receive(new VoterRequest.Vote(M1, Three.Id, 1, 4, null));
        var ticket = voter.Effects.OfType<LeadershipEffect.WriteBallot>().Single().Ticket;

        voter.Give(new LeadershipInput.BallotFailed(ticket, null));
        var fresh = voter.Effects.OfType<LeadershipEffect.WriteBallot>().Single().Ballot;
        Assert.False(fresh.Admitted);
        Assert.NotEqual("m0@1", fresh.Incarnation);

        voter.Written();
        voter.Advance(10);
        Assert.Equal(VoterRefusal.NotAdmitted, voter.Vote(M1, 5).Refusal);
    }

    [Fact]
    public void A_stale_or_duplicate_write_result_is_ignored()
    {
        var voter = Voter();
        voter.Receive(new VoterRequest.Vote(M1, Three.Id, 1, 4, null));
        var ticket = voter.Effects.OfType<LeadershipEffect.WriteBallot>().Single().Ticket;

        voter.Give(new LeadershipInput.BallotWritten(ticket - 1));
        voter.Give(new LeadershipInput.BallotFailed(ticket - 1, null));
        Assert.Empty(voter.Effects);

        voter.Give(new LeadershipInput.BallotWritten(ticket));
        voter.Give(new LeadershipInput.BallotWritten(ticket));
        Assert.Empty(voter.Effects);
    }
}
