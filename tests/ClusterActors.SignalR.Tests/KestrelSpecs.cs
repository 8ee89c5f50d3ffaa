using System.Net;
using System.Net.WebSockets;
using System.Threading.Channels;
using ClusterActors.Actors.Worker;
using ClusterActors.Client;
using ClusterActors.Protocol.Messages;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using ClusterActors.Worker.Groups;
using ClusterActors.Worker.Hosting;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests;

/// <summary>What Kestrel's connections can do that the worker's own cannot, and the fleet's features for them.</summary>
[Collection(nameof(SharedWebServers))]
public class KestrelSpecs(WebFleet fleet)
{
    private readonly string _group = $"group {Guid.NewGuid()}";

    [Theory]
    [InlineData(HttpTransportType.WebSockets, false)]
    [InlineData(HttpTransportType.WebSockets, true)]
    [InlineData(HttpTransportType.ServerSentEvents, false)]
    [InlineData(HttpTransportType.LongPolling, false)]
    public async Task Another_instance_reaches_a_client_of_each_transport(HttpTransportType transport, bool skipsNegotiation)
    {
        await using var client = await HubClient.ConnectAsync(
            $"{fleet.Worker(0)}/test", configure: options => (options.Transports, options.SkipNegotiation) = (transport, skipsNegotiation));
        var id = await client.CallAsync<string>("Id");
        var other = fleet.ContextOf(1);

        await other.Groups.AddToGroupAsync(id, _group);
        await other.Clients.Group(_group).SendAsync("on", "to the group");

        Assert.Equal("to the group", await client.ReceiveAsync());
        Assert.Equal(40, await other.Clients.Client(id).InvokeAsync<int>("twice", 20, CancellationToken.None).WaitAsync(Eventually.Limit));
        Assert.Equal(skipsNegotiation ? "" : id, client.Id);
    }

    [Fact]
    public async Task A_hub_at_a_route_template_has_its_route_values_and_shares_its_groups_with_its_other_paths()
    {
        await using var client = await HubClient.ConnectAsync($"{fleet.Worker(0)}/tenants/acme/test");
        await client.CallAsync("Join", client.Id, _group);

        await fleet.ContextOf(1).Clients.Group(_group).SendAsync("on", "hello");

        Assert.Equal("acme", await client.CallAsync<string>("Route", "tenant"));
        Assert.Equal("hello", await client.ReceiveAsync());
    }

