using System.Globalization;
using System.Text;
using Akka.Event;
using ClusterActors.Actors;
using ClusterActors.Core.Configuration;
using ClusterActors.Store.Files;

namespace ClusterActors.Core.Hosting;

/// <summary>
/// Keeps a node from starting empty while its data is in another folder. Each folder records the ports of its node in the file
/// <c>ports</c>, one per line. Two nodes of a machine cannot share a port, so a stopped node with the same port is this one under another id.
/// </summary>
internal static class NodeFolderCheck
{
    private const int MaxBytes = 64 * 1024;

    /// <summary>Checks that the node may store data in its folder. It changes no file.</summary>
    /// <exception cref="StartupException">The data would be lost, or may be in another folder.</exception>
    public static void Run(NodeSettings settings)
    {
        if (settings.NeedsDataDirectory)
        {
            throw new StartupException(
                "This application stores data, but ClusterActors:dataDirectory is not set. Outside the environment Development it has no default, "
                    + "because a deployment replaces the application's folder. Set it to a directory that survives a deployment. "
                    + $"If the application has run here before, its data is in {settings.DataDirectory}, so move the content of that folder there.");
        }

        foreach (var other in settings.OtherDataDirectories.Where(Directory.Exists))
            CheckOtherDirectory(settings, other);
        if (!NodeFolder.Exists(settings.DataDirectory, settings.Node))
            CheckIsNew(settings);
    }

    /// <summary>Records the ports in the node's folder, which it has locked. A node can start on a full disk, so a failure is only logged.</summary>
    public static void RecordPorts(NodeSettings settings, ILoggingAdapter log)
    {
        var file = PortsFile(settings.DataDirectory, settings.Node);
        int[] ports = [.. PortsOf(settings)];
        try
        {
            if (!(ReadPorts(file) ?? []).SequenceEqual(ports))
                file.Write(Encoding.ASCII.GetBytes(string.Concat(ports.Select(port => FormattableString.Invariant($"{port}\n")))));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            log.Warning("The ports are not recorded in {File}, so a change of this node's id can go unnoticed: {Problem}", file.FilePath, failure.Message);
        }
    }

    private static void CheckOtherDirectory(NodeSettings settings, string other)
    {
        var own = Path.GetFullPath(settings.DataDirectory);
        var hidden = NodeFolder.NodesWithData(other).FirstOrDefault(node =>
            (node == settings.Node || SharesPort(settings, other, node))
            && !IsSame(NodeFolder.PathOf(other, node, ""), NodeFolder.PathOf(own, node, "")));
        if (hidden is not null)
        {
            throw new StartupException(
                $"{Path.GetFullPath(other)} has the data of {hidden}, but dataDirectory is {own}, because it does not depend on the working directory "
                    + "if there is a settings file. Set dataDirectory to the full path of the directory to use, or move the data.");
        }
    }

    private static void CheckIsNew(NodeSettings settings)
    {
        var directory = settings.DataDirectory;

        // A test of the lock takes it for a moment, which would fail the start of an unrelated node. So it comes last.
        string[] unused =
        [
            .. NodeFolder.NodesWithData(directory).Where(node =>
                (settings.DoubtfulNodes.Contains(node) || SharesPort(settings, directory, node)) && !NodeFolderLock.IsHeld(directory, node)),
        ];
        if (unused.Length > 0)
        {
            throw new StartupException(
                $"{Path.GetFullPath(directory)} (dataDirectory) has no data of {settings.Node}, but of {string.Join(", ", unused)}, which may be this "
                    + "node under an earlier id. To use that data, set node to its id. If this is a new node, create the empty directory "
                    + $"{NodeFolder.PathOf(directory, settings.Node, "")} for the node's user.");
        }
    }

    // A single instance of an application opens no port, but it has the clustersPort with which it would join a fleet. Port 0 proves nothing.
    private static IEnumerable<int> PortsOf(NodeSettings settings) =>
        (settings.ClustersSwitch || settings.Ports.Count == 0 ? settings.Ports.Prepend(settings.ClustersPort) : settings.Ports).Where(port => port > 0);

    // A folder without the record has only its name.
    private static bool SharesPort(NodeSettings settings, string directory, string node) => ReadPorts(PortsFile(directory, node)) is { } recorded
        ? recorded.Intersect(PortsOf(settings)).Any()
        : (DefaultNode.PortOf(node) is { } port && PortsOf(settings).Contains(port))
            || (node == ApplicationSettings.SingleNode && settings is { ClustersSwitch: false, Ports.Count: 0 });

    private static DurableFile PortsFile(string directory, string node) => new(NodeFolder.PathOf(directory, node, NodeFolder.PortsName), MaxBytes);

    private static int[]? ReadPorts(DurableFile file)
    {
        try
        {
            return file.Read() is { } bytes
                ? [.. Encoding.ASCII.GetString(bytes).Split('\n', StringSplitOptions.RemoveEmptyEntries)
                    .Select(line => int.Parse(line, CultureInfo.InvariantCulture))]
                : null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or InvalidDataException or FormatException or OverflowException)
        {
            return null;
        }
    }

    private static bool IsSame(string one, string other) =>
        WithoutLinks(one).Equals(WithoutLinks(other), OperatingSystem.IsLinux() ? StringComparison.Ordinal : StringComparison.OrdinalIgnoreCase);

    private static string WithoutLinks(string path)
    {
        path = Path.TrimEndingDirectorySeparator(path);
        if (Path.GetDirectoryName(path) is not { } parent)
            return path;
        var entry = Path.Combine(WithoutLinks(parent), Path.GetFileName(path));
        return Directory.Exists(entry) && Directory.ResolveLinkTarget(entry, returnFinalTarget: false) is { } target ? WithoutLinks(target.FullName) : entry;
    }
}
