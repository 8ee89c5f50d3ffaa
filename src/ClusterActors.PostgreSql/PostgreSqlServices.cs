using ClusterActors.Actors.Hosting;
using ClusterActors.PostgreSql;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors;

/// <summary>Extension methods that run a fleet on PostgreSQL, with instances that need no stable name and no disk.</summary>
public static class PostgreSqlServices
{
    /// <summary>The SQL that creates the tables in the current schema, for your migrations. The package has it as <c>schema.sql</c> too.</summary>
    public static string SchemaSql => FleetSchema.Script;

    /// <summary>
    /// Keeps the fleet's membership, leadership, store and rooms in a PostgreSQL database. The schema (<c>postgreSql.schema</c>) and its
    /// tables are created on first use.
    /// </summary>
    /// <remarks>Call it alone, or before or after any other method that adds a node to the services.</remarks>
    /// <param name="services">The services of the host.</param>
    /// <param name="connectionString">An Npgsql connection string. It may lead to PgBouncer in transaction mode.</param>
    /// <exception cref="ArgumentException">The connection string is invalid or has no host.</exception>
    public static IServiceCollection AddClusterActorsPostgreSql(this IServiceCollection services, string connectionString) => Add(services, connectionString, []);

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

    private static IServiceCollection Add(IServiceCollection services, string connectionString, Dictionary<string, string> settings)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentException.ThrowIfNullOrWhiteSpace(connectionString);
        if (FleetDatabase.Parse(connectionString) is null)
            throw new ArgumentException(FleetDatabase.InvalidConnectionString, nameof(connectionString));
        settings["postgreSql.connectionString"] = connectionString;
        return services.AddSingleton(new NodeAddition(akka => akka.AddPostgreSqlFeatures(), settings)).AddClusterActors();
    }
}
