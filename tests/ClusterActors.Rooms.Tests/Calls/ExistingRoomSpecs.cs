using ClusterActors.Rooms.Features;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Tests;

/// <summary>Calls that must not create their room, as those of a page with <c>RoomIds.Existing</c>.</summary>
public class ExistingRoomSpecs
{
    private static readonly Increment Increment = new();

    [Fact]
    public async Task A_call_that_is_in_flight_does_not_bring_a_deleted_room_back_or_start_it()
    {
        var held = new TaskCompletionSource<Action>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var rooms = new RoomHarness(route: router => new Relay(request =>
        {
            if (request.Body.Caller.User is null || !held.TrySetResult(() => router.Send(request)))
                router.Send(request);
        }));
        await rooms.Room.CallAsync(Increment);
        await rooms.StopRoomsAsync();
        var bid = ExistingOf(rooms).CallOnceAsync(Increment, "k");
        var arrive = await held.Task;

        await rooms.Room.DeleteAsync();
        arrive();

        Assert.Equal("not-found", (await Assert.ThrowsAsync<RoomException>(() => bid)).Code);
        Assert.Equal((false, 1), (await rooms.Room.ExistsAsync(), rooms.Script.CountOf("start")));
    }

    [Fact]
    public async Task Only_the_first_call_reads_the_store()
    {
        await using var rooms = new RoomHarness();
        await rooms.Room.CallAsync(Increment);
        var query = new RunQuery(rooms.Script.Step((room, _) => Task.FromResult($"{room.State.Count}")).Step);
        await ExistingOf(rooms).CallAsync(query);

        rooms.Store.Outage = new NotSupportedException("The store must not be read.");

        Assert.Equal("1", await ExistingOf(rooms).CallAsync(query));
    }

    [Fact]
    public async Task An_invented_id_causes_no_write()
    {
        await using var rooms = new RoomHarness();

        var refusal = await Assert.ThrowsAsync<RoomException>(() => ExistingOf(rooms).CallOnceAsync(Increment, "k"));

        Assert.Equal(("not-found", false, 0), (refusal.Code, refusal.MayHaveHappened, rooms.Store.Writes));
    }

    private static RoomRef ExistingOf(RoomHarness rooms) => ((RoomRef)rooms.Room.As("ann")).OnlyIfExists();
}
