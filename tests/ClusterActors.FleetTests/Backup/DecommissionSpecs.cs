using ClusterActors.Client;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetTests.Backup;

public sealed class DecommissionSpecs
{
    [Fact]
    [Trait("Category", "Soak")]
    public async Task A_decommissioned_worker_gives_up_all_data_and_can_be_used_again_or_deleted()
    {
        await using var fleet = new DataFleet(workers: 3, seed: 23, null, "backup.whenShort=refuse");
        var leaving = fleet.Owner;
        await fleet.StartAsync(workers: 2);
        await fleet.FillAsync();
        await fleet.ExpectAsync(1, "quorum: 0 of 1 voters", "can-stop", fleet.Manager.Node);
        await fleet.ReportsAsync("worker-1 can stop.", "can-stop", leaving.Node);

        // In a fleet of two, the replicas have nowhere to go.
        await fleet.ExpectAsync(0, "started", "decommission", leaving.Node, "--no-wait");
        await fleet.ShowsAsync(leaving, store => store is { IsServed: true, Primary: "worker-2", Action: "Start another worker" }, "the replica waits");
        await leaving.KillAsync();
        await Task.WhenAll(leaving.StartAsync(), fleet.Workers[2].StartAsync());
        await fleet.ShowsAsync(data => !data.Stores.Any(store => store.Holders.Contains(leaving.Node)), "the move continues after a restart");
        await Fleet.SeesAsync(fleet.Manager.Address, leaving.Node, ServerState.Draining);

        await fleet.ExpectAsync(0, "accepts clients and data again", "decommission", leaving.Node, "--undo");
        await fleet.ShowsAsync(leaving, store => store is { State: OriginState.Serving, Primary: "worker-1" }, "the worker serves its store");
        await Fleet.SeesAsync(fleet.Manager.Address, leaving.Node, ServerState.Up);

        await fleet.ExpectAsync(0, "delete its disk", "decommission", leaving.Node);
        await leaving.RemoveAsync();
        var moved = await fleet.ShowsAsync(leaving, store => store.State == OriginState.Serving, "the store is served");
        await fleet.ReadBackAtAsync(fleet.Workers.Single(worker => worker.Node == moved.Primary));
        Assert.DoesNotContain("moves it back", await fleet.ReportsAsync("serving", "backup", "status"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_partitions_of_the_fleet_store_are_shown_scrubbed_and_moved_off_a_decommissioned_worker()
    {
        await using var fleet = new DataFleet(workers: 3, seed: 24, null, "worker.handler=store", "fleetStore.partitions=3");
        await fleet.HealAsync();
        await using var client = await Data.DataClient.ConnectAsync(fleet.Workers[1].BusinessPort);
        await Eventually.HoldsAsync(async () => (await client.PutAsync("key", "value")).IsOk, () => $"the fleet store accepts a write\n{fleet.Context()}");
        await fleet.ShowsAsync(data => data.Partitions.Count(partition => partition is { State: OriginState.Serving, Move: null }) == 3, "every partition has its replica");
        await fleet.ReportsAsync("of 3, serving", "locate", "key");

        await fleet.ExpectAsync(0, "delete its disk", "decommission", fleet.Owner.Node);
        await fleet.Owner.KillAsync();

        await fleet.ExpectAsync(0, "all replicas match", "backup", "scrub", "fleet/1");
        Assert.Equal("value", await client.GetTextAsync("key"));
        await using var manager = new ManagerClient([fleet.Manager.Address]);
        await manager.RecordBackupAsync();
        await fleet.ReportsAsync("3 partitions: 3 serving  (last backup", "backup", "status");
    }
}
