using ClusterActors.Core.Configuration;
using Xunit.Abstractions;

namespace ClusterActors.FleetTests.Data.FleetStore;

/// <summary>A rolling update as Kubernetes does it for a Deployment: new names, empty disks, readiness probes and SIGTERM.</summary>
[Trait("Category", "Soak")]
public sealed class ReplacementSpecs(ITestOutputHelper output)
{
    [Fact]
    public async Task No_write_is_lost_when_every_worker_is_replaced_and_one_then_loses_its_disk()
    {
        await using var fleet = new StoreFleet(output);
        var manager = fleet.Add("manager", NodeRole.Manager);
        var workers = Enumerable.Range(1, 3).Select(number => fleet.Add($"old-{number}", NodeRole.Worker)).ToList();
        await Task.WhenAll([manager.StartAsync(), .. workers.Select(worker => fleet.ServeAsync(worker))]);

        await using (var load = new StoreLoad(fleet.History, seed: 1, () => fleet.Serving))
        {
            await load.WritesThroughAsync(fleet.Serving, fleet.Context, count: 100);
            for (var i = 0; i < workers.Count; i++)
            {
                var old = workers[i];
                await fleet.ServeAsync(workers[i] = fleet.Add($"new-{i + 1}", NodeRole.Worker));
                await fleet.EndAsync(old, Signal.Terminate, loseDisk: true);
            }

            await fleet.EndAsync(workers[0], Signal.Kill, loseDisk: true);
            await fleet.AllPartitionsServeAsync(fleet.Serving[0], isReplicated: true);
            await load.WritesThroughAsync(fleet.Serving, fleet.Context);
        }

        await fleet.AssertHistoryAsync();
    }
}
