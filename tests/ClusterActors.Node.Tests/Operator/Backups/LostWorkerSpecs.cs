using ClusterActors.TestSupport;

namespace ClusterActors.Node.Tests.Operator.Backups;

/// <summary>A worker is gone, and another one with a new id has taken its place.</summary>
[Trait("Category", "Slow")]
public sealed class LostWorkerSpecs
{
    [Fact]
    public async Task After_its_decommission_its_local_store_is_served_and_all_is_well()
    {
        await using var first = new DataNode("w1");
        await using var lost = new DataNode("w2", first);
        await using var replacement = new DataNode("w3", first);
        await Task.WhenAll(first.StartAsync(), lost.StartAsync());
        await first.ShowsAsync(status => status.Text.Contains("2 origins: 2 serving", StringComparison.Ordinal));
        await lost.StopAsync();
        await replacement.StartAsync();

        var mistyped = await first.RunAsync("decommission", "w9");
        var (code, text) = await first.RunAsync("decommission", "w2");

        Assert.True(mistyped.Code == 1 && mistyped.Text.Contains("no server 'w9'", StringComparison.Ordinal), mistyped.Text);
        Assert.True(code == 0 && text.Contains("the fleet no longer expects it", StringComparison.Ordinal), text);
        await first.ShowsAsync(status => status.Code == 0 && status.Text.Contains("3 origins: 3 serving", StringComparison.Ordinal));
        await Eventually.HoldsAsync(async () => (text = (await first.RunAsync("status")).Text).Contains("All is well", StringComparison.Ordinal), () => text);
    }
}
