using System.Collections.Immutable;
using ClusterActors.FleetStore.Placement;
using ClusterActors.Protocol.Messages;
using ClusterActors.Replication.Rules;

namespace ClusterActors.FleetStore.Tests.Placement;

/// <summary>The register names the primary w1 and the replica w2, and has issued a number for a takeover.</summary>
public class StalledTakeoverSpecs
{
    private static readonly OriginRegister Register = new(2, new Ownership(1, new ReplicaId("w1", "w1"), new ReplicaSet(1, 1, [new ReplicaId("w2", "w2")])));
    private static readonly PlannerRules Rules = new(PlannedFleet.Lease, Copies: 2) { KeepsReplica = true };
    private static readonly PrimaryReport Fetching = new(0, OriginState.Restoring);
    private static readonly PrimaryReport AwaitingReplicas = Fetching with { Sequence = 7 };
    private static readonly PartitionRow Move = new() { Primary = "w1", Successor = "w2", IsPlanned = true, Holders = ["w2", "w1"] };

    private PlannerFacts _facts = new() { Rules = Rules, StartedAt = default, Registers = [Register] };
    private ImmutableArray<PartitionRow> _rows = [];

    [Fact]
    public void A_primary_that_takes_over_again_gets_back_the_replica_behind_a_link_that_was_cut()
    {
        Run(leases: 1, Worker("w1", Fetching) with { Unreachable = ["w2"] }, Replica("w2"), Worker("w3"));
        Assert.Equal("w1", Holders);

        Run(leases: 4, Worker("w1", AwaitingReplicas), Replica("w2"), Worker("w3"));

        Assert.Equal("w1 w2 w3", Holders);
    }

    [Fact]
    public void A_planned_move_gets_another_replica_when_the_old_primary_is_gone()
    {
        _rows = [Move];

        Run(leases: 2, Worker("w2", AwaitingReplicas), Worker("w3"));

        Assert.Equal("w2 w3", Holders);
    }

    [Fact]
    public void The_replaced_primary_becomes_a_replica_only_after_its_successor_has_waited_for_one()
    {
        _rows = [Move with { IsPlanned = false, Holders = ["w2", "w3"] }];
        PartitionsReport[] reports = [Worker("w1"), Worker("w2", AwaitingReplicas), Worker("w3")];
        Run(leases: 1, reports);
        Assert.Equal("w2 w3", Holders);

        Run(leases: 1, reports);

        Assert.Equal("w1 w2 w3", Holders);
    }

    [Fact]
    public void A_slow_move_gets_no_further_replica_until_it_has_waited_for_those_that_it_has()
    {
        _rows = [Move];
        var leaving = Replica("w1") with { IsLeaving = true };
        Run(leases: 4, leaving, Worker("w2", Fetching), Worker("w3"));
        Run(leases: 1, leaving, Worker("w2", AwaitingReplicas), Worker("w3"));
        Assert.Equal("w1 w2", Holders);

        Run(leases: 1, leaving, Worker("w2", AwaitingReplicas), Worker("w3"));

        Assert.Equal("w1 w2 w3", Holders);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_leaving_worker_that_returns_becomes_the_replica_if_there_is_no_other(bool isPlanned)
    {
        _rows = [Move with { IsPlanned = isPlanned }];
        Run(leases: 2, Worker("w2", AwaitingReplicas));
        Assert.Equal("w2", Holders);

        Run(leases: 1, Replica("w1") with { IsLeaving = true }, Worker("w2", AwaitingReplicas));

        Assert.Equal("w1 w2", Holders);
    }

    [Theory]
    [InlineData(true, 7, "w2 w3")]
    [InlineData(true, 0, "w1 w2 w3")]
    [InlineData(false, 7, "w1 w2 w3")]
    public void A_replica_that_is_catching_up_does_not_share_the_bandwidth_with_another(bool responds, int behind, string holders)
    {
        _rows = [Move with { IsPlanned = false, Holders = ["w2", "w3"] }];
        var report = AwaitingReplicas with { Copies = [new CopyView("w3", Counts: false, behind, 0, responds)] };

        Run(leases: 4, Worker("w1"), Worker("w2", report), Worker("w3"));

        Assert.Equal(holders, Holders);
    }

    private string Holders => string.Join(' ', _rows.Single().Holders.Order(StringComparer.Ordinal));

    private static PartitionsReport Worker(string node, params PrimaryReport[] primaries) => new(node, $"{node}:7000") { Primaries = [.. primaries] };

    private static PartitionsReport Replica(string node) => Worker(node) with { Replicas = [new ReplicaReport(0, node, SilentMs: 0)] };

    private void Run(int leases, params PartitionsReport[] reports)
    {
        for (var end = _facts.Now + (PlannedFleet.Lease * leases); _facts.Now < end;)
        {
            _facts = reports.Aggregate(_facts.At(_facts.Now + _facts.Rules.ReportInterval), (facts, report) => facts.With(report));
            _rows = PartitionPlanner.Plan(_facts, _rows).Rows;
        }
    }
}
