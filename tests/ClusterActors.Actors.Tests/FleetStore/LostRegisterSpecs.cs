using ClusterActors.Testing;

namespace ClusterActors.Actors.Tests.FleetStore;

/// <summary>The only manager has lost its disk, and the first worker to return has a table from before it got a replica (rule B14).</summary>
[Trait("Category", "Slow")]
public sealed class LostRegisterSpecs
{
    [Fact]
    public async Task A_former_primary_without_replicas_waits_for_its_successor()
    {
        using var files = new TemporaryFiles();
        string[] settings = ["fleetStore.partitions=1", "fleetStore.timeout=2m", "authority.lease=2s", $"dataDirectory=\"{files.Root.Replace('\\', '/')}\""];
        var (table, stale) = (Path.Combine(files.Root, "worker-1", "fleet", "placement.json"), "");
        await using (var fleet = await TestFleet.StartAsync(workers: 1, settings))
        {
            await fleet.Workers[0].Store.PutAsync("key", "old");
            await Eventually.HoldsAsync(() => (stale = File.ReadAllText(table)).Contains("register", StringComparison.Ordinal), "the table has the entry");
            var successor = await fleet.AddWorkerAsync();
            await Eventually.HoldsAsync(() => Has(fleet, "The data of fleet/0 has replicas at"), "the partition has its replica");
            await fleet.Workers[0].StopAsync();
            await successor.Store.PutAsync("key", "new");
        }

        // A table is saved in the background, and not at all while partitions move.
        await File.WriteAllTextAsync(table, stale);
        Directory.Delete(Path.Combine(files.Root, "manager"), recursive: true);
        await using var restarted = await TestFleet.StartAsync(workers: 1, settings);

        await Eventually.HoldsAsync(() => Has(restarted, "absent workers may have newer data") || Has(restarted, "It is restored"), "the leader has decided");
        Assert.False(Has(restarted, "It is restored"));
        await restarted.AddWorkerAsync();
        Assert.Equal("new", await restarted.Workers[0].Store.GetTextAsync("key"));
    }

    private static bool Has(TestFleet fleet, string text) => fleet.Log.Any(line => line.Contains(text, StringComparison.Ordinal));
}
