using Akka.Hosting;
using ClusterActors.Actors;
using ClusterActors.Actors.Configuration;
using ClusterActors.Core.Hosting;
using ClusterActors.Gateway;
using ClusterActors.PostgreSql;
using ClusterActors.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace ClusterActors.Rooms.Tests;

/// <summary>A standalone node with the handler <c>store</c> and the tests' rooms, whose data is in the schema of a connection string.</summary>
internal sealed class DatabaseNode : IAsyncDisposable
{
    private readonly WorkerLog _log = new();
    private readonly IHost _host;

    private DatabaseNode(LoadedConfiguration configuration)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddRoom<AuctionRoom>().Configure<RoomOptions>(rooms => rooms.CallTimeout = configuration.Settings.FleetStore.Timeout);
        ClubRoom.AddTo(builder.Services);
        new Script().AddTo(builder.Services);
        builder.Services.AddClusterActorsServices().AddAkka("test", akka => akka
            .WithActors((system, _) => _log.Subscribe(system))
            .AddClusterActors(configuration)
            .AddPostgreSqlFeatures());
        _host = builder.Build();
    }

    public IFleetStore Store => _host.Services.GetRequiredService<IFleetStore>();

    public IRooms Rooms => _host.Services.GetRequiredService<IRooms>();

    public NodeContext Context => NodeRegistration.NodeOf(_host.Services);

    public string? NotReadyReason => Readiness.Of(Context.System).NotReadyReason;

    public IReadOnlyList<string> Log => _log.Lines;

    public static async Task<DatabaseNode> StartAsync(string connectionString, params string[] settings)
    {
        var schema = new NpgsqlConnectionStringBuilder(connectionString).SearchPath ?? "clusteractors";
        var node = new DatabaseNode(ConfigurationLoader.Load(null, [
            "clustersSwitch=0", "host=127.0.0.1", "port=0", "worker.handler=store", "fleetStore.timeout=2m", $"dataDirectory={Path.Combine(Path.GetTempPath(), schema)}",
            $"postgreSql.connectionString={connectionString}", $"postgreSql.schema={schema}", .. settings]));
        await node._host.StartAsync();
        return node;
    }

    public async Task<TestClient> ConnectAsync() =>
        await TestClient.ConnectAsync(new Uri($"ws://127.0.0.1:{(await Context.Startup.Ready).BusinessPorts[0]}/"), _log, default);

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
    }
}
