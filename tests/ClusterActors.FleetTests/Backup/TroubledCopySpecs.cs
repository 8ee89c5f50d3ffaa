using ClusterActors.FleetTests.Data;
using ClusterActors.Protocol.Data;

namespace ClusterActors.FleetTests.Backup;

/// <summary>A copy that does not keep up: its owner does without it, says so, and takes it in again.</summary>
[Trait("Category", "Soak")]
public sealed class TroubledCopySpecs
{
    private const int Reserve = 8 * 1024 * 1024;

    [SkippableFact]
    public async Task Writes_continue_without_a_paused_or_full_replica_and_it_is_in_sync_again_after_recovery()
    {
        Skip.If(await SmallDisk.WhyNotAsync() is not null, await SmallDisk.WhyNotAsync());
        using var disk = await SmallDisk.MountAsync(96);
        await using var fleet = new DataFleet(2, 3, null, "store.reserve=8MiB");
        var copy = fleet.Workers[1];
        (copy.Outer, copy.Folder) = (disk.Within, disk.Path);
        await fleet.HealAsync();
        await fleet.AcknowledgesAsync(AckLevel.One);

        await using (var load = await fleet.LoadAsync())
        {
            await load.HasWrittenAsync(100);
            await copy.PauseAsync();
            await fleet.AcknowledgesAsync(AckLevel.Local);
            copy.Send(Signal.Continue);
            await fleet.AcknowledgesAsync(AckLevel.One);

            disk.Fill(Reserve / 2);
            await fleet.AcknowledgesAsync(AckLevel.Local);
            disk.Free();
            await fleet.AcknowledgesAsync(AckLevel.One);
            await load.FinishAsync();
        }

        await fleet.ReadBackAsync();
    }
}
