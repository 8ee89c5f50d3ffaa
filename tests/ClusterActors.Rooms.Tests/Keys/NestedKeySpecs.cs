using System.Collections.Concurrent;
using ClusterActors.Rooms.Storage;
using ClusterActors.TestSupport;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

public class NestedKeySpecs
{
    private static readonly Increment Increment = new();

    [Fact]
    public async Task When_a_plain_call_runs_again_after_a_lost_write_its_inner_calls_return_their_first_replies()
    {
        await using var rooms = new RoomHarness();
        List<string> runs = [];

        await rooms.RunAsync(async (room, cancel) =>
        {
            runs.Add($"{await room.Other("b").CallAsync(Increment, cancel)} {await room.Other("b").CallAsync(Increment, cancel)}");
            if (runs.Count == 1)
                rooms.Store.OnNextWrite(_ => throw new IOException("The worker has died."));
            return $"{room.Add()}";
        });

        Assert.Equal(["1 2", "1 2"], runs);
    }

    [Fact]
    public async Task When_a_key_is_repeated_after_a_failure_a_chain_of_inner_calls_takes_effect_once()
    {
        await using var rooms = new RoomHarness();
        var runs = 0;
        var middle = rooms.Script.Step(async (room, cancel) =>
        {
            var reply = await room.Other("c").CallAsync(Increment, cancel);
            return ++runs == 1 ? throw new InvalidOperationException() : $"{reply}";
        });
        var outer = rooms.Script.Step((room, cancel) => room.Other("b").CallAsync(middle, cancel));

        var failure = await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallOnceAsync(outer, "k"));
        await rooms.StopRoomsAsync();

        Assert.True(failure.MayHaveHappened);
        Assert.Equal("1", await rooms.Room.CallOnceAsync(outer, "k"));
        Assert.Equal("2", await rooms.Room.CallOnceAsync(outer, "other"));
        Assert.Equal("3", await rooms["d"].CallOnceAsync(outer, "k"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_key_that_was_refused_after_only_reading_reads_again_when_it_is_repeated(bool isIndirect)
    {
        await using var rooms = new RoomHarness();
        var direct = rooms.Script.Step(async (room, cancel) => $"{await room.Other("c").CallAsync(new Count(), cancel)}");
        var read = isIndirect ? rooms.Script.Step((room, cancel) => room.Other("b").CallAsync(direct, cancel)) : direct;
        var order = rooms.Script.Step(async (room, cancel) =>
            await rooms.Script.RunAsync(read.Step, room, cancel) is var count && count == "2" ? count : throw new RoomException(RoomError.Refused, count));

        foreach (var count in (string[])["0", "1"])
        {
            var refusal = await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallOnceAsync(order, "k"));
            Assert.Equal((count, false), (refusal.Message, refusal.MayHaveHappened));
            await rooms["c"].CallAsync(Increment);
            await rooms.StopRoomsAsync();
        }

        Assert.Equal("2", await rooms.Room.CallOnceAsync(order, "k"));
    }

    [Theory]
    [InlineData("failure")]
    [InlineData("crash")]
    public async Task A_run_that_has_changed_another_room_gets_the_same_reads_when_it_is_repeated(string interruption)
    {
        await using var rooms = new RoomHarness();
        List<int> reads = [];
        var order = rooms.Script.Step(async (room, cancel) =>
        {
            reads.Add(await room.Other("b").CallAsync(new Count(), cancel));
            if (reads.Count is 1 or 3)
                throw new InvalidOperationException("It fails before its change.");
            await room.Other("b").CallAsync(Increment, cancel);
            if (reads.Count == 2 && interruption == "failure")
                throw new InvalidOperationException("It fails after its change.");
            if (reads.Count == 2)
                rooms.Store.OnNextWrite(_ => throw new IOException("The worker has died."));
            return "";
        });

        await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallOnceAsync(order, "k"));
        await rooms["b"].CallAsync(Increment);
        while (reads.Count < 3)
            await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallOnceAsync(order, "k"));
        await rooms.Room.CallOnceAsync(order, "k");

