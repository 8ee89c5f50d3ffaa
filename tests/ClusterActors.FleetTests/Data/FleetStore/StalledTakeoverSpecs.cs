using Xunit.Abstractions;
using static ClusterActors.FleetTests.Harness.ProcessFleet;

namespace ClusterActors.FleetTests.Data.FleetStore;

/// <summary>A new primary cannot serve without its replicas. These fleets need all three workers, so that each takeover has to wait.</summary>
public sealed class StalledTakeoverSpecs(ITestOutputHelper output)
{
    private const string AwaitsReplicas = "waiting for the replicas to catch up";

    [SkippableFact]
    public async Task A_successor_serves_when_the_lost_primary_returns_with_an_empty_disk()
    {
        Requires.Linux("signals");
        await using var fleet = CreateFleet();
        await fleet.StartWholeAsync();
        await KillAsync(fleet[1]);
        fleet[1].LoseDisk();
        await AwaitsReplicasAsync(fleet, hasSuccessor: true);

        await StartAsync(fleet[1]);

        await fleet.ReadsAsync(fleet[0], "first");
        await fleet.IsWholeAsync();
    }

    [SkippableFact]
    public async Task A_primary_that_has_taken_its_partition_back_serves_when_its_replica_returns()
    {
        Requires.Linux("signals");
        await using var fleet = CreateFleet();
        await fleet.StartWholeAsync();
        await KillAsync(fleet[1], fleet[2]);
        await AwaitsReplicasAsync(fleet, hasSuccessor: true);
        await StartAsync(fleet[1]);
        await AwaitsReplicasAsync(fleet, hasSuccessor: false);

        await StartAsync(fleet[2]);

        await fleet.ReadsAsync(fleet[0], "first");
        await fleet.IsWholeAsync();
    }

    private static async Task AwaitsReplicasAsync(StoreFleet fleet, bool hasSuccessor) => await fleet.ShowsAsync(
        data => data.Partitions.Any(partition => partition is { Primary: "node-2", Problem: AwaitsReplicas } && partition.Move is not null == hasSuccessor),
        $"{(hasSuccessor ? "the successor of node-2" : "node-2")} waits for replicas");

    private StoreFleet CreateFleet() =>
        StoreFleet.OfWorkers(output, workers: 3, voters: 1, network: null, "backup.copies=2", "backup.acks=all", "backup.whenShort=refuse");
}
