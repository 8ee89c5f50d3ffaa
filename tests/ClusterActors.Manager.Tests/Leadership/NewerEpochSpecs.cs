using ClusterActors.Manager.Leadership.Rules;
using static ClusterActors.Manager.Tests.Leadership.AuthorityDriver;

namespace ClusterActors.Manager.Tests.Leadership;

/// <summary>When a leader needs a higher epoch, and what a new one knows of its predecessor.</summary>
public class NewerEpochSpecs
{
    [Theory]
    [InlineData(true, 2)]
    [InlineData(false, null)]
    public void A_leader_seeks_a_higher_epoch_if_a_worker_knows_another_leader_of_its_own(bool knowsAnother, int? epoch)
    {
        var leader = Holder("w");

        leader.Receive(new WorkerReply(new ManagerRun("w", "w#1"), Three.Id, M0.Run, 1, 1, knowsAnother ? FenceVerdict.AnotherLeader : FenceVerdict.Unknown, 1));

        Assert.Equal(epoch, leader.State.CandidateState?.Epoch);
    }

    [Fact]
    public void A_leader_that_is_outbid_starts_one_election_and_keeps_it_when_its_lease_ends()
    {
        var leader = Holder();
        leader.Advance(leader.State.Settings.Validity.TotalSeconds - 0.1);
        leader.Give(new LeadershipInput.Outbid("m1", 7));
        var election = leader.State.CandidateState;

        leader.Give(new LeadershipInput.Outbid("m2", 7));
        leader.Advance(0.1);
        leader.Give(LeadershipInput.Tick.Instance);

        Assert.Equal((8, null), (election?.Epoch, leader.State.LeaderState));
        Assert.Same(election, leader.State.CandidateState);
    }

    [Fact]
    public void A_repeated_handover_does_not_restart_its_election_but_a_later_one_does()
    {
        var successor = Voter(promised: 3, rank: 1);

        List<long> epochs = [];
        foreach (var released in (long[])[3, 3, 9])
        {
            successor.Receive(new Transfer(M1, Three.Id, released));
            epochs.Add(successor.State.CandidateState!.Epoch);
        }

        Assert.Equal([4, 4, 10], epochs);
    }

    [Fact]
    public void A_voter_that_refuses_a_repeat_of_its_granted_vote_does_not_restart_a_handover()
    {
        var successor = Voter(promised: 3, rank: 1);
        successor.Receive(new Transfer(M1, Three.Id, 3));

        successor.Answer("m1");
        successor.Answer("m1", VoterRefusal.Promised, promised: 4);
        successor.Answer("m2", VoterRefusal.Silent);
        successor.Answer("m2", VoterRefusal.Silent);

        Assert.Equal(4, successor.State.CandidateState!.Epoch);
        successor.Answer("m0", VoterRefusal.Silent);
        Assert.Equal(5, successor.State.CandidateState.Epoch);
    }

    [Theory]
    [InlineData(0.2, 3)]
    [InlineData(0.5, null)]
    public void A_winner_knows_that_the_previous_lease_has_run_out_only_if_its_pre_vote_is_recent(double roundSeconds, int? expired)
    {
        var candidate = Voter(promised: 3, rank: 0);
        candidate.Give(LeadershipInput.TakeOver.Instance);

        foreach (var promised in (long[])[3, 4])
        {
            candidate.Advance(roundSeconds);
            candidate.Answer("m1", promised: promised);
            candidate.Answer("m2", promised: promised);
        }

        Assert.Equal(expired, candidate.State.LeaderState!.ExpiredEpoch);
    }

    [Fact]
    public void A_vote_for_the_leader_itself_does_not_shorten_its_lease()
    {
        var voter = Voter();
        voter.Renew(M1, 1);

        Assert.True(voter.Vote(M1, 2).Granted);

        Assert.Equal(voter.Now + Lease, voter.State.Voter!.LeaseUntil);
    }

    [Fact]
    public void A_leader_keeps_acting_if_a_majority_remains_after_a_voter_has_lost_its_ballot()
    {
        var leader = Holder();
        leader.Acknowledge("m0");

        leader.Acknowledge("m1", table: Table("m0", "m1").With("m2", new Incarnation(2, "m2@2")));
        leader.Acknowledge("m2");

        Assert.True(leader.State.MayAct(leader.Now));
        Assert.Equal(["m0", "m1"], leader.State.LeaderState!.Acknowledged.Select(one => one.Voter).Order());
    }

    [Fact]
    public void A_lost_fence_is_restored_to_the_highest_epoch_of_a_majority()
    {
        var worker = new AuthorityDriver(new ManagerRun("w", "w#1"), rank: null, isWorker: true);

        foreach (var (voter, promised) in ((ManagerRun, long)[])[(M1, 9), (M2, 4)])
            worker.Receive(new VoterReply(voter, Three.Id, "w#1", 1, 0, VoterRefusal.None, promised, $"{voter.Node}@1", Table("m0", "m1", "m2")));

        Assert.Equal(9, worker.Effects.OfType<LeadershipEffect.WriteFence>().Single().Fence.Epoch);
    }

    [Fact]
    public void A_leader_is_woken_for_its_renewal_and_counts_as_late_after_a_quarter_of_the_lease()
    {
        var leader = Holder();
        var (state, settings, now) = (leader.State.LeaderState!, leader.State.Settings, leader.Now);

        Assert.Equal(now + settings.RenewEvery, LeadershipDecisions.DueAt(leader.State));
        Assert.Equal((null, now + (Lease / 4)), (state.LateAsOf(settings, now + (Lease / 5)), state.LateAsOf(settings, now + (Lease / 4))));
        Assert.InRange(settings.ProvenLateAfter, settings.LateAfter * 1.2, settings.Validity);
    }
}
