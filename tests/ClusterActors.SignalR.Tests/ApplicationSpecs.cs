using System.Net;
using ClusterActors.Actors;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Hosting;
using ClusterActors.Core.Configuration;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterActors.SignalR.Tests;

/// <summary>How a single instance of an application starts, and which combinations fail its start.</summary>
public sealed class ApplicationSpecs : IDisposable
{
    private sealed class OtherBackplane<THub>(ILogger<DefaultHubLifetimeManager<THub>> log) : DefaultHubLifetimeManager<THub>(log)
        where THub : Hub;

    private sealed class Lifecycle(IFleetStore store, IRooms rooms, IHubContext<LotHub> hub) : IHostedService
    {
        public async Task StartAsync(CancellationToken cancellationToken)
        {
            await hub.Clients.All.SendAsync("on", "early", cancellationToken);
            await rooms.Get<LotRoom>("early").CallAsync(new Bid(1, "none"), cancellationToken);
            await store.AddAsync("starts", 1, cancellation: cancellationToken);
        }

        public Task StopAsync(CancellationToken cancellationToken) => store.AddAsync("stops", 1, cancellation: cancellationToken);
    }

    private readonly TemporaryFiles _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_hosted_service_that_is_registered_first_uses_hubs_rooms_and_the_store_in_its_start_and_its_stop()
    {
        for (var run = 1; run <= 2; run++)
        {
            await using var app = Build(services => services.AddHostedService<Lifecycle>().AddRoom<LotRoom>().AddSignalR().AddClusterActors());
            app.MapHub<LotHub>("/lots");
            await app.StartAsync().WaitAsync(Eventually.Limit);
            var store = app.Services.GetRequiredService<IFleetStore>();

            Assert.Equal((run, run - 1), (await store.AddAsync("starts", 0), await store.AddAsync("stops", 0)));
            await app.StopAsync();
        }
    }

    [Fact]
    public async Task An_application_without_hubs_or_a_handler_has_the_fleet_store()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddClusterActors(options => options.DataDirectory = _files.Root);
        using var host = builder.Build();
        await host.StartAsync().WaitAsync(Eventually.Limit);

