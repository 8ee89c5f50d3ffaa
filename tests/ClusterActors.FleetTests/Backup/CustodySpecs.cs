using ClusterActors.FleetTests.Data;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetTests.Backup;

/// <summary>Local stores whose worker is gone.</summary>
public sealed class CustodySpecs
{
    [Theory]
    [InlineData("one")]
    public async Task Replacing_every_worker_keeps_their_stores_until_they_are_adopted_or_retired(string acks)
    {
        await using var fleet = new DataFleet(workers: 4, seed: 21, null, $"backup.acks={acks}");
        var (first, second, third, fourth) = (fleet.Workers[0], fleet.Workers[1], fleet.Workers[2], fleet.Workers[3]);
        await fleet.StartAsync(workers: 2);
        await fleet.FillAsync();

        await first.RemoveAsync();
        await third.StartAsync();
        await fleet.ExpectAsync(1, "the replica on worker-2 is needed", "can-stop", second.Node);

        // A worker is ready before the manager has its first report. Until then, a stopping worker finds no successor and does not wait.
        await fleet.ShowsAsync(data => data.LocalStores.Any(store => store.Name == third.Node), "the manager knows the store of worker-3");
        await second.RemoveAsync();
        await fourth.StartAsync();
        Assert.False((first.Output + second.Output).Contains("stops with the last complete copy", StringComparison.Ordinal), fleet.Context());

        // A new manager process has never heard of the first two workers.
        await fleet.Manager.KillAsync();
        await fleet.Manager.StartAsync();
        await fleet.ShowsAsync(first, store => store.IsInCustody && store.Replicas.Any(replica => replica is { Node: "worker-4", Counts: true }), "the custodian has a replica");
        await fleet.ExpectAsync(1, "'backup adopt worker-1 --by worker-3'", "backup", "status");
        await fleet.ExpectAsync(0, "NOT SERVED worker-1", "status");
        await using (var client = await DataClient.ConnectAsync(new DataPlace(third.Address.Host, third.BusinessPort, first.Node)))
            Assert.Equal(DataCode.NotOwner, (await client.GetAsync("key")).Code);

        await fleet.ExpectAsync(0, "done", "backup", "adopt", first.Node, "--by", third.Node);
        await fleet.ReadBackAtAsync(third);
        await fleet.ExpectAsync(1, "only a store whose worker is gone", "backup", "retire", first.Node, "--yes");
        await fleet.ExpectAsync(0, "is retired", "backup", "retire", second.Node, "--yes", "--timeout", "60");
        await fleet.ShowsAsync(data => data.LocalStores.Count == 3 && data.LocalStores.All(store => store.State == OriginState.Serving), "all stores are healthy");
        await fleet.ReportsAsync("3 origins: 3 serving", "backup", "status");
    }

    [Theory]
    [Trait("Category", "Soak")]
    [InlineData("local")]
    public Task Replacing_every_worker_keeps_their_stores_at_another_acks_level(string acks) =>
        Replacing_every_worker_keeps_their_stores_until_they_are_adopted_or_retired(acks);

    [Fact]
    [Trait("Category", "Soak")]
    public async Task A_worker_that_returns_late_gets_its_store_back_from_the_custodian()
    {
        await using var fleet = new DataFleet(workers: 3, seed: 22);
        await fleet.StartAsync(workers: 3);
        await fleet.FillAsync();
        fleet.Owner.Send(Signal.Terminate);
        await fleet.Owner.EndAsync();
        var kept = await fleet.ShowsAsync(
            fleet.Owner, store => store.IsInCustody && store.Replicas.Any(replica => replica is { Counts: true, IsThere: true }), "the custodian has a replica");

        // Custody survives a restart of the custodian.
        var custodian = fleet.Workers.Single(worker => worker.Node == kept.Primary);
        await custodian.KillAsync();
        await custodian.StartAsync();
        await fleet.Owner.StartAsync();

        await fleet.ShowsAsync(fleet.Owner, store => store is { State: OriginState.Serving, Primary: "worker-1" }, "the worker serves its store");
        await fleet.ReadBackAsync();
    }
}
