using ClusterActors.Actors;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ClusterActors.SignalR.Tests;

public sealed class WebApplicationFactorySpecs
{
    private sealed class Shop(string contentRoot) : WebApplicationFactory<Shop>
    {
        protected override IHostBuilder CreateHostBuilder() => new HostBuilder();

        protected override void ConfigureWebHost(IWebHostBuilder builder) => builder
            .UseContentRoot(contentRoot)
            .ConfigureServices(services => services.AddRoom<LotRoom>().AddSignalR().AddClusterActors())
            .Configure(app => app.UseRouting().UseEndpoints(endpoints =>
            {
                endpoints.MapHub<TypedHub>("/typed");
                endpoints.MapGet("/visit", (IFleetStore store) => store.AddAsync("visits", 1));
            }));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Hosts_without_settings_run_in_parallel_with_their_own_data_and_leave_no_files()
    {
        using var project = new TemporaryFiles();

        var directories = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => Task.Run(() => VisitAsync(project.Root)))).WaitAsync(Eventually.Limit);

        Assert.Equal(3, directories.Distinct().Count());
        Assert.DoesNotContain(directories, Directory.Exists);
        Assert.Empty(Directory.EnumerateFileSystemEntries(project.Root));
    }

    /// <returns>The data directory that the host has used.</returns>
    private static async Task<string> VisitAsync(string contentRoot)
    {
        await using var shop = new Shop(contentRoot);
        using var http = shop.CreateClient();
        await using var client = await HubClient.ConnectAsync(
            "http://localhost/typed", configure: options => (options.Transports, options.HttpMessageHandlerFactory) = (HttpTransportType.LongPolling, _ => shop.Server.CreateHandler()));

        Assert.Equal("welcome", await client.ReceiveAsync());
        Assert.Equal("1", await http.GetStringAsync(new Uri("/visit", UriKind.Relative)));
        return NodeRegistration.NodeOf(shop.Services).Setup.Settings.DataDirectory;
    }
}