        Assert.Equal(1, await host.Services.GetRequiredService<IFleetStore>().AddAsync("visits", 1));
        await host.StopAsync();
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_background_service_sends_to_a_hub_that_it_does_not_map_also_before_it_has_started()
    {
        await using var fleet = new WebFleet();
        await fleet.InitializeAsync();
        await using var client = await fleet.ConnectAsync(1);
        await client.CallAsync("Node");
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSignalR().AddHubPath<TestHub>("/Test/").AddClusterActors(options =>
        {
            options.Managers.Add($"127.0.0.1:{fleet.ManagerPort}");
            (options.Node, options.ClusterPort, options.DataDirectory) = ("sender", 0, _files.Root);
            options.Set("clustersRole", "1").Set("akkaMember", "off");
        });
        using var host = builder.Build();

        await host.Services.GetRequiredService<IHubContext<TestHub>>().Clients.All.SendAsync("on", "early");
        await host.StartAsync().WaitAsync(Eventually.Limit);

        Assert.Equal("early", await client.ReceiveAsync());
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => host.Services.GetRequiredService<IHubContext<LotHub>>().Clients.All.SendAsync("on", ""));
        Assert.Contains("AddHubPath<LotHub>", failure.Message, StringComparison.Ordinal);
        await host.StopAsync();
    }

    [Fact]
    public async Task A_full_instance_refuses_a_connection_with_503()
    {
        await using var app = Build(services => services.AddSignalR().AddClusterActors(options => options.MaxClients = 1));
        app.MapHub<TypedHub>("/typed");
        await app.StartAsync();
        await using var first = await HubClient.ConnectAsync($"{app.Urls.Single()}/typed");
        Assert.Equal("welcome", await first.ReceiveAsync());

        var failure = await Assert.ThrowsAsync<HttpRequestException>(() => HubClient.ConnectAsync($"{app.Urls.Single()}/typed"));

        Assert.Equal(HttpStatusCode.ServiceUnavailable, failure.StatusCode);
        await app.StopAsync();
    }

    [Fact]
    public async Task One_application_serves_one_hub_on_Kestrel_and_another_on_the_client_port()
    {
        var port = FreePort.Next();
        await using var app = BuildWithOwnTransport(port);
        app.MapHub<TypedHub>("/typed");
        await app.StartAsync();

        await using var onKestrel = await HubClient.ConnectAsync($"{app.Urls.Single()}/typed");
        await using var onPort = await HubClient.ConnectAsync($"http://127.0.0.1:{port}/test");

        Assert.Equal("welcome", await onKestrel.ReceiveAsync());
        Assert.Equal("hello", await onPort.CallAsync<string>("Echo", "hello"));
        await app.StopAsync();
    }

    [Fact]
    public async Task A_hub_that_is_mapped_both_ways_fails_the_start()
    {
        await using var app = BuildWithOwnTransport(FreePort.Next());
        app.MapHub<TestHub>("/test");

        await AssertFailsAsync(app, "TestHub is mapped at /test with app.MapHub");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_second_backplane_fails_the_start_in_either_order(bool isFirst)
    {
        await using var app = Build(services =>
        {
            services.AddSignalR().AddClusterActors();
            services.Insert(isFirst ? 0 : services.Count, ServiceDescriptor.Singleton(typeof(HubLifetimeManager<>), typeof(OtherBackplane<>)));
        });

        await AssertFailsAsync(app, "second backplane, OtherBackplane");
    }

    [Fact]
    public async Task A_handler_that_serves_no_hubs_fails_the_start()
    {
        var builder = WebFleet.CreateBuilder("clustersSwitch=0", "port=0", $"dataDirectory={_files.Root}");
        builder.Services.AddClusterActors<EchoHandler>(builder.Configuration).AddSignalR().AddClusterActors();
        await using var app = builder.Build();

        await AssertFailsAsync(app, "hubs need HubHandler");
    }

    [Theory]
    [InlineData("worker:handler=echo", "the application is the handler")]
    [InlineData("http:port=9280", "MapClusterActorsDashboard")]
    [InlineData("security:allowedOrigins=https://shop.example.com", "it applies to client ports")]
    [InlineData("clustersPort=9292", "it has no effect on a single instance")]
    [InlineData("clusterPort=9292", "did you mean")]
    public async Task A_setting_that_cannot_work_fails_the_start_with_the_remedy(string setting, string expected)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddCommandLine([$"ClusterActors:{setting}"]);
        builder.Services.AddClusterActors();
        using var host = builder.Build();

        Assert.Contains(expected, (await Assert.ThrowsAsync<ConfigurationException>(() => host.StartAsync())).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_fleet_without_a_default_directory_must_name_one()
    {
        var inCode = new Dictionary<string, string> { ["clustersServer"] = "127.0.0.1:9292" };

        var failure = Assert.Throws<ConfigurationException>(() => ApplicationSettings.Load(new ConfigurationBuilder().Build(), inCode, isFleet => isFleet ? null : _files.Root));

        Assert.Contains("dataDirectory: an instance of a fleet keeps its data and votes there", failure.Message, StringComparison.Ordinal);
    }

    private static async Task AssertFailsAsync(WebApplication app, string expected)
    {
        Assert.Contains(expected, (await Assert.ThrowsAsync<StartupException>(() => app.StartAsync().WaitAsync(Eventually.Limit))).Message, StringComparison.Ordinal);
        await app.StopAsync();
    }

    private WebApplication Build(Action<IServiceCollection> configure)
    {
        var builder = WebFleet.CreateBuilder($"dataDirectory={_files.Root}");
        configure(builder.Services);
        return builder.Build();
    }

    private WebApplication BuildWithOwnTransport(int port)
    {
        var builder = WebFleet.CreateBuilder("clustersSwitch=0", $"port={port}", $"dataDirectory={_files.Root}");
        HubFleet.AddServices(builder.Services, new HubEvents());
        builder.Services.AddSignalR().AddClusterActors();
        builder.Services.AddClusterActorsHubs(builder.Configuration, hubs => hubs.MapHub<TestHub>("/test"));
        return builder.Build();
    }
}
