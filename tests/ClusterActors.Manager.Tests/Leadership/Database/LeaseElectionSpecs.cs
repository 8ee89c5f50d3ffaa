using ClusterActors.Manager.Leadership.Database;
using ClusterActors.Manager.Leadership.Rules;
using static ClusterActors.Manager.Tests.Leadership.Database.LeaseSimulation;

namespace ClusterActors.Manager.Tests.Leadership.Database;

public static class LeaseElectionSpecs
{
    private static readonly TimeSpan Chaos = TimeSpan.FromMinutes(3);

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public static void Faults_never_lead_to_two_leaders_and_afterwards_one_leader_claims_every_worker() => RunWithFaults(Enumerable.Range(0, 25));

    [Fact]
    [Trait("Category", "Soak")]
    public static void Faults_never_lead_to_two_leaders_with_many_more_seeds() => RunWithFaults(Enumerable.Range(25, 300));

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public static void Faults_never_lead_to_two_leaders_while_the_nodes_have_different_leases() => RunWithFaults(Enumerable.Range(0, 6), mixesLeases: true);

    [Fact]
    [Trait("Category", "Soak")]
    public static void Faults_never_lead_to_two_leaders_while_the_nodes_have_different_leases_with_more_seeds() =>
        RunWithFaults(Enumerable.Range(6, 60), mixesLeases: true);

    [Fact]
    public static void After_a_failover_that_shows_a_short_lease_the_candidates_wait_for_a_leader_with_a_long_one()
    {
        var fleet = new LeaseSimulation(seed: 1, nodes: 0);
        fleet.Start(Lease / 5);
        fleet.Run(Lease * 2);
        var (first, newcomer) = (fleet.Leader!, fleet.Start(Lease * 2));
        fleet.Submit(first, new LeadershipInput.HandOver(newcomer.Name));
        fleet.Run(Lease, until: () => fleet.Leader == newcomer);

        newcomer.CutUntil = fleet.Now + (Lease * 10);
        fleet.FailOver(lostWrites: 10, outage: TimeSpan.Zero);
        fleet.Run(Lease * 4);

        Assert.Equal((first, null), (fleet.Leader, fleet.Violation));
    }

    [Fact]
    public static void A_leader_with_a_long_lease_renews_often_enough_for_a_node_with_a_short_one()
    {
        var fleet = new LeaseSimulation(seed: 1, nodes: 0);
        fleet.Start(Lease * 12);
        fleet.Run(Lease);
        var hasty = fleet.Start(Lease / 5);
        fleet.Run(Lease * 3);

        Assert.Equal(Lease * 10, fleet.Run(Lease * 10, until: () => !hasty.State.HasLiveLeader(hasty.Clock(fleet.Now))));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(15)]
    public static void After_a_rolling_restart_a_killed_leader_is_replaced_after_the_new_lease(int seconds)
    {
        var (fleet, lease) = (Started(nodes: 3), TimeSpan.FromSeconds(seconds));
        foreach (var old in fleet.Running.ToList())
        {
            fleet.Start(lease);
            fleet.Submit(old, LeadershipInput.Leave.Instance);
            fleet.Run(Lease * 3);
        }

        fleet.Leader!.IsRunning = false;

        Assert.InRange(fleet.Run(lease * 10, until: () => fleet.Leader is not null), lease * 0.7, lease * 1.5);
        Assert.Null(fleet.Violation);
    }

    [Theory]
    [InlineData(typeof(TrustsAnyServer))]
    [InlineData(typeof(CountsAcrossFailover))]
    [InlineData(typeof(CountsFromReply))]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public static void A_weakened_rule_leads_to_two_leaders(Type weakened) => Assert.Contains(Enumerable.Range(0, 1000), seed =>
    {
        var fleet = new LeaseSimulation(seed, nodes: 3, (LeaseElection)Activator.CreateInstance(weakened)!);
        fleet.Run(Chaos, hasFaults: true, until: () => fleet.Violation is not null);
        return fleet.Violation is not null;
    });