        Assert.Equal([0, 1, 1, 1], reads);
        Assert.Equal(2, await rooms["b"].CallAsync(new Count()));
    }

    [Fact]
    public async Task When_a_one_way_call_is_tried_again_its_inner_call_takes_effect_once()
    {
        var clock = new FakeTimeProvider();
        await using var rooms = new RoomHarness(clock: clock);
        var replies = new ConcurrentQueue<int>();
        var step = rooms.Script.Step(async (room, cancel) =>
        {
            replies.Enqueue(await room.Other("c").CallAsync(Increment, cancel));
            return replies.Count == 1 ? throw new InvalidOperationException() : "";
        });
        await rooms.RunAsync(room => room.Send("b", step));
        await Eventually.HoldsAsync(() => rooms.Failures.Contains("send"), "the first attempt has failed");

        clock.Advance(TimeSpan.FromMinutes(5));
        await rooms.Runtime.Caller.WakeAsync(RoomHarness.Key, token: 0);

        await Eventually.EqualsAsync(2, () => replies.Count, "attempts");
        Assert.Equal([1, 1], replies);
    }

    [Theory]
    [InlineData("saves", true)]
    [InlineData("reads", false)]
    [InlineData("refuses", false)]
    public async Task A_refusal_may_have_happened_if_an_inner_call_has_saved(string inner, bool mayHaveHappened)
    {
        await using var rooms = new RoomHarness();
        var step = rooms.Script.Step(room => _ = inner switch
        {
            "saves" => room.Add(),
            "reads" => 0,
            _ => throw new RoomException(RoomError.Refused, "No."),
        });

        var refusal = await Assert.ThrowsAsync<RoomException>(() => rooms.RunAsync(async (room, cancel) =>
        {
            await room.Other("b").CallAsync(step, cancel);
            throw new RoomException(RoomError.Refused, "No.");
        }));

        Assert.Equal((RoomError.Refused, mayHaveHappened), (refusal.Error, refusal.MayHaveHappened));
    }

    [Fact]
    public async Task A_call_that_fails_before_its_inner_call_may_have_happened_if_an_earlier_run_got_further()
    {
        await using var rooms = new RoomHarness();
        var runs = 0;

        var failure = await Assert.ThrowsAsync<RoomException>(() => rooms.RunAsync(async (room, cancel) =>
        {
            if (++runs > 1)
                throw new InvalidOperationException();
            await room.Other("b").CallAsync(Increment, cancel);
            rooms.Store.OnNextWrite(_ => Task.FromResult<string?>(null));
            return $"{room.Add()}";
        }));

        Assert.True(failure.MayHaveHappened);
    }

    [Fact]
    public async Task A_plain_inner_call_that_only_reads_costs_no_write()
    {
        await using var rooms = new RoomHarness();
        var read = rooms.Script.Step(async (room, cancel) => $"{await room.Other("b").CallAsync(new Count(), cancel)}");
        await rooms.Room.CallAsync(read);

        Assert.Null((await KeySpecs.RecordAsync(rooms, "b")).Keys);
    }

    [Fact]
    public async Task A_call_that_its_turn_has_not_awaited_is_not_refused_when_that_of_a_later_turn_overtakes_it()
    {
        var holds = true;
        await using var rooms = new RoomHarness(route: router => new Relay(request =>
        {
            if (request.Room.Id != "b" || request.Body.Name != nameof(Run) || !Volatile.Read(ref holds))
                router.Send(request);
        }));
        Task<string>? stray = null;
        await rooms.Room.CallOnceAsync(
            rooms.Script.Step(room => stray = room.Other("b").CallAsync(rooms.Script.Step(each => each.Add()))), KeySpecs.Command(1, oldest: 1));
        await rooms.Room.CallOnceAsync(
            rooms.Script.Step(async (room, cancel) => $"{await room.Other("b").CallAsync(Increment, cancel)}"), KeySpecs.Command(2, oldest: 2));
        Volatile.Write(ref holds, false);

        await stray!;

        Assert.Equal(2, await rooms["b"].CallAsync(new Count()));
    }

    [Theory]
    [InlineData("plain")]
    [InlineData("command")]
    [InlineData("key")]
    public async Task A_room_that_gets_many_inner_calls_keeps_few_of_their_keys(string outer)
    {
        var clock = new FakeTimeProvider();
        await using var rooms = new RoomHarness(clock: clock);
        var step = rooms.Script.Step(async (room, cancel) => $"{await room.Other("b").CallAsync(Increment, cancel)}");
        for (var number = 1; number <= 50; number++)
            await CallAsync(number);

        // The attempts of a call take 2 minutes here, and a key lasts for 10.
        if (outer == "key")
            clock.Advance(TimeSpan.FromMinutes(3));
        await CallAsync(51);

        var keys = (await KeySpecs.RecordAsync(rooms, "b")).Keys!;
        Assert.Empty(keys.Segments);
        Assert.InRange(UsedKey.ReadAll(keys.Recent).Count, 1, 2);

        Task CallAsync(int number) => outer == "plain"
            ? rooms.Room.CallAsync(step)
            : rooms.Room.CallOnceAsync(step, outer == "key" ? $"k{number}" : KeySpecs.Command(number, oldest: number));
    }
}
