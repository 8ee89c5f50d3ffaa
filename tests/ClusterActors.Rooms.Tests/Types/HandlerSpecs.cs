using ClusterActors.Rooms.Hosting;
using ClusterActors.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

/// <summary>How a room declares its calls, and how it refuses them.</summary>
public class HandlerSpecs
{
    public sealed record Plain : IRoomCall;

    public sealed record Later : IRoomCall<string>;

    public sealed record Mistyped : IRoomCall<int>;

    public sealed record Forward(Play Play) : IRoomCall<int>;

    [Room("shapes")]
    public sealed class ShapesRoom(IRooms rooms) : Room<string>
    {
        public async ValueTask HandleAsync(Plain call)
        {
            await Task.Yield();
            Save("plain");
        }

        public ValueTask<string> HandleAsync(Later call, CancellationToken cancel) => new($"{State} {cancel.CanBeCanceled}");

        public string Handle(Mistyped call) => State;

        public Task<int> HandleAsync(Forward call) => rooms.Get<MatchRoom>("other").CallAsync(call.Play);

        protected override string Initial() => "";
    }

    [Room("forgetful")]
    public sealed class AsyncVoidRoom : Room<int>
    {
        public async void Handle(Plain call) => await Task.Yield();

        protected override int Initial() => 0;
    }

    [Room("twice")]
    public sealed class TwoMethodsRoom : Room<int>
    {
        public void Handle(Plain call) => Save(1);

        public Task HandleAsync(Plain call) => Task.CompletedTask;

        protected override int Initial() => 0;
    }

    [Fact]
    public async Task A_public_method_handles_a_call_if_it_returns_its_reply()
    {
        await using var room = TestRoom.Start<ShapesRoom>();

        await room.CallAsync(new Plain());

        Assert.Equal("plain True", await room.CallAsync(new Later()));
        Assert.Equal(RoomError.Unknown, (await Assert.ThrowsAsync<RoomException>(() => room.CallAsync(new Mistyped()))).Error);
    }

    [Fact]
    public void An_async_void_method_and_two_methods_for_one_call_are_rejected()
    {
        Assert.Contains("async void", Assert.Throws<ArgumentException>(() => new ServiceCollection().AddRoom<AsyncVoidRoom>()).Message);
        Assert.Contains("two methods that handle Plain", Assert.Throws<ArgumentException>(() => new ServiceCollection().AddRoom<TwoMethodsRoom>()).Message);
    }

    [Theory]
    [InlineData("full")]
    [InlineData(null)]
    public async Task A_refusal_has_its_reason_and_code_and_saves_and_publishes_nothing(string? code)
    {
        await using var room = TestRoom.Start<MatchRoom>(services: services => services.AddSingleton(new Script()));

        var refusal = await Assert.ThrowsAsync<RoomException>(() => room.CallAsync(new Play("The game is full.", code)));

        Assert.Equal((RoomError.Refused, "The game is full.", code, false), (refusal.Error, refusal.Message, refusal.Code, refusal.MayHaveHappened));
        Assert.Equal(1, await room.CallAsync(new Play()));
        Assert.Equal(["1"], room.Published);
        Assert.Equal(0, ((RoomRuntime)room.Rooms).Operations.Counts().Single().Failures);
    }

    [Fact]
    public async Task A_room_passes_on_the_refusal_of_another_room_and_an_invalid_code_is_a_failure()
    {
        await using var room = TestRoom.Start<ShapesRoom>(services: services => services.AddRoom<MatchRoom>().AddSingleton(new Script()));

        var refusal = await Assert.ThrowsAsync<RoomException>(() => room.CallAsync(new Forward(new Play("No.", "no"))));
        var failure = await Assert.ThrowsAsync<RoomException>(() => room.CallAsync(new Forward(new Play("No.", "not a code"))));

        Assert.Equal((RoomError.Refused, "No.", "no"), (refusal.Error, refusal.Message, refusal.Code));
        Assert.Equal(RoomError.Failed, failure.Error);
        Assert.Contains("must have 1-64 ASCII letters", failure.Message);
    }

    [Fact]
    public async Task Published_bytes_are_not_turned_into_text()
    {
        await using var rooms = new RoomHarness();

        await rooms.RunAsync(room =>
        {
            room.Publish("array"u8.ToArray());
            room.Publish(new ReadOnlyMemory<byte>("memory"u8.ToArray()));
        });

        Assert.Equal(["array", "memory"], rooms.Published);
    }
}
