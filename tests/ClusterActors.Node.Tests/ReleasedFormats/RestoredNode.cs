using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using Akka.Hosting;
using ClusterActors.Actors;
using ClusterActors.Actors.Configuration;
using ClusterActors.FormatWriter;
using ClusterActors.Node.Tests.Operator;
using ClusterActors.PostgreSql;
using ClusterActors.Rooms;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit.Abstractions;

namespace ClusterActors.Node.Tests.ReleasedFormats;

/// <summary>A fleet of one node in this process, with the application that has written the data.</summary>
internal sealed class RestoredNode(int clusterPort, PastClock clock, ITestOutputHelper output) : IAsyncDisposable
{
    private readonly ConcurrentQueue<string> _log = new();
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IHost? _host;

    public PastClock Clock => clock;

    public Effects Effects { get; } = new(isWriter: false);

    public int ClusterPort => clusterPort;

    public IFleetStore Store => _host!.Services.GetRequiredService<IFleetStore>();

    public IRooms Rooms => _host!.Services.GetRequiredService<IRooms>();

    /// <summary>Starts on the embedded store, with the rooms in a database if there is one.</summary>
    public Task StartAsync(string dataDirectory, string? roomDatabase = null) => StartAsync(
        [$"dataDirectory={dataDirectory}", $"clustersServer=[\"127.0.0.1:{ClusterPort}\"]", "worker.handler=data", "store.segmentSize=1MiB", "store.reserve=0"],
        roomDatabase);

    public Task StartOnPostgreSqlAsync(string dataDirectory, string database) =>
        StartAsync([$"dataDirectory={dataDirectory}", $"postgreSql.connectionString={database}", "worker.handler=store"], roomDatabase: null);

    /// <summary>Runs a command of the program <c>clusteractors</c>, and returns its output.</summary>
    public async Task<string> CommandAsync(params string[] arguments)
    {
        var console = new CapturedConsole(width: 200, clock);
        var exitCode = await console.RunAsync([.. arguments, "--manager", $"127.0.0.1:{ClusterPort}"]);
        Assert.True(exitCode == 0, $"'{string.Join(' ', arguments)}' has exited with {exitCode}: {console.Errors}{console.Output}");
        return console.Output;
    }

    public async ValueTask DisposeAsync()
    {
        output.WriteLine(string.Join('\n', _log));
        if (_host is null)
            return;
        await _host.StopAsync();

        // The host does not wait until the data directory is unlocked.
        await _released.Task.WaitAsync(Eventually.Limit);
        _host.Dispose();
    }

    private async Task StartAsync(string[] ofMode, string? roomDatabase)
    {
        var configuration = ConfigurationLoader.Load(
            file: null,
            [$"node={WritingNode.Name}", $"clustersPort={ClusterPort}", "akkaPort=0", "port=[0]", "authority.lease=2s", "fleetStore.timeout=2m", .. ofMode]);
        var startup = new Startup(clusterPort: true, businessPorts: 1);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        Content.AddAll(builder.Services, Effects);
        if (roomDatabase is not null)
            builder.Services.AddPostgreSqlRoomStore(roomDatabase);
        builder.Services.Configure<RoomOptions>(rooms => rooms.CallTimeout = Eventually.Limit).AddClusterActorsServices().AddAkka("test", akka => akka
            .WithActors((system, _) => Observe((ExtendedActorSystem)system))
            .AddClusterActors(configuration.Settings, startup, handler: null, clock, configuration.Akka)
            .AddPostgreSqlFeatures()
            .AddHocon("akka { stdout-loglevel = OFF, loggers = [] }", HoconAddMode.Prepend));
        _host = builder.Build();
        await _host.StartAsync();
        await startup.Ready.WaitAsync(Eventually.Limit);
    }

    private void Observe(ExtendedActorSystem system)
    {
        system.EventStream.Subscribe(system.SystemActorOf(Props.Create(() => new LogActor(_log))), typeof(LogEvent));
        system.RegisterOnTermination(_released.SetResult);
    }

    internal sealed class LogActor(ConcurrentQueue<string> lines) : UntypedActor
    {
        protected override void OnReceive(object message) => lines.Enqueue($"{message}");
    }
}
