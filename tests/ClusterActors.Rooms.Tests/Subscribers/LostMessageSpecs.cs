using ClusterActors.Actors.Worker;
using ClusterActors.Rooms.Storage;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

public class LostMessageSpecs
{
    private sealed class GapHandler(IRooms rooms, TaskCompletionSource<MessageGap> noticed) : IAsyncBusinessHandler
    {
        public ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation) =>
            new AuctionHandler(rooms).OnMessageAsync(client, message, cancellation);

        public void OnMessageGap(MessageGap gap) => noticed.TrySetResult(gap);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_save_with_an_unknown_outcome_either_publishes_or_reports_a_gap(bool isCommitted)
    {
        await using var rooms = new RoomHarness();
        await rooms.Room.CallAsync(new Count());
        rooms.Store.OnNextWrite(async write => throw new TimeoutException(isCommitted ? await write() : "lost"));

        await rooms.RunAsync(room => room.Publish($"{room.Add()}"));

        Assert.Equal([isCommitted ? RoomHarness.Gap : "1"], rooms.Published);
    }

    [Fact]
    public async Task The_gap_of_a_timer_is_reported_although_no_caller_starts_the_room_again()
    {
        await using var rooms = new RoomHarness();
        rooms.Script.OnDue = (room, _) =>
        {
            rooms.Store.OnNextWrite(async write => throw new TimeoutException(await write()));
            room.Publish($"{room.Add()}");
        };

        await rooms.RunAsync(room => room.Timers.Start("tick", TimeSpan.Zero));

        await Eventually.HoldsAsync(() => rooms.Published.Contains(RoomHarness.Gap), "the gap is reported");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_next_actor_reports_a_gap_after_a_crash_and_not_after_a_move(bool isGraceful)
    {
        var store = new MemoryRoomStore();
        await using (var first = new RoomHarness(store))
        {
            await first.RunAsync(room => room.Publish($"{room.Add()}"));
            if (isGraceful)
                await first.StopRoomsAsync();
            else
                first.Store.OnWrite = _ => throw new IOException("The worker has crashed.");
        }

        await using var second = new RoomHarness(store);
        await second.RunAsync(room => room.Publish($"{room.Add()}"));

        Assert.Equal(isGraceful ? ["2"] : [RoomHarness.Gap, "2"], second.Published);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_quiet_room_clears_its_publish_marker_while_it_stays_live()
    {
        await using var rooms = new RoomHarness();
        await rooms.RunAsync(room => room.Publish($"{room.Add()}"));

        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (RoomRecordJson.Read((await rooms.Store.ReadAsync(RoomHarness.Key, default))!.Json, out _).PublishedAt != 0)
            await Task.Delay(100, limit.Token);

        Assert.True(rooms.Runtime.Types.IsLive(RoomHarness.Key));
    }

    [Fact]
    public async Task A_gap_closes_the_subscribers_with_code_3010_and_is_reported_to_the_handler()
    {
        var (store, noticed) = (new FaultyStore(new MemoryRoomStore()), new TaskCompletionSource<MessageGap>(TaskCreationOptions.RunContinuationsAsynchronously));
        await using var worker = await TestWorker.StartAsync<GapHandler>(services => services.AddRoom<AuctionRoom>().AddSingleton<IRoomStore>(store).AddSingleton(noticed));
        await using var watcher = await worker.ConnectAsync();
        await using var bidder = await worker.ConnectAsync();
        await watcher.AskAsync("watch");
        await bidder.AskAsync("0");
        store.OnNextWrite(async write => throw new TimeoutException(await write()));

        Assert.Equal("True", await bidder.AskAsync("120"));

        Assert.Equal(3010, (await Assert.ThrowsAsync<ClientClosedException>(() => watcher.ReceiveAsync())).Code);
        Assert.Equal(["$rooms/auction/lot-7"], (await noticed.Task.WaitAsync(Eventually.Limit)).Groups);
        Assert.Equal("False", await bidder.AskAsync("100"));
    }

    [Fact]
    public async Task A_gap_from_before_the_first_subscriber_closes_no_client()
    {
        var store = new MemoryRoomStore();
        await store.TryWriteAsync(new RoomKey("auction", "lot-7"), """{"format":1,"state":{},"published":1000}"""u8.ToArray(), null, null, default);
        await using var worker = await TestWorker.StartAsync<AuctionHandler>(services => services.AddRoom<AuctionRoom>().AddSingleton<IRoomStore>(store));
        await using var watcher = await worker.ConnectAsync();
        await watcher.AskAsync("watch");

        await watcher.SendAsync("120");

        Assert.Contains("True", new[] { await watcher.ReceiveAsync(), await watcher.ReceiveAsync() });
    }
}
