using System.Globalization;
using ClusterActors.Actors.Worker;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

public class SubscriberSpecs
{
    private readonly Script _script = new();

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_room_removes_a_subscriber_in_order_with_its_messages_and_is_told_afterwards()
    {
        await using var room = TestRoom.Start<MatchRoom>(services: AddMatch);
        var (ann, bo) = (await room.SubscribeAsync("ann"), await room.SubscribeAsync("bo"));

        Assert.Equal(1, await room.CallAsync(new Eject("ann")));

        Assert.Equal(["0", "\"before\""], room.ReceivedBy(ann));
        Assert.Equal(["0", "\"before\"", "\"after\""], room.ReceivedBy(bo));
        Assert.Equal(["+ann 1", "+bo 2", "-ann 1"], (await room.CallAsync(new Look())).Events);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_client_that_a_room_has_removed_can_subscribe_again()
    {
        RoomRuntime? rooms = null;
        await using var worker = await TestWorker.StartAsync<MatchHandler>(services =>
        {
            AddMatch(services);
            services.AddSingleton<IRooms>(provider => rooms = provider.GetRequiredService<RoomRuntime>());
        });
        var room = rooms!.Get<MatchRoom>("a");
        await using var client = await worker.ConnectAsync();
        await client.SendAsync("watch a");
        Assert.Equal(["0", "ok"], new[] { await client.ReceiveAsync(), await client.ReceiveAsync() }.Order(StringComparer.Ordinal));

        Assert.Equal(0, await room.CallAsync(new Eject(null)));
        while ((await room.CallAsync(new Look())).Events.Length < 2)
            await Task.Delay(10);
        await room.CallAsync(new Play());
        await client.SendAsync("watch a");

        Assert.Equal("\"before\"", await client.ReceiveAsync());
        Assert.Equal(["1", "ok"], new[] { await client.ReceiveAsync(), await client.ReceiveAsync() }.Order(StringComparer.Ordinal));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_subscriber_gets_the_state_and_then_every_message_until_it_leaves()
    {
        await using var room = TestRoom.Start<MatchRoom>(services: AddMatch);
        var ann = await room.SubscribeAsync("ann");
        await room.CallAsync(new Play());
        var bo = await room.SubscribeAsync("bo");
        await room.RestartAsync();
        await room.CallAsync(new Play());
        await room.UnsubscribeAsync(ann);
        await room.UnsubscribeAsync(ann);
        await room.CallAsync(new Play());

        Assert.Equal(["0", "1", "2"], room.ReceivedBy(ann));
        Assert.Equal(["1", "2", "3"], room.ReceivedBy(bo));
        Assert.Equal(["+ann 1", "+bo 2", "-ann 1"], (await room.CallAsync(new Look())).Events);
    }

    [Fact]
    public async Task A_refused_client_is_no_subscriber_and_subscribers_outlive_a_deletion()
    {
        await using var room = TestRoom.Start<MatchRoom>(services: AddMatch);
        await room.SubscribeAsync("ann");
        await room.CallAsync(new Finish());

        Assert.Equal("banned", (await Assert.ThrowsAsync<RoomException>(() => room.SubscribeAsync("banned"))).Code);

        await room.SubscribeAsync("bo");
        Assert.Equal(["+bo 2"], (await room.CallAsync(new Look())).Events);
    }

    [Fact]
    public async Task A_room_with_subscribers_starts_again_without_a_call()
    {
        await using var room = TestRoom.Start<MatchRoom>(services: AddMatch);
        await room.SubscribeAsync();

        await room.RestartAsync();
        await room.AdvanceAsync(TimeSpan.Zero);

        Assert.Equal(2, _script.CountOf("start test"));
    }

    [Fact]
    public async Task A_departure_that_throws_is_reported_to_the_room_again()
    {
        await using var room = TestRoom.Start<MatchRoom>(services: AddMatch);
        var ann = await room.SubscribeAsync("ann");
        _script.BeforeDue = (_, _) => throw new FormatException();
        await Assert.ThrowsAsync<RoomException>(() => room.UnsubscribeAsync(ann));

        _script.BeforeDue = (_, _) => Task.CompletedTask;
        await room.AdvanceAsync(TimeSpan.FromMinutes(1));

        await WaitForEventsAsync(room.Rooms.Get<MatchRoom>("test"), 2);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_room_stays_in_memory_until_its_last_subscriber_has_disconnected()
    {
        RoomRuntime? rooms = null;
        await using var worker = await TestWorker.StartAsync<MatchHandler>(services =>
        {
            AddMatch(services);
            services.Configure<RoomOptions>(options => options.IdleTimeout = TimeSpan.FromMilliseconds(100));
            services.AddSingleton<IRooms>(provider => rooms = provider.GetRequiredService<RoomRuntime>());
        });
        var client = await worker.ConnectAsync();
        await WatchAsync(client, "kept");
        Assert.Equal("ok", await client.AskAsync("watch kept"));

        await rooms!.Get<MatchRoom>("idle").CallAsync(new Look());
        await Eventually.HoldsAsync(() => !IsLive("idle"), "the room without subscribers has stopped");
        Assert.True(IsLive("kept"));

        await client.DisposeAsync();
        await Eventually.HoldsAsync(() => !IsLive("kept"), "the other room has stopped");
        Assert.Equal(["+ 1", "- 0"], (await rooms.Get<MatchRoom>("kept").CallAsync(new Look())).Events);

        bool IsLive(string id) => rooms.Types.IsLive(new RoomKey("match", id));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_subscriber_that_is_removed_from_the_group_leaves_the_room_and_can_subscribe_again()
    {
        IServiceProvider? container = null;
        await using var worker = await TestWorker.StartAsync<MatchHandler>(services =>
        {
            AddMatch(services);
            services.AddSingleton<IRooms>(provider => (container = provider).GetRequiredService<RoomRuntime>());
        });
        await using var client = await worker.ConnectAsync();
        await WatchAsync(client, "a");
        var room = container!.GetRequiredService<IRooms>().Get<MatchRoom>("a");
        var groups = container!.GetRequiredService<IBusinessHost>().Groups;

        await groups.RemoveAsync((await groups.WhoIsInAsync(room.Group)).Connections.Single().ConnectionId, room.Group);

        Assert.Equal(["+ 1", "- 0"], await WaitForEventsAsync(room, 2));
        await WatchAsync(client, "a");
        Assert.Equal("+ 1", (await WaitForEventsAsync(room, 3))[2]);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Subscribers_on_all_workers_miss_nothing_and_are_reported_gone_when_their_worker_dies()
    {
        var store = new MemoryRoomStore();
        await using var fleet = await TestFleet.StartAsync<MatchHandler>(
            3, services => AddMatch(services.AddSingleton<IRoomStore>(store).AddRoom<ScriptRoom>()), FleetRooms.LongLease);
        await fleet.Workers[0].Rooms.Get<MatchRoom>("busy").CallAsync(new Look());
        var home = await fleet.HostOfAsync(new RoomKey("match", "busy"));
        var (caller, doomed) = (fleet.Workers.First(worker => worker != home), fleet.Workers.Last(worker => worker != home));
        var room = caller.Rooms.Get<MatchRoom>("busy");
        var refusal = await Assert.ThrowsAsync<RoomException>(() => room.CallAsync(new Play("Nein, danke schön.", "no")));
        Assert.Equal((RoomError.Refused, "Nein, danke schön.", "no"), (refusal.Error, refusal.Message, refusal.Code));

        var clients = await Task.WhenAll(fleet.Workers.Concat(fleet.Workers).Select(worker => worker.ConnectAsync()));
        var joins = Task.WhenAll(clients.Select(client => WatchAsync(client, "busy")));
        var last = 0;
        while (!joins.IsCompleted)
            last = (await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => room.CallAsync(new Play())))).Max();
        foreach (var (client, seen) in clients.Zip(await joins))
        {
            while (seen[^1] < last)
                seen.Add(int.Parse(await client.ReceiveAsync(Eventually.Limit), CultureInfo.InvariantCulture));
            Assert.Equal(Enumerable.Range(seen[0], last - seen[0] + 1), seen);
        }

        var add = _script.Step(target => target.Add());
        await caller.Rooms.Get<ScriptRoom>("sender").CallAsync(_script.Step(sender => Array.ForEach([.. "abcdefgh"], id => sender.Send($"{id}", add))));
        await doomed.KillAsync();

        Assert.Equal(["- 5", "- 4"], (await WaitForEventsAsync(room, 8))[6..8]);
        foreach (var id in "abcdefgh")
        {
            using var limit = new CancellationTokenSource(Eventually.Limit);
            while (await caller.Rooms.Get<ScriptRoom>($"{id}").CallAsync(new Count(), limit.Token) != 1)
                await Task.Delay(20, limit.Token);
        }

        await Task.WhenAll(clients.Select(client => client.DisposeAsync().AsTask()));
        Assert.Equal("- 0", (await WaitForEventsAsync(room, 12))[^1]);
    }

    /// <summary>Subscribes, and returns the numbers that arrive before the confirmation.</summary>
    private static async Task<List<int>> WatchAsync(TestClient client, string id)
    {
        var (seen, isConfirmed) = (new List<int>(), false);
        await client.SendAsync($"watch {id}");
        while (!isConfirmed || seen.Count == 0)
        {
            var text = await client.ReceiveAsync(Eventually.Limit);
            if (text != "ok")
                seen.Add(int.Parse(text, CultureInfo.InvariantCulture));
            isConfirmed |= text == "ok";
        }

        return seen;
    }

    private static async Task<string[]> WaitForEventsAsync(IRoomRef room, int count)
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (true)
        {
            if ((await room.CallAsync(new Look(), limit.Token)).Events is var events && events.Length >= count)
                return events;
            await Task.Delay(20, limit.Token);
        }
    }

    private void AddMatch(IServiceCollection services) => services.AddRoom<MatchRoom>().AddSingleton(_script);
}
