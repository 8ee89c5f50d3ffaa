namespace ClusterActors.Membership.Tests;

/// <summary>Rooms run only in the leader's cluster, so that cluster is kept whatever its size.</summary>
public class JoiningWithHostsSpecs
{
    private const string Leader = "leader:9292";

    [Theory]
    [InlineData(true, 3)]
    [InlineData(false, 60)]
    public void A_larger_cluster_yields_to_the_leaders(bool hasHosts, int seconds)
    {
        var node = new JoiningDriver().BecomesMember("p", "q").With(state => state with { HasHosts = hasHosts, Leader = Leader });

        Assert.Empty(Told(node, Leader, seconds, "a").TakeMoves());
        Assert.Equal(["give up 3 for 1"], node.Hear(Leader, forming: false, "a").TakeMoves());
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void The_leaders_cluster_never_yields(bool isLeader, bool hasGrant)
    {
        var node = new JoiningDriver().BecomesMember().With(state => state with { HasHosts = true, IsLeader = isLeader, HasGrant = hasGrant });

        Assert.Empty(Told(node, "other", 100, "a", "b").TakeMoves());
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 2)]
    public void A_member_queries_the_managers_only_while_its_grant_is_not_fresh(bool isFresh, int questions)
    {
        var node = new JoiningDriver().BecomesMember().With(state => state with { HasHosts = true, HasGrant = true, HasFreshGrant = isFresh });

        Assert.Equal(questions, node.Skip().Pass(4).TakeQuestions().Count);
    }

    [Fact]
    public void A_host_retries_its_join_with_the_leaders_cluster_and_not_the_largest()
    {
        var node = new JoiningDriver().With(state => state with { HasHosts = true, Leader = Leader });
        node.Hear("other", forming: false, "p", "q").Pass(4).Hear("other", forming: false, "p", "q").Hear(Leader, forming: false, "a").Skip();

        Assert.Equal(["join a"], node.Pass(1).TakeMoves());
    }

    [Theory]
    [InlineData(true, true, 1)]
    [InlineData(true, false, 0)]
    [InlineData(false, true, 0)]
    public void A_host_that_is_the_fleets_first_leader_does_not_wait_for_an_earlier_cluster(bool hasHosts, bool isFirst, int moves)
    {
        var node = new JoiningDriver().Holding().With(state => state with { HasHosts = hasHosts, IsFirstLeader = isFirst });

        Assert.Equal(moves, node.Pass(2).TakeMoves().Count);
    }

    private static JoiningDriver Told(JoiningDriver node, string source, int seconds, params string[] members)
    {
        for (var second = 0; second < seconds; second++)
            node.Hear(source, forming: false, members).Pass(1);
        return node;
    }
}
