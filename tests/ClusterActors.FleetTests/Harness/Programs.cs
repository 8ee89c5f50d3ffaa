namespace ClusterActors.FleetTests.Harness;

/// <summary>Finds the programs that the tests start.</summary>
internal static class Programs
{
    private static readonly TimeSpan BuildTimeout = TimeSpan.FromMinutes(15);
    private static readonly DirectoryInfo Output = new(AppContext.BaseDirectory);

    private static readonly Lazy<string> PublishedFolder = new(() =>
        Environment.GetEnvironmentVariable("CLUSTERACTORS_PROGRAMS") is { Length: > 0 } folder
            ? folder
            : Task.Run(() => PublishAsync("tests/apps/Programs")).GetAwaiter().GetResult());

    /// <summary>The folder of the published node and applications. Its first use publishes them, unless CI has done so.</summary>
    public static string Folder => PublishedFolder.Value;

    public static string Node => Published("ClusterActors.Node");

    /// <summary>Returns the published assembly of a project that <c>tests/apps/Programs</c> references.</summary>
    public static string Published(string name) => Path.Combine(Folder, $"{name}.dll");

    /// <summary>Returns the assembly of a project as <c>dotnet run</c> would start it.</summary>
    public static string Built(string project, string? name = null) =>
        Repository.PathOf($"{project}/bin/{Output.Parent!.Name}/{Output.Name}/{name ?? Path.GetFileName(project)}.dll");

    /// <summary>Publishes a project, and returns its folder.</summary>
    public static async Task<string> PublishAsync(string project)
    {
        var folder = Repository.PathOf($"artifacts/{Path.GetFileName(project)}");
        await DotnetAsync(Repository.Root, "publish", project, "--ucr", "--artifacts-path", "artifacts", "-o", folder, Tools.WithCompilerServer);
        return folder;
    }

    /// <summary>Runs a command of the SDK that must succeed, and returns its output.</summary>
    public static async Task<string> DotnetAsync(string folder, params string[] arguments)
    {
        var (exitCode, output) = await Tools.RunAsync(BuildTimeout, "dotnet", folder, arguments);
        Assert.True(exitCode == 0, $"dotnet {string.Join(' ', arguments)}\n{output}");
        return output;
    }
}
