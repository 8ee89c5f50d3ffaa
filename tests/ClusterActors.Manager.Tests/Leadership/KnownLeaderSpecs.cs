using ClusterActors.Manager.Leadership.Rules;
using static ClusterActors.Manager.Tests.Leadership.AuthorityDriver;

namespace ClusterActors.Manager.Tests.Leadership;

/// <summary>Who holds authority, as far as a node has heard.</summary>
public class KnownLeaderSpecs
{
    private static void Hear(AuthorityDriver node, string holder, long epoch) => node.Give(new LeadershipInput.LeaderReported(holder, epoch));

    [Fact]
    public void A_voter_learns_the_leader_from_its_renewals()
    {
        var voter = Voter();
        var first = voter.Now;
        voter.Renew(M1, 3);
        voter.Advance(1);
        voter.Renew(M1, 3);

        Assert.Equal(new KnownLeader("m1", 3, first, voter.Now), voter.State.Leader);
    }

    [Fact]
    public void A_worker_learns_the_leader_from_accepted_claims_and_not_from_refused_ones()
    {
        var worker = new AuthorityDriver(new ManagerRun("w0", "w0#1"), rank: null, isWorker: true, fence: new Fence(3, M1));

        worker.Receive(new WorkerRequest.Claim(M2, Three.Id, 1, 2));
        Assert.Null(worker.State.Leader);
        worker.Receive(new WorkerRequest.Claim(M2, Three.Id, 1, 4));

        Assert.Equal(("m2", 4), (worker.State.Leader!.Node, worker.State.Leader.Epoch));
    }

    [Fact]
    public void An_election_winner_counts_itself_as_the_leader_only_once_it_may_act()
    {
        Assert.Null(Winner().State.Leader);
        Assert.Equal("m0", Holder().State.Leader!.Node);
    }

    [Fact]
    public void A_reported_leader_without_a_newer_epoch_is_ignored()
    {
        var node = Voter();
        Hear(node, "m1", 5);
        var known = node.State.Leader;

        Hear(node, "m2", 4);
        Hear(node, "m2", 5); // only one holds an epoch, and the first that was heard of does
        Hear(node, "m2", 0);

        Assert.Same(known, node.State.Leader);
    }

    [Fact]
    public void A_reported_newer_leader_replaces_the_known_one_without_raising_the_highest_epoch_seen()
    {
        var node = Voter();
        Hear(node, "m1", 5);
        node.Advance(1);
        Hear(node, "m2", 8);

        Assert.Equal(new KnownLeader("m2", 8, node.Now, node.Now, IsIndirect: true), node.State.Leader);
        Assert.Equal(0, node.State.HighestSeen);
    }

    [Fact]
    public void A_directly_observed_leader_overrides_a_reported_leader_of_any_epoch()
    {
        var voter = Voter();
        Hear(voter, "nobody", long.MaxValue);

        voter.Renew(M1, 3);
        Hear(voter, "nobody", 2);

        Assert.Equal(("m1", 3, false), (voter.State.Leader!.Node, voter.State.Leader.Epoch, voter.State.Leader.IsIndirect));
        Assert.Equal(3, voter.State.HighestSeen);
    }

    [Fact]
    public void A_reported_successor_ends_the_handover_wait_but_a_report_of_the_old_leader_does_not()
    {
        var holder = Holder();
        holder.Give(new LeadershipInput.HandOver("m9"));

        Hear(holder, "m0", 1);
        Assert.NotNull(holder.State.Release);
        Hear(holder, "m9", 2);

        Assert.Null(holder.State.Release);
        holder.Advance(10);
        holder.Give(LeadershipInput.Tick.Instance);
        Assert.DoesNotContain(holder.Effects, effect => effect is LeadershipEffect.Log { Notice: LeadershipNotice.SuccessorMissing });
    }

    [Fact]
    public void A_remote_leader_counts_as_alive_for_one_lease_after_its_last_renewal()
    {
        var voter = Voter();
        Assert.False(voter.State.HasLiveLeader(voter.Now));
        voter.Renew(M1, 3);

        Assert.True(voter.State.HasLiveLeader(voter.Now + Lease - TimeSpan.FromTicks(1)));
        Assert.False(voter.State.HasLiveLeader(voter.Now + Lease));
    }

    [Fact]
    public void A_leader_counts_itself_as_alive_while_it_may_act()
    {
        var holder = Holder();
        var until = holder.State.LeaderState!.ValidUntil!.Value;

        Assert.True(holder.State.HasLiveLeader(until - TimeSpan.FromTicks(1)));
        Assert.False(holder.State.HasLiveLeader(until));
    }
}
