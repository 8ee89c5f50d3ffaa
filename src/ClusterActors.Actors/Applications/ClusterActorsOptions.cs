using System.Globalization;

namespace ClusterActors;

/// <summary>
/// The settings of an application's node, in code. Each one that you set overrides the configuration section <c>ClusterActors</c>.
/// </summary>
public sealed class ClusterActorsOptions
{
    private readonly Dictionary<string, string> _others = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>
    /// Gets the cluster addresses of the instances that elect the leader, such as <c>10.0.0.1:9292</c> (<c>clustersServer</c>). Use the
    /// same list on every instance. Without any, the application runs as a single instance and opens no port.
    /// </summary>
    public IList<string> Managers { get; } = [];

    /// <summary>Gets or sets the IP address or DNS name at which the other instances reach this one (<c>host</c>).</summary>
    public string? Host { get; set; }

    /// <summary>Gets or sets the id of this instance. It must stay the same across restarts (<c>node</c>).</summary>
    public string? Node { get; set; }

    /// <summary>Gets or sets the port for the links between instances. The default is 9292 (<c>clustersPort</c>).</summary>
    public int? ClusterPort { get; set; }

    /// <summary>Gets or sets the port over which instances call each other's rooms. The default is 9393 (<c>akkaPort</c>).</summary>
    public int? AkkaPort { get; set; }

    /// <summary>Gets or sets the path of the file with the secret that all instances share (<c>security.secretFile</c>).</summary>
    public string? SecretFile { get; set; }

    /// <summary>Gets or sets the directory for the fleet store and the votes. It must survive a deployment (<c>dataDirectory</c>).</summary>
    public string? DataDirectory { get; set; }

    /// <summary>Gets or sets the maximum number of hub connections of this instance (<c>worker.maxClientCount</c>).</summary>
    public int? MaxClients { get; set; }

    /// <summary>Sets any other setting. An unknown key or an invalid value fails the start.</summary>
    /// <param name="key">The key as in the reference of settings, such as <c>fleetStore.timeout</c>.</param>
    /// <param name="value">The value, such as <c>10s</c>. Separate the items of a list with commas.</param>
    public ClusterActorsOptions Set(string key, string value)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(key);
        ArgumentNullException.ThrowIfNull(value);
        _others[key.Replace(':', '.')] = value;
        return this;
    }

    /// <summary>Returns the settings that are set, by key.</summary>
    internal Dictionary<string, string> ToSettings()
    {
        var settings = new Dictionary<string, string>(_others, StringComparer.OrdinalIgnoreCase);
        Add("clustersServer", Managers.Count == 0 ? null : string.Join(',', Managers));
        Add("host", Host);
        Add("node", Node);
        Add("clustersPort", ClusterPort);
        Add("akkaPort", AkkaPort);
        Add("security.secretFile", SecretFile);
        Add("dataDirectory", DataDirectory);
        Add("worker.maxClientCount", MaxClients);
        return settings;

        void Add(string key, object? value)
        {
            if (value is not null)
                settings[key] = Convert.ToString(value, CultureInfo.InvariantCulture)!;
        }
    }
}
