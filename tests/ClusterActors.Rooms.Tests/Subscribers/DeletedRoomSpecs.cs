using ClusterActors.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

/// <summary>Subscribers that outlive the deletion of their room.</summary>
public class DeletedRoomSpecs
{
    private readonly Script _script = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Departures_run_their_code_and_leave_the_room_deleted(bool isRestarted)
    {
        await using var room = Start();
        var (ann, bo) = (await room.SubscribeAsync("ann"), await room.SubscribeAsync("bo"));
        await room.CallAsync(new Finish());
        if (isRestarted)
        {
            await room.RestartAsync();
            await room.AdvanceAsync(TimeSpan.FromMinutes(1));
        }

        await room.UnsubscribeAsync(ann);
        Assert.False(await room.Room.ExistsAsync());
        await room.UnsubscribeAsync(bo);
        await room.AdvanceAsync(TimeSpan.FromMinutes(2));

        Assert.False(await room.Room.ExistsAsync());
        Assert.Equal(["ann has left"], room.ReceivedBy(bo).Select(text => text.Trim('"')));
        Assert.Equal((1, 1, 1), (_script.CountOf("opened"), _script.CountOf("ann"), _script.CountOf("bo")));
    }

    [Fact]
    public async Task Departures_share_one_object_whose_state_no_call_sees()
    {
        await using var room = TestRoom.Start<MatchRoom>(services: services => services.AddSingleton(_script));
        var (ann, bo) = (await room.SubscribeAsync("ann"), await room.SubscribeAsync("bo"));
        await room.SubscribeAsync("cy");
        await room.CallAsync(new Finish());

        await room.UnsubscribeAsync(ann);
        await room.UnsubscribeAsync(bo);

        Assert.Equal(2, _script.CountOf("start test"));
        Assert.Empty((await room.CallAsync(new Look())).Events);
    }

    [Fact]
    public async Task The_start_for_a_departure_sees_the_subscriber_that_leaves()
    {
        await using var room = Start();
        var ann = await room.SubscribeAsync("ann");
        await room.CallAsync(new Finish());

        await room.UnsubscribeAsync(ann);

        Assert.Equal(1, _script.CountOf("start with 1"));
    }

    [Fact]
    public async Task A_departure_keeps_a_state_that_was_put_into_the_store()
    {
        await using var room = TestRoom.Start<MatchRoom>(services: services => services.AddSingleton(_script));
        var ann = await room.SubscribeAsync("ann");
        await room.CallAsync(new Finish());
        await room.SetStateAsync("""{"moves":7,"events":[]}""");

        await room.UnsubscribeAsync(ann);

        var state = (await room.GetStateAsync<Match>())!;
        Assert.Equal((7, "-ann 0"), (state.Moves, state.Events.Single()));
    }

    [Fact]
    public async Task A_departure_that_throws_leaves_the_room_deleted_and_runs_again()
    {
        await using var room = Start();
        var ann = await room.SubscribeAsync("ann");
        await room.CallAsync(new Finish());
        _script.BeforeDue = (_, _) => throw new FormatException();
        await Assert.ThrowsAsync<RoomException>(() => room.UnsubscribeAsync(ann));
        await room.AdvanceAsync(TimeSpan.FromSeconds(5));
        Assert.False(await room.Room.ExistsAsync());

        _script.BeforeDue = (_, _) => Task.CompletedTask;
        await room.UnsubscribeAsync(ann);

        Assert.False(await room.Room.ExistsAsync());
        Assert.Equal(1, _script.CountOf("ann"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_departure_saves_again_after_a_call_or_an_arrival(bool isCall)
    {
        await using var room = TestRoom.Start<MatchRoom>(services: services => services.AddSingleton(_script));
        var ann = await room.SubscribeAsync("ann");
        await room.CallAsync(new Finish());
        await (isCall ? room.CallAsync(new Look()) : (Task)room.SubscribeAsync("bo"));
        await room.RestartAsync();

        await room.UnsubscribeAsync(ann);

        Assert.Equal(isCall ? ["-ann 0"] : ["+bo 2", "-ann 1"], (await room.GetStateAsync<Match>())!.Events);
    }

    private TestRoom Start() => TestRoom.Start<BoothRoom>(services: services => services.AddSingleton(_script).AddRoom<DeskRoom>());

    private sealed record Tell(string What) : IRoomCall;

    /// <summary>Stores something at each opportunity.</summary>
    [Room("booth")]
    private sealed class BoothRoom(Script script) : Room<int>
    {
        public void Handle(Finish finish) => Delete();

        protected override int Initial() => 0;

        protected override ValueTask OnStartAsync(CancellationToken cancel)
        {
            Save(State + 1);
            script.Events.Enqueue($"start with {Subscribers.Count}");
            Timers.Start("tick", TimeSpan.FromSeconds(1));
            Send<DeskRoom>("desk", new Tell("opened"));
            return default;
        }

        protected override ValueTask OnTimerAsync(string name, CancellationToken cancel)
        {
            Save(State + 1);
            return default;
        }

        protected override async ValueTask OnUnsubscribedAsync(Subscriber subscriber, CancellationToken cancel)
        {
            await script.BeforeDue("unsubscribed", cancel);
            Save(State + 1);
            Alarms.Set("abandoned", TimeSpan.FromHours(1));
            PublishText($"{subscriber.User} has left");
            Send<DeskRoom>("desk", new Tell(subscriber.User!));
        }
    }

    [Room("desk")]
    private sealed class DeskRoom(Script script) : Room<int>
    {
        public void Handle(Tell tell) => script.Events.Enqueue(tell.What);

        protected override int Initial() => 0;
    }
}
