using ClusterActors.FleetTests.Data;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetTests.Backup;

/// <summary>Data that goes from a worker that serves it to another one, and back, while clients write.</summary>
public sealed class LiveHandoverSpecs
{
    [Fact]
    public async Task A_store_moves_from_a_reachable_primary_without_waiting_for_its_lease()
    {
        // With a lease longer than any order is waited for.
        await using var fleet = new DataFleet(workers: 3, seed: 5, null, "authority.lease=32s", "backup.whenShort=refuse");
        await fleet.HealAsync();
        var (owner, heir) = (fleet.Owner, fleet.Workers[2]);
        await using (var load = await fleet.LoadAsync())
        {
            await load.HasWrittenAsync(200);
            await fleet.OrderAsync("backup", "adopt", owner.Node, "--by", heir.Node);
            await load.FinishAsync();
        }

        await using (var next = await fleet.LoadAsync(new DataPlace(heir.Address.Host, heir.BusinessPort, owner.Node)))
        {
            await next.HasWrittenAsync(200);
            await fleet.OrderAsync("backup", "restore", owner.Node);
            await next.FinishAsync();
        }

        await fleet.ReadBackAsync();
    }

    [Fact]
    [Trait("Category", "Soak")]
    public async Task In_a_fleet_of_two_the_old_primary_becomes_the_replica_without_a_full_transfer()
    {
        // A new primary that cannot reach a replica waits 1.5 leases and then serves alone.
        await using var fleet = new DataFleet(workers: 2, seed: 6, null, "authority.lease=12s");
        await fleet.HealAsync();
        await fleet.AcknowledgesAsync(AckLevel.One);
        var (owner, heir) = (fleet.Owner, fleet.Workers[1]);
        await using (var load = await fleet.LoadAsync())
        {
            await load.HasWrittenAsync(200);
            await fleet.OrderAsync("backup", "adopt", owner.Node, "--by", heir.Node);
            await load.FinishAsync();
        }

        await using (var next = await fleet.LoadAsync(new DataPlace(heir.Address.Host, heir.BusinessPort, owner.Node)))
        {
            await next.HasWrittenAsync(200);
            await fleet.OrderAsync("backup", "restore", owner.Node);
            await next.FinishAsync();
        }

        Assert.DoesNotContain($"The data of {owner.Node} is only on this disk", heir.Output, StringComparison.Ordinal);
        Assert.All(fleet.Workers, worker => Assert.DoesNotContain("has loaded a snapshot", worker.Output, StringComparison.Ordinal));
        Assert.Equal(OriginState.Serving, (await fleet.ViewAsync(owner, owner))?.State);

        // The seeded replica must hold every acknowledged write.
        await fleet.LoseAsync(null, new Loss(0, DiskEnd.Deleted));
    }
}
