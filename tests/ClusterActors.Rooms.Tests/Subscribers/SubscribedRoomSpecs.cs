using System.Globalization;
using ClusterActors.Actors.Worker;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

/// <summary>Rooms that have subscribers and do not know them.</summary>
public class SubscribedRoomSpecs
{
    private sealed class WatchHandler(IRooms rooms) : IAsyncBusinessHandler
    {
        public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation) =>
            await rooms.Get<ScriptRoom>(message.Text).SubscribeAsync(client);
    }

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly Script _script = new();

    [Fact]
    public async Task A_subscriber_starts_the_timers_again_after_a_restart_but_not_after_a_deletion()
    {
        Tick(Second, room => $"{room.Now.Second}");
        await using var room = TestRoom.Start<ScriptRoom>(services: services => services.AddSingleton(_script));
        var subscriber = await room.SubscribeAsync();

        await room.AdvanceAsync(Second);
        await room.RestartAsync();
        await room.AdvanceAsync(Second);
        await room.CallAsync(_script.Step(self => self.Delete()));
        await room.AdvanceAsync(5 * Second);

        Assert.Equal(["1", "2"], room.ReceivedBy(subscriber));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task An_idle_room_stops_only_after_its_subscriber_has_left()
    {
        RoomRuntime? rooms = null;
        await using var worker = await TestWorker.StartAsync<AuctionHandler>(services => services
            .AddRoom<AuctionRoom>()
            .Configure<RoomOptions>(options => options.IdleTimeout = TimeSpan.FromMilliseconds(100))
            .AddSingleton<IRooms>(provider => rooms = provider.GetRequiredService<RoomRuntime>()));
        await using var client = await worker.ConnectAsync();
        await client.AskAsync("watch");
        await client.AskAsync("0");

        await rooms!.Get<AuctionRoom>("other").CallAsync(new Bid("ann", 0));
        await Eventually.HoldsAsync(() => !rooms.Types.IsLive(new("auction", "other")), "the room without subscribers has stopped");
        Assert.True(rooms.Types.IsLive(new("auction", "lot-7")));

        await client.AskAsync("leave");
        await Eventually.HoldsAsync(() => !rooms.Types.IsLive(new("auction", "lot-7")), "the other room has stopped");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Category", "Slow")]
    public async Task The_ticks_go_on_after_the_worker_of_the_room_has_stopped_or_died(bool dies)
    {
        Tick(Second / 10, _ => $"{_script.CountOf("start")}");
        var store = new MemoryRoomStore();
        await using var fleet = await TestFleet.StartAsync<WatchHandler>(
            3, services => services.AddRoom<ScriptRoom>().AddSingleton(_script).AddSingleton<IRoomStore>(store), "worker.groups.closeOnGap=off");
        await fleet.Workers[0].Rooms.Get<ScriptRoom>("a").CallAsync(new Count());
        await using var client = await fleet.Workers[0].ConnectAsync();
        await using var other = await fleet.Workers[1].ConnectAsync();
        await Task.WhenAll(client.SendAsync("a"), other.SendAsync("a"));
        await Task.WhenAll(client.ReceiveAsync(Eventually.Limit), other.ReceiveAsync(Eventually.Limit));
        var starts = _script.CountOf("start");
        TestFleetWorker? home = null;
        await Eventually.HoldsAsync(
            () => (home = fleet.Workers.FirstOrDefault(worker => ((RoomRuntime)worker.Rooms).Types.IsLive(RoomHarness.Key))) is not null, "the room is running");
        var staying = home == fleet.Workers[0] ? other : client;

        await (dies ? home!.KillAsync() : home!.StopAsync());

        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (int.Parse(await staying.ReceiveAsync(Eventually.Limit), CultureInfo.InvariantCulture) <= starts)
            limit.Token.ThrowIfCancellationRequested();
    }

    private void Tick(TimeSpan period, Func<ScriptRoom, string> text)
    {
        _script.OnDue = (room, _) => room.Publish(text(room));
        _script.OnStart = room =>
        {
            room.Timers.Start("tick", period, period);
            return Task.CompletedTask;
        };
    }
}
