using ClusterActors.Core.Configuration;
using ClusterActors.Protocol.Data;
using Xunit.Abstractions;

namespace ClusterActors.FleetTests.Data.FleetStore;

/// <summary>Upgrades a fleet of the previous release one node at a time, with clients at the other nodes.</summary>
public sealed class UpgradeSpecs(ITestOutputHelper output)
{
    private static readonly LoadShape Light = new() { Clients = 1, Burst = 2, Lengths = [40, 300] };

    [SkippableFact]
    public async Task An_upgrade_keeps_the_local_stores_intact_and_the_fleet_store_works_afterwards()
    {
        var previous = PreviousRelease.Outer;
        await using var fleet = new StoreFleet(output, settings: "worker.handler=data");
        var nodes = Enumerable.Range(1, 3).Select(number => fleet.Add($"node-{number}", NodeRole.Both)).ToList();
        var histories = nodes.ToDictionary(node => node, _ => new History());
        foreach (var node in nodes)
            node.Outer = previous;
        await Task.WhenAll(nodes.Select(node => fleet.ServeAsync(node)));

        foreach (var (round, upgraded) in nodes.Index())
        {
            var loads = await Task.WhenAll(nodes.Select(node => DataLoad.StartAsync(fleet.PlaceOf(node), histories[node], round, Light)));
            await Task.WhenAll(loads.Select(load => load.HasWrittenAsync(200)));
            await fleet.EndAsync(upgraded, Signal.Terminate, loseDisk: false);
            await Task.WhenAll(loads.Select(load => load.FinishAsync()));
            foreach (var load in loads)
                await load.DisposeAsync();
            upgraded.Outer = [];
            await fleet.ServeAsync(upgraded);
            foreach (var node in nodes)
            {
                await IsReplicatedAsync(fleet, node);
                await Readback.AssertAsync(fleet.PlaceOf(node), histories[node], $"reader-{round}", fleet.Context());
            }
        }

        fleet.Settings.Add("worker.handler=store");
        foreach (var node in nodes)
        {
            await fleet.EndAsync(node, Signal.Terminate, loseDisk: false);
            await fleet.ServeAsync(node);
        }

        await using (var load = new StoreLoad(fleet.History, seed: 1, () => fleet.Serving))
        {
            await fleet.AllPartitionsServeAsync(fleet.Serving[0], isReplicated: true);
            await load.WritesThroughAsync(fleet.Serving, fleet.Context);
        }

        await fleet.AssertHistoryAsync();
    }

    [SkippableTheory]
    [InlineData(0)] // the only manager is upgraded first
    public async Task The_fleet_store_serves_throughout_an_upgrade(int first)
    {
        var previous = PreviousRelease.Outer;
        await using var fleet = StoreFleet.OfWorkers(output, workers: 3, voters: 1);
        foreach (var node in fleet.Members)
            node.Outer = previous;
        await Task.WhenAll(fleet.Members.Select(node => fleet.ServeAsync(node, asksReadyz: false)));

        await using (var load = new StoreLoad(fleet.History, seed: 1, () => fleet.Serving))
        {
            foreach (var upgraded in fleet.Members.Skip(first).Concat(fleet.Members.Take(first)))
            {
                await fleet.IsWholeAsync();
                await load.WritesThroughAsync(fleet.Serving, fleet.Context);
                await fleet.EndAsync(upgraded, Signal.Terminate, loseDisk: false);
                upgraded.Outer = [];
                await fleet.ServeAsync(upgraded, asksReadyz: false);
            }

            await fleet.IsWholeAsync();
            await load.WritesThroughAsync(fleet.Serving, fleet.Context);
        }

        await fleet.WriteAsync(fleet[0], "probe");
        await fleet.AssertHistoryAsync();
    }

    [SkippableTheory]
    [Trait("Category", "Soak")]
    [InlineData(1)] // the only manager is upgraded last
    public Task The_fleet_store_serves_throughout_an_upgrade_in_another_order(int first) =>
        The_fleet_store_serves_throughout_an_upgrade(first);

    [SkippableFact]
    public async Task Partitions_that_a_crash_of_the_last_release_left_are_opened_and_a_worker_can_go_back()
    {
        var previous = PreviousRelease.Outer;
        await using var fleet = StoreFleet.OfWorkers(output, workers: 3, voters: 1);
        foreach (var node in fleet.Members)
            node.Outer = previous;
        await fleet.StartWholeAsync();
        await fleet.WriteAsync(fleet[0], "before");
        await ProcessFleet.KillAsync(fleet.Members);

        foreach (var node in fleet.Members)
            node.Outer = [];
        await ProcessFleet.StartAsync(fleet.Members);
        await fleet.ReadsAsync(fleet[1], "before");
        await fleet.IsWholeAsync();
        await fleet.WriteAsync(fleet[0], "after");

        await ProcessFleet.KillAsync(fleet[2]);
        fleet[2].Outer = previous;
        await ProcessFleet.StartAsync(fleet[2]);
        await fleet.IsWholeAsync();
        await fleet.ReadsAsync(fleet[2], "after");
    }

    private static async Task IsReplicatedAsync(StoreFleet fleet, FleetMember node)
    {
        await using var client = await DataClient.ConnectAsync(fleet.PlaceOf(node));
        await Eventually.HoldsAsync(
            async () => await client.PutAsync("probe", "") is { Acks: AckLevel.One },
            () => $"{node.Node} has a replica\n{fleet.Context()}");
        await Eventually.HoldsAsync(
            async () => await client.RemoveAsync("probe") is { IsOk: true } or { Code: DataCode.NotFound },
            () => "the probe is removed");
    }
}
