using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.SignalR.Tests;

[Trait("Category", "Slow")]
public class ReconnectSpecs
{
    [Fact]
    public async Task Clients_move_from_a_draining_a_stopped_and_a_killed_worker()
    {
        await using var fleet = await HubFleet.StartAsync();
        await fleet.DrainAsync("worker-2");
        await using var client = await HubClient.ConnectAsync($"{fleet.Manager}/test", HubFleet.TokenOf("ann"), reconnects: true);
        await using var direct = await HubClient.ConnectAsync($"{fleet.Worker(0)}/test", reconnects: true);
        await fleet.DrainAsync("worker-2", on: false);
        await client.CallAsync("Join", client.Id, "red");

        await fleet.DrainAsync("worker-1");
        await IsOnAsync(client, "worker-2");
        await IsOnAsync(direct, "worker-2");
        await fleet.DrainAsync("worker-1", on: false);

        // A reconnect keeps the user, but not the groups.
        await client.CallAsync("Node");
        await fleet.ContextOf(0).Clients.Group("red").SendAsync("on", "not restored");
        await fleet.ContextOf(0).Clients.User("ann").SendAsync("on", "hello");
        Assert.Equal("hello", await client.ReceiveAsync());

        await fleet.Fleet.Workers[1].StopAsync();
        await IsOnAsync(client, "worker-1");
        await fleet.Fleet.Workers[1].RestartAsync();

        using var silent = await RawHubClient.ConnectAsync($"{fleet.Worker(0)}/test");
        var call = fleet.ContextOf(1).Clients.Client(await silent.CallAsync("Id")).InvokeAsync<int>("any", default);
        await silent.ReceiveAsync();
        await silent.CallAsync("Id");
        await fleet.Fleet.Workers[0].KillAsync();
        var unknown = Assert.ThrowsAsync<IOException>(() => fleet.ContextOf(1).Clients.Client("worker-9~AAAAAAAAAAAAAAAAAAAAAA").InvokeAsync<int>("any", default));
        await IsOnAsync(client, "worker-2");
        await Assert.ThrowsAsync<HubException>(() => call.WaitAsync(Eventually.Limit));
        await unknown;
    }

    private static Task IsOnAsync(HubClient client, string node) => Eventually.HoldsAsync(
        () => client.Connection.State == HubConnectionState.Connected && client.Connection.ConnectionId?.StartsWith($"{node}~", StringComparison.Ordinal) == true,
        $"the client is on {node}");
}
