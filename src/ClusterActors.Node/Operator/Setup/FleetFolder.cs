using System.Globalization;
using System.Security.Cryptography;
using System.Text.RegularExpressions;
using ClusterActors.Core.Configuration;

namespace ClusterActors.Node.Operator.Setup;

/// <summary>The files that every machine of a fleet gets. The settings name the other files by relative paths, so the folder can move.</summary>
/// <param name="Folder">Its path, as the operator wrote it.</param>
/// <param name="Managers">At least one manager. All have the same port.</param>
/// <param name="Handler">The value of <c>worker.handler</c>.</param>
internal sealed partial record FleetFolder(string Folder, IReadOnlyList<HostAndPort> Managers, string Handler)
{
    private const string SettingsName = "node.hocon";
    private const string SecretName = "fleet.secret";
    private const string TokenKeysName = "tokens.pem";
    private const string UnitName = "clusteractors.service";
    private const int SecretBytes = 32;

    public string SettingsFile => Path.Combine(Folder, SettingsName);

    public string SecretFile => Path.Combine(Folder, SecretName);

    /// <summary>The file of <c>tokens.keys</c>. The command <c>token</c> creates it, so that the private key stays outside the folder.</summary>
    public string TokenKeysFile => Path.Combine(Folder, TokenKeysName);

    public string UnitFile => Path.Combine(Folder, UnitName);

    /// <summary>Returns the files, with a new secret.</summary>
    public NewFile[] CreateFiles() =>
    [
        new(SettingsFile, Settings()),
        new(SecretFile, Convert.ToBase64String(RandomNumberGenerator.GetBytes(SecretBytes)) + "\n", IsPrivate: true),
        new(UnitFile, Embedded(UnitName)),
    ];

    /// <summary>Fills in the repository's <c>hocon/node.hocon</c>, and adds what a fleet on a network needs.</summary>
    private string Settings()
    {
        var shared = PortLine().Replace(Embedded(SettingsName), string.Create(CultureInfo.InvariantCulture, $"clustersPort = {Managers[0].Port}"));
        shared = ManagersLine().Replace(shared, $"clustersServer = [{string.Join(", ", Managers.Select(manager => $"\"{manager}\""))}]");
        var handler = Handler.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal);
        return $$"""
            {{shared}}
            clusterActors {

              # Each machine needs its own id and its address, as in: --set node=node-1 --set host={{Managers[0].Host}}
              # The empty value stops a node that was given no address. A machine that is not in clustersServer
              # also needs --set clustersRole=1.
              host = ""

              # Nodes and operators authenticate with this secret. Relative paths start at this file.
              security.secretFile = "{{SecretName}}"

              # Clients need a token. "clusteractors token USER --new-key {{TokenKeysName}}" creates this key, and a token.
              # In production, enter the keys, issuer and audience of your identity provider.
              tokens { keys = "{{TokenKeysName}}", issuer = "{{TokenCommand.Issuer}}", audience = "{{TokenCommand.Audience}}" }

              # The code that serves the clients: data, store, chat, echo, broadcast, or your own, as in
              # "Shop.Greeter, handler/Shop.dll".
              worker.handler = "{{handler}}"
            }

            """;
    }

    private static string Embedded(string name)
    {
        using var reader = new StreamReader(typeof(FleetFolder).Assembly.GetManifestResourceStream(name)!);
        return reader.ReadToEnd();
    }

    [GeneratedRegex(@"clustersPort = \d+")]
    private static partial Regex PortLine();

    [GeneratedRegex(@"# clustersServer = \[.*\]")]
    private static partial Regex ManagersLine();
}
