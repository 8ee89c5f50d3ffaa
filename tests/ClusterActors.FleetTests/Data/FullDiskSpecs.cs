using System.Security.Cryptography;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetTests.Data;

/// <summary>A worker whose disk is full, on a small disk of its own.</summary>
public sealed class FullDiskSpecs
{
    private const int Mebi = 1024 * 1024;
    private const int Reserve = 16 * Mebi;
    private static readonly string[] OnSmallDisk = ["store.segmentSize=1MiB", "store.memory=8MiB", "store.reserve=16MiB"];
    private static readonly string[] OwnManager = ["clustersSwitch=1", "clustersRole=3", "clustersPort=0", "clustersServer=[]"];

    [SkippableFact]
    public async Task A_worker_with_a_full_disk_refuses_writes_serves_reads_drains_and_recovers_by_itself()
    {
        await SkipUnlessItCanBeMadeAsync();
        using var disk = await SmallDisk.MountAsync(64);
        var history = new History();
        await using var server = new DataServer(disk.Path, [.. OnSmallDisk, .. OwnManager]) { Outer = disk.Within };
        await server.StartAsync();
        await Fleet.SeesAsync(server.Manager, "data-1", ServerState.Up);
        await using (var load = await DataLoad.StartAsync(server.Port, history, 31))
        {
            await load.HasWrittenAsync(200);
            await FillAsync(disk, server, Reserve * 3 / 4);
            await Eventually.HoldsAsync(() => Task.FromResult(load.Refused > 0), () => "writes are refused");
            await load.FinishAsync();
        }

        await using var client = await DataClient.ConnectAsync(server.Port);
        await IsRefusedAsync(client);
        await Readback.AssertAsync(server.Port, history, "reader", "seed 31");
        await Fleet.SeesAsync(server.Manager, "data-1", ServerState.Draining);

        disk.Free();
        await TakesWritesAsync(client);
        await Fleet.SeesAsync(server.Manager, "data-1", ServerState.Up);
        await Readback.AssertAsync(server.Port, history, "later reader", "seed 31");
    }

    [SkippableFact]
    public async Task A_server_that_is_killed_while_its_disk_is_full_restarts_with_all_its_data()
    {
        await SkipUnlessItCanBeMadeAsync();
        using var disk = await SmallDisk.MountAsync(64);
        var history = new History();
        await using var server = new DataServer(disk.Path, OnSmallDisk) { Outer = disk.Within };
        await server.StartAsync();
        await using (var load = await DataLoad.StartAsync(server.Port, history, 32))
        {
            await load.HasWrittenAsync(300);
            await FillAsync(disk, server, Reserve * 3 / 4);
            await server.KillAsync();
            await load.FinishAsync();
        }

        history.Restarted();
        await server.StartAsync();

        await Readback.AssertAsync(server.Port, history, "reader", "seed 32");
        await using var client = await DataClient.ConnectAsync(server.Port);
        await IsRefusedAsync(client);
        disk.Free();
        await TakesWritesAsync(client);
    }

    [SkippableFact]
    public async Task No_write_is_lost_when_another_process_fills_the_disk_completely()
    {
        await SkipUnlessItCanBeMadeAsync();
        using var disk = await SmallDisk.MountAsync(64);
        var history = new History();
        await using var server = new DataServer(disk.Path, OnSmallDisk) { Outer = disk.Within };
        await server.StartAsync();
        await using (var load = await DataLoad.StartAsync(server.Port, history, 33, new LoadShape { Lengths = [20_000, 50_000] }))
        {
            await load.HasWrittenAsync(100);

            // It sees within a second that there is no space. Where its entries need some before that, it ends: they cannot be kept up to date.
            await Eventually.HoldsAsync(
                () =>
                {
                    disk.Fill(0);
                    return Task.FromResult(server.Says("only removals are accepted until there is space") || server.Says("its store is broken"));
                },
                () => $"the server says that its disk is full\n{server.Output}");
            await load.FinishAsync();
        }

        if (server.Says("its store is broken"))
            Assert.Equal(4, await server.EndAsync());
        else
            await server.KillAsync();
        disk.Free();
        history.Restarted();
        await server.StartAsync();
        await Readback.AssertAsync(server.Port, history, "later reader", "seed 33");
    }

    [SkippableFact]
    [Trait("Category", "Soak")]
    public async Task Removing_entries_from_a_full_disk_makes_room_for_new_ones()
    {
        await SkipUnlessItCanBeMadeAsync();
        using var disk = await SmallDisk.MountAsync(48);
        await using var server = new DataServer(disk.Path, OnSmallDisk) { Outer = disk.Within };
        await server.StartAsync();
        await using var client = await DataClient.ConnectAsync(server.Port);
        const int Entries = 100;
        for (var i = 0; i < Entries; i++)
            Assert.True((await client.PutAsync($"key-{i}", RandomNumberGenerator.GetHexString(100_000))).IsOk);

        // Deleted log segments must not be what frees the space.
        await Eventually.HoldsAsync(
            () => Task.FromResult(Directory.GetFiles(Path.Combine(DataServer.OriginIn(disk.Outside), "log")).Length == 1), () => "the log is trimmed");
        await FillAsync(disk, server, Reserve - (4 * Mebi));
        await IsRefusedAsync(client);

        for (var i = 0; i < Entries; i++)
            Assert.True((await client.RemoveAsync($"key-{i}")).IsOk);

        await TakesWritesAsync(client);
    }

    private static async Task SkipUnlessItCanBeMadeAsync() => Skip.If(await SmallDisk.WhyNotAsync() is not null, await SmallDisk.WhyNotAsync());

    /// <summary>Keeps the disk full, also where the server gives something back, until it says so.</summary>
    private static Task FillAsync(SmallDisk disk, DataServer server, long bytesLeft) =>
        Eventually.HoldsAsync(
            () =>
            {
                disk.Fill(bytesLeft);
                return Task.FromResult(server.Says("is full", "only removals are accepted until there is space"));
            },
            () => $"the server says that its disk is full\n{server.Output}");

    private static async Task IsRefusedAsync(DataClient client)
    {
        var refused = await client.PutAsync("after", "value");
        Assert.Equal(DataCode.Unavailable, refused.Code);
        Assert.Contains("full", refused.Msg, StringComparison.Ordinal);
    }

    private static async Task TakesWritesAsync(DataClient client)
    {
        await Eventually.HoldsAsync(async () => (await client.PutAsync("key of this spec", "value")).IsOk, () => "writes are taken again");
        Assert.Equal("value", await client.GetTextAsync("key of this spec"));
        Assert.True((await client.RemoveAsync("key of this spec")).IsOk);
    }
}
