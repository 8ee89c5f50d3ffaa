using ClusterActors.FleetStore.Placement;
using ClusterActors.Protocol.Messages;
using ClusterActors.Replication.Rules;

namespace ClusterActors.FleetStore.Tests.Placement;

public class PartitionPlannerSpecs
{
    private const int Seeds = 40;

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public void After_every_kill_stop_and_new_worker_the_partitions_are_replicated_and_even()
    {
        for (var seed = 0; seed < Seeds; seed++)
        {
            var random = new Random(seed);
            var copies = random.Next(3);
            var fleet = new PlannedFleet(seed, partitions: random.Next(1, 25), copies, workers: random.Next(copies + 2, 8));
            fleet.Settle();
            for (var round = 0; round < 4; round++)
            {
                var victim = fleet.Running.ElementAt(random.Next(fleet.Running.Count));
                if (fleet.Running.Count <= copies + 1 || random.Next(3) == 0)
                    fleet.Add();
                else if (copies == 0 || random.Next(2) == 0)
                    fleet.Leaving.Add(victim);
                else
                    fleet.Running.Remove(victim);
                fleet.Run(PlannedFleet.Lease * random.NextDouble());
                if (random.Next(2) == 0)
                    fleet.RunWithoutLeader(PlannedFleet.Lease * (round % 2));
                fleet.Settle();
                AssertEven(fleet, copies, $"seed {seed}, round {round}");
            }
        }
    }

    [Theory]
    [InlineData(16, 20)]
    [InlineData(64, 20)]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public void A_store_that_began_on_one_worker_spreads_evenly_over_many(int partitions, int workers)
    {
        var fleet = new PlannedFleet(seed: 1, partitions, copies: 1, workers: 1);
        fleet.Settle();
        for (var i = 1; i < workers; i++)
            fleet.Add();

        fleet.Settle();

        AssertEven(fleet, copies: 1, $"{workers} workers");
    }

    [Fact]
    public void Replicas_are_on_other_machines_than_their_primaries()
    {
        var fleet = new PlannedFleet(seed: 1, partitions: 16, copies: 1, workers: 3, hosts: 1);
        fleet.Settle();
        fleet.Add("10.9.9.9");

        fleet.Settle();

        Assert.All(fleet.Members, members => Assert.Equal(2, members.DistinctBy(fleet.HostOf).Count()));
    }

    [Theory]
    [InlineData(3, 2)]
    [InlineData(3, 1)]
    [InlineData(6, 2)]
    public void Primaries_leave_two_workers_that_cannot_reach_each_other_and_return_afterwards(int workers, int copies)
    {
        var fleet = new PlannedFleet(seed: 1, partitions: 16, copies, workers);
        fleet.Settle();

        fleet.Cut = ["w1", "w2"];
        fleet.Settle();
        Assert.All(fleet.Members, members => Assert.True(members.Length == copies + 1 && !fleet.Cut.Contains(members[0]), string.Join(' ', members)));

        fleet.Cut = [];
        fleet.Run(PlannedFleet.Lease * 3);
        fleet.Settle();
        AssertEven(fleet, copies, "after the cut");
    }

    [Fact]
    public void A_quick_restart_and_a_new_leader_move_no_primary_and_no_replica_elsewhere()
    {
        var fleet = new PlannedFleet(seed: 1, partitions: 16, copies: 1, workers: 4);
        fleet.Settle();
        string[][] before = [.. fleet.Members];

        fleet.Running.Remove("w1");
        fleet.Run(PlannedFleet.Lease * 0.4);
        fleet.Running.Add("w1");
        fleet.Settle();
        fleet.ChangeLeader();
        fleet.Settle();

        Assert.Equal(before, fleet.Members);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(0, false)]
    public void A_new_leader_plans_on_the_first_reports_only_if_the_missing_worker_has_long_been_silent(int leases, bool isOrdered)
    {
        var fleet = new PlannedFleet(seed: 1, partitions: 6, copies: 2, workers: 3);
        fleet.Settle();
        fleet.Running.Remove("w1");
        fleet.RunWithoutLeader(PlannedFleet.Lease * leases);

        fleet.Run(PlannedFleet.Lease / 10);

        Assert.Equal(isOrdered ? (6, 2) : (0, 0), (fleet.Plan.Rows.Length, fleet.Plan.Rows.Count(row => row.Successor is not null)));
    }

