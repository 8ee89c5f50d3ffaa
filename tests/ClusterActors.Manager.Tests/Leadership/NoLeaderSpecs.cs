using System.Collections.Immutable;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Leadership.Rules;
using static ClusterActors.Manager.Tests.Leadership.AuthorityDriver;

namespace ClusterActors.Manager.Tests.Leadership;

public class NoLeaderSpecs
{
    private static KnownServer Server(string name, bool linked = true, bool? admitted = true) => new(
        new PeerStatus(name, $"{name}#1", Three.Id, name.Replace('m', 'n'), 2, 0, admitted is { } votes ? new VoterReport(0, votes, default, default, null, 0) : null),
        TimeSpan.Zero,
        linked);

    private static string Why(AuthorityDriver node, params KnownServer[] servers) => NoLeader.Why(
        new LeadershipSnapshot(node.State, "n0", servers.ToImmutableDictionary(server => server.Status.Address)), node.Now);

    private static string WhyWith(NameMismatch mismatch)
    {
        var node = Voter(rank: 0);
        return NoLeader.Why(new LeadershipSnapshot(node.State, "n0", ImmutableDictionary<string, KnownServer>.Empty) { Mismatches = [mismatch] }, node.Now);
    }

    [Fact]
    public void Voters_that_cannot_be_reached_are_named_as_far_as_their_ids_are_known() =>
        Assert.Equal(
            "1 of 3 voters can be reached and 2 are needed; n1, m2 cannot be reached (if they are permanently lost, use force-authority)",
            Why(Voter(rank: 0), Server("m1", linked: false)));

    [Fact]
    public void A_running_voter_with_another_address_is_named_and_force_is_not_advised() =>
        Assert.Equal(
            "1 of 3 voters can be reached and 2 are needed; the server dialed as m1 calls itself new:1, so it does not vote "
                + "(if its host has changed, set its clustersHost to the old value); m2 cannot be reached",
            WhyWith(new NameMismatch("m1", "new:1")));

    [Theory]
    [InlineData("m1", "m0")]
    [InlineData("other:1", "new:1")]
    public void An_alias_of_another_voter_or_of_a_stranger_does_not_stand_for_a_missing_voter(string dialed, string name) =>
        Assert.EndsWith(
            "; m1, m2 cannot be reached (if they are permanently lost, use force-authority)",
            WhyWith(new NameMismatch(dialed, name)),
            StringComparison.Ordinal);

    [Fact]
    public void A_node_that_does_not_vote_counts_only_the_others() =>
        Assert.StartsWith("1 of 3 voters can be reached", Why(new AuthorityDriver(new ManagerRun("w0", "w0#1"), rank: null), Server("m1")), StringComparison.Ordinal);

    [Fact]
    public void Voters_that_may_not_vote_are_named_with_what_to_do() =>
        Assert.Equal(
            "n1, n2 may not vote: its ballot is new and not yet known to all other voters, or it was lost (use readmit)",
            Why(Voter(rank: 0), Server("m1", admitted: false), Server("m2", admitted: null)));

    [Fact]
    public void The_reason_names_the_local_node_when_it_is_not_admitted()
    {
        var node = new AuthorityDriver(ballot: BallotOf("m0", admitted: false));

        Assert.StartsWith("n0, n1 may not vote", Why(node, Server("m1", admitted: false), Server("m2")), StringComparison.Ordinal);
    }

    [Fact]
    public void A_minority_that_may_not_vote_is_not_given_as_the_reason() =>
        Assert.Equal("an election is due", Why(Voter(), Server("m1"), Server("m2", admitted: false)));

    [Fact]
    public void The_reason_names_a_running_election()
    {
        var node = Voter(promised: 4, rank: 0);
        node.Give(LeadershipInput.TakeOver.Instance);

        Assert.Equal("n0 is a candidate at epoch 5", Why(node, Server("m1")));
    }

    [Fact]
    public void The_reason_names_the_remaining_wait_after_a_recent_start()
    {
        var node = new AuthorityDriver(ballot: BallotOf("m0"), rank: null);
        node.Advance(3.5);

        Assert.Equal("the voters started recently and wait another 1.5 s for earlier leases to expire", Why(node, Server("m1")));
    }

    [Fact]
    public void The_reason_names_the_lease_of_the_previous_leader_until_it_expires()
    {
        var node = Voter();
        node.Renew(M1, 3);
        node.Advance(1);

        Assert.Equal("the lease of n1 expires in 4 s", Why(node, Server("m1")));
        node.Advance(4);
        Assert.Equal("an election is due", Why(node, Server("m1")));
    }

    [Fact]
    public void A_new_fleet_names_the_voter_that_it_waits_for() =>
        Assert.Equal(
            "a new fleet elects its first leader when all voters have reached each other; start m2",
            Why(new AuthorityDriver(ballot: BallotOf("m0", admitted: false)), Server("m1", admitted: false)));
}
