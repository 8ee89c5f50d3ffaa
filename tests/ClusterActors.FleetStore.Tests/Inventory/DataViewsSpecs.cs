using ClusterActors.FleetStore.Inventory;
using ClusterActors.FleetStore.Placement;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using ClusterActors.Replication.Rules;
using static ClusterActors.FleetStore.Tests.Inventory.Facts;
using FleetFacts = ClusterActors.FleetStore.Inventory.FleetFacts;

namespace ClusterActors.FleetStore.Tests.Inventory;

public class DataViewsSpecs
{
    private static StoreView A(FleetFacts fleet) => DataViews.Of(fleet).LocalStores.Single(store => store.Name == "a");

    [Theory]
    [InlineData("a")]
    [InlineData("x")]
    public void No_loss_is_advised_while_a_worker_with_the_data_still_runs(string unheard)
    {
        var fleet = Of(Live("b"), Live(unheard) with { IsLive = false, IsUnheard = true }).Naming("a", 1, "x", "b");

        Assert.Equal($"{unheard} still runs. Check that clustersPort and akkaPort are open between all nodes", A(fleet).Action);
    }

    [Theory]
    [InlineData(1, "b", "Start a again, or run 'backup adopt a --by b'")]
    [InlineData(0, "b", "Start a again, or run 'backup adopt a --by b --force', which may lose the last writes")]
    [InlineData(1, "x,b", "Start a or x again, or run 'backup adopt a --by b --force', which may lose the last writes")]
    [InlineData(2, "x,b", "Start a or x again, or run 'backup adopt a --by b'")]
    [InlineData(1, "x", "No live worker has a copy. Start a or x again, or run 'backup retire a' if the data is lost or not needed")]
    public void A_store_whose_worker_is_forgotten_is_listed_with_its_remedy(int needed, string replicas, string action)
    {
        var fleet = Of(Live("b")).Naming("a", needed, replicas.Split(','));

        var store = A(fleet);

        Assert.Equal((false, "a", "a cannot be reached, and no other worker serves this store", action), (store.IsServed, store.Primary, store.Problem, store.Action));
        Assert.False(DataViews.Of(fleet).Workers.Single(worker => worker.Node == "a").IsLive);
    }

    [Fact]
    public void The_last_report_of_a_dead_worker_does_not_count() =>
        Assert.Equal(OriginState.Waiting, A(Of(Live("a") with { IsLive = false }, Live("b")).Naming("a", 1, "b")).State);

    [Fact]
    public void A_new_manager_suggests_nothing_before_the_workers_have_reported()
    {
        var store = A(Of(Live("b")).Naming("a", 1, "b") with { IsSettled = false });

        Assert.Equal((OriginState.Unknown, null), (store.State, store.Action));
    }

    [Fact]
    public void A_store_in_custody_is_not_served_and_names_its_custodian()
    {
        var store = A(Of(Live("b", Custody), Live("c")).Naming("b", 1, "c"));

        Assert.Equal((false, true), (store.IsServed, store.IsInCustody));
        Assert.Contains("'backup adopt a --by b'", store.Action, StringComparison.Ordinal);
    }

    [Fact]
    public void A_store_that_another_worker_serves_has_no_problem()
    {
        var store = A(Of(Live("b", Serving("a")), Live("c")).Naming("b", 1, "c"));

        Assert.Equal((true, null, null), (store.IsServed, store.Problem, store.Action));
    }

    [Fact]
    public void A_failover_in_progress_is_shown_as_a_move_of_the_primary()
    {
        var store = A(Of(Live("b", new OriginView("a", OriginState.Restoring) { Why = "fetching", ProgressDone = 7 })).Naming("a", 1, "b"));

        Assert.Equal((OriginState.Restoring, "moving the primary from a to b: fetching", 7), (store.State, store.Move, store.ProgressDone));
    }

    [Fact]
    public void A_replica_on_a_decommissioned_worker_moves_or_has_a_reason_to_wait()
    {
        var (primary, leaving) = (Live("a"), Live("b").Decommissioned());

        Assert.Equal("moving a replica off b", A(Of(primary, leaving, Live("c")).Naming("a", 1, "b")).Move);
        Assert.Equal("Start another worker", A(Of(primary, leaving).Naming("a", 1, "b")).Action);
    }

    [Fact]
    public void A_retired_store_is_omitted_until_a_worker_with_its_name_starts()
    {
        var retired = Retirement.Mark(new OriginRegister(3, null));

        Assert.Equal(new OriginRegister(4, null) { IsRetired = true }, OriginRegister.Parse(retired));
        Assert.Equal(["b"], DataViews.Of(Of(Live("b", Custody)).With("origin/a", retired)).LocalStores.Select(store => store.Name));
        Assert.True(A(Of(Live("a")).With("origin/a", retired)).IsServed);
    }

    [Theory]
    [InlineData("{")]
    [InlineData("[]")]
    [InlineData("""{"issued":"x"}""")]
    public void An_unreadable_register_is_shown(string value) => Assert.Equal(OriginState.Unknown, A(Of().With("origin/a", value)).State);

    [Fact]
    public void Partitions_are_read_from_the_planner_and_the_last_backup_from_its_register()
    {
        var partition = new PartitionStatus(0, OriginState.Waiting) { Primary = "x", Why = "x is lost" };
        var placement = new PlacementStatus(new StoreIdentity("id", 1), 2, [partition], [new HolderStatus("b", "h:1", true, false, 4096)]);

        var view = DataViews.Of(Of(Live("b")).With("origin/fleet/0", OriginRegister.Empty.Write()).With("backup", "1000") with { Placement = placement });

        Assert.Equal(["fleet/0", "b"], view.Stores.Select(store => store.Name));
        Assert.Equal(("id", "x is lost", 2, DateTimeOffset.UnixEpoch.AddSeconds(1)), (view.StoreId, view.Partitions[0].Problem, view.Partitions[0].Wanted, view.LastBackupAt));
        Assert.Equal([("b", 4096), ("x", null)], view.Workers.Select(worker => (worker.Node, worker.FreeBytes)));
    }
}
