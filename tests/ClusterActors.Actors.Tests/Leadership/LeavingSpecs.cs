using ClusterActors.Actors.Leadership.Rules;
using static ClusterActors.Actors.Tests.Leadership.AuthorityDriver;

namespace ClusterActors.Actors.Tests.Leadership;

/// <summary>A node that is about to stop.</summary>
public class LeavingSpecs
{
    private static AuthorityDriver Leaving(AuthorityDriver node)
    {
        node.Give(LeadershipInput.Leave.Instance);
        return node;
    }

    [Fact]
    public void It_does_not_stand_any_more()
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
    public void It_votes_and_acknowledges_as_before()
    {
        var voter = Leaving(Voter());

        Assert.True(voter.Vote(M1, 3).Granted);
        Assert.True(voter.Renew(M1, 3).Granted);
    }

    [Fact]
    public void The_holder_goes_on_until_it_stops_if_nobody_can_take_over()
    {
        var holder = Leaving(Holder());
        holder.Advance(0.5);

        holder.Give(LeadershipInput.Tick.Instance);

        Assert.True(holder.State.MayAct(holder.Now));
        Assert.Contains(holder.Sent, sent => sent is VoterRequest.Renew);
    }

    [Fact]
    public void One_that_lapses_does_not_come_back()
    {
        var holder = Leaving(Holder());
        holder.Advance(Lease.TotalSeconds);

        holder.Give(LeadershipInput.Tick.Instance);

        Assert.Null(holder.State.LeaderState);
        Assert.Null(holder.State.CandidateState);
    }

    [Fact]
    public void Nothing_is_handed_to_it()
    {
        var target = Leaving(Voter(promised: 4));

        target.Receive(new Transfer(M1, Three.Id, 4));

        Assert.Null(target.State.CandidateState);
    }

    [Fact]
    public void It_does_not_wait_for_a_missing_successor_for_ever_and_does_not_take_its_place()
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
