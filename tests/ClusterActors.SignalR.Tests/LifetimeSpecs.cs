using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ClusterActors.SignalR.Tests;

/// <summary>The use of hubs before the node has started and after it has stopped.</summary>
public sealed class LifetimeSpecs : IDisposable
{
    /// <summary>A service that is registered before the node, so that it starts earlier and stops later.</summary>
    private sealed class Announcer(IHubContext<TestHub> hub) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => hub.Clients.All.SendAsync("on", "starting", cancellationToken);

        public Task StopAsync(CancellationToken cancellationToken) => hub.Clients.All.SendAsync("on", "stopped", cancellationToken);
    }

    private readonly HubHost _hosts = new();

    public void Dispose() => _hosts.Dispose();

    [Fact]
    public async Task A_service_can_send_while_it_starts_before_the_node_and_stops_after_it()
    {
        using var host = _hosts.Build(HubFleet.MapHubs, services => services.AddHostedService<Announcer>());
        var count = host.Services.GetRequiredService<IHubPresence<TestHub>>().CountAsync("red");

        await host.StartAsync().WaitAsync(Eventually.Limit);
        Assert.Equal(0, await count.WaitAsync(Eventually.Limit));
        await host.StopAsync();

        Assert.Contains(_hosts.Warnings, line => line.Contains("waits for the node to start", StringComparison.Ordinal));
        Assert.Contains(_hosts.Warnings, line => line.Contains("/test was not sent, because the node has stopped", StringComparison.Ordinal));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Early_messages_reach_the_clients_of_other_workers_in_order()
    {
        await using var fleet = await HubFleet.StartAsync();
        await using var client = await fleet.ConnectAsync(0);
        await client.CallAsync("Node");
        using var host = _hosts.Build(
            HubFleet.MapHubs, null, "node=early", "clustersSwitch=1", "clustersRole=1", $"clustersPort={FreePort.Next()}", $"clustersServer:0=127.0.0.1:{fleet.Fleet.ManagerPort}");
        var hub = host.Services.GetRequiredService<IHubContext<TestHub>>();
        List<string> texts = [.. Enumerable.Range(0, 1000).Select(number => $"{number}")];
        foreach (var text in texts)
            await hub.Clients.Client(client.Id).SendAsync("on", text);
        var overflow = hub.Clients.Client(client.Id).SendAsync("on", HubClient.End);
        Assert.False(overflow.IsCompleted);

        await host.StartAsync();

        Assert.Equal(texts, await client.ReceiveUntilEndAsync());
        await overflow;
        await host.StopAsync();
    }

    [Fact]
    public async Task A_node_without_a_worker_refuses_a_send()
    {
        using var host = _hosts.Build(HubFleet.MapHubs, null, "clustersSwitch=1", "clustersRole=2");

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => host.Services.GetRequiredService<IHubContext<TestHub>>().Clients.All.SendAsync("on", ""));

        Assert.Contains("clustersRole", failure.Message, StringComparison.Ordinal);
    }
}
