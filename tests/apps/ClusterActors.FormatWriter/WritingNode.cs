using System.Diagnostics;
using Akka.Hosting;
using ClusterActors.Actors;
using ClusterActors.Actors.Configuration;
#if !BEFORE_0_7
using ClusterActors.Rooms;
#endif
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ClusterActors.FormatWriter;

/// <summary>A fleet of one node, with its files in the working directory.</summary>
public sealed class WritingNode
{
    public const string Name = "node-1";

    // The script gives the node a network of its own. The tests replace this port with a free one.
    public const int ClusterPort = 901;

    private static readonly string[] CommonSettings = [$"node={Name}", $"clustersPort={ClusterPort}", "akkaPort=902", "authority.lease=2s"];

    private readonly IHost _host;

    private WritingNode(IHost host, string? database) => (_host, Database) = (host, database);

    /// <summary>The connection string; <see langword="null"/> if the node uses the embedded store.</summary>
    public string? Database { get; }

    public Effects Effects => Get<Effects>();

    public static async Task<WritingNode> StartAsync(string? database)
    {
        var builder = Host.CreateApplicationBuilder([.. CommonSettings.Select(setting => $"--ClusterActors:{setting.Replace('.', ':')}")]);
        Content.AddAll(builder.Services, new Effects(isWriter: true));
        AddNode(builder.Services, database);
        var host = builder.Build();
        await host.StartAsync();
        return new WritingNode(host, database);
    }

    /// <summary>Runs the release's program <c>clusteractors</c> until it succeeds.</summary>
    public static Task CommandAsync(params string[] arguments) => Retry.UntilItWorksAsync(async () =>
    {
        var program = Path.Combine(AppContext.BaseDirectory, "ClusterActors.Node.dll");
        using var process = Process.Start("dotnet", [program, .. arguments, "--manager", $"127.0.0.1:{ClusterPort}"]);
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
            throw new InvalidOperationException($"The command '{string.Join(' ', arguments)}' has exited with {process.ExitCode}.");
    });

#if BEFORE_0_7
    public static Task ExportAsync(string file) => CommandAsync("backup", "export", file, "--origin", Name);
#else
    public static Task ExportAsync(string file) => CommandAsync("backup", "export", file);

    public IRoomRef Room<TRoom>(string id)
        where TRoom : Room => Get<IRooms>().Get<TRoom>(id);
#endif

    public T Get<T>()
        where T : notnull => _host.Services.GetRequiredService<T>();

    public Task StopAsync() => _host.StopAsync();

    private static void AddNode(IServiceCollection services, string? database)
    {
#if !BEFORE_0_7
        services.AddClusterActorsServices().Configure<RoomOptions>(rooms => rooms.CallTimeout = TimeSpan.FromMinutes(2));
        if (database is not null)
        {
#if BEFORE_0_8
            services.AddPostgreSqlRoomStore(database);
#else
            services.AddClusterActorsPostgreSql(database);
            return;
#endif
        }
#endif

        string[] settings =
        [
            .. CommonSettings, $"clustersServer=[\"127.0.0.1:{ClusterPort}\"]", "port=[903]", "worker.handler=data",
            "store.segmentSize=1MiB", "store.reserve=0",
        ];
        services.AddAkka(NodeRegistration.SystemName, akka => akka.AddClusterActors(ConfigurationLoader.Load(file: null, settings)));
    }
}
