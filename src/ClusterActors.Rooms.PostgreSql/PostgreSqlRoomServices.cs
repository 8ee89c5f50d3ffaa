using ClusterActors.Core.Telemetry;
using ClusterActors.Rooms.PostgreSql;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace ClusterActors.Rooms;

/// <summary>Stores rooms in PostgreSQL instead of the fleet store. Use the same database on every worker of the fleet.</summary>
/// <remarks>
/// Prefer <c>AddClusterActorsPostgreSql</c> of the package <c>ClusterActors.PostgreSql</c>, which stores the rooms too. With this class, the
/// fleet still needs its voters and disks, and <c>backup export</c> leaves the rooms out.
/// </remarks>
public static class PostgreSqlRoomServices
{
    /// <summary>The SQL that creates the tables in the current schema, for your migrations. The package has it as <c>schema.sql</c> too.</summary>
    public static string SchemaSql => RoomTables.Script.Text;

    /// <summary>Stores rooms in a PostgreSQL database. The tables are created on first use, in the first schema of the search path.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="connectionString">An Npgsql connection string. It may lead to PgBouncer in transaction mode.</param>
    /// <exception cref="ArgumentException">The connection string is invalid or has no host.</exception>
    public static IServiceCollection AddPostgreSqlRoomStore(this IServiceCollection services, string connectionString) =>
        Add(services, connectionString, schema: null);

    /// <summary>Stores rooms in one schema of a PostgreSQL database, whatever the search path is. The tables are created on first use.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="connectionString">An Npgsql connection string. It may lead to PgBouncer in transaction mode.</param>
    /// <param name="schema">The name of an existing schema, without quotes. It is case-sensitive.</param>
    /// <exception cref="ArgumentException">The connection string is invalid or has no host, or the schema is empty.</exception>
    public static IServiceCollection AddPostgreSqlRoomStore(this IServiceCollection services, string connectionString, string schema)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(schema);
        return Add(services, connectionString, schema);
    }

    /// <summary>Stores rooms in the database of the <see cref="NpgsqlDataSource"/> that you have registered.</summary>
    /// <param name="services">The host's services.</param>
    public static IServiceCollection AddPostgreSqlRoomStore(this IServiceCollection services) =>
        services.AddSingleton<IRoomStore>(provider =>
            Create(provider, new DatabaseHosts(provider.GetRequiredService<NpgsqlDataSource>()), PostgreSqlRoomStore.MaxConnections, schema: null));

    private static IServiceCollection Add(IServiceCollection services, string connectionString, string? schema)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentException.ThrowIfNullOrWhiteSpace(connectionString);
        var settings = ConnectionDefaults.Parse(connectionString)
            ?? throw new ArgumentException(ConnectionDefaults.InvalidConnectionString, nameof(connectionString));
        var connections = Math.Clamp(settings.MaxPoolSize, 1, PostgreSqlRoomStore.MaxConnections);
        return services.AddSingleton<IRoomStore>(provider => Create(provider, new DatabaseHosts(settings), connections, schema));
    }

    private static PostgreSqlRoomStore Create(IServiceProvider services, DatabaseHosts hosts, int connections, string? schema) =>
        new(new ConnectionPool(hosts, connections), ownsPool: true, schema, GuardedLogger.Of<PostgreSqlRoomStore>(services));
}
