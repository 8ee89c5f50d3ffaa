using System.Text.RegularExpressions;

namespace ClusterActors.TestSupport;

/// <summary>The repository that the tests were built from.</summary>
public static class Repository
{
    public static string Root { get; } = FindRoot();

    /// <summary>The major and minor version that <c>.ci/previous-release</c> builds.</summary>
    public static Version LastRelease => Version.Parse(Regex.Match(File.ReadAllText(PathOf(".ci/previous-release")), @"\w{40} # (\d+\.\d+)").Groups[1].Value);

    public static string PathOf(string relative) => Path.GetFullPath(relative, Root);

    private static string FindRoot()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(folder.FullName, "ClusterActors.sln")))
            folder = folder.Parent ?? throw new DirectoryNotFoundException($"There is no ClusterActors.sln above {AppContext.BaseDirectory}.");
        return Path.TrimEndingDirectorySeparator(folder.FullName);
    }
}
