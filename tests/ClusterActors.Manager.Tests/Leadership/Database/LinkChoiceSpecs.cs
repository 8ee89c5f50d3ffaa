using System.Collections.Immutable;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Leadership.Database;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Manager.Tests.Registry;
using Microsoft.Extensions.Time.Testing;
using static ClusterActors.Manager.Tests.Leadership.Database.LeaseSimulation;
using PartialRegistry = ClusterActors.Manager.Registry.PartialRegistry;

namespace ClusterActors.Manager.Tests.Leadership.Database;

/// <summary>The nodes of a fleet are numbered by age. The oldest one leads.</summary>
public static class LinkChoiceSpecs
{
    [Theory]
    [InlineData(2, 1)]
    [InlineData(5, 4)]
    [InlineData(6, 4)]
    [InlineData(20, 4)]
    public static void A_follower_dials_the_four_oldest_and_the_leader_dials_all(int count, int links)
    {
        var (_, nodes) = Settled(count);

        Assert.Equal(count - 1, nodes[0].Dialed.Count);
        Assert.All(nodes.Skip(1), node => Assert.Equal(NamesOf(nodes.Where(other => other != node).Take(links)), node.Dialed));
    }

    [Fact]
    public static void After_a_handover_to_a_young_node_the_others_dial_it_too()
    {
        var (fleet, nodes) = Settled(8);
        Assert.Contains(nodes[7].Name, nodes[6].State.Database!.Links.Wanted([nodes[7].Name]));

        fleet.Submit(nodes[0], new LeadershipInput.HandOver(nodes[7].Name));
        fleet.Run(Lease * 4);

        Assert.Same(nodes[7], fleet.Leader);
        Assert.Equal(NamesOf([.. nodes.Take(4), nodes[7]]), nodes[6].Dialed);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public static void When_the_leader_loses_the_database_all_nodes_dial_its_successor_before_that_takes_over(int seed)
    {
        var (fleet, nodes) = Settled(10, seed);

        nodes[0].CutUntil = TimeSpan.MaxValue;

        AssertQuietTakeover(fleet, nodes[1..], maxLinks: 4);
    }

    [Theory]
    [InlineData(1, 1, 4)]
    [InlineData(2, 1, 4)]
    [InlineData(3, 3, 4)]
    [InlineData(4, 4, 5)]
    [InlineData(5, 9, 5)]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public static void When_the_oldest_nodes_die_the_others_dial_few_and_one_of_those_takes_over(int seed, int lost, int maxLinks)
    {
        var (fleet, nodes) = Settled(20, seed);

        nodes[..lost].ForEach(node => node.IsRunning = false);

        AssertQuietTakeover(fleet, nodes[lost..], maxLinks);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public static void When_the_leader_dies_in_a_partition_the_larger_side_leads_before_a_member_can_be_downed(int seed)
    {
        var (fleet, nodes) = Settled(12, seed);
        nodes[0].IsRunning = false;
        nodes[5..].ForEach(node => node.Side = 1);

        fleet.Run(Lease * 1.8, until: () => fleet.Leader is not null);
        fleet.Run(Lease, until: () => fleet.Leader?.Side == 1);

        Assert.Equal(1, fleet.Leader?.Side);
    }

    [Theory]
    [InlineData(1, 4)]
    [InlineData(2, 7)]
    public static void A_node_dials_all_only_after_the_second_timeout(int timeouts, int links)
    {
        var (fleet, nodes) = Settled(8);
        var (state, now) = (nodes[7].State, nodes[7].Clock(fleet.Now));

        for (var count = 0; count < timeouts; count++)
        {
            state = LeadershipDecisions.Step(state, LeadershipInput.Tick.Instance, now += Lease / 4).State;
            state = LeadershipDecisions.Step(state, new LeadershipInput.DatabaseFailed("timeout"), now += Lease).State;
        }

        Assert.Equal(links, state.Database!.Links.Wanted([]).Count);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public static void The_leader_gives_way_to_a_larger_side_that_has_none_of_the_oldest_nodes(int seed)
    {
        var (fleet, nodes) = Settled(11, seed);
        foreach (var node in nodes.Skip(5))
            node.Side = 1;

        fleet.Run(Lease * 2, until: () => fleet.Leader?.Side == 1);
        Assert.Equal(1, fleet.Leader?.Side);
        fleet.Run(Lease * 6);

        Assert.Equal((1, 2, null), (fleet.Leader!.Side, fleet.Leader.State.LeaderState!.Epoch, fleet.Violation));
    }

    [Fact]
    public static void A_young_node_counts_as_outnumbered_from_when_it_loses_its_leader()
    {
        var (fleet, nodes) = Settled(14);
        var young = nodes[^1];

        young.Side = 1;
        fleet.Run(Lease * 1.2);

        Assert.True(young.State.Database!.Standing.MayBeOutnumbered(Lease, young.Clock(fleet.Now)));
    }

    [Fact]
    public static void A_stall_does_not_count_as_time_without_contact_to_the_leader()
    {
        var (fleet, nodes) = Settled(3);
        nodes[2].Side = 1;
        fleet.Run(Lease, until: () => nodes[2].State.Database!.Standing.CutOff is not null);

        nodes[2].FrozenUntil = fleet.Now + (Lease * 2);
        fleet.Run(Lease * 2.2);

        Assert.InRange(nodes[2].Clock(fleet.Now) - nodes[2].State.Database!.Standing.CutOff!.Value.Since, TimeSpan.Zero, Lease / 2);
    }

    [Fact]
    public static void A_node_dials_all_while_it_lacks_the_database_and_few_again_afterwards()
    {
        var (fleet, nodes) = Settled(8);

        nodes[7].CutUntil = fleet.Now + Lease;
        fleet.Run(Lease / 2);
        Assert.Equal(7, nodes[7].Dialed.Count);
        fleet.Run(Lease * 4);

        Assert.Equal(4, nodes[7].Dialed.Count);
    }

    [Fact]
    public static void While_one_node_has_another_lease_all_nodes_dial_all()
    {
        var (fleet, _) = Settled(8);

        fleet.Start(Lease * 2);
        fleet.Run(Lease * 6);

        Assert.All(fleet.Running, node => Assert.Equal(8, node.Dialed.Count));
    }

    [Fact]
    public static void A_node_that_is_led_to_a_copy_dials_the_nodes_of_the_previous_list()
    {
        var (fleet, nodes) = Settled(8);
        var database = nodes[7].State.Database!;
        var now = nodes[7].Clock(fleet.Now);
        var astray = database with { View = database.View! with { Others = [] }, Standing = database.Standing.Locate("copy", [], Lease, now) };

        Assert.Equal(NamesOf(nodes.Take(7)), database.Links.Observe(astray, [], nodes[7].State.Settings, now).Wanted([]));
    }

    [Fact]
    public static void A_new_leader_awaits_the_reports_of_the_nodes_that_still_write()
    {
        var (fleet, nodes) = Settled(8);
        nodes[0].IsRunning = false;
        fleet.Run(Lease * 2, until: () => fleet.Leader is not null);
        var leader = fleet.Leader!;
        var gate = new LeadershipGate(new FakeTimeProvider(DateTimeOffset.MinValue + leader.Clock(fleet.Now)));
        gate.Publish(new LeadershipSnapshot(leader.State, leader.Name, ImmutableDictionary<string, KnownServer>.Empty));
        var manager = new ManagerDriver();

        foreach (var (link, node) in fleet.Running.Where(node => node != leader).Index())
        {
            Assert.True(PartialRegistry.AwaitsReports(manager.State, gate));
            manager.Report(link, ManagerDriver.AWorker(node.Name) with { Run = node.State.Self.Run });
        }

        Assert.False(PartialRegistry.AwaitsReports(manager.State, gate));
    }

    private static void AssertQuietTakeover(LeaseSimulation fleet, List<Node> survivors, int maxLinks)
    {
        var took = fleet.Run(Lease * 2, until: () => DialTooMany() || survivors.Contains(fleet.Leader!));
        Assert.False(DialTooMany());
        Assert.InRange(took, TimeSpan.Zero, Lease * 1.3);
        Assert.All(survivors.Where(node => node != fleet.Leader), node => Assert.Contains(fleet.Leader!.Name, node.Dialed));

        fleet.Run(Lease * 2, until: DialTooMany);
        Assert.False(DialTooMany());

        bool DialTooMany() => survivors.Any(node => node.State.LeaderState is null && node.Dialed.Count > maxLinks);
    }

    private static HashSet<string> NamesOf(IEnumerable<Node> nodes) => [.. nodes.Select(node => node.Name)];

    private static (LeaseSimulation Fleet, List<Node> Nodes) Settled(int count, int seed = 1)
    {
        var fleet = new LeaseSimulation(seed, nodes: 1, maxDrift: 0.05) { FollowsLinkChoice = true };
        fleet.Run(Lease);
        for (var started = 1; started < count; started++)
        {
            fleet.Start();
            fleet.Run(Lease / 17);
        }

        fleet.Run(Lease * 4);
        return (fleet, [.. fleet.Running]);
    }
}
