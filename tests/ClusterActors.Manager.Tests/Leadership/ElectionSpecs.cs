using ClusterActors.Manager.Leadership.Rules;
using static ClusterActors.Manager.Tests.Leadership.AuthorityDriver;

namespace ClusterActors.Manager.Tests.Leadership;

public class ElectionSpecs
{
    [Fact]
    public void A_manager_starts_an_election_after_the_lease_expires_plus_a_delay_for_its_rank()
    {
        var manager = Voter(rank: 1);
        manager.Renew(M1, 1);
        var stagger = manager.State.Settings.Stagger;

        Assert.InRange(Election.StartsAt(manager.State)!.Value - manager.Now - Lease, stagger / 4, stagger * 1.5 / 4);
        Assert.Equal(Election.StartsAt(manager.State), LeadershipDecisions.DueAt(manager.State));
    }

    [Fact]
    public void A_manager_skips_the_turn_of_a_lost_leader_that_ranks_before_it()
    {
        var manager = Voter(rank: 2);
        manager.Renew(M1, 1);
        var stagger = manager.State.Settings.Stagger;

        Assert.InRange(Election.StartsAt(manager.State)!.Value - manager.Now - Lease, stagger / 4, stagger * 1.5 / 4);
    }

    [Fact]
    public void A_witness_and_a_non_voting_manager_never_start_an_election_on_their_own()
    {
        Assert.Null(Election.StartsAt(Voter(rank: null).State));
        Assert.Null(Election.StartsAt(new AuthorityDriver(new ManagerRun("m7", "m7#1"), rank: 3).State));
    }

    [Fact]
    public void A_candidate_requests_pre_votes_from_all_voters_above_the_highest_epoch_seen()
    {
        var manager = Candidate(promised: 6);

        Assert.Equal(["m0", "m1", "m2"], manager.Effects.OfType<LeadershipEffect.Send>().Select(send => send.To));
        Assert.All(manager.Sent, sent => Assert.Equal((7, null), (Assert.IsType<VoterRequest.PreVote>(sent).Epoch, ((VoterRequest.PreVote)sent).Released)));
        Assert.Equal(6, manager.State.HighestSeen);
    }

    [Fact]
    public void A_pre_vote_majority_starts_the_vote_and_a_vote_majority_triggers_an_immediate_renewal()
    {
        var manager = Candidate();

        manager.Answer("m1");
        Assert.Empty(manager.Sent);
        manager.Answer("m2");
        Assert.All(manager.Sent, sent => Assert.Equal(1, Assert.IsType<VoterRequest.Vote>(sent).Epoch));
        manager.Answer("m1");
        manager.Answer("m0");
        Assert.Equal(1, manager.State.LeaderState!.Epoch);
        Assert.All(manager.Sent, sent => Assert.IsType<VoterRequest.Renew>(sent));
        Assert.False(manager.State.MayAct(manager.Now));
    }

    [Fact]
    public void A_voter_counts_once()
    {
        var manager = Candidate();

        manager.Answer("m1");
        manager.Answer("m1");

        Assert.False(manager.State.CandidateState!.IsVoting);
    }

    [Fact]
    public void A_pre_vote_from_a_non_voter_does_not_count()
    {
        var manager = Candidate();

        manager.Answer("m1");
        manager.Answer("m9", table: Table("m0", "m1", "m2", "m9"));

        Assert.False(manager.State.CandidateState!.IsVoting);
    }

    [Fact]
    public void A_refusal_of_a_duplicate_request_does_not_cancel_a_granted_pre_vote()
    {
        var manager = Candidate();
        manager.Answer("m1", VoterRefusal.Promised, promised: 1);
        manager.Answer("m1");
        manager.Answer("m1", VoterRefusal.Promised, promised: 1);
        manager.Answer("m2");

        Assert.True(manager.State.CandidateState!.IsVoting);
    }

    [Fact]
    public void Replies_to_another_run_or_to_an_earlier_request_do_not_count()
    {
        var manager = Candidate();
        var seq = manager.State.CandidateState!.Seq;
        var yes = new VoterReply(M1, Three.Id, manager.State.Self.Run, seq, 1, VoterRefusal.None, 0, "m1@1", Table("m1"));

        manager.Receive(yes with { Run = "m0#0" });
        manager.Receive(yes with { Seq = seq - 1 });
        Assert.Empty(manager.State.CandidateState!.Granted);
        manager.Receive(yes);
        Assert.Single(manager.State.CandidateState!.Granted);
    }

    [Fact]
    public void A_vote_of_an_incarnation_that_is_known_to_be_lost_does_not_count_any_more()
    {
        var manager = Candidate();
        manager.Answer("m1");
        manager.Answer("m2");
        manager.Answer("m1");
        Assert.Single(manager.State.CandidateState!.Granted);

        // m2 knows that m1 lost its ballot since it voted.
        manager.Answer("m2", table: Table("m0", "m1", "m2").With("m1", new Incarnation(2, "m1@2")));
        Assert.Null(manager.State.LeaderState);
        Assert.Equal(["m2"], manager.State.CandidateState!.Granted.Select(vote => vote.Key));

        manager.Answer("m1");
        Assert.Null(manager.State.LeaderState);
        manager.Answer("m1", incarnation: "m1@2");
        Assert.NotNull(manager.State.LeaderState);
    }

    [Fact]
    public void A_candidate_gives_up_after_the_vote_timeout_and_picks_a_new_random_delay()
    {
        var manager = Candidate();
        var delay = manager.State.ElectionDelay;

        manager.Advance(0.799);
        manager.Give(LeadershipInput.Tick.Instance);
        Assert.NotNull(manager.State.CandidateState);
        manager.Advance(0.001);
        manager.Give(LeadershipInput.Tick.Instance);

        Assert.Null(manager.State.CandidateState);
        Assert.NotEqual(delay, manager.State.ElectionDelay);
        Assert.Equal(manager.Now + manager.State.ElectionDelay, Election.StartsAt(manager.State));
    }

    [Fact]
    public void Unanswered_pre_votes_do_not_raise_the_epoch_but_a_refusal_can()
    {
        var manager = Candidate();
        manager.Answer("m1", VoterRefusal.Promised, promised: 30);
        manager.Advance(0.8);
        manager.Give(LeadershipInput.Tick.Instance);
        manager.Advance(2);
        manager.Give(LeadershipInput.Tick.Instance);
        Assert.Equal(31, manager.State.CandidateState!.Epoch);

        manager.Advance(0.8);
        manager.Give(LeadershipInput.Tick.Instance);
        manager.Advance(2);
        manager.Give(LeadershipInput.Tick.Instance);
        Assert.Equal(31, manager.State.CandidateState!.Epoch);
    }

    private static AuthorityDriver Candidate(long promised = 0)
    {
        var manager = Voter(promised, rank: 0);
        manager.Advance(Lease.TotalSeconds);
        manager.Give(LeadershipInput.Tick.Instance);
        return manager;
    }
}
