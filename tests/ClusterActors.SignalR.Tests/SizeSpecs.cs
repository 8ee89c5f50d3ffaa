using ClusterActors.SignalR.Tests.Harness;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.SignalR.Tests;

/// <summary>Messages over the limits of the transport: 1 MiB for a message, and 4 MiB for unread output.</summary>
[Collection(nameof(SharedFleet))]
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class SizeSpecs(HubFleet fleet)
{
    private const int MoreThanBuffersHold = 24_000_000;

    private static readonly string Large = string.Concat(Enumerable.Range(0, 200_000).Select(number => $"{number:000000} "));

    [Fact]
    public async Task A_WebSocket_message_over_the_transport_limit_can_carry_many_hub_messages()
    {
        using var client = await RawHubClient.ConnectAsync($"{fleet.Worker(0)}/test");
        var item = new { type = 2, invocationId = "s", item = new string('x', 30_000) };

        await client.SendAsync(
        [
            new { type = 1, invocationId = "1", target = "Upload", arguments = Array.Empty<int>(), streamIds = new List<string> { "s" } },
            .. Enumerable.Repeat(item, 100),
            new { type = 3, invocationId = "s" },
        ]);

        Assert.Equal(3_000_000, (await client.ReceiveAsync()).GetProperty("result").GetInt32());
    }

    [Fact]
    public async Task A_hub_can_allow_messages_over_the_limit_of_the_transport()
    {
        await using var client = await fleet.ConnectAsync(0, messagePack: true);

        Assert.Equal(Large, await client.CallAsync<string>("Echo", Large));
    }

    [Fact]
    public async Task A_client_that_is_reading_a_large_reply_also_receives_the_messages_after_it()
    {
        using var client = await RawHubClient.ConnectAsync($"{fleet.Worker(0)}/test");
        await using var witness = await fleet.ConnectAsync(0);
        var id = await client.CallAsync("Id");
        await witness.CallAsync("Node");
        await client.SendAsync(new { type = 1, invocationId = "1", target = "Large", arguments = new[] { MoreThanBuffersHold } });
        await client.WaitForMessageAsync();

        await fleet.ContextOf(1).Clients.Client(id).SendAsync("on", "direct");
        await fleet.ContextOf(1).Clients.All.SendAsync("on", "all");
        await witness.ReceiveAsync();

        Assert.Equal(MoreThanBuffersHold, (await client.ReceiveAsync()).GetProperty("result").GetString()!.Length);
        Assert.Equal("direct", (await client.ReceiveAsync()).GetProperty("arguments")[0].GetString());
        Assert.Equal("all", (await client.ReceiveAsync()).GetProperty("arguments")[0].GetString());
    }

    [Fact]
    public async Task An_abort_does_not_wait_for_a_client_with_unread_output()
    {
        using var client = await RawHubClient.ConnectAsync($"{fleet.Worker(0)}/test");
        var id = await client.CallAsync("Register");
        await client.SendAsync(new { type = 1, invocationId = "1", target = "Large", arguments = new[] { MoreThanBuffersHold } });
        await client.WaitForMessageAsync();

        fleet.Events.Contexts[id].Abort();

        await fleet.Events.WaitForAsync($"disconnected {id}");
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, false)]
    [InlineData(1, true)]
    public async Task A_large_message_reaches_a_connection_on_any_worker_in_order(int worker, bool messagePack)
    {
        await using var client = await fleet.ConnectAsync(worker, messagePack: messagePack);
        await client.CallAsync("Node");
        var clients = fleet.ContextOf(0).Clients;

        await clients.Client(client.Id).SendAsync("on", "first");
        await clients.Client(client.Id).SendAsync("on", Large);
        await clients.Clients([client.Id, "worker-2~AAAAAAAAAAAAAAAAAAAAAA", "worker-9~AAAAAAAAAAAAAAAAAAAAAA"]).SendAsync("on", Large[1..]);
        await clients.Client(client.Id).SendAsync("on", HubClient.End);

        Assert.Equal(["first", Large, Large[1..]], await client.ReceiveUntilEndAsync());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_client_on_any_worker_can_receive_a_large_call_and_return_a_large_result(int worker)
    {
        await using var client = await fleet.ConnectAsync(worker);
        using var handler = client.Connection.On("mark", (string text) => $"{text}!");
        await client.CallAsync("Node");

        Assert.Equal($"{Large}!", await fleet.ContextOf(0).Clients.Client(client.Id).InvokeAsync<string>("mark", Large, default));
    }
}
