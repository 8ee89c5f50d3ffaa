using System.Globalization;

namespace ClusterActors.Core.Configuration;

/// <summary>
/// Chooses the id of a node without the setting <c>node</c>. A node that has run before keeps the id of its folder, because its data, votes
/// and replicas use that id. Other nodes can share the data directory, but none on the same machine can share a port.
/// </summary>
internal static class DefaultNode
{
    // Below this, the number at the end of another machine's folder is taken for part of a chosen name, as in worker-1.
    private const int MinPort = 1024;

    /// <param name="settings">The settings as they were read.</param>
    /// <param name="machine">The name of this machine.</param>
    /// <param name="hasDefaultPort">Whether the client port is the default one, which a second node on the machine would not have.</param>
    /// <returns>The id, and for a new node the folders that may be its own all the same.</returns>
    public static (string Node, IReadOnlyList<string> Doubtful) Of(NodeSettings settings, string machine, bool hasDefaultPort)
    {
        var ports = settings.ClustersSwitch ? settings.Ports.Prepend(settings.ClustersPort) : settings.Ports;
        int[] used = [.. ports.Where(port => port > 0).DefaultIfEmpty()];
        var computed = MachineNames.IdOf(machine, used[0]);
        if (NodeFolder.Exists(settings.DataDirectory, computed))
            return (computed, []);

        // Port 0 proves nothing, because any number of nodes can have it.
        string[] unnamed = [.. NodeFolder.NodesWithData(settings.DataDirectory).Where(IsUnnamed)];
        string[] own = [.. unnamed.Where(node => PortOf(node) is > 0 and var port && used.Contains(port))];
        if (own is [] && !settings.ClustersSwitch && hasDefaultPort && unnamed is [var only] && PortOf(only) == settings.ClustersPort)
            own = unnamed;
        return own is [var node] ? (node, []) : (computed, unnamed);

        bool IsUnnamed(string node) =>
            PortOf(node) is { } port && (port >= MinPort || (port > 0 && used.Contains(port)) || node == MachineNames.IdOf(machine, port));
    }

    /// <summary>Returns the id of an application's single instance. Joining a fleet has renamed its folder, and it must not start empty beside that.</summary>
    public static string OfSingleInstance(NodeSettings settings) => !NodeFolder.Exists(settings.DataDirectory, settings.Node)
        && NodeFolder.NodesWithData(settings.DataDirectory).FirstOrDefault(node => PortOf(node) == settings.ClustersPort) is { } former
            ? former
            : settings.Node;

    /// <summary>Returns the port at the end of a default id; null if there is none.</summary>
    public static int? PortOf(string node) =>
        node.LastIndexOf('-') is >= 0 and var dash && ushort.TryParse(node.AsSpan(dash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            ? port
            : null;
}
