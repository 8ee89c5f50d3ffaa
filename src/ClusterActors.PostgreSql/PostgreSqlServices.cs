using ClusterActors.Actors;
using ClusterActors.Actors.Hosting;
using ClusterActors.PostgreSql;
using ClusterActors.Rooms.PostgreSql;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace ClusterActors;

/// <summary>Extension methods that run a fleet on PostgreSQL, with instances that need no stable name and no disk.</summary>
public static class PostgreSqlServices
{
    // The setting switches the mode on. Nothing connects to this host.
    private const string RegisteredSource = "Host=(the registered NpgsqlDataSource)";

    /// <summary>The SQL that creates the tables in the current schema, for your migrations. The package has it as <c>schema.sql</c> too.</summary>
    /// <remarks>With DbUp, call <c>WithVariablesDisabled()</c>, because it takes the script's quote <c>$migration$</c> for a variable.</remarks>
    public static string SchemaSql => FleetSchema.Script.Text;

    /// <summary>
    /// Keeps the fleet's membership, leadership, store and rooms in a PostgreSQL database. The schema (<c>postgreSql.schema</c>) and its
    /// tables are created on first use.
    /// </summary>
    /// <remarks>
    /// This is the recommended way to use PostgreSQL, and needs no <c>AddPostgreSqlRoomStore</c>. Call it alone, or before or after any other
    /// method that adds a node to the services.
    /// </remarks>
    /// <param name="services">The services of the host.</param>
    /// <param name="connectionString">An Npgsql connection string. It may lead to PgBouncer in transaction mode.</param>
    /// <exception cref="ArgumentException">The connection string is invalid or has no host.</exception>
    public static IServiceCollection AddClusterActorsPostgreSql(this IServiceCollection services, string connectionString) =>
        Add(services, connectionString, []);

    /// <summary>Keeps the fleet's membership, leadership, store and rooms in one schema of a database. Each fleet needs its own schema.</summary>
    /// <param name="services">The services of the host.</param>
    /// <param name="connectionString">An Npgsql connection string. It may lead to PgBouncer in transaction mode.</param>
    /// <param name="schema">The name of the schema, without quotes. It is case-sensitive, and is created on first use.</param>
    /// <exception cref="ArgumentException">The connection string is invalid or has no host, or the schema is empty.</exception>
    public static IServiceCollection AddClusterActorsPostgreSql(this IServiceCollection services, string connectionString, string schema)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(schema);
        return Add(services, connectionString, new() { ["postgreSql.schema"] = schema });
    }

    /// <summary>Runs the fleet on PostgreSQL, and lets you configure its connections, for example with a provider of access tokens.</summary>
    /// <param name="services">The services of the host.</param>
    /// <param name="connectionString">An Npgsql connection string. It may lead to PgBouncer in transaction mode.</param>
    /// <param name="configure">Called once for each host of the connection string, when the node starts.</param>
    /// <exception cref="ArgumentException">The connection string is invalid or has no host.</exception>
    public static IServiceCollection AddClusterActorsPostgreSql(
        this IServiceCollection services, string connectionString, Action<IServiceProvider, NpgsqlDataSourceBuilder> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        return Add(services, connectionString, [], provider => new DatabaseHosts(Parse(connectionString), builder => configure(provider, builder)));
    }

    /// <summary>Runs the fleet on the database of the <see cref="NpgsqlDataSource"/> that you have registered.</summary>
    /// <remarks>The node takes up to <c>postgreSql.maxConnections</c> connections from its pool, and keeps two. Its timeouts apply.</remarks>
    /// <param name="services">The services of the host.</param>
    public static IServiceCollection AddClusterActorsPostgreSql(this IServiceCollection services) =>
        Add(services, RegisteredSource, [], provider => new DatabaseHosts(provider.GetService<NpgsqlDataSource>()
            ?? throw new StartupException("No NpgsqlDataSource is registered. Register one, or pass a connection string to AddClusterActorsPostgreSql.")));

    private static IServiceCollection Add(
        IServiceCollection services, string connectionString, Dictionary<string, string> settings, Func<IServiceProvider, DatabaseHosts>? connect = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentException.ThrowIfNullOrWhiteSpace(connectionString);
        _ = Parse(connectionString);
        settings["postgreSql.connectionString"] = connectionString;
        var addition = new NodeAddition((akka, provider) => akka.AddPostgreSqlFeatures(() => connect?.Invoke(provider)), settings);
        return services.AddSingleton(addition).AddClusterActors();
    }

    private static NpgsqlConnectionStringBuilder Parse(string connectionString) =>
        ConnectionDefaults.Parse(connectionString) ?? throw new ArgumentException(ConnectionDefaults.InvalidConnectionString, nameof(connectionString));
}
