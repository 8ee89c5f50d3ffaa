using ClusterActors.Rooms.PostgreSql;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace ClusterActors.Rooms;

/// <summary>Stores rooms in PostgreSQL instead of the fleet store. Use the same database on every worker of the fleet.</summary>
public static class PostgreSqlRoomServices
{
    private const int PreparedStatements = 20;

    /// <summary>Stores rooms in a PostgreSQL database. The tables are created on first use, in the first schema of the search path.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="connectionString">An Npgsql connection string. <c>Max Auto Prepare</c> is 20 unless you set it.</param>
    /// <exception cref="ArgumentException">The connection string is invalid or has no host.</exception>
    public static IServiceCollection AddPostgreSqlRoomStore(this IServiceCollection services, string connectionString)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentException.ThrowIfNullOrWhiteSpace(connectionString);
        var settings = new NpgsqlConnectionStringBuilder(connectionString);
        if (string.IsNullOrWhiteSpace(settings.Host))
            throw new ArgumentException("The connection string has no Host. Use the form Host=db;Database=shop;Username=shop.", nameof(connectionString));
        if (!settings.ShouldSerialize("Max Auto Prepare"))
            settings.MaxAutoPrepare = PreparedStatements;
        return services.AddSingleton<IRoomStore>(provider => new PostgreSqlRoomStore(NpgsqlDataSource.Create(settings), ownsSource: true, LoggerOf(provider)));
    }

    /// <summary>Stores rooms in the database of the <see cref="NpgsqlDataSource"/> that you have registered.</summary>
    /// <param name="services">The host's services.</param>
    public static IServiceCollection AddPostgreSqlRoomStore(this IServiceCollection services) =>
        services.AddSingleton<IRoomStore>(provider => new PostgreSqlRoomStore(provider.GetRequiredService<NpgsqlDataSource>(), ownsSource: false, LoggerOf(provider)));

    private static ILogger LoggerOf(IServiceProvider services) => services.GetService<ILogger<PostgreSqlRoomStore>>() ?? NullLogger<PostgreSqlRoomStore>.Instance;
}