    [Fact]
    public async Task A_stateful_reconnect_keeps_the_id_and_the_groups_and_loses_no_message()
    {
        var sockets = Channel.CreateUnbounded<ClientWebSocket>();
        var resume = new TaskCompletionSource();
        var dials = 0;
        await using var client = await HubClient.ConnectAsync($"{fleet.Worker(0)}/test", configure: options =>
        {
            options.UseStatefulReconnect = true;
            options.WebSocketFactory = async (context, cancellation) =>
            {
                await (dials++ == 0 ? Task.CompletedTask : resume.Task);
                var socket = new ClientWebSocket();
                await socket.ConnectAsync(context.Uri, cancellation);
                sockets.Writer.TryWrite(socket);
                return socket;
            };
        });
        await client.CallAsync("Join", client.Id, _group);
        var group = fleet.ContextOf(1).Clients.Group(_group);

        (await sockets.Reader.ReadAsync()).Abort();
        await group.SendAsync("on", "while away");
        Assert.Equal(1, await fleet.PresenceOf(1).CountAsync(_group));
        resume.SetResult();
        await group.SendAsync("on", HubClient.End);

        Assert.Equal(["while away"], await client.ReceiveUntilEndAsync());
        Assert.Equal(client.Id, await client.CallAsync<string>("Id"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_group_message_arrives_before_the_result_of_the_call_that_sent_it()
    {
        using var client = await RawHubClient.ConnectAsync($"{fleet.Worker(0)}/test");
        await fleet.ContextOf(0).Groups.AddToGroupAsync(await client.CallAsync("Id"), _group);

        for (var call = 0; call < 200; call++)
        {
            await client.SendAsync(new { type = 1, invocationId = $"send {call}", target = "Send", arguments = new object[] { "Group", new[] { _group }, "hello" } });

            Assert.Equal(1, (await client.ReceiveAsync()).GetProperty("type").GetInt32());
            Assert.Equal(3, (await client.ReceiveAsync()).GetProperty("type").GetInt32());
        }
    }

    [Fact]
    public async Task Sends_that_are_not_awaited_stay_in_order()
    {
        await using var client = await fleet.ConnectAsync(0);
        await client.CallAsync("Join", client.Id, _group);
        var clients = fleet.ContextOf(0).Clients;
        var expected = Enumerable.Range(0, 500).Select(number => $"{number}").ToList();

        await Task.WhenAll([.. expected.Append(HubClient.End).Select((text, number) => (number % 2 == 0 ? clients.Group(_group) : clients.Client(client.Id)).SendAsync("on", text))]);

        Assert.Equal(expected, await client.ReceiveUntilEndAsync());
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_member_that_stops_reading_is_closed_and_the_others_get_every_message()
    {
        await using var reader = await fleet.ConnectAsync(0);
        using var stalled = await RawHubClient.ConnectAsync($"{fleet.Worker(0)}/test");
        var (hub, id, text) = (fleet.ContextOf(1), await stalled.CallAsync("Id"), new string('x', 100_000));
        await hub.Groups.AddToGroupAsync(id, _group);
        await hub.Groups.AddToGroupAsync(reader.Id, _group);

        for (var sent = 0; sent < 300; sent++)
        {
            await hub.Clients.Group(_group).SendAsync("on", text);
            Assert.Equal(text.Length, (await reader.ReceiveAsync()).Length);
        }

        await fleet.Events.WaitForAsync($"disconnected {id}");
        Assert.Equal(1, await fleet.PresenceOf(1).CountAsync(_group));
    }

    [Fact]
    public async Task A_gap_in_a_group_makes_its_members_reconnect_and_leaves_other_clients_connected()
    {
        await using var member = await HubClient.ConnectAsync($"{fleet.Worker(1)}/test", reconnects: true);
        await using var other = await fleet.ConnectAsync(1);
        await member.CallAsync("Join", member.Id, _group);
        var reconnected = new TaskCompletionSource<string?>();
        member.Connection.Reconnected += id => Task.FromResult(reconnected.TrySetResult(id));
        var groups = ((BusinessHost)fleet.ServicesOf(0).GetRequiredService<IBusinessHost>()).GroupService!;

        // A gap spares members that have joined within the last millisecond.
        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (!reconnected.Task.IsCompleted)
        {
            await groups.ReportGapAsync(GroupName.OfGroup($"$hubs/test group {_group}"), TimeSpan.Zero);
            await Task.Delay(10, limit.Token);
        }

        Assert.NotEqual(member.Id, await reconnected.Task);
        Assert.Equal(other.Id, await other.CallAsync<string>("Id"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task An_operator_sees_a_client_in_the_report_and_the_search_and_disconnects_it_for_good()
    {
        await using var client = await HubClient.ConnectAsync($"{fleet.Worker(1)}/test", HubFleet.TokenOf("mallory"), reconnects: true);
        await client.CallAsync("Node");
        await using var manager = fleet.ConnectToManager();
        await ShowsAsync(manager, "worker-2", report => report is { ClientCount: 1, Movable: 1, Hosted: true, Port: 0 });

        var found = await manager.ClientsAsync("worker-2", new ClientFilter { User = "mallory" });
        await manager.CommandAsync("worker-2", new ServerCommand.Disconnect(new ClientFilter { User = "mallory" }, "banned"));

        Assert.StartsWith("127.0.0.1:", Assert.Single(found.Clients).Address, StringComparison.Ordinal);
        Assert.Contains("banned", (await client.Closed)!.Message, StringComparison.Ordinal);
        await ShowsAsync(manager, "worker-2", report => report.ClientCount == 0);
    }

    [Fact]
    public async Task A_move_tells_a_client_to_reconnect()
    {
        await using var client = await HubClient.ConnectAsync($"{fleet.Worker(1)}/test", reconnects: true);
        await client.CallAsync("Node");
        var reconnected = new TaskCompletionSource<string?>();
        client.Connection.Reconnected += id => Task.FromResult(reconnected.TrySetResult(id));
        await using var manager = fleet.ConnectToManager();

        await manager.CommandAsync("worker-2", new ServerCommand.MoveClients(1, 0, All: false));

        Assert.NotEqual(client.Id, await reconnected.Task.WaitAsync(Eventually.Limit));
    }

    [Fact]
    public async Task A_draining_instance_closes_its_clients_and_refuses_new_ones_until_the_drain_ends()
    {
        await using var client = await fleet.ConnectAsync(1);
        await client.CallAsync("Node");

        await fleet.DrainAsync("worker-2");
        try
        {
            Assert.Null(await client.Closed);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, (await Assert.ThrowsAsync<HttpRequestException>(() => fleet.ConnectAsync(1))).StatusCode);
        }
        finally
        {
            await fleet.DrainAsync("worker-2", on: false);
        }

        await using var next = await fleet.ConnectAsync(1);
        Assert.Equal("worker-2", await next.CallAsync<string>("Node"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_connection_on_each_instance_receives_what_a_room_publishes_until_it_unsubscribes_or_is_removed()
    {
        await using var rooms = new WebFleet { HasRooms = true };
        await rooms.InitializeAsync();
        await using var first = await HubClient.ConnectAsync($"{rooms.Worker(0)}/lots");
        await using var second = await HubClient.ConnectAsync($"{rooms.Worker(1)}/lots");
        var published = Channel.CreateUnbounded<string>();
        first.Connection.On<Lot, string>("lot", (lot, id) => published.Writer.TryWrite($"first {id} {lot.Best}"));
        second.Connection.On<Lot, string>("lot", (lot, id) => published.Writer.TryWrite($"second {id} {lot.Best}"));
        await first.CallAsync("Watch", "a");
        await second.CallAsync("Watch", "a");

        await second.CallAsync("Bid", "a", 10);
        Assert.Equal(["first a 10", "second a 10"], new[] { await NextAsync(), await NextAsync() }.Order());
        await first.CallAsync("Leave", "a");
        await first.CallAsync("Watch", "b");
        await first.CallAsync("Bid", "a", 20);
        Assert.Equal("second a 20", await NextAsync());
        await first.CallAsync("Bid", "b", 5);
        Assert.Equal("first b 5", await NextAsync());

        // The first instance removes the subscriber of the second, and cannot add it again by the group's name.
        var groups = rooms.ServicesOf(0).GetRequiredService<IHubContext<LotHub>>().Groups;
        var group = rooms.ServicesOf(0).GetRequiredService<IRooms>().Get<LotRoom>("a").Group;
        await groups.RemoveFromGroupAsync(second.Id, group);
        await groups.AddToGroupAsync(second.Id, group);
        await second.CallAsync("Watch", "c");
        await first.CallAsync("Bid", "a", 30);
        await first.CallAsync("Bid", "c", 1);
        Assert.Equal("second c 1", await NextAsync());

        Task<string> NextAsync() => published.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Limit);
    }

    private static async Task ShowsAsync(ManagerClient manager, string node, Func<ServerReport, bool> condition)
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (!condition((await manager.ViewAsync(limit.Token)).Nodes.Single(server => server.Node == node).Report))
            await Task.Delay(10, limit.Token);
    }
}
