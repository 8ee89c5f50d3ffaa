using System.Text;
using System.Text.Json.Nodes;
using ClusterActors.Rooms.Operations;
using ClusterActors.Testing;
using ClusterActors.TestSupport;

namespace ClusterActors.Rooms.Tests;

/// <summary>What <see cref="IRooms.ListAsync"/> does on any store. <see cref="RoomStoreContract"/> covers each store.</summary>
public class RoomListingSpecs
{
    private sealed record Score(int Points);

    [Room("score")]
    private sealed class ScoreRoom : Room<Score>, IMigrateState
    {
        public static int StateVersion => 2;

        public static JsonNode Migrate(JsonNode state, int version) => new JsonObject { ["points"] = 10 * (int)state["tens"]! };

        protected override Score Initial() => new(0);
    }

    private sealed record Say(string Text) : IRoomCall;

    private sealed record Remind : IRoomCall;

    [Room("thread")]
    private sealed class ThreadRoom : Room<string>
    {
        public void Handle(Say say) => History.Append(say.Text);

        public void Handle(Remind remind) => Alarms.Set("remind", TimeSpan.FromDays(1));

        protected override string Initial() => $"new {Id}";
    }

    [Fact]
    public async Task A_room_with_only_a_history_or_an_alarm_is_listed_with_its_initial_state()
    {
        await using var room = TestRoom.Start<ThreadRoom>();
        await room.Rooms.Get<ThreadRoom>("acme/alarm").CallAsync(new Remind());
        await room.Rooms.Get<ThreadRoom>("acme/deleted").CallAsync(new Say("gone"));
        await room.Rooms.Get<ThreadRoom>("acme/deleted").DeleteAsync();
        await room.Rooms.Get<ThreadRoom>("acme/history").CallAsync(new Say("secret"));

        var page = await room.Rooms.ListAsync<ThreadRoom, string>("acme/");

        Assert.Equal([new("acme/alarm", "new acme/alarm"), new("acme/history", "new acme/history")], page.Rooms);
    }

    [Fact]
    public async Task An_old_state_is_migrated_and_a_newer_one_fails_the_list_unless_the_caller_asks_for_it()
    {
        await using var room = TestRoom.Start<ScoreRoom>();
        await room.SetStateAsync("""{"tens":4}""");
        Assert.Equal([new("test", new Score(40))], (await room.Rooms.ListAsync<ScoreRoom, Score>()).Rooms);

        await room.SetStateAsync("{}", stateVersion: 3);

        var failure = await Assert.ThrowsAsync<RoomException>(() => room.Rooms.ListAsync<ScoreRoom, Score>());
        Assert.Equal(RoomError.UnreadableState, failure.Error);
        Assert.Matches("score/test.*has version 3.*ListWithUnreadableAsync", failure.Message);
        var page = await room.Rooms.ListWithUnreadableAsync<ScoreRoom, Score>();
        Assert.Empty(page.Rooms);
        Assert.Contains("has version 3", page.Unreadable["test"], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("a\n", null, 1, "prefix")]
    [InlineData("", "a\n", 1, "after")]
    [InlineData("", null, 0, "limit")]
    [InlineData("", null, 1001, "limit")]
    public async Task An_invalid_argument_is_named(string prefix, string? after, int limit, string name)
    {
        await using var rooms = new RoomHarness();

        Assert.Equal(name, (await Assert.ThrowsAnyAsync<ArgumentException>(() => rooms.Runtime.ListAsync<ScriptRoom, Tally>(prefix, after, limit))).ParamName);
    }

    [Theory]
    [InlineData(RoomListing.MaxRecords, -1, 0)]
    [InlineData(8, RoomListing.MaxBytes / 8, 8)]
    public async Task A_page_ends_early_after_many_deleted_rooms_or_large_states(int records, int textLength, int listed)
    {
        await using var rooms = new RoomHarness();
        var record = textLength < 0 ? """{"format":1}""" : $$$"""{"format":1,"state":{"text":"{{{new string('x', textLength)}}}"}}""";
        for (var number = 0; number < records; number++)
            await rooms.Store.TryWriteAsync(new("script", $"{number}"), Encoding.UTF8.GetBytes(record), null, null, default);
        await rooms["last"].CallAsync(new Increment());

        var first = await rooms.Runtime.ListAsync<ScriptRoom, Tally>();
        var second = await rooms.Runtime.ListAsync<ScriptRoom, Tally>(after: first.Next);

        Assert.Equal((listed, "last", null), (first.Rooms.Count, Assert.Single(second.Rooms).Id, second.Next));
    }

    [Fact]
    public async Task A_list_waits_for_the_store_to_return()
    {
        await using var rooms = new RoomHarness();
        await rooms.Room.CallAsync(new Increment());
        rooms.Store.Outage = new IOException("connection refused");
        using var cancel = new CancellationTokenSource();
        var (list, cancelled) = (rooms.Runtime.ListAsync<ScriptRoom, Tally>(), rooms.Runtime.ListAsync<ScriptRoom, Tally>(cancellation: cancel.Token));
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);

        rooms.Store.Outage = null;

        Assert.Single((await list.WaitAsync(Eventually.Limit)).Rooms);
    }

    [Fact]
    public async Task A_list_fails_with_the_reason_after_the_timeout_or_on_a_stopped_node()
    {
        await using var rooms = new RoomHarness(options: options => options.CallTimeout = TimeSpan.FromMilliseconds(100));
        rooms.Store.Outage = new IOException("connection refused");

        var late = await Assert.ThrowsAsync<RoomException>(() => rooms.Runtime.ListAsync<ScriptRoom, Tally>());
        rooms.Runtime.Dispose();
        var stopped = await Assert.ThrowsAsync<RoomException>(() => rooms.Runtime.ListAsync<ScriptRoom, Tally>());

        Assert.Equal((RoomError.Timeout, RoomError.Unavailable), (late.Error, stopped.Error));
        Assert.EndsWith("connection refused", late.Message, StringComparison.Ordinal);
    }
}
