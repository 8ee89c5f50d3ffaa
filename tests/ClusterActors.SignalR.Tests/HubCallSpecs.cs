using ClusterActors.SignalR.Tests.Harness;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.SignalR.Tests;

public abstract class HubCallSpecs(HubServers fleet)
{
    [Collection(nameof(SharedFleet))]
    public sealed class On_the_own_transport(HubFleet fleet) : HubCallSpecs(fleet)
    {
        // On Kestrel, SignalR itself may drop such a call, because the close overtakes it.
        [Fact]
        public async Task A_call_sent_just_before_the_client_stops_is_executed()
        {
            // Microsoft's client may itself drop what it has not written when it stops, so this sends the same messages directly.
            using var client = await RawHubClient.ConnectAsync($"{((HubFleet)Fleet).Worker(0)}/test");
            var id = await client.CallAsync("Id");

            await client.SendAsync(new { type = 1, target = "Note", arguments = new[] { $"last words of {id}" } });
            await client.SendAsync(new { type = 7 });
            await client.CloseAsync();

            await Fleet.Events.WaitForAsync($"last words of {id}");
            await Fleet.Events.WaitForAsync($"disconnected {id}");
        }
    }

    [Collection(nameof(SharedWebServers))]
    public sealed class On_Kestrel(WebFleet fleet) : HubCallSpecs(fleet);

    [Collection(nameof(SharedWebServers))]
    public sealed class On_plain_SignalR(PlainServer fleet) : HubCallSpecs(fleet);

    private HubServers Fleet => fleet;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Calls_return_results_and_errors_and_pass_filters(bool messagePack)
    {
        await using var client = await fleet.ConnectAsync(0, messagePack: messagePack);

        Assert.Equal("grüß 🎉", await client.CallAsync<string>("Echo", "grüß 🎉"));
        Assert.Equal("filtered", await client.CallAsync<string>("Echo", "filter"));
        Assert.Contains("as requested", (await Assert.ThrowsAsync<HubException>(() => client.CallAsync("Fail"))).Message, StringComparison.Ordinal);
        Assert.Equal(client.Id, await client.CallAsync<string>("Id"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Streams_run_both_ways_and_can_be_cancelled(bool messagePack)
    {
        await using var client = await fleet.ConnectAsync(0, messagePack: messagePack);

        using var cancellation = new CancellationTokenSource();
        var endless = await client.Connection.StreamAsChannelAsync<string>("Download", int.MaxValue, 10_000, cancellation.Token);
        Assert.StartsWith("0.", await endless.ReadAsync(), StringComparison.Ordinal);
        await cancellation.CancelAsync();
        await fleet.Events.WaitForAsync($"stream ended {client.Id}");
        Assert.Equal(["0.", "1.", "2."], await client.Connection.StreamAsync<string>("Download", 3, 2).ToListAsync());

        // More than the input pipe holds.
        Assert.Equal(1_000_000, await client.CallAsync<int>("Upload", Enumerable.Repeat(new string('x', 10_000), 100).ToAsyncEnumerable()));
    }

    [Fact]
    public async Task Each_call_has_a_scope_that_is_disposed()
    {
        await using var client = await fleet.ConnectAsync(0);

        var (first, second) = (await client.CallAsync<string>("Scope"), await client.CallAsync<string>("Scope"));

        Assert.NotEqual(first, second);
        await fleet.Events.WaitForAsync($"disposed {first}");
    }

    [Fact]
    public async Task A_typed_hub_at_another_path_calls_its_client()
    {
        await using var client = await HubClient.ConnectAsync($"{fleet.Manager}/Hubs/Typed/");

        Assert.Equal("welcome", await client.ReceiveAsync());
        Assert.Equal(42, await client.CallAsync<int>("Ask", 21));
    }

    [Fact]
    public async Task A_hub_that_blocks_does_not_delay_another_client_of_its_event_loop()
    {
        await using var blocked = await fleet.ConnectAsync(0);
        await using var other = await fleet.ConnectAsync(0);
        var call = blocked.CallAsync("Block", blocked.Id);
        await fleet.Events.WaitForAsync($"blocked {blocked.Id}");

        Assert.Equal("free", await other.CallAsync<string>("Echo", "free"));

        fleet.Events.Gate(blocked.Id).Set();
        await call;
    }

    [Fact]
    public async Task A_client_that_the_hub_aborts_does_not_reconnect()
    {
        await using var client = await HubClient.ConnectAsync($"{fleet.Manager}/test", reconnects: true);

        await client.Connection.SendAsync("Abort");

        Assert.Null(await client.Closed);
    }

    [Fact]
    public async Task A_message_over_the_limit_of_SignalR_closes_the_connection_with_an_error()
    {
        await using var client = await fleet.ConnectAsync(0);

        await client.Connection.SendAsync("Echo", new string('x', HubFleet.MaxReceiveBytes));

        Assert.IsType<HubException>(await client.Closed);
        await fleet.Events.WaitForAsync($"disconnected {client.Id}");
    }
}
