using ClusterActors.Manager.Leadership.Rules;
using static ClusterActors.Manager.Tests.Leadership.AuthorityDriver;

namespace ClusterActors.Manager.Tests.Leadership;

public class VoterSpecs
{
    [Theory]
    [InlineData("m0", false)]
    [InlineData("m1", true)]
    public void A_single_voter_is_silent_after_a_restart_only_if_it_last_voted_for_another_manager(string votedFor, bool isSilent)
    {
        var alone = VoterSet.Create(["m0"], Lease);
        var ballot = Ballot.Fresh("m0", "m0@1", alone) with { Promised = 3, VotedFor = new ManagerRun(votedFor, "earlier") };

        var voter = new AuthorityDriver(voters: alone, ballot: ballot).State.Voter!;

        Assert.Equal(isSilent ? Lease : TimeSpan.Zero, voter.SilentUntil - voter.LeaseUntil);
    }

    [Fact]
    public void A_vote_is_given_once_at_an_epoch()
    {
        var voter = Voter(promised: 3);

        Assert.Equal(VoterRefusal.Promised, voter.Vote(M1, 3).Refusal);
        var vote = voter.Vote(M1, 4);
        Assert.True(vote.Granted);
        Assert.Equal(4, vote.Promised);
        Assert.Equal(VoterRefusal.Promised, voter.Vote(M2, 4).Refusal);
        Assert.Equal(VoterRefusal.Promised, voter.Vote(M1, 4).Refusal);
        Assert.Equal(4, voter.Vote(M2, 2).Promised);
    }

    [Fact]
    public void A_reply_echoes_the_request_and_names_the_incarnation_of_the_voter()
    {
        var reply = Voter().Reply<VoterReply>(new VoterRequest.Vote(M1, Three.Id, 42, 7, null));

        Assert.Equal(("m1#1", 42, 7, "m0@1"), (reply.Run, reply.Seq, reply.Epoch, reply.Incarnation));
        Assert.Equal(new Incarnation(1, "m2@1"), reply.Table.Find("m2"));
    }

    [Fact]
    public void A_pre_vote_changes_nothing()
    {
        var voter = Voter();
        var before = voter.State.Voter;

        Assert.True(voter.PreVote(M1, 9).Granted);
        Assert.Same(before, voter.State.Voter);
        Assert.True(voter.PreVote(M2, 1).Granted);
    }

    [Fact]
    public void A_renewal_blocks_votes_for_other_candidates_for_one_lease()
    {
        var voter = Voter();
        Assert.True(voter.Renew(M1, 1).Granted);

        voter.Advance(4.999);
        Assert.Equal(VoterRefusal.Leased, voter.PreVote(M2, 2).Refusal);
        Assert.Equal(VoterRefusal.Leased, voter.Vote(M2, 2).Refusal);

        voter.Advance(0.001);
        Assert.True(voter.PreVote(M2, 2).Granted);
        Assert.True(voter.Vote(M2, 2).Granted);
    }

    [Fact]
    public void During_a_lease_only_the_same_run_of_the_leader_gets_a_vote()
    {
        var voter = Voter();
        voter.Renew(M1, 1);

        Assert.Equal(VoterRefusal.Leased, voter.PreVote(M1 with { Run = "m1#2" }, 2).Refusal);
        Assert.Equal(VoterRefusal.Leased, voter.Vote(M1 with { Run = "m1#2" }, 2).Refusal);
        Assert.True(voter.PreVote(M1, 2).Granted);
        Assert.True(voter.Vote(M1, 2).Granted);
    }

    [Theory]
    [InlineData(5L, true)]
    [InlineData(4L, false)] // released before, but a later epoch was promised since
    [InlineData(6L, false)]
    [InlineData(null, false)]
    public void Only_the_release_of_exactly_the_promised_epoch_lifts_a_lease(long? released, bool granted)
    {
        var voter = Voter();
        voter.Renew(M1, 5);

        Assert.Equal(granted, voter.PreVote(M2, 6, released).Granted);
        Assert.Equal(granted, voter.Vote(M2, 6, released).Granted);
    }

    [Fact]
    public void A_release_of_epoch_0_does_not_lift_the_startup_wait()
    {
        var voter = new AuthorityDriver(ballot: BallotOf("m0"));

        Assert.Equal(VoterRefusal.Silent, voter.PreVote(M1, 1, 0).Refusal);
    }

