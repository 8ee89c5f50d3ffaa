using Xunit.Abstractions;

namespace ClusterActors.Node.Tests.ReleasedFormats;

/// <summary>The files that <c>backup export</c> of the releases has written. That of version 0.5 has only a local store.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class ReleasedBackupSpecs(ITestOutputHelper output)
{
    public static TheoryData<string> Releases => ReleasedData.Since("0.5");

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task A_new_fleet_continues_with_the_backup(string release)
    {
        using var data = new ReleasedData(release);
        await using var node = new RestoredNode(data.ClusterPort, data.ClockAfter("written"), output);
        await node.StartAsync(data.PathOf("empty"));

        await node.CommandAsync("backup", "import", data.PathOf("backup"));

        var content = new StoredContent(node, data);
        await content.CheckLocalStoreAsync();
        if (data.IsAtLeast("0.7"))
        {
            await content.CheckFleetStoreAsync();
            await content.CheckRoomsAsync();
        }
    }
}
