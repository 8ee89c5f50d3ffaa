using ClusterActors.Protocol.Messages;
using Xunit.Abstractions;
using static ClusterActors.FleetTests.Harness.ProcessFleet;

namespace ClusterActors.FleetTests.Data.FleetStore;

/// <summary>The rows of the table in docs/concepts/failures.md that concern disks and links.</summary>
public sealed class IncidentSpecs(ITestOutputHelper output)
{
    [SkippableTheory]
    [Trait("Category", "Soak")]
    [InlineData(1)]
    [InlineData(3)]
    public async Task No_write_is_lost_when_the_disk_of_a_worker_or_manager_reverts_to_a_snapshot(int voters)
    {
        Requires.Linux("signals");
        await using var fleet = StoreFleet.OfWorkers(output, workers: 3, voters);
        await fleet.StartWholeAsync();
        await Task.WhenAll(fleet[0].SnapshotAsync(), fleet[1].SnapshotAsync());
        await fleet.WriteAsync(fleet[0], "second");

        // The old disk starts before the other workers.
        await KillAsync(fleet.Members);
        fleet[1].RestoreSnapshot();
        await StartAsync(fleet[0], fleet[1]);
        await StartAsync(fleet[2]);
        await fleet.ReadsAsync(fleet[1], "second");

        // Failovers change the registers. The manager's snapshot knows nothing of them.
        await fleet.IsWholeAsync();
        await KillAsync(fleet[2]);
        await fleet.WriteAsync(fleet[1], "without node-3");
        await StartAsync(fleet[2]);
        await fleet.IsWholeAsync();
        await fleet.WriteAsync(fleet[1], "third");
        await fleet.ShowsAsync(data => data.Partitions.All(partition => partition.Replicas.All(replica => replica.BehindEntries == 0)), "no replica is behind");
        await KillAsync(fleet.Members);
        fleet[0].RestoreSnapshot();
        await StartAsync(fleet[0], fleet[2]);
        await StartAsync(fleet[1]);
        await fleet.ReadsAsync(fleet[2], "third");
        await fleet.IsWholeAsync();
    }

    [SkippableFact]
    [Trait("Category", "Soak")]
    public async Task A_worker_with_an_outdated_disk_waits_for_the_only_other_worker()
    {
        Requires.Linux("signals");
        await using var fleet = StoreFleet.OfWorkers(output, workers: 2, voters: 1);
        await fleet.StartWholeAsync();
        await fleet[0].SnapshotAsync();
        await fleet.WriteAsync(fleet[0], "second");

        await KillAsync(fleet.Members);
        fleet[0].RestoreSnapshot();
        await StartAsync(fleet[0]);

        await fleet.ShowsAsync(
            data => data.Partitions.Count(partition => partition.Problem?.Contains("waiting for node-2, which may have newer writes", StringComparison.Ordinal) == true) == 6,
            "every partition names the worker that it waits for");
        await StartAsync(fleet[1]);
        await fleet.ReadsAsync(fleet[0], "second");
    }

    [SkippableFact]
    public async Task The_machine_of_the_only_manager_is_replaced_and_a_store_that_it_creates_yields_to_the_old_one()
    {
        Requires.Linux("signals");
        await using var fleet = StoreFleet.OfWorkers(output, workers: 3, voters: 1);
        await fleet.StartWholeAsync();

        await KillAsync(fleet[0]);
        fleet[0].LoseDisk();
        await StartAsync(fleet[0]);
        await fleet.ReadsAsync(fleet[1], "first");
        await fleet.HasStoredRegistersAsync();

        // Alone, the new machine cannot know that the fleet is not new.
        await KillAsync(fleet.Members);
        fleet[0].LoseDisk();
        await StartAsync(fleet[0]);
        await fleet.AllPartitionsServeAsync(fleet.PlaceOf(fleet[0]), isReplicated: false, "in a new store");
        await StartAsync(fleet[1], fleet[2]);
        await fleet.LogsAsync(fleet[0], "was moved to");
        await fleet.ReadsAsync(fleet[0], "first");
        await fleet.IsWholeAsync();
    }

    [SkippableFact]
    public async Task Three_workers_acknowledge_no_write_on_one_disk_and_survive_the_loss_of_any_disk()
    {
        Requires.Linux("signals");
        await using var fleet = StoreFleet.OfWorkers(output, workers: 3, voters: 1, network: null, "fleetStore.timeout=6s");
        await fleet.StartWholeAsync();
        await KillAsync(fleet[1]);
        await fleet.WriteAsync(fleet[0], "second");

        await KillAsync(fleet[2]);
        fleet[2].LoseDisk();
        await using (var client = await DataClient.ConnectAsync(fleet.PlaceOf(fleet[0])))
            Assert.DoesNotContain(await Task.WhenAll(StoreFleet.Probes.Select(key => client.PutAsync($"{{{key}}}/alone", ""))), reply => reply.IsOk);
        await StartAsync(fleet[1]);

        await fleet.ReadsAsync(fleet[1], "second");
        await fleet.WriteAsync(fleet[1], "third");

        // After an outage, two of three machines are enough.
        await StartAsync(fleet[2]);
        await fleet.IsWholeAsync();
        await KillAsync(fleet.Members);
        await StartAsync(fleet[0], fleet[2]);
        await fleet.ReadsAsync(fleet[2], "third");
    }