    [Fact]
    public void A_vote_blocks_other_candidates_for_the_vote_lease()
    {
        var voter = Voter();
        voter.Vote(M1, 1);

        voter.Advance(1.199);
        Assert.Equal(VoterRefusal.Leased, voter.Vote(M2, 2).Refusal);
        voter.Advance(0.001);
        Assert.True(voter.Vote(M2, 2).Granted);
    }

    [Fact]
    public void A_vote_for_the_leader_does_not_shorten_its_lease()
    {
        var voter = Voter();
        voter.Renew(M1, 1);
        voter.Vote(M1, 2);

        voter.Advance(4.9);
        Assert.Equal(VoterRefusal.Leased, voter.Vote(M2, 3).Refusal);
    }

    [Fact]
    public void A_vote_for_the_handover_target_replaces_the_lease_with_a_vote_lease()
    {
        var voter = Voter();
        voter.Renew(M1, 1);
        voter.Vote(M2, 2, released: 1);

        voter.Advance(1.2);
        Assert.True(voter.Vote(M1, 3).Granted);
    }

    [Fact]
    public void A_renewal_of_the_promised_epoch_is_granted_even_if_another_candidate_got_the_vote()
    {
        var voter = Voter();
        voter.Vote(M1, 4);

        Assert.True(voter.Renew(M2, 4).Granted);
        Assert.Equal(M2, voter.State.Voter!.LeaseHolder);
    }

    [Fact]
    public void A_renewal_of_a_newer_epoch_is_adopted_and_of_an_older_one_refused()
    {
        var voter = Voter(promised: 4);

        Assert.Equal(5, voter.Renew(M1, 5).Promised);
        var refused = voter.Renew(M2, 4);
        Assert.Equal((VoterRefusal.Promised, 5), (refused.Refusal, refused.Promised));
        Assert.Equal(M1, voter.State.Voter!.LeaseHolder);
    }

    [Fact]
    public void A_restarted_voter_refuses_votes_for_one_lease_but_grants_renewals()
    {
        var voter = new AuthorityDriver(ballot: BallotOf("m0", 3), rank: null);

        Assert.Equal(VoterRefusal.Silent, voter.PreVote(M1, 4, released: 3).Refusal);
        Assert.True(voter.Renew(M1, 3).Granted);
        voter.Advance(4.999);
        Assert.Equal(VoterRefusal.Silent, voter.Vote(M1, 4).Refusal);
        voter.Advance(0.001);
        Assert.True(voter.Vote(M1, 4).Granted);
    }

    [Fact]
    public void A_restarted_voter_refuses_votes_for_the_longest_lease_it_ever_granted()
    {
        var voter = new AuthorityDriver(ballot: BallotOf("m0") with { LongestLease = Lease * 3 }, rank: null);

        voter.Advance(14.999);
        Assert.Equal(VoterRefusal.Silent, voter.Vote(M1, 1).Refusal);
        voter.Advance(0.001);
        Assert.True(voter.Vote(M1, 1).Granted);
    }

    [Fact]
    public void A_longer_lease_is_on_disk_before_it_is_granted()
    {
        var voter = new AuthorityDriver(ballot: BallotOf("m0") with { LongestLease = Lease / 2 }, rank: null);

        Assert.Equal(Lease, Assert.Single(voter.Effects.OfType<LeadershipEffect.WriteBallot>()).Ballot.LongestLease);
        voter.Receive(new VoterRequest.Renew(M1, Three.Id, 1, 0));
        Assert.Empty(voter.Sent);
    }

    [Fact]
    public void A_voter_that_is_not_admitted_refuses_every_request()
    {
        var voter = new AuthorityDriver(ballot: BallotOf("m0", admitted: false), rank: null);
        voter.Advance(10);

        Assert.Equal(VoterRefusal.NotAdmitted, voter.PreVote(M1, 1).Refusal);
        Assert.Equal(VoterRefusal.NotAdmitted, voter.Vote(M1, 1).Refusal);
        Assert.Equal(VoterRefusal.NotAdmitted, voter.Renew(M1, 1).Refusal);
        Assert.Equal(VoterRefusal.NotAdmitted, voter.Reply<VoterReply>(new VoterRequest.GetPromised(M1, Three.Id, 1)).Refusal);
        Assert.Equal(0, voter.State.Voter!.Ballot.Promised);
    }

    [Fact]
    public void GetPromised_returns_the_promised_epoch()
    {
        var reply = Voter(promised: 12).Reply<VoterReply>(new VoterRequest.GetPromised(new ManagerRun("w0", "w0#1"), Three.Id, 5));

        Assert.Equal((true, 12, 5), (reply.Granted, reply.Promised, reply.Seq));
    }
}
