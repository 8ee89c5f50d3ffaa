namespace ClusterActors.PackageTests;

/// <summary>All packages, in a folder that knows no other packages of this repository.</summary>
public sealed class Packages : IAsyncLifetime, IDisposable
{
    private readonly ScratchFolder _folder = new();

    public string Root => _folder.Path;

    public string Output { get; private set; } = "";

    public async Task InitializeAsync()
    {
        Output = await Programs.DotnetAsync(
            Repository.Root, "pack", "-o", Within("packages"), "--artifacts-path", Within("build"), Tools.WithCompilerServer);
        await File.WriteAllTextAsync(Within("nuget.config"), """
            <configuration>
              <config><add key="globalPackagesFolder" value="cache" /></config>
              <packageSources><add key="packed" value="packages" /></packageSources>
            </configuration>
            """);
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => _folder.Dispose();

    public string Within(string name) => Path.Combine(Root, name);
}

/// <summary>The tests that share one run of <c>dotnet pack</c>.</summary>
[CollectionDefinition(nameof(Packages))]
public sealed class PackagesCollection : ICollectionFixture<Packages>;
