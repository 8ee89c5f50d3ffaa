using System.Text;

namespace ClusterActors.Core;

/// <summary>A node's directory in <c>dataDirectory</c>. Its name is the node id, escaped for all file systems.</summary>
internal static class NodeFolder
{
    /// <summary>Describes valid node ids for error messages.</summary>
    public const string Allowed = "1 to 64 of the characters A-Z a-z 0-9 . _ : -";

    public const int MaxNodeLength = 64;

    /// <summary>The file that a running node locks.</summary>
    public const string LockName = "lock";

    /// <summary>The file that records the node's ports.</summary>
    public const string PortsName = "ports";

    // Windows reserves these names for devices, with or without an extension.
    private static readonly HashSet<string> Devices = new(StringComparer.OrdinalIgnoreCase)
    {
        "CON", "PRN", "AUX", "NUL",
        "COM1", "COM2", "COM3", "COM4", "COM5", "COM6", "COM7", "COM8", "COM9",
        "LPT1", "LPT2", "LPT3", "LPT4", "LPT5", "LPT6", "LPT7", "LPT8", "LPT9",
    };

    /// <summary>Returns the full path of a file in a node's directory.</summary>
    public static string PathOf(string dataDirectory, string node, string name) =>
        Path.Combine(Path.GetFullPath(dataDirectory), NameOf(node), name);

    /// <summary>Whether a node's directory exists, which means that it has run here before.</summary>
    public static bool Exists(string dataDirectory, string node) => dataDirectory.Length > 0 && Directory.Exists(PathOf(dataDirectory, node, ""));

    /// <summary>Returns the ids of the nodes that have stored something in a data directory. One whose directory cannot be read counts.</summary>
    public static IEnumerable<string> NodesWithData(string dataDirectory) => !Directory.Exists(dataDirectory)
        ? []
        : new DirectoryInfo(dataDirectory).EnumerateDirectories("*", new EnumerationOptions { AttributesToSkip = 0 })
            .Select(folder => NodeOf(folder.Name))
            .Where(node => IsNode(node) && HasData(dataDirectory, node))
            .Order(StringComparer.Ordinal);

    /// <summary>Whether a node's directory has more than its lock and its ports, or cannot be read.</summary>
    public static bool HasData(string dataDirectory, string node)
    {
        try
        {
            return Directory.EnumerateFileSystemEntries(PathOf(dataDirectory, node, ""))
                .Any(entry => Path.GetFileNameWithoutExtension(entry) is not (LockName or PortsName));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return Exists(dataDirectory, node);
        }
    }

    /// <summary>Returns the directory name. It is unique, because ids contain no <c>%</c>.</summary>
    public static string NameOf(string node)
    {
        var name = new StringBuilder(node.Replace(":", "%3A", StringComparison.Ordinal));

        // A last dot is dropped by Windows, and "." and ".." are other directories everywhere.
        if (name.Length > 0 && name[^1] == '.')
            name.Remove(name.Length - 1, 1).Append("%2E");
        if (Devices.Contains(node.Split('.')[0]))
            name.Remove(0, 1).Insert(0, $"%{(int)node[0]:X2}");
        return name.ToString();
    }

    /// <summary>Returns the node id for a directory name.</summary>
    public static string NodeOf(string name) => Uri.UnescapeDataString(name);

    /// <summary>Whether a text is a node id.</summary>
    public static bool IsNode(string text) =>
        text.Length is >= 1 and <= MaxNodeLength && text.All(IsNodeCharacter);

    /// <summary>Whether a character is allowed in a node id.</summary>
    public static bool IsNodeCharacter(char character) => char.IsAsciiLetterOrDigit(character) || character is '.' or '_' or ':' or '-';
}
