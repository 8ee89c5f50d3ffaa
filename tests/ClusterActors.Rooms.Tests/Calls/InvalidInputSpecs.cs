using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Tests;

public class InvalidInputSpecs
{
    private static readonly string TooLong = new('x', 257);

    [Fact]
    public async Task Invalid_arguments_keep_their_exception_type_and_have_a_code()
    {
        await using var rooms = new RoomHarness();

        Rejects<ArgumentException>("invalid-id", "id", () => rooms[TooLong]);
        Rejects<ArgumentException>("invalid-id", "id", () => rooms[""]);
        Rejects<ArgumentNullException>("invalid-id", "id", () => rooms[null!]);
        Rejects<ArgumentException>("invalid-id", "prefix", () => rooms.Runtime.ListAsync<ScriptRoom, Tally>("a\n"));
        Rejects<ArgumentException>("invalid-id", "after", () => rooms.Runtime.ListAsync<ScriptRoom, Tally>(after: TooLong));
        Rejects<ArgumentException>("invalid-key", "key", () => rooms.Room.CallOnceAsync(new Count(), TooLong));
        Rejects<ArgumentNullException>("invalid-key", "key", () => rooms.Room.CallOnceAsync(new Count(), null!));
        Rejects<ArgumentException>("invalid-user", "user", () => rooms.Room.As("\ud800"));
        Rejects<ArgumentException>("invalid-viewer", "viewer", () => rooms.Room.WatchAsync<Tally>(TooLong));
        Rejects<ArgumentException>("invalid-viewer", "viewer", () => rooms.Room.WatchChangesAsync(TooLong));
        Rejects<ArgumentOutOfRangeException>("out-of-range", "limit", () => rooms.Runtime.ListAsync<ScriptRoom, Tally>(limit: 1001));
        Rejects<ArgumentOutOfRangeException>("out-of-range", "limit", () => rooms.Room.ReadHistoryAsync<string>(limit: 0));
        Rejects<ArgumentOutOfRangeException>("out-of-range", "before", () => rooms.Room.ReadHistoryAsync<string>(before: -1));
        Rejects<ArgumentOutOfRangeException>("out-of-range", "after", () => rooms.Room.WatchHistoryAsync<string>(long.MinValue));
        Rejects<ArgumentOutOfRangeException>("out-of-range", "after", () => rooms.Room.WatchHistoryChangesAsync<string>(long.MinValue));

        static void Rejects<TException>(string code, string parameter, Func<object> use)
            where TException : ArgumentException
        {
            var failure = Assert.Throws<TException>(use);
            Assert.Equal((code, parameter), (InvalidInput.Of(failure)?.Code, failure.ParamName));
            Assert.StartsWith(InvalidInput.Of(failure)!.Problem, failure.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Call_that_is_too_large_is_refused_with_its_limit_and_has_not_happened()
    {
        await using var rooms = new RoomHarness(options: options => options.MaxCallBytes = 100);

        var failure = await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallOnceAsync(new Run("", TooLong), "key"));

        Assert.Equal((RoomError.TooLarge, false), (failure.Error, failure.MayHaveHappened));
        Assert.Equal(new InvalidInput("too-large", "The call has 281 bytes; the limit is 100."), InvalidInput.Of(failure));
        Assert.Empty(rooms.Script.Events);
    }

    [Fact]
    public async Task Failure_inside_a_room_is_not_invalid_input_of_its_caller()
    {
        await using var rooms = new RoomHarness(options: options => options.MaxCallBytes = 100);

        Assert.Null(InvalidInput.Of(await Assert.ThrowsAsync<RoomException>(() => rooms.RunAsync(room => room.Other(TooLong)))));
        Assert.Null(InvalidInput.Of(await Assert.ThrowsAsync<RoomException>(() => rooms.RunAsync((_, _) => Task.FromResult(TooLong)))));
    }
}
