using ClusterActors.Client;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using static ClusterActors.Node.Tests.Operator.Backups.Files.ExportFiles;

namespace ClusterActors.FleetTests.Backup;

[Trait("Category", "Soak")]
public sealed class FleetBackupSpecs
{
    private static readonly string[] Settings = ["akkaMember=off", "worker.handler=data", "worker.threads=2", "store.reserve=1MiB"];

    [Fact]
    public async Task A_fleet_is_backed_up_while_a_worker_dies_and_restored_into_a_fleet_of_another_shape()
    {
        using var folder = new ScratchFolder();
        var (local, backup, again) = (Path.Combine(folder.Path, "local"), Path.Combine(folder.Path, "backup"), Path.Combine(folder.Path, "again"));
        var expiry = DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeMilliseconds();
        (string Key, string Value, long Expiry)[] entries =
        [
            ("$rooms/auction/lot-7", "state", 0),
            ("expires", "later", expiry),
            .. Enumerable.Range(1000, 3000).Select(i => ($"key-{i}", $"value-{i}", 0L)),
            ("large", new string('x', DataLimits.MaxValueBytes), 0),
        ];
        await WriteStoreAsync(local, "retired", entries);

        await using (var manager = await NodeProcess.RunManagerAsync("akkaMember=off", "fleetStore.partitions=4"))
        {
            await using var first = await NodeProcess.RunWorkerAsync("old-1", [manager.ClusterPort], [.. Settings, "fleetStore.partitions=4"]);
            await using var second = await NodeProcess.RunWorkerAsync("old-2", [manager.ClusterPort], [.. Settings, "fleetStore.partitions=4"]);
            await using var third = await NodeProcess.RunWorkerAsync("old-3", [manager.ClusterPort], [.. Settings, "worker.handler=echo", "fleetStore.partitions=4"]);
            Assert.Contains("into the fleet store: done, 3,003 entries written", await RunAsync(manager, 0, "import", local, "--into", "fleet"), StringComparison.Ordinal);
            await SeesAsync(manager, view => view.LocalStores.Count == 2 && view.Stores.All(store => store is { State: OriginState.Serving, Move: null })
                && view.Partitions.Any(partition => partition.Primary == "old-3"));
            await using (var managers = new ManagerClient([manager.Manager]))
            await using (var data = new DataClient(await new FleetClient(managers).ConnectAsync(origin: "old-1")))
                await data.PutAsync("key-1000", "local");

            third.Send(Signal.Kill);
            await SeesAsync(manager, view => view.LastBackupAt is null);
            Assert.Contains("fleet store: 3,003 entries in 4 partitions", await RunAsync(manager, 0, "export", backup), StringComparison.Ordinal);
            await SeesAsync(manager, view => view.LastBackupAt is not null);
        }

        await using var fresh = await NodeProcess.RunAsync(
            ["node=new", "clustersRole=3", "clustersPort=0", "clustersServer=[]", "port=[0]", .. Settings, "fleetStore.partitions=7"]);
        await SeesAsync(fresh, view => view.LocalStores is [{ IsServed: true }]);
        Assert.Contains("this fleet does not have: old-1 (1 entry)", await RunAsync(fresh, 1, "import", backup), StringComparison.Ordinal);
        Assert.Contains("'key-1000' of old-1 has another value in fleet/", await RunAsync(fresh, 1, "import", backup, "--into", "fleet"), StringComparison.Ordinal);
        Assert.Contains("into the fleet store: done, 3,003 entries written", await RunAsync(fresh, 0, "import", backup, "--map", "old-1=new"), StringComparison.Ordinal);
        Assert.Contains("done, no entry written, 3,003 already present", await RunAsync(fresh, 0, "import", backup, "--map", "old-1=new"), StringComparison.Ordinal);

        Assert.Contains("3,003 entries in 7 partitions", await RunAsync(fresh, 0, "export", again), StringComparison.Ordinal);
        var restored = (await EntriesOfAsync(again)).OrderBy(entry => entry.Key, StringComparer.Ordinal).ToLookup(entry => entry.Store == "new");
        Assert.Equal([("new", "key-1000", "local", 0L)], restored[true]);
        Assert.Equal(entries.Select(entry => (entry.Key, entry.Value)), restored[false].Select(entry => (entry.Key, entry.Value)));
        Assert.InRange(Assert.Single(restored[false], entry => entry.Expiry != 0).Expiry, expiry - 1000, expiry + 60_000);
    }

    private static async Task SeesAsync(NodeProcess manager, Func<DataView, bool> condition)
    {
        await using var managers = new ManagerClient([manager.Manager]);
        DataView? last = null;
        await Eventually.HoldsAsync(async () => condition(last = await managers.DataAsync()), () => $"the expected data view; last seen: {last?.ToJson()}");
    }

    private static async Task<string> RunAsync(NodeProcess manager, int exitCode, params string[] arguments)
    {
        await using var call = NodeProcess.Start(["backup", .. arguments, "--manager", manager.Manager.ToString()]);
        var code = await call.EndAsync();
        Assert.True(code == exitCode, $"{string.Join(' ', arguments)} ended with {code}:\n{call.Output}\n{manager.Output}");
        return call.Output;
    }
}
