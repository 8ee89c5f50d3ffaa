using System.Text.RegularExpressions;
using ClusterActors.TestSupport;

namespace ClusterActors.Node.Tests.Manual;

/// <summary>Checks what the Markdown files refer to.</summary>
public sealed partial class LinkSpecs
{
    [Fact]
    public void Every_relative_link_and_anchor_resolves()
    {
        var broken = ManualPage.All.SelectMany(page => BrokenLinks(page).Select(link => $"{page.Path}: {link}")).ToList();

        Assert.Contains(ManualPage.All, page => page.Links.Any());
        Assert.True(broken.Count == 0, $"Broken links:\n{string.Join('\n', broken)}");
    }

    [Theory]
    [InlineData("develop/authentication.md#make-a-test-token", false)]
    [InlineData("#the-data-handler", false)]
    [InlineData("../src", false)]
    [InlineData("https://example.com/missing.md", false)]
    [InlineData("missing.md", true)]
    [InlineData("start/Tutorial.md", true)]
    [InlineData("start/tutorial.md#missing", true)]
    [InlineData("#missing", true)]
    [InlineData("../..", true)]
    public void The_check_finds_broken_links(string link, bool isBroken) =>
        Assert.Equal(isBroken, BrokenLinks(new ManualPage("docs/page.md", $"# The `data` handler\n\n[text]({link})")).Any());

    [Fact]
    public void Every_page_that_code_or_a_shipped_file_names_exists()
    {
        // The first page exists only in these tests, and the second only on the site.
        string[] known = ["docs/page.md", "docs/index.md", .. ManualPage.All.Select(page => page.Path)];
        var named = ManualPage.Files.Where(file => SourceFile().IsMatch(file) && !file.Contains("ReleasedSchemas", StringComparison.Ordinal))
            .SelectMany(file => PagePath().Matches(File.ReadAllText(file)).Select(match => (File: file, Page: match.Value))).ToList();
        var missing = named.Where(name => !known.Contains(name.Page)).ToList();

        Assert.NotEmpty(named);
        Assert.True(missing.Count == 0, $"Missing pages:\n{string.Join('\n', missing)}");
    }

    [Fact]
    public void The_index_and_the_navigation_of_the_site_list_every_page()
    {
        var pages = ManualPage.InDocs.Select(page => page.Path["docs/".Length..]).Where(path => path != "README.md").ToList();
        var navigation = File.ReadLines(Path.Combine(Repository.Root, "docs", "toc.yml"))
            .Select(line => line.Split("href: ")).Where(parts => parts.Length == 2).Select(parts => parts[1]).ToList();

        Assert.Empty(pages.Except(ManualPage.At("docs/README.md").Links));
        Assert.Empty(pages.Except(navigation));
        Assert.Empty(BrokenLinks(Linking(navigation)));
    }

    [Fact]
    public void Every_redirect_leads_from_a_removed_page_to_an_existing_one()
    {
        var redirects = File.ReadLines(Path.Combine(Repository.Root, "site", "redirects.txt"))
            .Where(line => !line.StartsWith('#')).Select(line => line.Split(' ')).ToList();

        Assert.NotEmpty(redirects);
        Assert.DoesNotContain(redirects, redirect => File.Exists(Path.Combine(Repository.Root, "docs", redirect[0])));
        Assert.Empty(BrokenLinks(Linking(redirects.Select(redirect => redirect[1]))));
    }

    [Fact]
    public void Every_test_that_is_named_for_a_guarantee_exists()
    {
        var named = ManualPage.At("tests/GUARANTEES.md").CodeSpans
            .Select(span => TestName().Match(span)).Where(match => match.Success).ToList();

        // The tests are in several projects, so this reads their source.
        var files = Directory.EnumerateFiles(Path.Combine(Repository.Root, "tests"), "*Specs.cs", SearchOption.AllDirectories)
            .ToLookup(Path.GetFileNameWithoutExtension);
        var missing = named.Where(name => !files[name.Groups["class"].Value]
            .Any(file => File.ReadAllText(file).Contains($" {name.Groups["method"].Value}(", StringComparison.Ordinal))).ToList();

        Assert.NotEmpty(named);
        Assert.True(missing.Count == 0, $"Missing tests:\n{string.Join('\n', missing)}");
    }

    private static ManualPage Linking(IEnumerable<string> targets) => new("docs/page.md", string.Join('\n', targets.Select(target => $"[text]({target})")));

    private static IEnumerable<string> BrokenLinks(ManualPage page) =>
        page.Links.Where(link => !Scheme().IsMatch(link) && !Resolves(page, Uri.UnescapeDataString(link).Split('#', 2)));

    private static bool Resolves(ManualPage page, string[] link)
    {
        var target = page;
        if (link[0].Length > 0)
        {
            var file = Path.GetFullPath(Path.Combine(Repository.Root, page.Path, "..", link[0]));
            var path = Path.GetRelativePath(Repository.Root, file).Replace('\\', '/');
            if (!path.EndsWith(".md", StringComparison.Ordinal))
                return !path.StartsWith("..", StringComparison.Ordinal) && Path.Exists(file);
            target = ManualPage.All.FirstOrDefault(other => other.Path == path);
        }

        return target is not null && (link is not [_, var anchor] || target.Anchors.Contains(anchor));
    }

    [GeneratedRegex(@"(\.(cs|csproj|props|targets|hocon|sql|sh|m?js|mts|html|ya?ml|tpl|service)|Dockerfile)$")]
    private static partial Regex SourceFile();

    [GeneratedRegex(@"\b(docs|src|tests|deploy|samples)/[\w./-]+\.md\b")]
    private static partial Regex PagePath();

    [GeneratedRegex("^[a-z]+:")]
    private static partial Regex Scheme();

    [GeneratedRegex(@"^(?<class>\w+Specs)\.(?<method>\w+)$")]
    private static partial Regex TestName();
}
