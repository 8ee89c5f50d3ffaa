namespace ClusterActors.Node.Tests.Processes;

/// <summary>A project that has this repository in a folder of its own, as a submodule or a clone, builds with what it takes from there.</summary>
[Trait("Category", "Slow")]
public sealed class SourceSpecs : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(15);

    private readonly ScratchFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [SkippableTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task It_builds_in_the_solution_of_another_project(bool hasFilesOfItsOwn)
    {
        Skip.IfNot(Tools.Has("git"), "needs git");
        var source = Path.Combine(_folder.Path, "My Shop", "third party", "Cluster Actors");
        await CopyAsync(source);
        if (hasFilesOfItsOwn)
        {
            // What stands above a project applies to it, unless something nearer does. None of this may reach the copy.
            await WriteAsync("Directory.Build.props", "<Project><PropertyGroup><TreatWarningsAsErrors>true</TreatWarningsAsErrors><LangVersion>7.3</LangVersion></PropertyGroup></Project>");
            await WriteAsync("Directory.Build.targets", "<Project><Target Name=\"Stop\" BeforeTargets=\"Build\" Condition=\"'$(MSBuildProjectName)' != 'Shop'\"><Error Text=\"reached\" /></Target></Project>");
            await WriteAsync("Directory.Packages.props", "<Project><PropertyGroup><ManagePackageVersionsCentrally>true</ManagePackageVersionsCentrally></PropertyGroup></Project>");
            await WriteAsync("nuget.config", "<configuration><config><add key=\"globalPackagesFolder\" value=\"cache of its own\" /></config></configuration>");
            await WriteAsync(".editorconfig", "root = true\n[*.cs]\ndotnet_diagnostic.CA1031.severity = error\n");
        }

        await WriteAsync("Shop/Shop.csproj", """
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings><LangVersion>latest</LangVersion></PropertyGroup>
            </Project>
            """);
        await WriteAsync("Shop/Greeter.cs", """
            using ClusterActors.Actors.Worker;
            public sealed class Greeter : IAsyncBusinessHandler
            {
                public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation) => client.Send("Hello");
            }
            """);

        // These are the commands of docs/develop/packages.md.
        await DotnetAsync("new", "sln", "-n", "Shop");
        await DotnetAsync("add", "Shop", "reference", Path.Combine(source, "src/ClusterActors.Actors"));
        await DotnetAsync("sln", "add", "Shop", Path.Combine(source, "src/ClusterActors.Actors"));
        await DotnetAsync("build", "-warnaserror");

        Assert.True(File.Exists(Path.Combine(_folder.Path, "My Shop/Shop/bin/Debug/net10.0/ClusterActors.Actors.dll")));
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
        var (_, files) = await Tools.RunAsync("git", NodeProcess.Root, "-c", "core.quotePath=false", "ls-files", "--cached", "--others", "--exclude-standard");
        foreach (var file in files.Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(file => File.Exists(Path.Combine(NodeProcess.Root, file))))
        {
            var copy = Path.Combine(to, file);
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(Path.Combine(NodeProcess.Root, file), copy);
        }
    }

    private async Task DotnetAsync(params string[] arguments)
    {
        var (exitCode, output) = await Tools.RunAsync(Limit, "dotnet", Path.Combine(_folder.Path, "My Shop"), arguments);
        Assert.True(exitCode == 0, $"dotnet {string.Join(' ', arguments)}\n{output}");
    }
}
