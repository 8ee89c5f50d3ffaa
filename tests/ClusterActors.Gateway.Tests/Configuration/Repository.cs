namespace ClusterActors.Gateway.Tests.Configuration;

/// <summary>Finds files in the repository that the tests were built from.</summary>
internal static class Repository
{
    public static string PathOf(string relative)
    {
        var directory = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(directory.FullName, "ClusterActors.sln")))
        {
            directory = directory.Parent ?? throw new DirectoryNotFoundException("The tests do not run inside the repository.");
        }

        return Path.GetFullPath(relative, directory.FullName);
    }
}
