using ClusterActors.Manager.Leadership.Rules;
using static ClusterActors.Manager.Tests.Leadership.AuthorityDriver;

namespace ClusterActors.Manager.Tests.Leadership;

/// <summary>A node that is about to stop.</summary>
public class LeavingSpecs
{
    private static AuthorityDriver Leaving(AuthorityDriver node)
    {
        node.Give(LeadershipInput.Leave.Instance);
        return node;
    }

    [Fact]
    public void A_leaving_node_starts_no_election()
    {
        var (stays, leaves) = (Voter(rank: 0), Leaving(Voter(rank: 0)));
        foreach (var node in (AuthorityDriver[])[stays, leaves])
        {
            node.Advance(Lease.TotalSeconds);
            node.Give(LeadershipInput.Tick.Instance);
        }

        Assert.NotNull(stays.State.CandidateState);
        Assert.Null(leaves.State.CandidateState);
        Assert.Null(LeadershipDecisions.DueAt(leaves.State));
    }

    [Fact]
    public void A_leaving_node_still_votes_and_acknowledges_renewals()
    {
        var voter = Leaving(Voter());

        Assert.True(voter.Vote(M1, 3).Granted);
        Assert.True(voter.Renew(M1, 3).Granted);
    }

    [Fact]
    public void A_leaving_leader_without_a_successor_keeps_acting_and_renewing()
    {
        var holder = Leaving(Holder());
        holder.Advance(0.5);

        holder.Give(LeadershipInput.Tick.Instance);

        Assert.True(holder.State.MayAct(holder.Now));
        Assert.Contains(holder.Sent, sent => sent is VoterRequest.Renew);
    }

    [Fact]
    public void A_leaving_leader_whose_lease_expires_starts_no_election()
    {
        var holder = Leaving(Holder());
        holder.Advance(Lease.TotalSeconds);

        holder.Give(LeadershipInput.Tick.Instance);

        Assert.Null(holder.State.LeaderState);
        Assert.Null(holder.State.CandidateState);
    }

    [Fact]
    public void A_leaving_node_ignores_a_handover()
    {
        var target = Leaving(Voter(promised: 4));

        target.Receive(new Transfer(M1, Three.Id, 4));

        Assert.Null(target.State.CandidateState);
    }

    [Fact]
    public void A_leaving_node_stops_waiting_for_a_missing_successor_and_starts_no_election()
    {
        var holder = Holder();
        holder.Give(new LeadershipInput.HandOver("m2"));
        Leaving(holder);
        Assert.NotNull(holder.State.Release);

        holder.Advance(Lease.TotalSeconds);
        holder.Give(LeadershipInput.Tick.Instance);

        Assert.Null(holder.State.Release);
        Assert.Null(holder.State.CandidateState);
    }
}