    [Fact]
    public static void A_killed_leader_is_replaced_after_a_little_more_than_one_lease()
    {
        var fleet = Started(nodes: 3);
        var leader = fleet.Leader!;

        leader.IsRunning = false;

        Assert.InRange(fleet.Run(Lease * 10, until: () => fleet.Leader is not null), Lease * 0.7, Lease * 1.5);
        Assert.Equal(2, fleet.Leader!.State.LeaderState!.Epoch);
    }

    [Fact]
    public static void A_handover_moves_leadership_to_its_target_without_waiting_for_the_lease()
    {
        var fleet = Started(nodes: 5);
        var target = fleet.Running.Last(node => node != fleet.Leader);

        fleet.Submit(fleet.Leader!, new LeadershipInput.HandOver(target.Name));

        Assert.InRange(fleet.Run(Lease * 10, until: () => fleet.Leader is not null), TimeSpan.Zero, Lease / 10);
        Assert.Same(target, fleet.Leader);
    }

    [Fact]
    public static void After_all_nodes_have_left_a_new_one_leads_at_once_at_a_higher_epoch()
    {
        var fleet = Started(nodes: 3);
        var nodes = fleet.Running.ToList();
        fleet.Submit(fleet.Leader!, new LeadershipInput.HandOver(nodes.First(node => node != fleet.Leader).Name));
        nodes.ForEach(node => fleet.Submit(node, LeadershipInput.Leave.Instance));
        Assert.InRange(fleet.Run(Lease * 10, until: () => !fleet.Running.Any()), TimeSpan.Zero, Lease / 2);

        fleet.Start();

        Assert.InRange(fleet.Run(Lease * 10, until: () => fleet.Leader is not null), TimeSpan.Zero, Lease / 10);
        Assert.Equal(2, fleet.Leader!.State.LeaderState!.Epoch);
    }

    [Fact]
    public static void A_leader_keeps_its_epoch_through_a_short_restart_of_the_database()
    {
        var fleet = Started(nodes: 3);

        fleet.FailOver(lostWrites: 2, outage: Lease / 10);
        var withoutLeader = fleet.Run(Lease * 3, until: () => fleet.Leader is null);

        Assert.Equal((Lease * 3, 1), (withoutLeader, fleet.Leader!.State.LeaderState!.Epoch));
    }

    [Fact]
    public static void Without_the_database_there_is_no_leader_and_every_node_names_the_cause()
    {
        var fleet = Started(nodes: 2);

        fleet.FailOver(lostWrites: 0, outage: Lease * 10);
        fleet.Run(Lease);

        Assert.Null(fleet.Leader);
        Assert.All(fleet.Running, node => Assert.Equal("the fleet's database cannot be used: refused", node.State.Database!.WhyNoLeader(TimeSpan.Zero)));
    }

    [Theory]
    [InlineData(new[] { 0, 1, 1 }, 1)]
    [InlineData(new[] { 0, 0, 1, 1, 1 }, 1)]
    [InlineData(new[] { 0, 1, 1, 2, 2, 2 }, 2)]
    [InlineData(new[] { 0, 1 }, 0)]
    [InlineData(new[] { 0, 0, 1, 1 }, 0)]
    [InlineData(new[] { 0, 1, 2 }, 0)]
    public static void In_a_partition_the_leader_gives_way_once_and_only_to_a_larger_side(int[] sides, int winner)
    {
        var fleet = new LeaseSimulation(seed: 1, sides.Length);
        fleet.Run(Lease * 2);
        foreach (var (node, side) in fleet.Running.OrderBy(node => node != fleet.Leader).ToList().Zip(sides))
            node.Side = side;

        fleet.Run(Lease * 2);
        var settled = fleet.Leader!.State.LeaderState!.Epoch;
        fleet.Run(Lease * 20);

        Assert.Equal((winner, settled, null), (fleet.Leader!.Side, fleet.Leader.State.LeaderState!.Epoch, fleet.Violation));
        Assert.All(fleet.Running, node => Assert.Equal(node.Side != winner, node.State.Database!.Standing.CutOff is not null));
    }

