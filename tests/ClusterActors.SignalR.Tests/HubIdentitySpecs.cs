using ClusterActors.Actors;
using ClusterActors.SignalR.Kestrel;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ClusterActors.SignalR.Tests;

/// <summary>The path that identifies a hub in the fleet belongs to one hub, and does not change by accident.</summary>
public sealed class HubIdentitySpecs : IDisposable
{
    public class SayingHub : Hub
    {
        public Task Say(string text) => Clients.All.SendAsync("on", text);
    }

    public sealed class AdminHub : SayingHub;

    public sealed class ShopHub : SayingHub;

    private readonly TemporaryFiles _files = new();
    private readonly HubHost _log = new();

    public void Dispose()
    {
        _log.Dispose();
        _files.Dispose();
    }

    [Theory]
    [InlineData("hosts")]
    [InlineData("branches")]
    [InlineData("names")]
    public async Task Two_hubs_with_one_path_fail_the_start(string cause)
    {
        await using var app = Build(signalR => cause == "names" ? signalR.AddHubPath<ShopHub>("/LIVE/") : signalR);
        if (cause == "branches")
        {
            MapBranches(app);
        }
        else
        {
            app.MapHub<AdminHub>("/live").RequireHost("admin.test");
            app.MapHub<ShopHub>(cause == "hosts" ? "/live" : "/shop").RequireHost("shop.test");
        }

        var failure = await Assert.ThrowsAsync<StartupException>(() => app.StartAsync().WaitAsync(Eventually.Limit));
        await app.StopAsync();

        Assert.Matches("The hubs (AdminHub and ShopHub|ShopHub and AdminHub) both have the path /live,.*AddHubPath", failure.Message);
    }

    [Fact]
    public async Task Two_hubs_at_one_path_stay_apart_when_one_has_its_own_name()
    {
        await using var app = Build(signalR => signalR.AddHubPath<AdminHub>("/admin"));
        MapBranches(app);
        await app.StartAsync().WaitAsync(Eventually.Limit);
        await using var admin = await HubClient.ConnectAsync($"{app.Urls.Single()}/admin/live");
        await using var shop = await HubClient.ConnectAsync($"{app.Urls.Single()}/shop/live");
        await shop.CallAsync("Say", "first");

        await admin.CallAsync("Say", "secret");
        await shop.CallAsync("Say", HubClient.End);

        Assert.Equal("secret", await admin.ReceiveAsync());
        Assert.Equal(["first"], await shop.ReceiveUntilEndAsync());
        var hubs = app.Services.GetRequiredService<KestrelHubs>();
        Assert.Same(hubs.Of<ShopHub>(), hubs.Find("/live"));
        await app.StopAsync();
    }

    [Theory]
    [InlineData("/Chat", "/chat")]
    [InlineData("", "/")]
    [InlineData("/{tenant}/chat", "/{tenant}/chat")]
    public void An_endpoint_that_SignalR_maps_below_a_hub_does_not_change_its_path(string mapped, string expected)
    {
        using var app = Build(signalR => signalR);
        app.MapPost($"{mapped}/refresh", () => "").WithMetadata(new HubMetadata(typeof(ShopHub)));
        app.MapHub<ShopHub>(mapped);
        app.UseRouting().UseEndpoints(_ => { });

        Assert.Equal([new HubPath(typeof(ShopHub), expected)], app.Services.GetRequiredService<KestrelHubs>().ReadEndpoints());
    }

    [Theory]
    [InlineData(false, "/v2/shop")]
    [InlineData(true, "/shop")]
    public async Task A_hub_with_two_paths_logs_a_warning_unless_one_is_named(bool isNamed, string expected)
    {
        await using var app = Build(signalR => isNamed ? signalR.AddHubPath<ShopHub>("/shop") : signalR);
        app.MapGroup("/v2").MapHub<ShopHub>("/shop");
        app.MapHub<ShopHub>("/shop");

        await app.StartAsync().WaitAsync(Eventually.Limit);

        Assert.Equal(expected, app.Services.GetRequiredService<KestrelHubs>().Of<ShopHub>().Path);
        Assert.Equal(!isNamed, _log.Warnings.Any(line => line.StartsWith("ShopHub is mapped at /v2/shop, /shop,", StringComparison.Ordinal)));
        await app.StopAsync();
    }

    private static void MapBranches(IApplicationBuilder app)
    {
        app.Map("/admin", branch => branch.UseRouting().UseEndpoints(endpoints => endpoints.MapHub<AdminHub>("/live")));
        app.Map("/shop", branch => branch.UseRouting().UseEndpoints(endpoints => endpoints.MapHub<ShopHub>("/live")));
    }

    private WebApplication Build(Func<ISignalRServerBuilder, ISignalRServerBuilder> configure)
    {
        var builder = WebFleet.CreateBuilder($"dataDirectory={_files.Root}");
        builder.Logging.AddProvider(_log);
        configure(builder.Services.AddSignalR().AddClusterActors());
        return builder.Build();
    }
}
