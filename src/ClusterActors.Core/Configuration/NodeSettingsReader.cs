using System.Net;
using ClusterActors.Core.Configuration.Hocon;

namespace ClusterActors.Core.Configuration;

/// <summary>Builds <see cref="NodeSettings"/> from a configuration and collects all its errors.</summary>
internal static class NodeSettingsReader
{
    private const string DataDirectoryKey = "dataDirectory";

    /// <summary>Reads section <c>clusterActors</c>.</summary>
    /// <param name="written">The effective configuration, including the defaults.</param>
    /// <param name="reference">reference.hocon.</param>
    /// <param name="machineName">For the default of <c>node</c>.</param>
    /// <param name="journal">Collects errors and changes. The result is valid only if there are no errors.</param>
    /// <param name="mentioned">The first path element of each substitution.</param>
    /// <param name="environment">Reads an environment variable.</param>
    public static NodeSettings Read(
        HoconSection written,
        HoconSection reference,
        string machineName,
        SettingsJournal journal,
        IReadOnlySet<string> mentioned,
        Func<string, string?> environment)
    {
        var below = (HoconSection)reference.Members[KnownKeys.Root];
        var keys = new KnownKeys(below);
        CheckOtherNames(written, keys, journal, mentioned);
        var section = SectionOf(written, KnownKeys.Root, journal) ?? below;
        var reader = new SettingsReader(KnownKeys.Root, section, below, keys, journal);
        var settings = reader.Complete(new NodeSettings
        {
            Node = reader.Text("node", NodeFolder.Allowed, IsNodeOrEmpty),
            Host = reader.Text("host", "an IP address or DNS name that others can reach", IsReachableHost),
            PublicAddress = reader.Text("publicAddress", PublicAddress.Form, text => PublicAddress.TryParse(text, out _)),
            Bind = reader.Choice("bind", ("auto", BindScope.Auto), ("loopback", BindScope.Loopback), ("any", BindScope.Any), ("host", BindScope.Host)),
            Ports = reader.List("port", "a list of ports from 0 to 65535", SettingParsers.Integer(0, IPEndPoint.MaxPort)),
            ClustersSwitch = reader.ZeroOrOne("clustersSwitch"),
            ClustersPort = reader.Integer("clustersPort", 0, IPEndPoint.MaxPort),
            ClustersHost = reader.Text(
                "clustersHost",
                "an IP address or DNS name that other nodes can reach, or empty to use host",
                text => text.Length == 0 || IsReachableHost(text)),
            ClustersRole = reader.Choice(
                "clustersRole", ("1", NodeRole.Worker), ("2", NodeRole.Manager), ("3", NodeRole.Both)),
            ClustersServer = reader.List<HostAndPort>(
                "clustersServer", "a list of host:port, IPv6 as [::1]:9292", SettingParsers.Address),
            ClustersWitness = reader.List<HostAndPort>(
                "clustersWitness", "a list of host:port, IPv6 as [::1]:9292", SettingParsers.Address),
            AkkaMember = reader.OnOff("akkaMember"),
            AkkaPort = reader.Integer("akkaPort", 0, IPEndPoint.MaxPort),
            DataDirectory = reader.DirectoryPath(DataDirectoryKey, "the path of a directory", IsPath),
            Report = ReportSettings.Read(reader.Section("report")),
            Worker = WorkerSettings.Read(reader.Section("worker")),
            Store = StoreSettings.Read(reader.Section("store")),
            Backup = BackupSettings.Read(reader.Section("backup")),
            FleetStore = FleetStoreSettings.Read(reader.Section("fleetStore")),
            PostgreSql = PostgreSqlSettings.Read(reader.Section("postgreSql")),
            Allocation = AllocationSettings.Read(reader.Section("allocation")),
            Authority = AuthorityLeaseSettings.Read(reader.Section("authority")),
            Manager = ManagerSettings.Read(reader.Section("manager")),
            Connection = ConnectionSettings.Read(reader.Section("connection")),
            Links = LinkSettings.Read(reader.Section("links")),
            Security = SecuritySettings.Read(reader.Section("security")),
            Tls = TlsSettings.Read(reader.Section("tls")),
            Tokens = TokenSettings.Read(reader.Section("tokens")),
            Http = HttpSettings.Read(reader.Section("http")),
            Log = LogSettings.Read(reader.Section("log")),
            Compat = CompatSettings.Read(reader.Section("compat")),
        });

        if (reader.PathFromFile(DataDirectoryKey) is { } relative)
        {
            // The settings file of a service is in /etc, where it cannot write.
            var state = reader.IsUnset(DataDirectoryKey) ? StateDirectory(environment) : null;
            settings = settings with
            {
                DataDirectory = state is null ? settings.DataDirectory : Path.Combine(state, relative),
                OtherDataDirectories = [relative, settings.DataDirectory],
            };
        }

        if (settings.PostgreSql.IsOn)
            settings = DisposableNode.Complete(settings, section, below, machineName, environment);
        NodeSettingsRules.Check(settings, reader.Refuse, journal.NeedsNoPort);
        settings.Worker.Limits.Check(reader, settings.Connection.MaxMessageBytes);
        if (settings.RunsWorker)
            settings.Tokens.CheckForWorker(reader.Section("tokens"));
        var (node, doubtful) = settings.Node.Length > 0
            ? (journal.HasSingleNode ? DefaultNode.OfSingleInstance(settings) : settings.Node, [])
            : DefaultNode.Of(settings, machineName, hasDefaultPort: !journal.Changed.Any(change => change.Key == "port"));
        return settings with
        {
            Node = node,
            DoubtfulNodes = doubtful,
            NeedsDataDirectory = journal.NeedsDataDirectory,
            ClustersHost = settings.ClustersHost.Length > 0 ? settings.ClustersHost : settings.Host,
            Changed = journal.Changed,
            Unused = journal.Unused,
        };
    }

