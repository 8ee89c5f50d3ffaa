using Akka.Actor;
using ClusterActors.Gateway;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

[Trait("Category", "Slow")]
public class RoomFleetSpecs
{
    [Fact]
    public async Task A_room_keeps_its_state_when_its_worker_is_killed_and_its_subscribers_learn_of_the_gap()
    {
        await using var fleet = await TestFleet.StartAsync<AuctionHandler>(3, services => services.AddRoom<AuctionRoom>(), FleetRooms.LongLease);
        Assert.Contains("not running on any worker", Assert.Throws<InvalidOperationException>(() => fleet.WorkerOf<AuctionRoom>("lot-7")).Message);
        Assert.False(await fleet.Workers[0].Rooms.Get<AuctionRoom>("lot-7").CallAsync(new Bid("ann", 0m)));
        var survivors = fleet.Workers.Where(worker => worker != fleet.WorkerOf<AuctionRoom>("lot-7")).ToList();
        var auction = survivors[0].Rooms.Get<AuctionRoom>("lot-7");
        var watchers = await Task.WhenAll(survivors.Select(worker => worker.ConnectAsync()));
        await Task.WhenAll(watchers.Select(watcher => watcher.AskAsync("watch")));
        Assert.True(await auction.CallAsync(new Bid("ann", 120m)));
        await Task.WhenAll(watchers.Select(watcher => watcher.ReceiveAsync()));

        await fleet.WorkerOf<AuctionRoom>("lot-7").KillAsync(loseDisk: true);

        foreach (var watcher in watchers)
        {
            await using (watcher)
                Assert.Equal(3010, (await Assert.ThrowsAsync<ClientClosedException>(() => watcher.ReceiveAsync(Eventually.Limit))).Code);
        }

        Assert.Equal(120m, Assert.Single((await survivors[1].Rooms.ListAsync<AuctionRoom, Auction>("lot-")).Rooms).State.Best);
        await using var returned = await survivors[0].ConnectAsync();
        Assert.False(await auction.CallAsync(new Bid("bo", 100m)));
        await returned.AskAsync("watch");
        Assert.True(await auction.CallAsync(new Bid("bo", 130m)));
        Assert.Equal("""{"best":130,"leader":"bo","closed":false}""", await returned.ReceiveAsync());
    }

    [Fact]
    public async Task No_call_with_a_large_reply_fails_in_a_graceful_stop()
    {
        var (script, store) = (new Script(), new MemoryRoomStore());
        await using var fleet = await TestFleet.StartAsync<AuctionHandler>(2, services => services.AddRoom<ScriptRoom>().AddSingleton(script).AddSingleton<IRoomStore>(store));
        var caller = fleet.Workers[0];
        IRoomRef[] rooms = [.. Enumerable.Range(0, 16).Select(id => caller.Rooms.Get<ScriptRoom>($"{id}"))];
        await Task.WhenAll(rooms.Select(room => room.CallAsync(new Count())));
        var add = script.Step(async (room, cancel) =>
        {
            // Calls that queue up are resent.
            await Task.Delay(50, cancel);
            return $"{room.Add()}".PadRight(60_000);
        });
        var hosts = await Task.WhenAll(rooms.Select(room => fleet.HostOfAsync(new RoomKey("script", room.Id))));
        var moving = rooms.Where((_, index) => hosts[index] != caller).Take(2).DefaultIfEmpty(rooms[0]).ToList();

        var stop = fleet.Workers[1].StopAsync();
        var counts = await Task.WhenAll(moving.Select(async room => (await Task.WhenAll(Enumerable.Range(0, 16).Select(_ => CallUntilStoppedAsync(room)))).Sum()));

        await stop;
        Assert.Equal(counts, await Task.WhenAll(moving.Select(room => room.CallAsync(new Count()))));

        async Task<int> CallUntilStoppedAsync(IRoomRef room)
        {
            var calls = 0;
            for (; calls < 2 || !stop.IsCompleted; calls++)
                await room.CallAsync(add);
            return calls;
        }
    }

    [Fact]
    public async Task Sharding_sees_the_version_of_the_handler_that_the_settings_name()
    {
        var handler = typeof(AuctionHandler);
        await using var fleet = await TestFleet.StartAsync<AuctionHandler>(
            1, services => services.AddRoom<AuctionRoom>(), $"worker.handler=\"{handler.FullName}, {handler.Assembly.GetName().Name}\"");
        await fleet.Workers[0].Rooms.Get<AuctionRoom>("a").CallAsync(new Bid("ann", 1m));

        var room = (ActorRefWithCell)((RoomRuntime)fleet.Workers[0].Rooms).Types.Of(typeof(AuctionRoom)).Live["a"].Actor;

        Assert.Equal(handler.Assembly.GetName().Version!.ToString(3), Akka.Cluster.Cluster.Get(room.Underlying.System).SelfMember.AppVersion.Version);
    }

    [Fact]
    public async Task A_worker_hosts_no_rooms_while_it_has_another_store_or_cannot_reach_it()
    {
        var (shared, stores) = (new MemoryRoomStore(), new List<FaultyStore>());
        await using var fleet = await TestFleet.StartAsync<AuctionHandler>(1, services =>
        {
            stores.Add(new FaultyStore(stores.Count == 0 ? shared : new MemoryRoomStore()));
            services.AddRoom<ScriptRoom>().AddSingleton(new Script()).AddSingleton<IRoomStore>(stores[^1]);
            services.Configure<RoomOptions>(options => options.CallTimeout = TimeSpan.FromSeconds(stores.Count == 1 ? 120 : 6));
        });
        var first = fleet.Workers[0];
        await CountAsync(1);

        var added = fleet.AddWorkerAsync();
        await Eventually.HoldsAsync(() => Logged("has another store for rooms"), "the second worker says why");
        var second = fleet.Workers[1];
        await CountAsync(2);
        Assert.Contains("than worker-1", Readiness.Of(second.RunningNode!.System).NotReadyReason, StringComparison.Ordinal);
        Assert.Empty(LiveOn(second));

        stores[1].Inner = shared;
        await added;
        await Eventually.HoldsAsync(() => LiveOn(first).Count() < 20, "the second worker takes rooms");

        stores[1].Outage = new IOException("connection refused");
        await CountAsync(3);
        await Eventually.HoldsAsync(() => Logged("cannot use the store of its rooms: connection refused"), "the second worker says why");
        Assert.Null(Readiness.Of(second.RunningNode!.System).NotReadyReason);

        bool Logged(string text) => fleet.Log.Any(line => line.StartsWith("worker-2", StringComparison.Ordinal) && line.Contains(text, StringComparison.Ordinal));

        async Task CountAsync(int expected) => Assert.All(
            await Task.WhenAll(Enumerable.Range(0, 20).Select(id => first.Rooms.Get<ScriptRoom>($"{id}").CallAsync(new Increment()))), count => Assert.Equal(expected, count));

        static IEnumerable<RoomKey> LiveOn(TestFleetWorker worker) => ((RoomRuntime)worker.Rooms).Types.LiveRooms;
    }
}
