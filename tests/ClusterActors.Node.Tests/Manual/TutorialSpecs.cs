using ClusterActors.Node.Tests.Processes;

namespace ClusterActors.Node.Tests.Manual;

/// <summary>Compares the code that the first pages show with the main template. <see cref="TutorialRun"/> runs the tutorial.</summary>
public sealed class TutorialSpecs
{
    [Theory]
    [InlineData("AuctionRoom.cs")]
    [InlineData("AuctionHub.cs")]
    public void The_tutorial_shows_the_files_that_the_template_creates(string file) => Assert.Contains(
        File.ReadAllText(Path.Combine(NodeProcess.Root, "templates/content/web", file)).ReplaceLineEndings("\n").Trim(),
        TutorialRun.Page.Examples("csharp").Select(example => example.Code));

    [Fact]
    public void Both_READMEs_have_the_same_code_and_links()
    {
        var (english, chinese) = (ManualPage.At("README.md"), ManualPage.At("README.zh.md"));

        Assert.NotEmpty(Content(english));
        Assert.Equal(Content(english), Content(chinese));

        // Each links to the other.
        static List<string> Content(ManualPage page) =>
        [
            .. page.Examples("sh").Concat(page.Examples("csharp")).Concat(page.Examples("js")).Select(example => example.Code),
            .. page.Links.Where(link => !link.StartsWith("README", StringComparison.Ordinal)),
        ];
    }
}
