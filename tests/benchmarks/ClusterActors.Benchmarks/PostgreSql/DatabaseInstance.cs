using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ClusterActors.Benchmarks.PostgreSql;

/// <summary>An application on PostgreSQL, in this process.</summary>
internal sealed class DatabaseInstance(IHost host) : IAsyncDisposable
{
    public IFleetStore Store { get; } = host.Services.GetRequiredService<IFleetStore>();

    public static async Task<DatabaseInstance> StartAsync(string connectionString, string schema, bool isInFleet)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection([new("ClusterActors:clustersSwitch", isInFleet ? "1" : "0")]);
        builder.Services.AddClusterActorsPostgreSql(connectionString, schema);
        var host = builder.Build();
        await host.StartAsync();
        var instance = new DatabaseInstance(host);
        await instance.Store.GetAsync("opens the schema");
        return instance;
    }

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync();
        host.Dispose();
    }
}
