using ClusterActors.Replication.Rules;
using static ClusterActors.Replication.Tests.Rules.PrimaryDriver;

namespace ClusterActors.Replication.Tests.Rules;

/// <summary>Which workers a primary keeps as its replicas.</summary>
public class SetChangeSpecs
{
    private static readonly OriginRegister OfPredecessor = new(3, new Ownership(2, new ReplicaId("q", "old"), Set(0) with { Version = 8 }));

    [Fact]
    public void A_lost_replica_stays_for_two_leases_while_a_quorum_responds()
    {
        var primary = Serving(1, ["a", "b"]).Give(new PrimaryInput.Lost("b"));

        Assert.Null(primary.Pass(1.9).Give(new PrimaryInput.Lost("b")).Reads().State.Next);
        Assert.Equal(Set(1, "a") with { Version = 2 }, primary.Pass(0.1).Reads().State.Next);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_only_replica_is_given_up_soon_unless_the_settings_keep_it(bool keepsReplica)
    {
        var primary = Serving(1, ["a"], PrimaryDriver.Rules with { KeepsReplica = keepsReplica }).Give(new PrimaryInput.Lost("a"));

        Assert.Null(primary.Pass(0.2).Reads().State.Next);
        Assert.Equal(keepsReplica ? null : Set(0) with { Version = 2 }, primary.Pass(0.1).Reads().State.Next);
    }

    [Fact]
    public void A_worker_that_has_left_the_fleet_is_replaced_after_two_leases_and_released_when_the_register_has_the_new_set()
    {
        var primary = Serving(1, ["a", "b"]).Knows("a", "c");
        Assert.Equal(["b", "a"], primary.Pass(1.9).Knows("a", "c").State.Wanted.AsEnumerable());

        var next = primary.Pass(0.1).Knows("a", "c").Catches("a", "c").Reads().State.Next;
        Assert.Equal(Set(1, "a", "c") with { Version = 2 }, next);
        Assert.Empty(primary.Take<PrimaryEffect.Release>());

        Assert.Equal([new PrimaryEffect.Release("b", new ReplicaId("b", "store-b"))], primary.Reads(primary.Naming(next)).Take<PrimaryEffect.Release>());
    }

    [Fact]
    public void A_listed_worker_that_cannot_be_reached_is_passed_over_after_two_leases()
    {
        var primary = new PrimaryDriver(Set(0)).Knows("a", "b", "c").Catches("a");

        Assert.Equal(["a", "b"], primary.Pass(1.9).Knows("a", "b", "c").State.Wanted.AsEnumerable());
        Assert.Equal(["a", "c"], primary.Pass(0.1).Knows("a", "b", "c").State.Wanted.AsEnumerable());
    }

    [Theory]
    [InlineData(false, "a,b")]
    [InlineData(true, "c")]
    public void An_incomplete_list_of_workers_displaces_no_replica_but_the_planner_does(bool isPlaced, string wanted)
    {
        var primary = Serving(1, ["a", "b"], PrimaryDriver.Rules with { IsPlaced = isPlaced });
        var incomplete = new PrimaryInput.WorkersKnown(["c"], IsSettled: false);

        Assert.Equal(wanted.Split(','), primary.Give(incomplete).Pass(3).Give(incomplete).State.Wanted.AsEnumerable());
    }

    [Theory]
    [InlineData(false, 1.5)]
    [InlineData(true, 0.2)]
    public void A_new_primary_waits_a_while_for_all_its_replicas_and_proposes_a_version_above_the_register(bool followsLoss, double leases)
    {
        var primary = new PrimaryDriver(null, PrimaryDriver.Rules with { FollowsLoss = followsLoss }).Knows("a", "b").Catches("a");

        Assert.Null(primary.Pass(leases - 0.1).Reads(OfPredecessor).State.Next);
        Assert.Equal(Set(1, "a") with { Version = 9 }, primary.Pass(0.1).Reads(OfPredecessor).State.Next);
        Assert.Equal(Set(1, "a", "b") with { Version = 10 }, primary.Catches("b").Reads(OfPredecessor).State.Next);
    }

    [Theory]
    [InlineData(true, false, "", true)]
    [InlineData(true, true, "", true)]
    [InlineData(false, false, "", false)]
    [InlineData(false, false, "a", true)]
    public void A_new_primary_does_not_wait_for_replicas_that_it_cannot_expect(bool isFirst, bool isPlaced, string worker, bool proposes)
    {
        string[] workers = worker.Length == 0 ? [] : [worker];
        var primary = new PrimaryDriver(null, PrimaryDriver.Rules with { IsPlaced = isPlaced }).Knows(workers).Catches(workers);

        Assert.Equal(proposes, primary.Reads(isFirst ? null : OfPredecessor).State.Next is not null);
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(false, false)]
    public void A_new_primary_does_not_start_alone_if_it_has_planned_or_required_replicas(bool isPlaced, bool degrades) =>
        Assert.Null(new PrimaryDriver(null, PrimaryDriver.Rules with { IsPlaced = isPlaced, Degrades = degrades }).Knows("a").Reads().State.Next);

    [Fact]
    public void The_register_names_a_new_replica_only_when_it_has_all_that_was_committed_before()
    {
        var primary = new PrimaryDriver(Set(1, "a"), next: Set(1, "b") with { Version = 2 }).Catches("a", "b");
        var answer = new PrimaryInput.RegisterAnswered(new RegisterAnswer.Found(7, primary.Naming(Set(1, "a"))));

        Assert.Empty(PrimaryRules.Step(primary.State with { NextFrom = 2 }, answer, primary.Now).Effects);
        Assert.IsType<PrimaryEffect.Change>(Assert.Single(PrimaryRules.Step(primary.State with { NextFrom = 1 }, answer, primary.Now).Effects));
    }

    [Fact]
    public void A_proposal_whose_replica_does_not_catch_up_is_withdrawn_with_a_higher_version()
    {
        var primary = new PrimaryDriver(Set(1, "a"), next: Set(1, "b") with { Version = 2 }).Catches("a");
        Assert.Empty(primary.Reads().Take<PrimaryEffect.Change>());

        var change = Assert.Single(primary.Pass(0.3).Reads().Take<PrimaryEffect.Change>());

        Assert.Empty(primary.Pass(1).Take<PrimaryEffect>());
        Assert.Equal(Set(1, "a") with { Version = 3 }, change.Value.Active!.Set);
    }
}
