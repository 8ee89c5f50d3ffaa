using ClusterActors.Manager.Leadership.Rules;
using static ClusterActors.Manager.Tests.Leadership.AuthorityDriver;

namespace ClusterActors.Manager.Tests.Leadership;

public class HandoverSpecs
{
    [Fact]
    public void The_leader_stops_acting_and_renewing_before_it_notifies_the_target()
    {
        var holder = Holder();

        holder.Give(new LeadershipInput.HandOver("m2"));

        Assert.Null(holder.State.LeaderState);
        Assert.False(holder.State.MayAct(holder.Now));
        var send = Assert.Single(holder.Effects.OfType<LeadershipEffect.Send>());
        Assert.Equal(("m2", 1), (send.To, Assert.IsType<Transfer>(send.Message).Epoch));
        holder.Advance(1);
        holder.Give(LeadershipInput.Tick.Instance);
        Assert.Empty(holder.Sent);
    }

    [Fact]
    public void A_handover_is_refused_on_a_non_leader_or_during_an_election_or_to_the_leader_itself()
    {
        Assert.Contains("is not the leader", Refusal(Voter(rank: 0), "m1"), StringComparison.Ordinal);
        Assert.Contains("must be another server", Refusal(Holder(), "m0"), StringComparison.Ordinal);
        var outdated = Holder();
        outdated.Acknowledge("m0", VoterRefusal.Promised, promised: 5);
        Assert.Contains("being elected", Refusal(outdated, "m1"), StringComparison.Ordinal);
        Assert.NotNull(outdated.State.LeaderState);
    }

    [Fact]
    public void The_target_requests_votes_immediately_and_names_the_released_epoch()
    {
        var target = Voter(promised: 4);

        target.Receive(new Transfer(M1, Three.Id, 4));

        Assert.All(target.Sent, sent => Assert.Equal((5, 4L), (Assert.IsType<VoterRequest.Vote>(sent).Epoch, ((VoterRequest.Vote)sent).Released)));
        target.Answer("m1");
        target.Answer("m2");
        Assert.Equal(5, target.State.LeaderState!.Epoch);
    }

    [Fact]
    public void A_manager_that_is_no_voter_can_be_the_target()
    {
        var target = new AuthorityDriver(new ManagerRun("m7", "m7#1"), rank: null);

        target.Receive(new Transfer(M1, Three.Id, 4));
        target.Answer("m1");
        target.Answer("m2");

        Assert.Equal(5, target.State.LeaderState!.Epoch);
        Assert.Equal(["m0", "m1", "m2"], target.Effects.OfType<LeadershipEffect.Send>().Select(send => send.To));
    }

    [Fact]
    public void A_refused_target_tries_up_to_five_times_with_higher_epochs_and_the_same_release()
    {
        var target = Voter(promised: 4);
        target.Receive(new Transfer(M1, Three.Id, 4));

        for (var tries = 1; tries < 5; tries++)
        {
            var epoch = target.State.CandidateState!.Epoch;
            target.Answer("m1", VoterRefusal.Promised, promised: epoch + 2);
            target.Answer("m2", VoterRefusal.Leased, promised: epoch);
            Assert.Equal(epoch + 3, target.State.CandidateState!.Epoch);
            Assert.Equal(4, target.State.CandidateState!.Released);
            Assert.Equal(3, target.Sent.OfType<VoterRequest.Vote>().Count());
        }
        target.Answer("m1", VoterRefusal.Leased);
        target.Answer("m2", VoterRefusal.Leased);
        Assert.Empty(target.Sent);
    }

    [Fact]
    public void The_old_leader_starts_an_election_when_no_successor_appears()
    {
        var holder = Holder();
        holder.Give(new LeadershipInput.HandOver("m2"));

        holder.Advance(2.799);
        holder.Give(LeadershipInput.Tick.Instance);
        Assert.Null(holder.State.CandidateState);
        holder.Advance(0.001);
        Assert.Equal(holder.Now, LeadershipDecisions.DueAt(holder.State));
        holder.Give(LeadershipInput.Tick.Instance);

        Assert.All(holder.Sent, sent => Assert.Equal(2, Assert.IsType<VoterRequest.PreVote>(sent).Epoch));
    }

    [Fact]
    public void The_old_leader_starts_no_election_when_a_successor_renews()
    {
        var holder = Holder();
        holder.Give(new LeadershipInput.HandOver("m2"));

        Assert.True(holder.Renew(M2, 2).Granted);
        holder.Advance(3);
        holder.Give(LeadershipInput.Tick.Instance);

        Assert.Null(holder.State.CandidateState);
        Assert.Null(holder.State.Release);
    }

    [Fact]
    public void A_late_renewal_from_the_old_leader_does_not_count_as_a_successor()
    {
        var holder = Holder();
        var self = holder.State.Self;
        holder.Give(new LeadershipInput.HandOver("m2"));

        holder.Renew(self, 1);

        Assert.NotNull(holder.State.Release);
    }

    private static string Refusal(AuthorityDriver node, string target)
    {
        node.Give(new LeadershipInput.HandOver(target));
        return Assert.Single(node.Effects.OfType<LeadershipEffect.RefuseRequest>()).Reason;
    }
}
