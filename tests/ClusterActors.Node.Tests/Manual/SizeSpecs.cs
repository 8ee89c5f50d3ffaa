namespace ClusterActors.Node.Tests.Manual;

/// <summary>Keeps the manual short enough to read. To make room, merge pages and remove repetition.</summary>
public sealed class SizeSpecs
{
    [Fact]
    public void The_manual_has_at_most_60_pages() => Assert.InRange(ManualPage.InDocs.Count(), 1, 60);

    [Fact]
    public void The_manual_has_at_most_70000_words() => Assert.InRange(ManualPage.InDocs.Sum(page => page.Words), 1, 70_000);

    [Fact]
    public void Words_are_separated_by_any_white_space() => Assert.Equal(5, new ManualPage("page.md", "# A  title\r\n\n\tone-way `call`\n").Words);
}
