using ClusterActors.FleetStore.Placement;
using ClusterActors.Protocol.Messages;
using ClusterActors.Replication.Rules;

namespace ClusterActors.FleetStore.Tests.Placement;

public class RegisterRecoverySpecs
{
    private static readonly Ownership Older = Entry(2, "w1", "w2", "w3");
    private static readonly Ownership Newer = Entry(5, "w3", "w1", "w2");

    [Fact]
    public void The_highest_entry_wins_once_all_workers_have_reported_or_most_agree()
    {
        foreach (var reports in new[] { new[] { Report("w1", Older), Report("w2", Newer), Report("w3", Older) }, [Report("w3", Newer), Report("w2", Newer)] })
            Assert.Equal(new OriginRegister(5, Newer), new RegisterRecovery(Facts(OriginRegister.Empty, reports)).Restore(0));
    }

    [Fact]
    public void One_worker_of_three_restores_no_entry_and_the_status_names_the_others()
    {
        var facts = Facts(OriginRegister.Empty, Report("w1", Older));

        Assert.Equal(new OriginRegister(2, null), new RegisterRecovery(facts).Restore(0));
        Assert.Contains("start w2 or w3", PartitionPlanner.Plan(facts, []).Statuses.Single().Why, StringComparison.Ordinal);
    }

    [Fact]
    public void A_worker_with_an_older_disk_does_not_make_a_majority() =>
        Assert.Equal(["w3"], new RegisterRecovery(Facts(OriginRegister.Empty, Report("w1", Older), Report("w2", Newer))).Awaited(0));

    [Fact]
    public void A_primary_that_still_serves_restores_its_entry_alone() => Assert.Equal(
        Newer, new RegisterRecovery(Facts(OriginRegister.Empty, Report("w3", Newer) with { Primaries = [new PrimaryReport(0, OriginState.Serving)] })).Restore(0)?.Active);

    [Theory]
    [InlineData(false, "w1 w2 w3", "w1", null)]
    [InlineData(true, "w1", "w1", "start the other workers")]
    [InlineData(true, "w1 w2 w3", "w1 w2", "start w3")]
    [InlineData(true, "w1 w2 w3", "w1 w2 w3", null)]
    public void An_entry_without_replicas_that_its_primary_doubts_waits_for_every_worker(bool isDoubted, string named, string running, string? advice)
    {
        var alone = new Ownership(1, new ReplicaId("w1", "w1"), new ReplicaSet(1, 0, []));
        var facts = Facts(OriginRegister.Empty, [.. running.Split(' ').Select(node => PlacementJson.ReadReport(PlacementJson.Write(Report(node, alone) with
        {
            Claims = [new RegisterClaim(0, alone) { IsDoubted = isDoubted && node == "w1" }],
            Named = named.Split(' '),
        })))]);

        Assert.Equal(advice is null ? alone.Rank : null, new RegisterRecovery(facts).Restore(0)?.Active?.Rank);
        Assert.Contains(advice ?? "lost its register", PartitionPlanner.Plan(facts, []).Statuses.Single().Why, StringComparison.Ordinal);
    }

    [Fact]
    public void No_failover_is_ordered_from_a_register_that_was_rolled_back()
    {
        var register = new OriginRegister(2, Older);
        PartitionsReport[] Reports(Ownership known) => [.. Older.Set.Replicas.Select(replica => Report(replica.Node, known) with { Replicas = [new ReplicaReport(0, replica.Store, 60_000)] })];
        Assert.NotNull(PartitionPlanner.Plan(Facts(register, Reports(Older)), []).Rows.Single().Successor);

        var row = PartitionPlanner.Plan(Facts(register, Reports(Newer)), []).Rows.Single();

        Assert.Equal((null, true), (row.Successor, row.IsRecovering));
    }

    [Fact]
    public void An_entry_that_no_worker_has_confirmed_is_not_given_to_the_workers() =>
        Assert.Null(PartitionPlanner.Plan(Facts(new OriginRegister(5, Newer), Report("w1", Older)), []).Rows.Single().Register);

    private static Ownership Entry(long number, params string[] nodes) =>
        new(number, new ReplicaId(nodes[0], nodes[0]), new ReplicaSet(number, 1, [.. nodes.Skip(1).Select(node => new ReplicaId(node, node))]));

    private static PartitionsReport Report(string node, Ownership known) => PlacementJson.ReadReport(PlacementJson.Write(
        new PartitionsReport(node, "10.0.0.1:7000") { Ranks = [known.Rank], Claims = [new RegisterClaim(0, known)], Named = ["w1", "w2", "w3"] }));

    private static PlannerFacts Facts(OriginRegister register, params PartitionsReport[] reports) => reports.Aggregate(
        new PlannerFacts { Rules = new PlannerRules(PlannedFleet.Lease, 2), StartedAt = default, Registers = [register] }, (facts, report) => facts.With(report));
}
