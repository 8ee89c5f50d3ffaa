using ClusterActors.Node.Tests.Processes;

namespace ClusterActors.Node.Tests.Manual;

/// <summary>Checks the code of the tutorial.</summary>
public sealed class TutorialSpecs
{
    [Fact]
    public void The_code_in_the_auction_tutorial_is_that_of_the_sample()
    {
        var sample = string.Concat(Directory.GetDirectories(Path.Combine(NodeProcess.Root, "samples/Auction"))
            .SelectMany(project => Directory.GetFiles(project, "*.cs")).Select(file => WithoutSpace(File.ReadAllText(file))));
        var excerpts = ManualPage.At("docs/start/tutorial.md").Examples("csharp").ToList();

        Assert.NotEmpty(excerpts);
        Assert.All(excerpts, excerpt => Assert.Contains(WithoutSpace(excerpt.Code), sample, StringComparison.Ordinal));

        static string WithoutSpace(string code) => string.Concat(code.Where(character => !char.IsWhiteSpace(character)));
    }
}
