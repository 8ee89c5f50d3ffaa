namespace ClusterActors.FleetTests.Harness;

/// <summary>The programs of an earlier release. Reading a member skips the test if that release was not built.</summary>
internal static class PreviousRelease
{
    private const string Variable = "CLUSTERACTORS_PREVIOUS_RELEASE";
    private const string Version09 = "CLUSTERACTORS_RELEASE_0_9";

    /// <summary>The assembly of the program of the last release.</summary>
    public static string Node => FileOf(Variable, "src/ClusterActors.Node", "ClusterActors.Node.dll");

    /// <summary>The handler of the sample Auction, compiled against the last release.</summary>
    public static string AuctionWorker => FileOf(Variable, "samples/Auction/Worker", "Auction.Worker.dll");

    /// <summary>The assembly of hubs of the last release, which a handler brings with it.</summary>
    public static string SignalR => FileOf(Variable, "src/ClusterActors.SignalR", "ClusterActors.SignalR.dll");

    /// <summary>The command that replaces a node's program with that of the last release.</summary>
    public static string[] Outer => Replace(Node);

    /// <summary>The same for version 0.7, whose partitions have another format.</summary>
    public static string[] OuterOfVersion07 => Replace(FileOf("CLUSTERACTORS_RELEASE_0_7", "src/ClusterActors.Node", "ClusterActors.Node.dll"));

    /// <summary>The same for version 0.9, which knows no requests about jobs.</summary>
    public static string[] OuterOfVersion09 => Replace(FileOf(Version09, "src/ClusterActors.Node", "ClusterActors.Node.dll"));

    /// <summary>The handler of the sample Auction, compiled against version 0.9.</summary>
    public static string AuctionWorkerOfVersion09 => FileOf(Version09, "samples/Auction/Worker", "Auction.Worker.dll");

    private static string[] Replace(string program) => ["sh", "-c", "while [ \"$1\" != run ]; do shift; done; exec dotnet \"$0\" \"$@\"", program];

    private static string FileOf(string variable, string project, string name)
    {
        var tree = Environment.GetEnvironmentVariable(variable);
        Skip.If(string.IsNullOrEmpty(tree), $"needs {variable}, the folder in which that release was built");
        return Path.Combine(tree, project, "bin/Debug/net10.0", name);
    }
}
