using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.SignalR.Tests;

[Collection(nameof(SharedFleet))]
[Trait("Category", "Slow")]
public class BackpressureSpecs(HubFleet fleet)
{
    private const int ItemBytes = 20_000;
    private const int Items = 2_000;

    [Fact]
    public async Task A_reader_that_pauses_for_3_seconds_in_a_stream_of_40_MB_receives_all_of_it()
    {
        using var client = await RawHubClient.ConnectAsync($"{fleet.Worker(0)}/test");
        var id = await client.CallAsync("Id");
        await client.SendAsync(new { type = 4, invocationId = "s", target = "Download", arguments = new[] { Items, ItemBytes } });

        for (var number = 0; number < Items; number++)
        {
            Assert.Equal($"{number}".PadRight(ItemBytes, '.'), (await client.ReceiveAsync()).GetProperty("item").GetString());
            if (number != 10)
                continue;

            // The pause is the behaviour under test.
            await Task.Delay(TimeSpan.FromSeconds(3));
            Assert.InRange(fleet.Events.Produced[id], number, Items - 1);
        }

        Assert.Equal("""{"type":3,"invocationId":"s"}""", (await client.ReceiveAsync()).GetRawText());
    }

    [Fact]
    public async Task A_stream_ends_when_its_paused_reader_disconnects()
    {
        using var client = await RawHubClient.ConnectAsync($"{fleet.Worker(0)}/test");
        var id = await client.CallAsync("Id");
        await client.SendAsync(new { type = 4, invocationId = "s", target = "Download", arguments = new[] { int.MaxValue, ItemBytes } });
        await Eventually.HoldsAsync(() => fleet.Events.Produced.GetValueOrDefault(id) > 20, "the stream has filled the output");

        client.Abort();

        await fleet.Events.WaitForAsync($"stream ended {id}");
        await fleet.Events.WaitForAsync($"disconnected {id}");
    }

    [Fact]
    public async Task A_member_that_stops_reading_is_closed_and_the_others_receive_everything()
    {
        var (hub, group) = (fleet.ContextOf(0), $"group {Guid.NewGuid()}");
        using var stalled = await RawHubClient.ConnectAsync($"{fleet.Worker(0)}/test");
        await using var near = await fleet.ConnectAsync(0);
        await using var far = await fleet.ConnectAsync(1);
        var stalledId = await stalled.CallAsync("Id");
        foreach (var id in new[] { stalledId, await near.CallAsync<string>("Id"), await far.CallAsync<string>("Id") })
            await hub.Groups.AddToGroupAsync(id, group);

        // Each batch is received before the next is sent, so a sender that waited for the stalled member would stop here.
        for (var batch = 0; batch < Items / 20; batch++)
        {
            var texts = Enumerable.Range(batch * 20, 20).Select(number => $"{number}".PadRight(ItemBytes, '.')).ToList();
            foreach (var text in texts.Append(HubClient.End))
                await hub.Clients.Group(group).SendAsync("on", text).WaitAsync(TimeSpan.FromSeconds(20));
            Assert.Equal(texts, await near.ReceiveUntilEndAsync());
            Assert.Equal(texts, await far.ReceiveUntilEndAsync());
        }

        await fleet.Events.WaitForAsync($"disconnected {stalledId}");
    }
}
