using ClusterActors.FleetTests.Data;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetTests.Backup;

/// <summary>A worker whose disk stops responding.</summary>
public sealed class StalledDiskSpecs
{
    [SkippableFact]
    [Trait("Category", "Soak")]
    public async Task An_idle_worker_with_a_stalled_disk_drains_and_returns_when_the_disk_recovers()
    {
        using var disk = await FreezableDisk.MountOrSkipAsync();
        await using var fleet = await StartAsync(disk);

        await disk.WhileFrozenAsync(async () =>
        {
            await Fleet.SeesAsync(fleet.Manager.Address, fleet.Owner.Node, ServerState.Draining);
            await Eventually.HoldsAsync(
                async () => (await fleet.ViewAsync(fleet.Owner, fleet.Owner))?.Why?.Contains("is stalled", StringComparison.Ordinal) == true
                    && fleet.Owner.Output.Contains("is stalled", StringComparison.Ordinal),
                () => $"the report and the log name the stall\n{fleet.Context()}");
        });

        await Fleet.SeesAsync(fleet.Manager.Address, fleet.Owner.Node, ServerState.Up);
        await fleet.AcknowledgesAsync(AckLevel.One);
    }

    [SkippableFact]
    public async Task The_store_of_a_worker_with_a_stalled_disk_can_be_adopted_from_the_replica()
    {
        using var disk = await FreezableDisk.MountOrSkipAsync();
        await using var fleet = await StartAsync(disk);
        var heir = fleet.Workers[1];
        var adopted = new DataPlace(heir.Address.Host, heir.BusinessPort, fleet.Owner.Node);
        await using var client = await DataClient.ConnectAsync(fleet.Place);
        await Eventually.HoldsAsync(
            async () => await client.PutAsync("acknowledged", "value") is { IsOk: true, Acks: AckLevel.One },
            () => $"the replica confirms a write\n{fleet.Context()}");
        Task<DataReply>? blocked = null;

        await disk.WhileFrozenAsync(async () =>
        {
            blocked = client.PutAsync("blocked", "value");
            await Fleet.SeesAsync(fleet.Manager.Address, fleet.Owner.Node, ServerState.Draining);
            await fleet.OrderAsync("backup", "adopt", fleet.Owner.Node, "--by", heir.Node);
            await using var reader = await DataClient.ConnectAsync(adopted);
            Assert.Equal("value", await reader.GetTextAsync("acknowledged"));
        });

        await Eventually.HoldsAsync(
            async () => (await fleet.ViewAsync(fleet.Owner, fleet.Owner))?.State == OriginState.Elsewhere,
            () => $"the old primary learns that it was replaced\n{fleet.Context()}");
        await ((Task)blocked!).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        // The blocked write may have reached the replica first. It must not be acknowledged otherwise.
        await using var later = await DataClient.ConnectAsync(adopted);
        Assert.True(!blocked.IsCompletedSuccessfully || !(await blocked).IsOk || await later.GetTextAsync("blocked") == "value");
    }

    private static async Task<DataFleet> StartAsync(FreezableDisk disk)
    {
        var fleet = new DataFleet(workers: 2, seed: 7, null, "store.stallTimeout=3s");
        try
        {
            (fleet.Owner.Outer, fleet.Owner.Folder) = (disk.Within, disk.Path);
            await fleet.HealAsync();
            await fleet.AcknowledgesAsync(AckLevel.One);
            return fleet;
        }
        catch
        {
            await fleet.DisposeAsync();
            throw;
        }
    }
}
