using ClusterActors.TestSupport;

namespace ClusterActors.Node.Tests.Operator.Backups;

/// <summary>The only manager, which is also a worker, has lost its disk and created a new local store before its replica returns.</summary>
[Trait("Category", "Slow")]
public sealed class LostManagerDiskSpecs
{
    private sealed class LaterClock : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddHours(1);
    }

    [Fact]
    public async Task A_store_that_was_just_created_gives_way_to_the_replica_and_is_set_aside()
    {
        await using var first = new DataNode("w1");
        await using var second = new DataNode("w2", first);
        await ReplaceDiskAsync(first, second);

        await second.StartAsync();

        await HasAsync(first, "seat=Ann");
        Assert.Single(Directory.GetDirectories(first.Folder, "origin~*"));
        await first.ShowsAsync(status => status.Code == 0);
    }

    [Fact]
    public async Task A_replica_that_returns_much_later_is_kept_and_reported_until_it_is_adopted_by_force()
    {
        await using var first = new DataNode("w1");
        await using var second = new DataNode("w2", first);
        await ReplaceDiskAsync(first, second);

        await second.StartAsync(time: new LaterClock());

        Assert.Equal(1, await first.ShowsAsync(status => status.Text.Contains("backup adopt w1 --by w2 --force", StringComparison.Ordinal)));
        Assert.Equal("seat=Bo", await first.ContentAsync());
        Assert.Equal(1, (await first.RunAsync("backup", "adopt", "w1", "--by", "w2")).Code);

        await SucceedsAsync(first, "backup", "export", first.PathOf("new"), "--origin", "w1");
        await SucceedsAsync(first, "backup", "adopt", "w1", "--by", "w2", "--force", "--yes");
        await SucceedsAsync(first, "backup", "restore", "w1");
        await HasAsync(first, "seat=Ann");
        await SucceedsAsync(first, "backup", "import", first.PathOf("new"), "--overwrite");
        await HasAsync(first, "seat=Bo");
    }

    private static async Task SucceedsAsync(DataNode manager, params string[] arguments)
    {
        var (code, text) = await manager.RunAsync(arguments);
        Assert.True(code == 0, text);
    }

    private static async Task HasAsync(DataNode node, string expected)
    {
        var content = "";
        await Eventually.HoldsAsync(async () => (content = await node.ContentAsync()) == expected, () => content);
    }

    private static async Task ReplaceDiskAsync(DataNode first, DataNode second)
    {
        await Task.WhenAll(first.StartAsync(), second.StartAsync());
        await first.ShowsAsync(status => status.Text.Contains("2 origins: 2 serving", StringComparison.Ordinal));
        Assert.Equal(0, (await first.ImportAsync([("seat", "Ann", 0)])).Code);
        await Task.WhenAll(first.StopAsync(), second.StopAsync());

        Directory.Delete(first.Folder, recursive: true);
        await first.StartAsync();
        await first.ShowsAsync(status => status.Text.Contains("1 degraded", StringComparison.Ordinal));
        Assert.Equal(0, (await first.ImportAsync([("seat", "Bo", 0)])).Code);
    }
}
