using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text;

namespace ClusterActors.Actors.Configuration;

/// <summary>The node id of a server that is configured with none: name of the machine and port. Machines whose names differ get ids that differ.</summary>
internal static class MachineNames
{
    private const int HashLength = 8;

    /// <summary>
    /// The whole name of this machine. <see cref="Environment.MachineName"/> ends at the first dot, or after 15 characters on Windows, but has the letter case that ids were made of before.
    /// </summary>
    public static string Own
    {
        get
        {
            var (name, whole) = (Environment.MachineName, Dns.GetHostName());
            return whole.StartsWith(name, StringComparison.OrdinalIgnoreCase) ? name + whole[name.Length..] : name;
        }
    }

    /// <summary>The id of a server.</summary>
    /// <param name="machine">Name of the machine.</param>
    /// <param name="port">A port that only one server of the machine has.</param>
    public static string IdOf(string machine, int port)
    {
        var plain = Plain(machine);
        var suffix = Suffix(port);
        if (plain == machine && plain.Length + suffix.Length <= NodeFolder.MaxNodeLength)
            return plain + suffix;

        // An id that begins with dashes is taken for an option on the command line.
        var readable = string.Join('-', plain.Split('-', StringSplitOptions.RemoveEmptyEntries));
        return Cut(readable, $"-{HashOf(machine)}{suffix}").TrimStart('-');
    }

    /// <summary>The id that version 0.5 gave the same server: it took the name up to the first dot, and put a dash for whatever an id cannot hold.</summary>
    public static string FormerIdOf(string machine, int port) => Cut(Plain(machine.Split('.')[0]), Suffix(port));

    private static string Plain(string machine) => string.Concat(machine.Select(character => NodeFolder.IsNodeCharacter(character) ? character : '-'));

    private static string Suffix(int port) => string.Create(CultureInfo.InvariantCulture, $"-{port}");

    private static string Cut(string name, string suffix) => name[..Math.Min(name.Length, NodeFolder.MaxNodeLength - suffix.Length)] + suffix;

    private static string HashOf(string machine) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(machine)))[..HashLength];
}
