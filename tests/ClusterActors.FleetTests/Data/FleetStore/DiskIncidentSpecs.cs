using System.Net;
using System.Security.Cryptography;
using ClusterActors.Protocol.Data;
using Xunit.Abstractions;
using static ClusterActors.FleetTests.Harness.ProcessFleet;

namespace ClusterActors.FleetTests.Data.FleetStore;

/// <summary>The rows of the table in docs/concepts/failures.md that concern missing files, and full, stalled or failing disks.</summary>
public sealed class DiskIncidentSpecs(ITestOutputHelper output)
{
    [SkippableFact]
    public async Task A_single_instance_without_a_log_file_refuses_the_store_until_the_file_is_back()
    {
        Requires.Linux("signals");
        await using var fleet = StoreFleet.OfWorkers(output, workers: 1, voters: 1, network: null, "clustersSwitch=0");
        var (node, place) = (fleet[0], fleet.PlaceOf(fleet[0]));
        await node.StartAsync();
        await using (var client = await DataClient.ConnectAsync(place))
        {
            await fleet.AllPartitionsServeAsync(place, isReplicated: false, "first");
            for (var i = 0; i < 2; i++)
                Assert.True((await client.PutAsync("large", new string('x', 600_000))).IsOk);
        }

        await fleet.AllPartitionsServeAsync(place, isReplicated: false, "second");
        await KillAsync(node);
        var newest = Directory.GetFiles(Path.Combine(node.Folder, node.Node, "fleet", "engine", "log"), "*.log").Max(StringComparer.Ordinal)!;
        var aside = Path.Combine(node.Folder, "aside");
        File.Move(newest, aside);
        await node.StartAsync();

        await using (var client = await DataClient.ConnectAsync(place))
            Assert.Equal(DataCode.Unavailable, (await client.GetAsync(StoreFleet.Probes[0])).Code);
        await fleet.LogsAsync(node, $"{Path.GetFileName(newest)}, is missing");
        File.Move(aside, newest);
        await fleet.ReadsAsync(node, "second");
    }

    [SkippableFact]
    public async Task A_node_that_starts_on_a_full_disk_takes_its_part_when_there_is_space()
    {
        Skip.If(await SmallDisk.WhyNotAsync() is not null, await SmallDisk.WhyNotAsync());
        using var disk = await SmallDisk.MountAsync(32);
        await using var fleet = StoreFleet.OfWorkers(output, workers: 3, voters: 1);
        (fleet[2].Outer, fleet[2].Folder) = (disk.Within, disk.Path);
        await fleet.StartWholeAsync();
        await KillAsync(fleet[2]);
        disk.Fill(0);

        await StartAsync(fleet[2]);
        await fleet.LogsAsync(fleet[2], "cannot use the fleet store");
        disk.Free();

        await fleet.IsWholeAsync();
        await fleet.ReadsAsync(fleet[2], "first");
    }

    [SkippableFact]
    public async Task Removing_entries_makes_room_when_all_disks_are_full()
    {
        const int Entries = 120;
        const int Reserve = 32 << 20;
        Skip.If(await SmallDisk.WhyNotAsync() is not null, await SmallDisk.WhyNotAsync());
        using var disk = await SmallDisk.MountAsync(192);
        await using var fleet = StoreFleet.OfWorkers(
            output, workers: 3, voters: 1, network: null, $"store.reserve={Reserve >> 20}MiB", "fleetStore.memory=8MiB");
        foreach (var node in fleet.Members)
            (node.Outer, node.Folder) = (disk.Within, disk.Path);
        await fleet.StartWholeAsync();
        await using var client = await DataClient.ConnectAsync(fleet.PlaceOf(fleet[0]));
        for (var i = 0; i < Entries; i++)
            await RepeatAsync(async () => (await client.PutAsync($"key-{i}", Convert.ToBase64String(RandomNumberGenerator.GetBytes(75_000)))).IsOk, "a put");

        await RepeatAsync(
            async () =>
            {
                disk.Fill(Reserve - (1 << 20));
                return (await client.PutAsync("small", "value")).Msg?.Contains("full", StringComparison.Ordinal) == true;
            },
            "puts are refused");
        for (var i = 0; i < Entries; i++)
            await RepeatAsync(async () => await client.RemoveAsync($"key-{i}") is { IsOk: true } or { Code: DataCode.NotFound }, "a removal");

        await fleet.WriteAsync(fleet[0], "second");
        await fleet.IsWholeAsync();

        Task RepeatAsync(Func<Task<bool>> step, string what) => Eventually.HoldsAsync(step, () => $"{what}\n{fleet.Context()}");
    }

    [SkippableFact]
    public async Task A_node_with_a_stalled_or_failing_disk_gives_up_its_partitions_and_is_not_ready_until_the_disk_works()
    {
        using var disk = await FreezableDisk.MountOrSkipAsync();
        await using var fleet = StoreFleet.OfWorkers(output, workers: 3, voters: 1, network: null, "store.stallTimeout=3s", "http.enabled=on");
        (fleet[2].Outer, fleet[2].Folder) = (disk.Within, disk.Path);
        await fleet.StartWholeAsync();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        await disk.WhileFrozenAsync(async () =>
        {
            await fleet.WriteAsync(fleet[0], "second");
            await ReadinessIsAsync(HttpStatusCode.ServiceUnavailable, "is stalled");
        });

        await fleet.IsWholeAsync();
        await ReadinessIsAsync(HttpStatusCode.OK, "ok");
        await fleet.ReadsAsync(fleet[2], "second");

        var log = Path.Combine(disk.Path, fleet[2].Node, "fleet", "engine", "log");
        await disk.SetFailingAsync(log, true);
        await fleet.WriteAsync(fleet[0], "third");
        await ReadinessIsAsync(HttpStatusCode.ServiceUnavailable, "cannot use the fleet store");
        await disk.SetFailingAsync(log, false);

        await fleet.IsWholeAsync();
        await ReadinessIsAsync(HttpStatusCode.OK, "ok");
        await fleet.ReadsAsync(fleet[2], "third");

        Task ReadinessIsAsync(HttpStatusCode status, string text) => Eventually.HoldsAsync(
            async () =>
            {
                using var reply = await http.GetAsync(fleet.ReadyzOf(fleet[2]));
                return reply.StatusCode == status && (await reply.Content.ReadAsStringAsync()).Contains(text, StringComparison.Ordinal);
            },
            () => $"/readyz replies {status} with '{text}'\n{fleet.Context()}");
    }
}
