using ClusterActors.Manager.Tests.Leadership.Database;
using Xunit.Abstractions;

namespace ClusterActors.Membership.Tests.Leases;

public class MemberSimulationSpecs(ITestOutputHelper output)
{
    // A member trusts 80 % of its lease, which covers clocks that are 20 % apart.
    private const double MaxDrift = 0.1;

    // The first seed that needs each member's limit.
    private const int FirstMixedSeed = 161;

    private static readonly TimeSpan Lease = LeaseSimulation.Lease;

    [Fact]
    public void No_member_is_downed_while_it_holds_a_lease() => RunWithFaults(Enumerable.Range(0, 6));

    [Fact]
    [Trait("Category", "Soak")]
    public void No_member_is_downed_while_it_holds_a_lease_with_many_more_seeds() => RunWithFaults(Enumerable.Range(6, 200));

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public void No_member_is_downed_while_it_holds_a_lease_if_the_nodes_have_different_leases() => Assert.All(Enumerable.Range(FirstMixedSeed, 8), seed =>
    {
        var members = new MemberSimulation(seed, nodes: 3, MaxDrift, mixesLeases: true);
        members.RunWithFaults();
        Assert.True(members.Violation is null, $"seed {seed}: {members.Violation}");
    });

    [Fact]
    public void Without_the_limit_of_each_member_one_with_a_long_lease_is_downed_too_early() => Assert.Contains(Enumerable.Range(FirstMixedSeed, 300), seed =>
    {
        var members = new MemberSimulation(seed, nodes: 3, MaxDrift, Omission.MembersLimitTheirLeases, mixesLeases: true);
        members.RunWithFaults();
        output.WriteLine($"seed {seed}: {members.Violation}");
        return members.Violation is not null;
    });

    [Theory]
    [InlineData(Omission.LeaderLimitsItsOwnLease, 2)]
    [InlineData(Omission.HandoverIsNoExpiry, 4)]
    [InlineData(Omission.ConfirmationsDelayTheDowning, 8)]
    [InlineData(Omission.LateLeaderWaitsAgain, 5)]
    public void Without_a_rule_a_member_is_downed_while_it_holds_a_lease(Omission omission, int firstSeed) =>
        Assert.Contains(Enumerable.Range(firstSeed, 100), seed =>
        {
            var members = new MemberSimulation(seed, nodes: 3, MaxDrift, omission);
            members.RunWithFaults();
            output.WriteLine($"seed {seed}: {members.Violation}");
            return members.Violation is not null;
        });

    [Theory]
    [InlineData(3, 1.2)]
    [InlineData(8, 1.3)]
    public void A_lost_leader_is_downed_after_about_one_lease_and_the_others_keep_theirs(int nodes, double leases)
    {
        foreach (var seed in Enumerable.Range(0, 10))
        {
            var members = new MemberSimulation(seed, nodes, maxDrift: 0.001);
            members.Run(Lease * (2 + (seed * 0.023)));

            members.Fleet.Leader!.IsRunning = false;

            Assert.InRange(members.Run(Lease * 3, until: () => members.Downed > 0), Lease * 0.8, Lease * leases);
            members.Run(Lease);
            Assert.Equal((1, 0, null), (members.Downed, members.Lapses, members.Violation));
        }
    }

    private static void RunWithFaults(IEnumerable<int> seeds)
    {
        foreach (var seed in seeds)
        {
            var members = new MemberSimulation(seed, nodes: 2 + (seed % 3), MaxDrift);
            members.RunWithFaults();

            Assert.True(members.Violation is null, $"seed {seed}: {members.Violation}");
        }
    }
}
