using ClusterActors.Actors.Configuration;
using ClusterActors.Core.Configuration.Hocon;
using Microsoft.Extensions.Configuration;

namespace ClusterActors.Core.Configuration;

/// <summary>
/// Reads the settings of a node inside an application whose own server has the connections. It has other defaults than a node
/// with a handler, and refuses the settings that would have no effect.
/// </summary>
internal static class ApplicationSettings
{
    /// <summary>The id of a single instance. It does not depend on the machine, so that a new container finds its volume's data.</summary>
    public const string SingleNode = "app";

    private static readonly string[] OfClientPorts =
    [
        "publicAddress", "tls", "tokens", "worker.page", "worker.pageManagers", "worker.limits", "connection.compression", "security.allowedOrigins",
        "security.trustedProxies",
    ];

    private static readonly string[] OfFleets = ["clustersHost", "clustersPort", "clustersWitness", "akkaPort", "security.secretFile"];

    /// <param name="configuration">The host's configuration.</param>
    /// <param name="inCode">Settings by key, which override the configuration.</param>
    /// <param name="defaultDirectory">Returns the data directory for a fleet or a single instance; null if there is no default.</param>
    /// <param name="isDefaultReplaced">Whether a deployment would replace the default directory, so that nothing may be stored there.</param>
    /// <exception cref="ConfigurationException">The settings are invalid. The exception lists all errors.</exception>
    public static LoadedConfiguration Load(
        IConfiguration configuration, IReadOnlyDictionary<string, string> inCode, Func<bool, string?> defaultDirectory, bool isDefaultReplaced = false) =>
        ConfigurationLoader.Load(configuration, (written, reference, journal) =>
        {
            written = written.Under(SectionOf(inCode, "ClusterActorsOptions", reference));
            var hasDatabase = Has(written, "postgreSql.connectionString");
            var isFleet = Find(written, "clustersSwitch") is HoconScalar { Text: var text } ? text == "1" : hasDatabase || Has(written, "clustersServer");
            var needsDirectory = !hasDatabase && !Has(written, "dataDirectory");
            var defaults = new Dictionary<string, string> { ["port"] = "", ["http.enabled"] = "off", ["worker.maxClientCount"] = "1000000" };
            if (!isFleet)
                (defaults["clustersSwitch"], defaults["node"]) = ("0", SingleNode);
            if (needsDirectory && defaultDirectory(isFleet) is { } directory)
                defaults["dataDirectory"] = directory;
            else if (needsDirectory)
                journal.Refuse(
                    $"{KnownKeys.Root}.dataDirectory",
                    null,
                    "an instance of a fleet keeps its data and votes there",
                    "a directory that survives a deployment, or AddClusterActorsPostgreSql");
            journal.NeedsDataDirectory = needsDirectory && isDefaultReplaced;
            journal.NeedsNoPort = true;
            journal.HasSingleNode = !isFleet && !hasDatabase && !Has(written, "node");
            RefuseUnused(written, isFleet, journal);
            return SectionOf(defaults, "the defaults of AddClusterActors", reference).Under(written);
        });

    private static void RefuseUnused(HoconSection written, bool isFleet, SettingsJournal journal)
    {
        Refuse(["worker.handler"], "the application is the handler", "no such setting, or AddClusterActors<THandler>");
        Refuse(["http"], "the node opens no HTTP port inside an application", "MapClusterActorsDashboard and AddHealthChecks().AddClusterActors() instead");
        Refuse(["log"], "the node logs through the application's ILogger", "the section Logging instead");
        if (!Has(written, "port"))
            Refuse(
                OfClientPorts,
                "it applies to client ports, and the application's own server has the connections",
                "the same setting of Kestrel or SignalR instead");
        if (!isFleet && !Has(written, "clustersSwitch"))
            Refuse(OfFleets, "it has no effect on a single instance", "clustersServer too, with the addresses of the managers");
        if (Find(written, "clustersRole") is HoconScalar { Text: "2" })
            Refuse(["clustersRole"], "an application needs a worker for its hubs, rooms and store", "1 or 3");

        void Refuse(string[] keys, string problem, string allowed)
        {
            foreach (var key in keys.Where(key => Has(written, key)))
                journal.Refuse($"{KnownKeys.Root}.{key}", Find(written, key), problem, allowed);
        }
    }

    private static bool Has(HoconSection section, string key) =>
        Find(section, key) is not (null or HoconNull or HoconList { Items: [] } or HoconScalar { Text: "" });

    private static HoconNode? Find(HoconSection section, string key) =>
        key.Split('.').Aggregate((HoconNode?)section, static (node, name) => (node as HoconSection)?.Members.GetValueOrDefault(name));

    /// <summary>Converts settings by key to a section.</summary>
    public static HoconSection SectionOf(IReadOnlyDictionary<string, string> settings, string source, HoconSection reference)
    {
        var values = new ConfigurationBuilder()
            .AddInMemoryCollection(settings.Select(setting => KeyValuePair.Create($"{KnownKeys.Root}:{setting.Key.Replace('.', ':')}", (string?)setting.Value)))
            .Build();
        return HostSettings.ToSection(values.GetSection(KnownKeys.Root), reference, _ => new HoconOrigin(source, 0));
    }
}