    [Fact]
    public static void Nodes_that_resume_after_a_stall_have_a_lease_to_reach_the_leader_before_it_gives_way()
    {
        var fleet = new LeaseSimulation(seed: 1, nodes: 3);
        fleet.Run(Lease * 2);
        var leader = fleet.Leader!;
        foreach (var node in fleet.Running.Where(node => node != leader))
            (node.FrozenUntil, node.Side) = (fleet.Now + (Lease * 3), 1);

        fleet.Run(Lease * 3.7);
        Assert.Same(leader, fleet.Leader);
        fleet.Run(Lease * 2);

        Assert.Equal((1, null), (fleet.Leader?.Side, fleet.Violation));
    }

    [Fact]
    public static void After_a_stall_of_all_nodes_the_leader_waits_anew_for_the_claim_of_a_larger_side()
    {
        var fleet = new LeaseSimulation(seed: 1, nodes: 3, maxDrift: 0);
        fleet.Run(Lease * 2);
        var leader = fleet.Leader!;
        foreach (var node in fleet.Running.Where(node => node != leader))
            (node.FrozenUntil, node.Side) = (fleet.Now + (Lease * 1.6), 1);

        // The leader notices the partition and renews once more, so the others do not take its lease when they resume.
        fleet.Run(Lease * 0.15);
        leader.FrozenUntil = fleet.Now + (Lease * 1.5);
        fleet.Run(Lease * 1.7);
        Assert.Same(leader, fleet.Leader);

        fleet.Run(Lease * 3, until: () => fleet.Leader != leader || !leader.State.Database!.Standing.MayBeOutnumbered(Lease, leader.Clock(fleet.Now)));

        Assert.NotSame(leader, fleet.Leader);
    }

    [Fact]
    public static void Twenty_idle_nodes_send_about_one_request_a_second_each()
    {
        var fleet = Started(nodes: 20);
        var before = fleet.Requests;

        fleet.Run(TimeSpan.FromSeconds(100));

        Assert.InRange((fleet.Requests - before) / 100, 18, 23);
    }

    private static LeaseSimulation Started(int nodes)
    {
        var fleet = new LeaseSimulation(seed: 1, nodes);
        fleet.Run(Lease);
        return fleet;
    }

    private static void RunWithFaults(IEnumerable<int> seeds, bool mixesLeases = false)
    {
        foreach (var seed in seeds)
        {
            var fleet = new LeaseSimulation(seed, nodes: 2 + (seed % 4), mixesLeases: mixesLeases);
            fleet.Run(Chaos, hasFaults: true);
            fleet.Run(Lease * 6);

            Assert.True(fleet.Violation is null, $"seed {seed}: {fleet.Violation}");
            var leader = fleet.Leader?.State;
            Assert.True(leader is not null, $"seed {seed}: no leader");
            Assert.All(fleet.Running, node => Assert.Equal((seed, new Fence(leader.LeaderState!.Epoch, leader.Self)), (seed, node.State.Fencing!.Fence)));
        }
    }

    private sealed class TrustsAnyServer : LeaseElection
    {
        protected override bool IsCurrent(DatabaseView view) => true;
    }

    private sealed class CountsAcrossFailover : LeaseElection
    {
        protected override bool IsUnchanged(DatabaseView before, DatabaseView after) => before.Lease?.Token == after.Lease?.Token;
    }

    private sealed class CountsFromReply : LeaseElection
    {
        protected override TimeSpan ValidUntil(LeadershipSettings settings, TimeSpan sentAt, TimeSpan now) => now + settings.Validity;
    }
}
