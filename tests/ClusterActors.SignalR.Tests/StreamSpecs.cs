using System.Runtime.CompilerServices;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests;

/// <summary>Streams that never end by themselves, on the built-in transport. The rooms make the hub wrap its streams.</summary>
public sealed class StreamSpecs : IDisposable
{
    private sealed class EndlessHub(HubEvents events) : Hub
    {
        public string Echo(string text) => text;

        /// <summary>Sends one item and then waits, or sends items without ever waiting.</summary>
        public async IAsyncEnumerable<string> Watch(string name, bool floods, [EnumeratorCancellation] CancellationToken cancellation)
        {
            try
            {
                do
                {
                    cancellation.ThrowIfCancellationRequested();
                    events.Produced.AddOrUpdate(name, 1, (_, count) => count + 1);
                    yield return name.PadRight(ItemBytes);
                }
                while (floods);
                await Task.Delay(Timeout.Infinite, cancellation);
            }
            finally
            {
                events.Add($"ended {name}");
            }
        }
    }

    private const int ItemBytes = 20_000;

    private readonly HubHost _setup = new();

    private string Url => $"{_setup.Url}/endless";

    public void Dispose() => _setup.Dispose();

    [Fact]
    public async Task A_waiting_stream_blocks_no_call_and_ends_with_a_cancellation_a_disconnect_or_the_host()
    {
        using var host = _setup.Build(hubs => hubs.MapHub<EndlessHub>("/endless"), services => services.AddRoom<DoorRoom>());
        await host.StartAsync();
        await using var leaving = await HubClient.ConnectAsync(Url);
        await using var staying = await HubClient.ConnectAsync(Url);
        using var cancellation = new CancellationTokenSource();
        foreach (var (client, name, token) in new[] { (leaving, "cancelled", cancellation.Token), (leaving, "left", default), (staying, "stopped", default) })
            await (await client.Connection.StreamAsChannelAsync<string>("Watch", name, false, token)).ReadAsync(CancellationToken.None);

        Assert.Equal("free", await leaving.CallAsync<string>("Echo", "free"));
        await cancellation.CancelAsync();
        await _setup.Events.WaitForAsync("ended cancelled");
        await leaving.Connection.StopAsync();
        await _setup.Events.WaitForAsync("ended left");
        Assert.DoesNotContain("ended stopped", _setup.Events.All);
        await host.StopAsync().WaitAsync(Eventually.Limit);
        await _setup.Events.WaitForAsync("ended stopped");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_stream_that_outruns_its_reader_blocks_neither_calls_nor_its_cancellation_nor_the_stop()
    {
        using var host = _setup.Build(
            hubs => hubs.MapHub<EndlessHub>("/endless"), services => services.AddRoom<DoorRoom>(), "connection:slowConsumerTimeout=1h");
        await host.StartAsync();
        using var stalled = await RawHubClient.ConnectAsync(Url);
        using var slow = await RawHubClient.ConnectAsync(Url);
        await stalled.SendAsync(new { type = 4, invocationId = "s", target = "Watch", arguments = new object[] { "stalled", true } });
        await slow.SendAsync(new { type = 4, invocationId = "s", target = "Watch", arguments = new object[] { "slow", true } });
        await stalled.WaitForMessageAsync();
        await slow.WaitForMessageAsync();

        await slow.SendAsync(new { type = 1, invocationId = "e", target = "Echo", arguments = new object[] { "free" } });
        Assert.Equal("""{"type":3,"invocationId":"e","result":"free"}""", await SkipItemsAsync(slow));
        await slow.SendAsync(new { type = 5, invocationId = "s" });
        Assert.Equal("""{"type":3,"invocationId":"s"}""", await SkipItemsAsync(slow));

        // The sockets buffer a few megabytes.
        Assert.InRange(_setup.Events.Produced["stalled"], 1, (64 << 20) / ItemBytes);
        Assert.DoesNotContain("ended stalled", _setup.Events.All);
        await host.StopAsync().WaitAsync(Eventually.Limit);
        await _setup.Events.WaitForAsync("ended stalled");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_drain_ends_the_stream_of_a_client_that_does_not_read()
    {
        await using var fleet = await HubFleet.StartAsync();
        using var client = await RawHubClient.ConnectAsync($"{fleet.Worker(0)}/test");
        var id = await client.CallAsync("Id");
        await client.SendAsync(new { type = 4, invocationId = "s", target = "Download", arguments = new[] { int.MaxValue, ItemBytes } });
        await Eventually.HoldsAsync(() => fleet.Events.Produced.GetValueOrDefault(id) > 20, "the stream has filled the output");

        await fleet.DrainAsync("worker-1");

        await fleet.Events.WaitForAsync($"stream ended {id}");
        var worker = fleet.ServicesOf(0).GetRequiredService<Actors.Worker.IBusinessHost>();
        await Eventually.EqualsAsync(0, () => worker.ClientCount, "the clients of the draining worker");
    }

    private static async Task<string> SkipItemsAsync(RawHubClient client)
    {
        while (true)
        {
            var message = await client.ReceiveAsync();
            if (!message.TryGetProperty("item", out _))
                return message.GetRawText();
            await Task.Delay(1);
        }
    }
}