    [Fact]
    public void A_partition_that_lost_all_its_workers_is_not_recreated_and_its_status_gives_the_fix()
    {
        var fleet = new PlannedFleet(seed: 1, partitions: 1, copies: 1, workers: 3);
        fleet.Settle();
        var lost = fleet.Members.Single();

        fleet.Running.ExceptWith(lost);
        fleet.ChangeLeader();
        fleet.Settle();

        var status = Assert.Single(fleet.Plan.Statuses);
        Assert.Equal((OriginState.Waiting, lost[0]), (status.State, status.Primary));
        Assert.Contains($"start {lost[0]} or {lost[1]} with its disk", status.Why, StringComparison.Ordinal);
        Assert.Contains($"backup adopt fleet/0 --by {fleet.Running.Single()} --force", status.Why, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0.1, null)]
    [InlineData(0.6, "w2")]
    public void A_new_primary_is_not_replaced_for_the_silence_of_the_previous_one(double leases, string? successor)
    {
        ReplicaId[] members = [new("w0", "a"), new("w1", "b"), new("w2", "c")];
        var facts = new PlannerFacts { Rules = new PlannerRules(PlannedFleet.Lease, 2), StartedAt = default }
            .With([new OriginRegister(1, new Ownership(1, members[0], new ReplicaSet(1, 1, [members[1], members[2]])))])
            .With([new OriginRegister(2, new Ownership(2, members[1], new ReplicaSet(2, 1, [members[2]])))])
            .At(PlannedFleet.Lease * leases)
            .With(new PartitionsReport("w2", "10.0.0.2:7000") { Replicas = [new ReplicaReport(0, "c", SilentMs: 1_000_000)] });

        Assert.Equal(successor, PartitionPlanner.Plan(facts, []).Rows.Single().Successor);
    }

    [Theory]
    [InlineData("promoted", OriginState.Restoring)]
    [InlineData("another", OriginState.Waiting)]
    internal void A_primary_that_was_last_reported_as_a_replica_is_not_shown_as_lost(string reported, OriginState state)
    {
        var active = new Ownership(2, new ReplicaId("w1", "promoted"), new ReplicaSet(2, 1, [new ReplicaId("w2", "demoted")]));
        var facts = new PlannerFacts { Rules = new PlannerRules(PlannedFleet.Lease, 1), StartedAt = default, Registers = [new OriginRegister(2, active)] }
            .With(new PartitionsReport("w1", "10.0.0.1:7000") { Replicas = [new ReplicaReport(0, reported, 0)] });

        var status = PartitionPlanner.Plan(facts, []).Statuses.Single();

        Assert.Equal(state, status.State);
        Assert.Equal(state == OriginState.Waiting, status.Why!.Contains("--force", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(false, false, "w1")]
    [InlineData(false, true, null)]
    [InlineData(true, false, null)]
    public void A_partition_without_a_register_is_created_only_if_it_cannot_have_existed(bool isRecovered, bool hasReplica, string? creator)
    {
        var facts = new PlannerFacts { Rules = new PlannerRules(PlannedFleet.Lease, 1), StartedAt = default, Registers = [OriginRegister.Empty], IsRecovered = isRecovered }
            .With(new PartitionsReport("w1", "10.0.0.1:7000") { Replicas = hasReplica ? [new ReplicaReport(0, "store", 0)] : [] });

        Assert.Equal(creator, PartitionPlanner.Plan(facts, []).Rows.Single().Successor);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public void A_worker_with_a_stalled_disk_loses_its_primaries_and_gets_its_share_back(bool reportsStall)
    {
        for (var seed = 0; seed < 10; seed++)
        {
            var fleet = new PlannedFleet(seed, partitions: 16, copies: 2, workers: 3);
            fleet.Settle();

            (fleet.Stalled, fleet.ReportsStall) = ("w1", reportsStall);
            fleet.Run(PlannedFleet.Lease * 4);
            Assert.DoesNotContain(fleet.Members, members => members.Contains("w1"));

            fleet.Stalled = null;
            fleet.Run(PlannedFleet.Lease * 4);
            fleet.Settle();
            AssertEven(fleet, copies: 2, $"seed {seed}");
        }
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    [InlineData(3, true)]
    public void Puts_stop_when_fewer_than_two_of_three_disks_have_space(int full, bool stops)
    {
        var fleet = new PlannedFleet(seed: 1, partitions: 6, copies: 2, workers: 3);
        fleet.Settle();

        fleet.Full.UnionWith(fleet.Running.Take(full));
        fleet.Settle();

        Assert.All(fleet.Plan.Rows, row => Assert.Equal(stops, row.IsFull));
    }

    [Fact]
    public void New_workers_take_the_place_of_replicas_whose_disks_are_full()
    {
        var fleet = new PlannedFleet(seed: 1, partitions: 6, copies: 2, workers: 3);
        fleet.Settle();
        fleet.Full.UnionWith(["w2", "w3"]);
        fleet.Settle();

        fleet.Add();
        fleet.Settle();

        Assert.All(fleet.Members, members => Assert.Contains("w4", members));
        Assert.DoesNotContain(fleet.Plan.Rows, row => row.IsFull);
    }

    private static void AssertEven(PlannedFleet fleet, int copies, string when)
    {
        Assert.True(fleet.Members.All(members => members.Length == copies + 1 && members.All(fleet.Running.Contains)), $"{when}: a replica is missing");
        Assert.DoesNotContain(fleet.Running, fleet.Leaving.Contains);
        int[] held = [.. fleet.Running.Select(node => fleet.Members.Count(members => members.Contains(node)))];
        int[] primaries = [.. fleet.Running.Select(node => fleet.Members.Count(members => members[0] == node))];
        Assert.True(held.Max() - held.Min() <= 1, $"{when}: partitions {string.Join(' ', held)}");
        Assert.True(primaries.Max() - primaries.Min() <= 1, $"{when}: primaries {string.Join(' ', primaries)}");
    }
}
