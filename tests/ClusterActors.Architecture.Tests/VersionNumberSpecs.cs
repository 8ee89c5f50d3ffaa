using System.Text.RegularExpressions;
using ClusterActors.TestSupport;

namespace ClusterActors.Architecture.Tests;

/// <summary>Finds the version numbers that a release has left behind. In the patterns, <c>VERSION</c> stands for a number.</summary>
public class VersionNumberSpecs
{
    private static readonly Version Current = typeof(VersionNumberSpecs).Assembly.GetName().Version!;

    [Theory]
    [InlineData("README.md", @"\(docs/news.md\) \|.*?VERSION")]
    [InlineData("README.zh.md", @"\(docs/news.md\) \|.*?VERSION")]
    [InlineData("CHANGELOG.md", @"\A\D*VERSION")]
    [InlineData("docs/news.md", @"\A\D*VERSION")]
    [InlineData("docs/start/overview.md", @"is at version\sVERSION")]
    [InlineData("docs/reference/compatibility.md", @"supported beside\sVERSION")]
    [InlineData("deploy/helm/clusteractors/Chart.yaml", @"\n(version: |appVersion: "")VERSION")]
    public void A_file_names_the_current_version(string file, string pattern)
    {
        var numbers = NumbersIn(file, pattern);

        Assert.NotEmpty(numbers);
        Assert.All(numbers, number => Assert.Equal(CurrentInTheFormOf(number), number));
    }

    [Theory]
    [InlineData("docs/operate/upgrade.md", @"A fleet of\sVERSION")]
    [InlineData("docs/reference/compatibility.md", @"supported beside\s\S+ is\sVERSION")]
    public void A_file_names_the_previous_version_first(string file, string pattern)
    {
        var named = Version.Parse(NumbersIn(file, pattern)[0]);

        // Once a new major version is released, no other file tells its predecessor.
        if (Current.Minor == 0 && Repository.LastRelease.Major == Current.Major)
            Assert.Equal(Current.Major - 1, named.Major);
        else
            Assert.Equal(Current.Minor == 0 ? Repository.LastRelease : new Version(Current.Major, Current.Minor - 1), named);
    }

    [Fact]
    public void Every_image_and_package_in_an_example_has_the_current_version()
    {
        const string Pattern = @"(clusteractors[-:@]v?|ClusterActors(\.[A-Za-z]+)+("" Version=""| --version |@|::|\.))VERSION";
        string[] folders = [".github", "deploy", "docker", "docs", "hocon", "monitoring", "samples", "src", "templates"];
        var files = folders.SelectMany(folder => TextFilesIn(Repository.PathOf(folder))).Concat(Directory.GetFiles(Repository.Root, "README*.md"));

        var found = files.SelectMany(file => NumbersIn(file, Pattern), (file, number) => (File: file, Number: number)).ToList();

        Assert.NotEmpty(found);
        Assert.All(found, each => Assert.True(each.Number == CurrentInTheFormOf(each.Number), $"{each.File} names version {each.Number}."));
    }

    private static string CurrentInTheFormOf(string number) => Current.ToString(number.Split('.').Length);

    private static List<string> NumbersIn(string file, string pattern) =>
    [
        .. Regex.Matches(File.ReadAllText(Repository.PathOf(file)), pattern.Replace("VERSION", @"(?<number>\d+(\.\d+){1,2})", StringComparison.Ordinal))
            .Select(match => match.Groups["number"].Value),
    ];

    private static IEnumerable<string> TextFilesIn(string folder) => Directory.GetFiles(folder)
        .Where(file => Path.GetExtension(file) is ".md" or ".yaml" or ".yml" or ".json" or ".csproj" or ".hocon" or ".html" or ".sh"
            || Path.GetFileName(file) == "Dockerfile")
        .Concat(Directory.GetDirectories(folder).Where(inner => Path.GetFileName(inner) is not ("bin" or "obj" or "node_modules")).SelectMany(TextFilesIn));
}
