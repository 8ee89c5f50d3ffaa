using ClusterActors.Protocol.Messages;
using ClusterActors.Rooms;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ClusterActors.SignalR.Tests.Harness;

/// <summary>Two instances of a web application that maps the test hubs with <c>app.MapHub</c>. The first is also the manager.</summary>
public class WebFleet : HubServers
{
    private readonly TemporaryFiles _files = new();
    private readonly List<(WebApplication App, string Url)> _instances = [];

    public override string Manager => Worker(0);

    public override int ManagerPort { get; } = FreePort.Next();

    /// <summary>Settings of both instances, as <c>section:key=value</c>.</summary>
    public string[] Settings { get; init; } = [];

    public bool HasRooms { get; init; }

    /// <summary>Maps further endpoints on the instance with an id.</summary>
    public Action<string, WebApplication>? MapMore { get; init; }

    /// <summary>Whether the second instance serves its hubs on the built-in transport.</summary>
    protected bool IsMixed { get; init; }

    /// <summary>Returns the builder of an application on a free port, whose container validates its services.</summary>
    public static WebApplicationBuilder CreateBuilder(params IEnumerable<string> settings)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseDefaultServiceProvider(options => (options.ValidateOnBuild, options.ValidateScopes) = (true, true));
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Configuration.AddCommandLine([.. settings.Select(setting => $"ClusterActors:{setting}")]);
        return builder;
    }

    public static void MapHubs(WebApplication app)
    {
        app.MapHub<TestHub>("/test", options => options.AllowStatefulReconnects = true);
        app.MapHub<TypedHub>("/hubs/typed");
        app.MapHub<SecureHub>("/secure");
        app.MapHub<TestHub>("/tenants/{tenant}/test");
    }

    public override string Worker(int index) => _instances[index].Url;

    public override IServiceProvider ServicesOf(int worker) => _instances[worker].App.Services;

    public override async Task InitializeAsync()
    {
        await StartAsync("worker-1", ManagerPort, role: 3, ownPort: null);
        await StartAsync("worker-2", FreePort.Next(), role: 1, IsMixed ? FreePort.Next() : null);
        await using var manager = ConnectToManager();
        using var limit = new CancellationTokenSource(Eventually.Limit);
        while ((await manager.ViewAsync(limit.Token)) is var view && (view.Epoch == 0 || view.Nodes.Count(server => server.State == ServerState.Up) < 2))
            await Task.Delay(10, limit.Token);
    }

    public override async Task DisposeAsync()
    {
        foreach (var (app, _) in Enumerable.Reverse(_instances))
        {
            await app.StopAsync();
            await app.DisposeAsync();
        }

        _files.Dispose();
    }

    protected virtual void Configure(WebApplicationBuilder builder) => builder.Services.AddSignalR().AddClusterActors();

    protected virtual void Map(WebApplication app) => MapHubs(app);

    private async Task StartAsync(string node, int clusterPort, int role, int? ownPort)
    {
        var builder = CreateBuilder(
        [
            $"node={node}", $"clustersServer=127.0.0.1:{ManagerPort}", $"clustersPort={clusterPort}", $"clustersRole={role}", "akkaPort=0", $"akkaMember={HasRooms}",
            $"dataDirectory={_files.Root}", "authority:lease=10s", "connection:handshakeTimeout=1m", .. ownPort is null ? Settings : [$"port={ownPort}"],
        ]);
        HubFleet.AddServices(builder.Services, Events);
        if (HasRooms)
            builder.Services.AddRoom<LotRoom>();
        if (ownPort is null)
            Configure(builder);
        else
            builder.Services.AddClusterActorsHubs(builder.Configuration, HubFleet.MapHubs);
        var app = builder.Build();
        if (ownPort is null)
            Map(app);
        if (HasRooms)
            app.MapHub<LotHub>("/lots");
        MapMore?.Invoke(node, app);
        await app.StartAsync().WaitAsync(Eventually.Limit);
        _instances.Add((app, ownPort is null ? app.Urls.Single() : $"http://127.0.0.1:{ownPort}"));
    }
}

/// <summary>One worker with Kestrel's connections, and one with its own.</summary>
public sealed class MixedFleet : WebFleet
{
    public MixedFleet() => IsMixed = true;
}

/// <summary>One application without ClusterActors, which stands for both servers. It shows what SignalR itself does.</summary>
public sealed class PlainServer : HubServers
{
    private WebApplication _app = null!;

    public override string Manager => Worker(0);

    public override int ManagerPort => throw new NotSupportedException("Plain SignalR has no manager.");

    public override string Worker(int index) => _app.Urls.Single();

    public override IServiceProvider ServicesOf(int worker) => _app.Services;

    public override Task InitializeAsync()
    {
        var builder = WebFleet.CreateBuilder();
        HubFleet.AddServices(builder.Services, Events);
        WebFleet.MapHubs(_app = builder.Build());
        return _app.StartAsync();
    }

    public override Task DisposeAsync() => _app.DisposeAsync().AsTask();
}

/// <summary>The tests that share one of these fleets. They run one at a time, and leave it as it was.</summary>
[CollectionDefinition(nameof(SharedWebServers))]
public sealed class SharedWebServers : ICollectionFixture<WebFleet>, ICollectionFixture<MixedFleet>, ICollectionFixture<PlainServer>;
