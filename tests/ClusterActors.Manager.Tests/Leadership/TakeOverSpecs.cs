using ClusterActors.Manager.Leadership.Rules;
using static ClusterActors.Manager.Tests.Leadership.AuthorityDriver;

namespace ClusterActors.Manager.Tests.Leadership;

/// <summary>The operator wants a server to take over.</summary>
public class TakeOverSpecs
{
    [Fact]
    public void A_takeover_requests_pre_votes_immediately_regardless_of_rank()
    {
        var node = Voter(promised: 6, rank: 2);
        Assert.Null(node.State.CandidateState);

        node.Give(LeadershipInput.TakeOver.Instance);

        Assert.Equal(3, node.Sent.Count);
        Assert.All(node.Sent, sent => Assert.Equal((7, null), (Assert.IsType<VoterRequest.PreVote>(sent).Epoch, ((VoterRequest.PreVote)sent).Released)));
    }

    [Fact]
    public void A_takeover_can_elect_a_node_that_never_starts_an_election_on_its_own()
    {
        var node = new AuthorityDriver(new ManagerRun("m7", "m7#1"), rank: null);

        node.Give(LeadershipInput.TakeOver.Instance);
        node.Answer("m1");
        node.Answer("m2");
        node.Answer("m1");
        node.Answer("m2");

        Assert.Equal(1, node.State.LeaderState!.Epoch);
    }

    [Fact]
    public void A_voter_with_an_active_lease_refuses_a_pre_vote_for_another_candidate()
    {
        var voter = Voter();
        voter.Renew(M1, 3);

        Assert.Equal(VoterRefusal.Leased, voter.PreVote(M2, 4).Refusal);
    }

    [Fact]
    public void A_takeover_is_refused_on_a_leader_or_a_candidate_or_a_leaving_node()
    {
        Assert.Contains("is already the leader", Refusal(Holder()), StringComparison.Ordinal);
        var standing = Voter(rank: 0);
        standing.Give(LeadershipInput.TakeOver.Instance);
        Assert.Contains("already a candidate", Refusal(standing), StringComparison.Ordinal);
        var leaving = Voter(rank: 0);
        leaving.Give(LeadershipInput.Leave.Instance);
        Assert.Contains("shutting down", Refusal(leaving), StringComparison.Ordinal);
    }

    [Fact]
    public void A_takeover_after_a_handover_ends_the_wait_for_the_successor()
    {
        var node = Holder();
        node.Give(new LeadershipInput.HandOver("m2"));

        node.Give(LeadershipInput.TakeOver.Instance);

        Assert.Null(node.State.Release);
        Assert.Equal(2, node.State.CandidateState!.Epoch);
    }

    private static string Refusal(AuthorityDriver node)
    {
        node.Give(LeadershipInput.TakeOver.Instance);
        return Assert.Single(node.Effects.OfType<LeadershipEffect.RefuseRequest>()).Reason;
    }
}