    [SkippableFact]
    public async Task Damaged_files_and_a_full_disk_heal_without_an_operator()
    {
        Skip.If(await SmallDisk.WhyNotAsync() is not null, await SmallDisk.WhyNotAsync());
        using var disk = await SmallDisk.MountAsync(256);
        await using var fleet = StoreFleet.OfWorkers(output, workers: 3, voters: 1, network: null, "store.reserve=8MiB");
        (fleet[2].Outer, fleet[2].Folder) = (disk.Within, disk.Path);
        await fleet.StartWholeAsync();

        // The worker may still be deleting files, which frees space again.
        await fleet.LogsAsync(fleet[2], "is full", meanwhile: () => disk.Fill(4 << 20));
        await fleet.WriteAsync(fleet[0], "second");
        disk.Free();
        await fleet.IsWholeAsync();

        // All nodes restart, so that the others cannot replace this worker's copies while it is away.
        await KillAsync(fleet.Members);
        var folder = Path.Combine(fleet[1].Folder, fleet[1].Node, "fleet");
        await File.WriteAllTextAsync(Path.Combine(folder, "placement.json"), "damaged");
        await StartAsync(fleet.Members);
        await fleet.ReadsAsync(fleet[1], "second");
        await fleet.IsWholeAsync();
        Assert.False(Directory.Exists(folder + "~damaged-1"), "the leader's table identifies the partitions");

        await KillAsync(fleet[1]);
        await File.WriteAllTextAsync(Directory.GetFiles(Path.Combine(folder, "engine", "log"))[0], "damaged");
        await StartAsync(fleet[1]);

        await fleet.ReadsAsync(fleet[1], "second");
        await fleet.IsWholeAsync();
        Assert.True(Directory.Exists(Path.Combine(folder, "engine~damaged-1")), "the damaged files are kept");
    }

    [SkippableTheory]
    [Trait("Category", "Soak")]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_single_cut_link_leaves_the_store_writable_through_the_workers_that_reach_the_leader(int voters)
    {
        Skip.If(await IsolatedNetwork.WhyNotAsync() is not null, await IsolatedNetwork.WhyNotAsync());
        await using var network = await IsolatedNetwork.CreateAsync(3);

        // The cuts depend on which node is the leader, so a short stall must not elect another one.
        var lease = voters == 1 ? Timing.Short : Timing.Patient;
        await using var fleet = StoreFleet.OfWorkers(
            output, workers: 3, voters, network, lease, "security.insecure=on", "security.openData=on", "links.timeout=2s", "connection.handshakeTimeout=2s");
        await fleet.StartWholeAsync();
        var name = (await fleet.IsWholeAsync()).Leader;
        var leader = fleet.Members.Index().Single(node => node.Item.Node == name).Index;
        var (one, other) = ((leader + 1) % 3, (leader + 2) % 3);

        await Task.WhenAll(network.CutAsync(one, other), network.CutAsync(other, one));
        await fleet.ShowsAsync(data => fleet.HasAllReplicas(data) && data.Partitions.All(partition => partition.Primary == name), "the store has three copies despite the cut");
        await Task.WhenAll(fleet.Members.Select(node => fleet.WriteAsync(node, "second")));
        await network.MendAsync();
        await fleet.IsWholeAsync();

        await Task.WhenAll(network.CutAsync(leader, one), network.CutAsync(one, leader));
        await fleet.ShowsAsync(data => data.Partitions.All(partition => partition.Primary != fleet[one].Node), "no primary is out of reach");
        await Task.WhenAll(fleet.WriteAsync(fleet[leader], "third"), fleet.WriteAsync(fleet[other], "third"));
        await network.MendAsync();
        await fleet.ReadsAsync(fleet[one], "third");
    }

    [SkippableFact]
    [Trait("Category", "Soak")]
    public async Task A_local_store_returns_from_its_replica_after_its_disk_went_back_or_was_lost_with_the_only_manager()
    {
        Requires.Linux("signals");
        await using var fleet = StoreFleet.OfWorkers(output, workers: 2, voters: 1, network: null, Timing.Patient);
        fleet.Settings.Add("worker.handler=data");
        await StartAsync(fleet.Members);
        await fleet.WriteAsync(fleet[0], "first");
        await fleet.WriteAsync(fleet[1], "of the other worker");
        await fleet[0].SnapshotAsync();
        await fleet.WriteAsync(fleet[0], "second");

        await KillAsync(fleet.Members);
        fleet[0].RestoreSnapshot();
        await StartAsync(fleet.Members);
        await IsServedAsync();
        await fleet.ReadsAsync(fleet[0], "second");
        Assert.Contains("copied from a replica", fleet[0].Newest, StringComparison.Ordinal);

        await KillAsync(fleet[0]);
        fleet[0].LoseDisk();
        await StartAsync(fleet[0]);
        await IsServedAsync();
        await fleet.ReadsAsync(fleet[0], "second");
        await fleet.ReadsAsync(fleet[1], "of the other worker");

        Task IsServedAsync() => fleet.ShowsAsync(data => data.LocalStores.Count(store => store.State == OriginState.Serving) == 2, "both stores have their replica");
    }
}
