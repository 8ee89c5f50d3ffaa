namespace ClusterActors.FleetTests.Harness;

/// <summary>The programs of the last release. Reading a member skips the test if that release was not built.</summary>
internal static class PreviousRelease
{
    private const string Variable = "CLUSTERACTORS_PREVIOUS_RELEASE";

    /// <summary>The assembly of the program of the last release.</summary>
    public static string Node => FileOf("src/ClusterActors.Node", "ClusterActors.Node.dll");

    /// <summary>The handler of the sample Auction, compiled against the last release.</summary>
    public static string AuctionWorker => FileOf("samples/Auction/Worker", "Auction.Worker.dll");

    /// <summary>The assembly of hubs of the last release, which a handler brings with it.</summary>
    public static string SignalR => FileOf("src/ClusterActors.SignalR", "ClusterActors.SignalR.dll");

    /// <summary>The command that replaces a node's program with that of the last release.</summary>
    public static string[] Outer => ["sh", "-c", "while [ \"$1\" != run ]; do shift; done; exec dotnet \"$0\" \"$@\"", Node];

    /// <summary>The Helm chart of the last release.</summary>
    public static string Chart => PathOf("deploy/helm/clusteractors");

    // That release may have another target framework.
    private static string FileOf(string project, string name) => Path.Combine(Directory.GetDirectories(PathOf($"{project}/bin/Debug")).Single(), name);

    private static string PathOf(string relative)
    {
        var tree = Environment.GetEnvironmentVariable(Variable);
        Skip.If(string.IsNullOrEmpty(tree), $"needs {Variable}, the folder in which that release was built");
        return Path.Combine(tree, relative);
    }
}
