using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text;

namespace ClusterActors.Core.Configuration;

/// <summary>Builds the default node id from the machine name and a port. Different names give different ids.</summary>
internal static class MachineNames
{
    private const int HashLength = 8;

    /// <summary>
    /// The full host name. <see cref="Environment.MachineName"/> is cut at the first dot, or after 15 characters on Windows,
    /// but existing ids use its letter case.
    /// </summary>
    public static string Own
    {
        get
        {
            var (name, whole) = (Environment.MachineName, Dns.GetHostName());
            return whole.StartsWith(name, StringComparison.OrdinalIgnoreCase) ? name + whole[name.Length..] : name;
        }
    }

    /// <summary>Returns the id for a machine name and a port that only one node on that machine uses.</summary>
    public static string IdOf(string machine, int port) => IdOf(machine, port.ToString(CultureInfo.InvariantCulture));

    /// <summary>Returns the id for a machine name and a text that tells the nodes on that machine apart.</summary>
    public static string IdOf(string machine, string instance)
    {
        var plain = Plain(machine);
        var suffix = $"-{instance}";
        if (plain == machine && plain.Length + suffix.Length <= NodeFolder.MaxNodeLength)
            return plain + suffix;

        // The command line would parse a leading dash as an option.
        var readable = string.Join('-', plain.Split('-', StringSplitOptions.RemoveEmptyEntries));
        return Cut(readable, $"-{HashOf(machine)}{suffix}").TrimStart('-');
    }

    private static string Plain(string machine) => string.Concat(machine.Select(character => NodeFolder.IsNodeCharacter(character) ? character : '-'));

    private static string Cut(string name, string suffix) => name[..Math.Min(name.Length, NodeFolder.MaxNodeLength - suffix.Length)] + suffix;

    private static string HashOf(string machine) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(machine)))[..HashLength];
}