    /// <summary>Returns the directory that systemd has created for the data of this service; null if there is none.</summary>
    public static string? StateDirectory(Func<string, string?> environment) =>
        environment("STATE_DIRECTORY") is { Length: > 0 } directories ? directories.Split(':')[0] : null;

    private static HoconSection? SectionOf(HoconSection written, string name, SettingsJournal journal)
    {
        var value = written.Members.GetValueOrDefault(name);
        if (value is not (null or HoconNull or HoconSection))
            journal.Refuse(name, value, "it is a section, not a single value", $"{name} {{ ... }}");
        return value as HoconSection;
    }

    /// <summary>
    /// Other top-level names are variables for substitutions. An unused one may be a misplaced section or setting.
    /// </summary>
    private static void CheckOtherNames(HoconSection written, KnownKeys keys, SettingsJournal journal, IReadOnlySet<string> mentioned)
    {
        const string allowed = "clusterActors { ... }, akka { ... } or a variable that a ${...} refers to";
        SectionOf(written, KnownKeys.Akka, journal);
        foreach (var (name, value) in written.Members)
        {
            if (name is KnownKeys.Root or KnownKeys.Akka || value is HoconNull)
                continue;
            var near = journal.IsFull ? null : keys.Nearest(name, KnownKeys.Root);

            // A misspelt section may refer to itself.
            if (mentioned.Contains(name) && near is not (KnownKeys.Root or KnownKeys.Akka))
                continue;
            var hint = near is null ? string.Empty : keys.HintFor(name, KnownKeys.Root);
            if (value is HoconSection section && IsDispatcherOrMailbox(name, section))
                journal.Refuse(name, value, "a dispatcher or mailbox belongs in the section akka", $"akka.{name} {{ ... }}, with the id akka.{name}");
            else if (value is HoconSection)
                journal.Refuse(name, value, "this section is unknown" + hint, allowed);
            else if (near is not null || journal.IsFull)
                journal.Refuse(name, value, "this key is unknown" + hint, allowed);
            else
                journal.LeaveUnused(name, value);
        }
    }

    private static bool IsDispatcherOrMailbox(string name, HoconSection section) =>
        name.Contains("dispatcher", StringComparison.OrdinalIgnoreCase) || name.Contains("mailbox", StringComparison.OrdinalIgnoreCase)
        || section.Members.Keys.Any(key => key is "executor" or "throughput" or "mailbox-type")
        || (section.Members.GetValueOrDefault("type") is HoconScalar type && type.Text.Contains("Dispatcher", StringComparison.Ordinal));

    private static bool IsNodeOrEmpty(string text) => text.Length == 0 || NodeFolder.IsNode(text);

    private static bool IsReachableHost(string text) =>
        HostAndPort.IsHost(text)
        && !(IPAddress.TryParse(text, out var ip) && (ip.Equals(IPAddress.Any) || ip.Equals(IPAddress.IPv6Any)));

    private static bool IsPath(string text) =>
        !string.IsNullOrWhiteSpace(text) && text.IndexOfAny(Path.GetInvalidPathChars()) < 0 && !text.Any(char.IsControl);
}
