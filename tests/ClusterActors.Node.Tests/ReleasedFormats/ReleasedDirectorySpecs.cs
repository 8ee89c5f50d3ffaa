using System.Text.Json.Nodes;
using ClusterActors.FormatWriter;
using ClusterActors.FormatWriter.Contents;
using ClusterActors.TestSupport;
using Xunit.Abstractions;

namespace ClusterActors.Node.Tests.ReleasedFormats;

/// <summary>The data directories that the releases have left after a crash.</summary>
[Trait("Category", "Gate")]
public sealed class ReleasedDirectorySpecs(ITestOutputHelper output)
{
    public static TheoryData<string> Releases => ReleasedData.Since("0.5");

    [Fact]
    public void The_last_release_has_an_archive_and_all_archives_stay_small()
    {
        Assert.Contains($"{Repository.LastRelease}.tar.gz", ReleasedData.Archives.Select(Path.GetFileName));
        Assert.InRange(ReleasedData.Archives.Sum(file => new FileInfo(file).Length), 1, 3_000_000);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Releases))]
    public async Task A_node_continues_with_the_directory_and_keeps_its_changes_through_a_restart(string release)
    {
        using var data = new ReleasedData(release);
        var clock = data.ClockAfter("written");
        var before = ReadBallot();

        await using (var node = new RestoredNode(data.ClusterPort, clock, output))
        {
            await node.StartAsync(data.PathOf("data"));
            var content = new StoredContent(node, data);
            await content.CheckLocalStoreAsync();
            if (data.IsAtLeast("0.7"))
            {
                await content.CheckFleetStoreAsync();
                await content.CheckRoomsAsync();
            }
        }

        var after = ReadBallot();
        Assert.Equal(before.Incarnation, after.Incarnation);
        Assert.True(after.Promised > before.Promised, $"The epoch has gone from {before.Promised} to {after.Promised}.");

        await using var restarted = new RestoredNode(data.ClusterPort, clock, output);
        await restarted.StartAsync(data.PathOf("data"));
        await using var client = await LocalEntries.ConnectAsync(restarted.ClusterPort);
        Assert.Equal("changed", (await client.GetAsync("entry/text"))?.Text);
        if (data.IsAtLeast("0.7"))
            Assert.Equal(12.75m, (await restarted.Rooms.Get<AccountRoom>("ann").CallAsync(new Deposit(1, "again"))).Balance);

        (string Incarnation, long Promised) ReadBallot()
        {
            var ballot = JsonNode.Parse(File.ReadAllText(data.PathOf($"data/{WritingNode.Name}/ballot.json")))!;
            return ((string)ballot["incarnation"]!, (long)ballot["promised"]!);
        }
    }
}
