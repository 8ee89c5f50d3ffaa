using System.Xml.Linq;
using ClusterActors.TestSupport;

namespace ClusterActors.Node.Tests.Manual;

/// <summary>Compares the code that the first pages show with the main template. The tests of the packages run the tutorial.</summary>
public sealed class TutorialSpecs
{
    [Fact]
    public void The_tutorial_shows_the_room_that_the_template_creates() => Assert.Contains(
        File.ReadAllText(Path.Combine(Repository.Root, "templates/content/web/AuctionRoom.cs")).ReplaceLineEndings("\n").Trim(),
        ManualPage.At("docs/start/tutorial.md").Examples("csharp").Select(example => example.Code));

    // A variable would override appsettings.json, and move the data off the volume that it names.
    [Fact]
    public void The_image_of_the_template_has_a_default_directory_that_overrides_no_setting() => Assert.Equal(
        ["STATE_DIRECTORY"],
        XDocument.Load(Path.Combine(Repository.Root, "templates/content/web/Shop-1.csproj"))
            .Descendants("ContainerEnvironmentVariable").Select(variable => variable.Attribute("Include")!.Value));

    [Theory]
    [InlineData("templates/content/handler/Shop-1/Shop-1.csproj")]
    [InlineData("templates/content/react/Shop-1/Shop-1.csproj")]
    [InlineData("samples/Directory.Build.props")]
    [InlineData("tests/benchmarks/ClusterActors.Benchmarks.Application/ClusterActors.Benchmarks.Application.csproj")]
    [InlineData("docs/develop/aspnet-core.md")]
    public void The_runtime_options_are_those_of_the_template(string file)
    {
        const string Condition = "'$(NoBuild)' != 'true' and '$(_IsPublishing)$(MSBuildIsRestoring)$(RuntimeIdentifier)' != ''";
        var ofTemplate = Options("templates/content/web/Shop-1.csproj");

        Assert.NotEmpty(ofTemplate);
        Assert.Equal(ofTemplate, Options(file));

        // The projects of the solution precompile only when they are published, so that its restore does not download the compiler.
        static List<string> Options(string path) =>
        [
            .. File.ReadLines(Path.Combine(Repository.Root, path))
                .Select(line => line.Trim().Replace("'$(_IsPublishing)' == 'true'", Condition, StringComparison.Ordinal))
                .Where(line => line.Split(' ')[0] is "<PublishReadyToRun" or "<RuntimeHostConfigurationOption"),
        ];
    }

    [Theory]
    [InlineData("src/ClusterActors.Actors/README.md")]
    [InlineData("src/ClusterActors.SignalR/README.md")]
    public void The_main_packages_begin_with_the_example_of_the_README(string page) =>
        Assert.Equal(ManualPage.At("README.md").Examples("csharp").Single().Code, ManualPage.At(page).Examples("csharp").First().Code);

    [Theory]
    [InlineData("sh")]
    [InlineData("csharp")]
    public void Both_guides_to_the_console_have_the_same_code(string language)
    {
        var english = ManualPage.At("docs/start/console.md").Examples(language).Select(example => example.Code).ToList();

        Assert.NotEmpty(english);
        Assert.Equal(english, ManualPage.At("docs/start/console.zh.md").Examples(language).Select(example => example.Code));
    }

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
