using ClusterActors.Actors;
using ClusterActors.Actors.Configuration;
using Npgsql;

namespace ClusterActors.PostgreSql;

/// <summary>A node's connections to the fleet's database. Nothing may be left in a session, because PgBouncer shares them. Thread-safe.</summary>
/// <remarks>
/// After a timeout Npgsql asks the server to cancel the command, and that request can wait for a frozen server too. A caller with a
/// deadline therefore also limits its wait with <see cref="Task.WaitAsync(TimeSpan)"/>.
/// </remarks>
internal sealed class FleetDatabase : IDisposable
{
    /// <summary>It quotes nothing, because any part of a malformed string may belong to the password.</summary>
    public const string InvalidConnectionString =
        "The PostgreSQL connection string has no Host, an unknown keyword or an invalid value. Use the form Host=db;Database=shop;Username=shop;Password=secret.";

    // They apply unless the connection string has the keyword.
    private static readonly (string Keyword, object Value)[] Defaults =
    [
        ("Timeout", 5),
        ("Command Timeout", 10),
        ("Cancellation Timeout", -1),
        ("TCP Keepalive Time", 10),
        ("TCP Keepalive Interval", 2),
        ("Application Name", "clusteractors"),

        // A reset would cost a statement for each transaction.
        ("No Reset On Close", true),

        // The attempt prints an error in an image without Kerberos libraries.
        ("GSS Encryption Mode", GssEncryptionMode.Disable),
    ];

    private readonly string _name;
    private Lazy<Task>? _opened;

    /// <exception cref="StartupException">The connection string is invalid.</exception>
    public FleetDatabase(PostgreSqlSettings settings)
    {
        var connection = Parse(settings.ConnectionString) ?? throw new StartupException($"postgreSql.connectionString: {InvalidConnectionString}");
        foreach (var (keyword, value) in Defaults.Where(entry => !connection.ShouldSerialize(entry.Keyword)))
            connection[keyword] = value;
        if (connection.Host!.Contains(',', StringComparison.Ordinal))
            connection.TargetSessionAttributes ??= "primary";
        (_name, Schema) = (settings.Schema, $"\"{settings.Schema.Replace("\"", "\"\"", StringComparison.Ordinal)}\"");
        Data = CreateSource(connection, settings.MaxConnections - 1);
        Control = CreateSource(connection, 1);
    }

    /// <summary>The fleet's schema, quoted as an identifier.</summary>
    public string Schema { get; }

    /// <summary>The pool of the fleet store and the rooms.</summary>
    public NpgsqlDataSource Data { get; }

    /// <summary>One connection for the lease and the heartbeats, so that no load can delay them.</summary>
    public NpgsqlDataSource Control { get; }

    /// <summary>Parses a connection string. Returns null if it is invalid.</summary>
    public static NpgsqlConnectionStringBuilder? Parse(string connectionString)
    {
        try
        {
            var parsed = new NpgsqlConnectionStringBuilder(connectionString);
            return string.IsNullOrWhiteSpace(parsed.Host) ? null : parsed;
        }
        catch (Exception failure) when (failure is ArgumentException or FormatException or OverflowException)
        {
            return null;
        }
    }

    /// <summary>Waits until the schema and its tables exist, and creates what is missing. After a failure, the next call tries again.</summary>
    /// <exception cref="NpgsqlException">The database cannot be reached.</exception>
    /// <exception cref="InvalidOperationException">The role may not create what is missing.</exception>
    public Task OpenAsync(CancellationToken cancellation)
    {
        if (Volatile.Read(ref _opened) is var last && last?.Value is null or { IsCompleted: true, IsCompletedSuccessfully: false })
            Interlocked.CompareExchange(ref _opened, new(() => FleetSchema.CreateAsync(Data, _name, Schema)), last);
        return Volatile.Read(ref _opened)!.Value.WaitAsync(cancellation);
    }

    public void Dispose()
    {
        Data.Dispose();
        Control.Dispose();
    }

    private static NpgsqlDataSource CreateSource(NpgsqlConnectionStringBuilder connection, int connections)
    {
        // An application's TransactionScope must not capture the fleet's statements.
        (connection.Pooling, connection.MinPoolSize, connection.MaxPoolSize, connection.Multiplexing, connection.Enlist) = (true, 0, connections, false, false);

        // Without a name, Npgsql tags its metrics with the connection string.
        var builder = new NpgsqlDataSourceBuilder(connection.ConnectionString) { Name = connections == 1 ? "clusteractors-control" : "clusteractors" };
        return builder.ConfigureTypeLoading(types => types.EnableTypeLoading(false)).Build();
    }
}
