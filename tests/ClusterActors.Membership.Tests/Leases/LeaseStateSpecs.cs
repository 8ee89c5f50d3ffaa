using System.Collections.Immutable;
using ClusterActors.Membership.Leases;

namespace ClusterActors.Membership.Tests.Leases;

/// <summary>The lease is 5 seconds, of which a member trusts 4. Its other hosts are "a" and "b".</summary>
public class LeaseStateSpecs
{
    private ImmutableHashSet<string> _hosts = ["a", "b"];
    private LeaseState _state = LeaseState.None;

    private double Until => _state.Until.TotalSeconds;

    [Fact]
    public void A_grant_runs_from_the_moment_of_the_request()
    {
        Reply("leader", 10, LeaseReplyKind.Granted);

        Assert.Equal((14, "leader"), (Until, _state.Leader));
    }

    [Theory]
    [InlineData(20, true, 12, 1)]
    [InlineData(20, false, 15, 1)]
    [InlineData(20, false, 12, 0)]
    [InlineData(5, true, 12, 0)]
    public void A_member_of_a_large_cluster_rarely_asks_all_unless_voters_can_extend_its_lease(int members, bool hasDatabase, int now, int pause)
    {
        Reply("leader", 10, LeaseReplyKind.Granted);
        var leader = new LeaderView(null, TimeSpan.FromSeconds(5)) { HasDatabase = hasDatabase };

        Assert.Equal(TimeSpan.FromSeconds(pause), _state.PauseBetweenRounds(members, leader, TimeSpan.FromSeconds(now)));
    }

    [Fact]
    public void A_late_grant_does_not_shorten_the_lease()
    {
        Reply("leader", 10, LeaseReplyKind.Granted);
        Reply("old leader", 8, LeaseReplyKind.Granted);

        Assert.Equal((14, "leader"), (Until, _state.Leader));
    }

    [Theory]
    [InlineData(2, 5.0)]
    [InlineData(5, null)]
    [InlineData(10, 5.0)]
    public void A_member_notices_a_leader_whose_lease_is_not_its_own(int own, double? differing)
    {
        _state = _state with { MaxLease = TimeSpan.FromSeconds(own) };

        Reply("leader", 10, LeaseReplyKind.Granted);

        Assert.Equal(differing, _state.DifferingLease?.TotalSeconds);
    }

    [Fact]
    public void A_lease_ends_before_the_split_brain_resolver_can_act()
    {
        _state = _state.Handle("leader", new LeaseReply(1, TimeSpan.Zero, LeaseReplyKind.Granted, TimeSpan.FromMinutes(5), 0), _hosts);

        Assert.Equal(8, Until);
    }

    [Fact]
    public void Without_a_leader_the_lease_runs_from_the_oldest_confirmation_of_the_other_hosts()
    {
        Reply("leader", 10, LeaseReplyKind.Granted);
        Reply("a", 12);
        Assert.Equal(14, Until);

        Reply("b", 13);
        Assert.Equal(16, Until);
    }

    [Fact]
    public void A_host_downed_without_the_leader_blocks_lease_extension_until_the_next_grant()
    {
        Reply("leader", 10, LeaseReplyKind.Granted);
        _hosts = ["a"];
        Reply("a", 13, LeaseReplyKind.LeasedMember);
        Assert.Equal(14, Until);

        Reply("leader", 20, LeaseReplyKind.Granted);
        Reply("a", 23);
        Assert.Equal(27, Until);
    }

    [Fact]
    public void A_host_that_joins_must_confirm_and_one_that_leaves_need_not()
    {
        Reply("leader", 10, LeaseReplyKind.Granted);
        _state = _state.HostJoined("c").WithoutMember("b");
        Reply("a", 12);
        Assert.Equal(14, Until);

        Reply("c", 12);
        Assert.Equal(16, Until);
    }

    [Fact]
    public void Hosts_that_never_had_a_lease_cannot_give_one_to_each_other()
    {
        Reply("a", 10);
        Reply("b", 10);
        Assert.True(Until < 0);

        Reply("a", 11, LeaseReplyKind.LeasedMember);
        Assert.Equal(14, Until);
    }

    [Theory]
    [InlineData(13, 17)]
    [InlineData(15, 14)]
    public void A_lone_host_renews_its_own_lease_unless_it_has_lapsed(double sentAt, double until)
    {
        _hosts = [];
        Reply("leader", 10, LeaseReplyKind.Granted);

        Reply("self", sentAt);

        Assert.Equal(until, Until);
    }

    [Theory]
    [InlineData(13, 13, 17)]
    [InlineData(12, 13, 14)] // replies to different requests are no majority at one moment
    [InlineData(15, 15, 14)] // the last leader may have downed it already
    public void A_majority_of_voters_without_a_leader_bridges_the_election(double first, double second, double until)
    {
        Reply("leader", 10, LeaseReplyKind.Granted);

        Reply("voter 1", first, quorum: 2);
        Reply("voter 1", first, quorum: 2);
        Assert.Equal(14, Until);
        Reply("voter 2", second, quorum: 2);

        Assert.Equal(until, Until);
    }

    [Fact]
    public void A_voter_whose_replies_arrive_after_the_next_request_still_bridges_the_election()
    {
        Reply("leader", 10, LeaseReplyKind.Granted);

        Reply("own voter", 13, quorum: 2);
        Reply("own voter", 13.25, quorum: 2);
        Reply("own voter", 13.5, quorum: 2);
        Reply("slow voter", 13, quorum: 2);
        Assert.Equal(17, Until);

        Reply("slow voter", 13.25, quorum: 2);
        Assert.Equal(17.25, Until);
    }

    [Fact]
    public void A_voter_that_supports_a_leader_again_no_longer_counts_towards_a_majority_without_one()
    {
        Reply("leader", 10, LeaseReplyKind.Granted);

        Reply("own voter", 13, quorum: 2);
        Reply("own voter", 13.25);
        Reply("slow voter", 13, quorum: 2);

        Assert.Equal(14, Until);
    }

    [Theory]
    [InlineData(11, 14)]
    [InlineData(9, 17)] // another leader has granted it a lease since
    public void No_election_extends_the_lease_of_the_previous_leader(double ledAt, double until)
    {
        _state = _state.Leading(TimeSpan.FromSeconds(ledAt));
        Reply("leader", 10, LeaseReplyKind.Granted);

        Reply("voter", 13, quorum: 1);

        Assert.Equal(until, Until);
    }

    private void Reply(string from, double sentAt, LeaseReplyKind kind = LeaseReplyKind.Member, int quorum = 0) =>
        _state = _state.Handle(from, new LeaseReply(1, TimeSpan.FromSeconds(sentAt), kind, TimeSpan.FromSeconds(5), quorum), _hosts);
}
