using System.Text.Json.Nodes;
using System.Xml.Linq;

namespace ClusterActors.PackageTests;

/// <summary>A project that has this repository in a folder of its own, as a submodule or a clone, builds with what it takes from there.</summary>
public sealed class SourceSpecs : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(15);

    private readonly ScratchFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [SkippableFact]
    [Trait("Category", "Soak")]
    public async Task The_source_builds_in_the_solution_of_another_project()
    {
        await WriteAsync("Shop/Greeter.cs", """
            using ClusterActors.Actors.Worker;
            public sealed class Greeter : IAsyncBusinessHandler
            {
                public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation) => client.Send("Hello");
            }
            """);

        await BuildWithAsync("ClusterActors.Actors");
    }

    [SkippableFact]
    public async Task The_build_files_of_an_enclosing_project_do_not_apply_to_the_source()
    {
        await WriteAsync("Directory.Build.props", "<Project><PropertyGroup><TreatWarningsAsErrors>true</TreatWarningsAsErrors><LangVersion>7.3</LangVersion></PropertyGroup></Project>");
        await WriteAsync("Directory.Build.targets", "<Project><Target Name=\"Stop\" BeforeTargets=\"Build\" Condition=\"'$(MSBuildProjectName)' != 'Shop'\"><Error Text=\"reached\" /></Target></Project>");
        await WriteAsync("Directory.Packages.props", "<Project><PropertyGroup><ManagePackageVersionsCentrally>true</ManagePackageVersionsCentrally></PropertyGroup></Project>");
        await WriteAsync("nuget.config", "<configuration><config><add key=\"globalPackagesFolder\" value=\"cache of its own\" /></config></configuration>");
        await WriteAsync(".editorconfig", "root = true\n[*.cs]\ndotnet_diagnostic.CA2007.severity = error\n");
        await WriteAsync("Shop/Caller.cs", "public sealed record Caller(ClusterActors.Client.FleetClient Fleet);");

        await BuildWithAsync("ClusterActors.Client", "-p:RunAnalyzersDuringBuild=true");
    }

    [SkippableTheory]
    [InlineData("git@github.com:shop/fleet.git", "https://github.com/shop/fleet/blob/COMMIT/docs/README.md")]
    [InlineData("https://ann:password@git.example.com/fleet.git", "https://git.example.com/fleet")]
    [InlineData("/srv/git/fleet.git", null)]
    public async Task The_packages_of_a_clone_link_to_its_remote(string remote, string? link)
    {
        Skip.IfNot(Tools.Has("git"), "needs git");
        await CopyAsync(_folder.Path);
        await GitAsync("init");
        await GitAsync("remote", "add", "origin", remote);
        await GitAsync("-c", "user.name=Ann", "-c", "user.email=ann@example.com", "-c", "commit.gpgSign=false", "commit", "--allow-empty", "-m", "Begin");
        link = link?.Replace("COMMIT", await GitAsync("rev-parse", "HEAD"), StringComparison.Ordinal);

        // The manifests need no compiler.
        await Programs.DotnetAsync(
            _folder.Path, "msbuild", "src/ClusterActors.Client", "-restore", "-t:Pack",
            "-p:Configuration=Debug,NoBuild=true,IncludeBuildOutput=false,IncludeSymbols=false,NoPackageAnalysis=true");

        var output = Path.Combine(_folder.Path, "src/ClusterActors.Client/obj/Debug");
        var manifest = XDocument.Load(Assert.Single(Directory.GetFiles(output, "*.nuspec")));
        Assert.Equal(link, manifest.Descendants().SingleOrDefault(element => element.Name.LocalName == "projectUrl")?.Value);
        Assert.Equal(
            link?.EndsWith("README.md", StringComparison.Ordinal) == true
                ? link.Replace("README.md", "news.md", StringComparison.Ordinal)
                : "See docs/news.md in the source repository.",
            manifest.Descendants().Single(element => element.Name.LocalName == "releaseNotes").Value);
        Assert.Equal(link, (string?)JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(output, "net11.0/npm/package/package.json")))!["homepage"]);

        async Task<string> GitAsync(params string[] arguments)
        {
            var (exitCode, text) = await Tools.RunAsync("git", _folder.Path, arguments);
            Assert.True(exitCode == 0, text);
            return text.Trim();
        }
    }

    private async Task BuildWithAsync(string project, params string[] options)
    {
        Skip.IfNot(Tools.Has("git"), "needs git");
        var source = Path.Combine(_folder.Path, "My Shop", "third party", "Cluster Actors");
        await CopyAsync(source);
        await WriteAsync("Shop/Shop.csproj", """
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup><TargetFramework>net11.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings><LangVersion>latest</LangVersion></PropertyGroup>
            </Project>
            """);

        // These are the commands of docs/develop/packages.md.
        await DotnetAsync("new", "sln", "-n", "Shop");
        await DotnetAsync("sln", "add", "Shop");
        await DotnetAsync("add", "Shop", "reference", Path.Combine(source, "src", project));
        await DotnetAsync("sln", "add", "--in-root", Path.Combine(source, "src", project));
        await DotnetAsync(["build", "-warnaserror", Tools.WithCompilerServer, .. options]);

        Assert.True(File.Exists(Path.Combine(_folder.Path, $"My Shop/Shop/bin/Debug/net11.0/{project}.dll")));
    }

    private async Task WriteAsync(string name, string text)
    {
        var file = Path.Combine(_folder.Path, "My Shop", name);
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        await File.WriteAllTextAsync(file, text);
    }

    // What git would bring, as it is here.
    private static async Task CopyAsync(string to)
    {
        var (_, files) = await Tools.RunAsync("git", Repository.Root, "-c", "core.quotePath=false", "ls-files", "--cached", "--others", "--exclude-standard");
        foreach (var file in files.Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(file => File.Exists(Path.Combine(Repository.Root, file))))
        {
            var copy = Path.Combine(to, file);
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(Path.Combine(Repository.Root, file), copy);
        }
    }

    private async Task DotnetAsync(params string[] arguments)
    {
        var (exitCode, output) = await Tools.RunAsync(Limit, "dotnet", Path.Combine(_folder.Path, "My Shop"), arguments);
        Assert.True(exitCode == 0, $"dotnet {string.Join(' ', arguments)}\n{output}");
    }
}
