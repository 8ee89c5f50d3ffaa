using Npgsql;

namespace ClusterActors.Rooms.PostgreSql;

/// <summary>Turns a connection string into data sources, with the defaults of both PostgreSQL packages.</summary>
internal static class ConnectionDefaults
{
    /// <summary>It quotes nothing, because any part of a malformed string may belong to the password.</summary>
    public const string InvalidConnectionString =
        "The PostgreSQL connection string has no Host, an unknown keyword or an invalid value. "
        + "Use the form Host=db;Database=shop;Username=shop;Password=secret, without Multiplexing, which Npgsql 11 has removed.";

    // Npgsql refuses a longer one.
    private const int MaxTimeoutSeconds = 1024;

    // They apply unless the connection string has the keyword.
    private static readonly (string Keyword, object Value)[] Defaults =
    [
        ("Timeout", 5),
        ("Command Timeout", 10),
        ("Cancellation Timeout", -1),
        ("TCP Keepalive Time", 10),
        ("TCP Keepalive Interval", 2),
        ("Application Name", "clusteractors"),

        // A connection that works outlives its password.
        ("Connection Lifetime", 0),

        // The attempt prints an error in an image without Kerberos libraries.
        ("GSS Encryption Mode", GssEncryptionMode.Disable),
    ];

    /// <summary>Parses a connection string and adds the defaults. Returns null if it is invalid.</summary>
    public static NpgsqlConnectionStringBuilder? Parse(string connectionString)
    {
        try
        {
            var parsed = new NpgsqlConnectionStringBuilder(connectionString);
            foreach (var (keyword, value) in Defaults.Where(entry => !parsed.ShouldSerialize(entry.Keyword)))
                parsed[keyword] = value;
            return HostsOf(parsed) is [] ? null : parsed;
        }
        catch (Exception failure) when (failure is ArgumentException or FormatException or OverflowException)
        {
            return null;
        }
    }

    /// <summary>Configures a data source without a pool for each host, in the order in which to try them.</summary>
    public static NpgsqlDataSourceBuilder[] CreateBuilders(NpgsqlConnectionStringBuilder settings, Action<NpgsqlDataSourceBuilder>? configure)
    {
        var hosts = HostsOf(settings);
        if (settings.LoadBalanceHosts)
            Random.Shared.Shuffle(hosts);
        return [.. hosts.Select(host => CreateBuilder(settings, host, configure))];
    }

    /// <summary>Creates another data source for one of the hosts, with more time to connect.</summary>
    public static NpgsqlDataSource CreateExtendedSource(NpgsqlDataSourceBuilder builder)
    {
        // The first data source has its own copy of these settings.
        var own = builder.ConnectionStringBuilder;
        if (own.Timeout > 0)
            own.Timeout = Math.Min(own.Timeout + (int)NamedHost.ExtraTime.TotalSeconds, MaxTimeoutSeconds);
        return builder.Build();
    }

    private static string[] HostsOf(NpgsqlConnectionStringBuilder settings) =>
        settings.Host?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];

    private static NpgsqlDataSourceBuilder CreateBuilder(NpgsqlConnectionStringBuilder settings, string host, Action<NpgsqlDataSourceBuilder>? configure)
    {
        // Without a name, Npgsql tags its metrics with the connection string.
        var builder = new NpgsqlDataSourceBuilder(settings.ConnectionString) { Name = "clusteractors" };
        var own = builder.ConnectionStringBuilder;
        (own.Host, own.Pooling, own.TargetSessionAttributes) = (host, false, null);

        // A Unix socket refuses the options of TCP, and Npgsql refuses an interval without a time.
        if (host[0] == '@' || Path.IsPathRooted(host) || own.TcpKeepAliveTime == 0)
            (own.TcpKeepAliveTime, own.TcpKeepAliveInterval) = (0, 0);

        // A statement is a poll or serves many callers, so its span would belong to no trace of the application.
        builder.ConfigureTracing(spans => spans.ConfigureCommandFilter(_ => false).ConfigureBatchFilter(_ => false).EnablePhysicalOpenTracing(false));
        builder.ConfigureTypeLoading(types => types.EnableTypeLoading(false));
        configure?.Invoke(builder);
        return builder;
    }
}
