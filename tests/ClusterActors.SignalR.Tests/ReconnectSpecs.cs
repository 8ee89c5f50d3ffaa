using ClusterActors.Actors.Worker;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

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
        var lost = await silent.CallAsync("Id");
        var call = fleet.ContextOf(1).Clients.Client(lost).InvokeAsync<int>("any", default);
        await silent.ReceiveAsync();

        // This reply follows the one that tells the caller that the connection exists. Without that one, the call fails with IOException.
        await fleet.ContextOf(1).Groups.RemoveFromGroupAsync(lost, "red");
        await fleet.Fleet.Workers[0].KillAsync();
        var unknown = Assert.ThrowsAsync<IOException>(() => fleet.ContextOf(1).Clients.Client("worker-9~AAAAAAAAAAAAAAAAAAAAAA").InvokeAsync<int>("any", default));
        await IsOnAsync(client, "worker-2");
        await Assert.ThrowsAsync<HubException>(() => call.WaitAsync(Eventually.Limit));
        await unknown;

        // The fleet knows that the connection is gone. It does not let the change time out.
        Assert.False(await fleet.Fleet.Workers[1].Services.GetRequiredService<IBusinessHost>().Groups.AddAsync(lost, "red"));
        var hub = fleet.ContextOf(1);
        await hub.Groups.AddToGroupAsync(lost, "red");
        await hub.Groups.RemoveFromGroupAsync(lost, "red");
        await hub.Clients.Client(lost).SendAsync("on", new string('x', 2_000_000));
        await Assert.ThrowsAsync<IOException>(() => hub.Clients.Client(lost).InvokeAsync<int>("any", default));
    }

    private static Task IsOnAsync(HubClient client, string node) => Eventually.HoldsAsync(
        () => client.Connection.State == HubConnectionState.Connected && client.Connection.ConnectionId?.StartsWith($"{node}~", StringComparison.Ordinal) == true,
        $"the client is on {node}");
}
