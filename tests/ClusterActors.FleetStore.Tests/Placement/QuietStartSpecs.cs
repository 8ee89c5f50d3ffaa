using System.Collections.Immutable;
using ClusterActors.FleetStore.Placement;
using ClusterActors.Protocol.Messages;
using ClusterActors.Replication.Rules;

namespace ClusterActors.FleetStore.Tests.Placement;

/// <summary>Late reports, as on a busy machine, cause neither competing primaries nor warnings.</summary>
public sealed class QuietStartSpecs
{
    private static readonly PlannerRules Rules = new(PlannedFleet.Lease, 1);
    private static readonly PlannerFacts Empty = new() { Rules = Rules, StartedAt = default, Registers = [OriginRegister.Empty] };

    [Theory]
    [InlineData(1.0, "w1")]
    [InlineData(1.3, "w2")]
    public void A_new_partition_gets_another_creator_only_if_the_first_stays_silent(double leases, string creator)
    {
        var facts = Empty.With(ReportOf("w1"));
        var ordered = PartitionPlanner.Plan(facts, []).Rows;

        var plan = PartitionPlanner.Plan(facts.At(Rules.Lease * leases).With(ReportOf("w2")), ordered);

        Assert.Equal(creator, plan.Rows.Single().Successor);
    }

    [Theory]
    [InlineData("w1", "w1", false, true)]
    [InlineData("w1", "w1", true, false)]
    [InlineData("w1", "w2", false, false)]
    [InlineData(null, "w1", false, false)]
    public void The_only_voter_creates_no_store_until_another_worker_reports_or_the_fleet_is_new(string? voter, string other, bool isNew, bool waits)
    {
        var facts = (Empty with { Rules = Rules with { SoleVoter = voter }, IsFleetNew = isNew }).With(ReportOf("w1")).With(ReportOf(other));

        Assert.Equal(waits, facts.At(Rules.Lease * 100).AwaitsWorkers());
    }

    [Fact]
    public void A_new_leader_lets_a_worker_finish_the_partition_that_it_is_creating()
    {
        var facts = (Empty with { Registers = [new OriginRegister(1, null)] })
            .With(ReportOf("w1"))
            .With(ReportOf("w2") with { Primaries = [new PrimaryReport(0, OriginState.Waiting)] });

        Assert.Equal("w2", PartitionPlanner.Plan(facts, []).Rows.Single().Successor);
    }

    [Theory]
    [InlineData(1.0, false)]
    [InlineData(1.3, true)]
    public void The_loss_of_a_partition_is_suggested_only_after_its_primary_has_had_time_to_report(double leases, bool isSuggested)
    {
        var active = new Ownership(1, new ReplicaId("w1", "store"), new ReplicaSet(1, 0, []));
        var facts = (Empty with { Registers = [new OriginRegister(1, active)] }).At(Rules.Lease * leases).With(ReportOf("w2"));

        Assert.Equal(isSuggested, PartitionPlanner.Plan(facts, []).Statuses.Single().Why!.Contains("accept the loss", StringComparison.Ordinal));
    }

    [Fact]
    public void No_loss_is_advised_while_the_silent_primary_is_known_to_run()
    {
        var active = new Ownership(1, new ReplicaId("w1", "store"), new ReplicaSet(1, 0, []));
        var facts = (Empty with { Registers = [new OriginRegister(1, active)], Running = ["w1"] }).At(Rules.Lease * 2).With(ReportOf("w2"));

        Assert.StartsWith("w1 runs, but does not report", PartitionPlanner.Plan(facts, []).Statuses.Single().Why, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(OriginState.Broken, 0)]
    [InlineData(OriginState.Waiting, 2)]
    [InlineData(OriginState.Degraded, 12)]
    internal void A_problem_is_due_for_one_warning_when_it_has_lasted(OriginState state, int leases)
    {
        var (facts, problems) = (Empty.With(ReportOf("w1")).With(ReportOf("w2")), PartitionProblems.None);
        ImmutableArray<PartitionStatus> statuses = [new PartitionStatus(0, state) { Why = "the reason" }];
        List<int> due = [];

        for (var passed = 0; passed < 20; passed++)
        {
            problems = problems.Next(facts.At(Rules.Lease * passed), statuses);
            due.AddRange(problems.Due.Select(_ => passed));
        }

        Assert.Equal([leases], due);
    }

    private static PartitionsReport ReportOf(string node) => new(node, $"{node}:7000");
}
