using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Requests;
using ClusterActors.Testing;
using ClusterActors.TestSupport;

namespace ClusterActors.Rooms.Tests;

public class ViewSpecs
{
    private sealed record Open : IRoomCall;

    private sealed record Close : IRoomCall;

    private record Seat(string Name);

    private sealed record Hand(string Name, string Cards) : Seat(Name);

    [Room("table", WatchOnlyIfExists = true)]
    private sealed class TableRoom : Room<int>, IRoomView<Seat>
    {
        public Seat View(string? viewer) => new Hand($"seat {State}", "two aces");

        public void Handle(Open call) => Save(State + 1);

        public void Handle(Close call) => Delete();

        protected override int Initial() => 0;
    }

    [Fact]
    public async Task A_watcher_gets_the_view_and_then_each_one_that_differs()
    {
        await using var rooms = new RoomHarness();
        await using var views = rooms.Room.WatchAsync<Tally>().Read();
        Assert.Equal(0, (await views.NextAsync()).Count);

        await rooms.Room.CallAsync(new Count());
        await rooms.Room.CallAsync(new Increment());

        Assert.Equal(1, (await views.NextAsync()).Count);
    }

    [Fact]
    public async Task The_view_runs_once_for_each_distinct_viewer_and_only_while_there_are_watchers()
    {
        await using var host = new RoomHarness();
        var removed = new ConcurrentDictionary<long, bool>();
        await using var rooms = new RoomHarness(route: _ => new Relay(request =>
        {
            host.Router.Send(request);
            foreach (var topic in request.Body is WatchRequest ? request.Body.Wire.ReadJson<WatchPoll>().Removed : [])
                removed[topic] = true;
        }));
        var runs = new ConcurrentQueue<string?>();
        host.Script.OnView = (room, viewer) =>
        {
            runs.Enqueue(viewer);
            return new Tally { Count = room.State.Count, Text = viewer ?? "nobody" };
        };
        await rooms.Room.CallAsync(new Increment());
        Assert.Empty(runs);
        List<Reader<Tally>> readers = [];
        foreach (var viewer in new[] { "ann", "ann", "", null })
        {
            readers.Add(rooms.Room.WatchAsync<Tally>(viewer).Read());
            Assert.Equal(viewer ?? "nobody", (await readers[^1].NextAsync()).Text);
        }

        runs.Clear();
        await rooms.Room.CallAsync(new Increment());

        foreach (var reader in readers)
            Assert.Equal(2, (await reader.NextAsync()).Count);
        Assert.Equal([null, "", "ann"], runs.Order(StringComparer.Ordinal));
        Assert.Equal(4, rooms.Runtime.Feeds.Watchers[RoomHarness.Key]);
        foreach (var reader in readers)
            await reader.DisposeAsync();
        await Eventually.HoldsAsync(() => rooms.Runtime.Feeds.Watchers.Count == 0, "the watchers have left");
        await Eventually.EqualsAsync(3, () => removed.Count, "the topics whose removal is sent to the room");
        await rooms.Room.CallAsync(new Count());
        runs.Clear();
        await rooms.Room.CallAsync(new Increment());
        await rooms.Room.CallAsync(new Count());
        Assert.Empty(runs);
    }

    [Fact]
    public async Task A_view_of_a_state_that_is_not_saved_never_leaves()
    {
        await using var rooms = new RoomHarness();
        await using var views = rooms.Room.WatchAsync<Tally>().Read();
        await views.NextAsync();
        var (seen, wasComputed) = (0, RoomHarness.Gate());
        rooms.Script.OnView = (room, _) =>
        {
            wasComputed.TrySetResult();
            return room.State;
        };
        rooms.Store.OnNextWrite(async _ =>
        {
            await wasComputed.Task;
            throw new IOException("The disk is full.");
        });
        var next = views.NextAsync();

        await rooms.RunAsync(room => room.Save(new Tally { Count = ++seen }));

        Assert.Equal(2, (await next).Count);
    }

    [Fact]
    public async Task A_poll_that_its_room_holds_is_sent_again_when_the_room_has_stopped()
    {
        await using var rooms = new RoomHarness();
        await using var views = rooms.Room.WatchAsync<Tally>().Read();
        await views.NextAsync();
        await Eventually.HoldsAsync(() => Array.Exists(CallsOf(rooms.Runtime.Caller), call => call is { IsHeld: true }), "the room holds the poll");

        await rooms.StopRoomsAsync();
        await rooms.Room.CallAsync(new Increment());

        await views.UntilAsync(view => view.Count == 1);

        [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_slots")]
        static extern ref PendingCall?[] CallsOf(RoomCaller caller);
    }

    [Fact]
    public async Task A_slow_reader_skips_to_the_newest_view_with_one_patch()
    {
        await using var rooms = new RoomHarness();
        await rooms.RunAsync(room => room.Save(new Tally { Text = new string('x', 100) }));
        await using var slow = rooms.Room.WatchChangesAsync().Read();
        await using var fast = rooms.Room.WatchAsync<Tally>().Read();
        Assert.StartsWith("""[{"op":"replace","path":"","value":{"count":0,""", (await slow.NextAsync()).Json, StringComparison.Ordinal);

        foreach (var letter in "abc")
            await rooms.RunAsync(room => room.Save(new Tally { Text = room.State.Text + letter }));
        await fast.UntilAsync(view => view.Text.EndsWith('c'));

        Assert.Equal("""[{"op":"append","path":"/text","value":"abc"}]""", JsonSerializer.Serialize(await slow.NextAsync()));
    }

    [Fact]
    public async Task A_slow_reader_of_whole_views_skips_to_the_newest()
    {
        await using var rooms = new RoomHarness();
        await using var slow = rooms.Room.WatchAsync<Tally>().Read();
        await using var fast = rooms.Room.WatchAsync<Tally>().Read();
        await slow.NextAsync();

        for (var count = 1; count <= 20; count++)
        {
            await rooms.Room.CallAsync(new Increment());
            await fast.UntilAsync(view => view.Count == count);
        }

        Assert.Equal(20, (await slow.NextAsync()).Count);
    }

    [Fact]
    public async Task A_view_as_large_as_a_state_arrives_whole_although_the_room_changes_between_its_parts()
    {
        await using var host = new RoomHarness();
        host.Script.OnView = (room, _) => new Tally { Count = room.State.Count, Text = new string((char)('a' + (room.State.Count % 26)), 500_000) };
        await using var rooms = new RoomHarness(route: _ => new Relay(
            request => host.Room.CallAsync(new Increment()).ContinueWith(_ => host.Router.Send(request), TaskScheduler.Default)));
        await using var views = rooms.Room.WatchAsync<Tally>().Read();

        foreach (var view in new[] { await views.NextAsync(), await views.NextAsync() })
            Assert.Equal(new string((char)('a' + (view.Count % 26)), 500_000), view.Text);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_room_that_must_exist_is_not_started_by_a_watch_and_its_deletion_ends_the_watch(bool deletesItself)
    {
        await using var rooms = new RoomHarness(services: services => services.AddRoom<TableRoom>());
        var room = rooms.Runtime.Get<TableRoom>("a");

        Assert.Equal("not-found", (await Assert.ThrowsAsync<RoomException>(async () => await room.WatchChangesAsync().FirstAsync())).Code);
        Assert.Equal("not-found", (await Assert.ThrowsAsync<RoomException>(async () => await room.WatchHistoryAsync<int>().FirstAsync())).Code);
        Assert.Empty(rooms.Runtime.Types.LiveRooms);
        Assert.Equal(0, rooms.Store.Writes);

        await room.CallAsync(new Open());
        Assert.True(await room.ExistsAsync());
        await using var views = room.WatchAsync<Seat>().Read();
        Assert.Equal("seat 1", (await views.NextAsync()).Name);

        await (deletesItself ? room.CallAsync(new Close()) : room.DeleteAsync());
        Assert.Equal("not-found", (await Assert.ThrowsAsync<RoomException>(views.NextAsync)).Code);
        Assert.False(await room.ExistsAsync());
    }

    [Fact]
    public async Task A_base_class_with_members_hides_those_of_its_derived_class()
    {
        await using var room = TestRoom.Start<TableRoom>();
        await room.CallAsync(new Open());

        Assert.Equal("""{"name":"seat 1"}""", (await room.GetViewAsync<JsonElement>()).GetRawText());
    }

    [Fact]
    public async Task The_patches_of_a_growing_text_have_a_few_times_its_size()
    {
        await using var rooms = new RoomHarness();
        var text = "";
        rooms.Script.OnView = (_, _) => new Tally { Text = text };
        await using var changes = rooms.Room.WatchChangesAsync().Read();
        var (view, bytes) = (JsonDiffSpecs.Apply(null, (await changes.NextAsync()).Json), 0);

        for (var step = 0; step < 500; step++)
        {
            await rooms.RunAsync(_ => text += "ten bytes ");
            var change = (await changes.NextAsync()).Json;
            (view, bytes) = (JsonDiffSpecs.Apply(view, change), bytes + change.Length);
        }

        Assert.Equal(text, (string)view!["text"]!);
        Assert.InRange(bytes, 1, 6 * text.Length);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Thousands_of_viewers_come_and_go_without_a_write()
    {
        await using var rooms = new RoomHarness();
        rooms.Script.OnView = (room, viewer) => new Tally { Count = room.State.Count, Text = viewer! };
        await rooms.Room.CallAsync(new Increment());
        var writes = rooms.Store.Writes;

        for (var round = 0; round < 2; round++)
        {
            await Task.WhenAll(Enumerable.Range(0, 2000).Select(number => $"{number}".PadRight(100, 'v')).Select(async viewer =>
                Assert.Equal(viewer, (await rooms.Room.WatchAsync<Tally>(viewer).FirstAsync()).Text))).WaitAsync(Eventually.Limit);
        }

        Assert.Equal(writes, rooms.Store.Writes);
    }

    [Fact]
    public async Task A_watch_starts_its_room_again_with_its_timers()
    {
        await using var rooms = new RoomHarness();
        await using var views = rooms.Room.WatchAsync<Tally>().Read();
        await views.NextAsync();
        rooms.Script.OnStart = room =>
        {
            room.Timers.Start("tick", TimeSpan.Zero);
            return Task.CompletedTask;
        };

        await rooms.StopRoomsAsync();

        Assert.Equal(1, (await views.NextAsync()).Count);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_difference_from_another_actor_is_never_applied_to_the_view_of_the_first()
    {
        await using var first = new RoomHarness();
        await using var second = new RoomHarness();
        await second.RunAsync(room => room.Save(new Tally { Text = "of the second actor" }));
        var hasMoved = false;
        await using var rooms = new RoomHarness(route: _ => new Relay(request =>
        {
            // Both get the first poll, and the reply of the second is lost.
            if (!Interlocked.Exchange(ref hasMoved, true))
                second.Router.Send(request with { ReplyTo = new Relay(reply: _ => first.Router.Send(request)) });
            else
                second.Router.Send(request);
        }));
        await using var views = rooms.Room.WatchAsync<Tally>().Read();
        await views.NextAsync();

        await second.RunAsync(room => room.Save(new Tally { Count = 1, Text = room.State.Text }));

        Assert.Equal("of the second actor", (await views.UntilAsync(view => view.Count > 0)).Text);
    }

    [Fact]
    public async Task A_poll_that_overtakes_the_one_before_it_begins_the_feed_again_without_waiting_for_that()
    {
        await using var host = new RoomHarness();
        var firstFeed = 0L;
        await using var rooms = new RoomHarness(route: _ => new Relay(request =>
        {
            // The first poll never arrives, however often it is sent.
            var poll = request.Body.Wire.ReadJson<WatchPoll>();
            Interlocked.CompareExchange(ref firstFeed, poll.Feed, 0);
            if (poll.Sequence > 1 || poll.Feed != firstFeed)
                host.Router.Send(request);
        }));
        var first = rooms.Room.WatchAsync<Tally>("ann").FirstAsync().AsTask();
        await Eventually.HoldsAsync(() => Volatile.Read(ref firstFeed) != 0, "the first poll is sent");

        await Task.WhenAll(first, rooms.Room.WatchAsync<Tally>("bo").FirstAsync().AsTask()).WaitAsync(Eventually.Limit);

        Assert.Empty(rooms.Failures);
    }

    [Fact]
    public async Task A_watched_room_stays_in_memory_and_stops_when_its_watchers_have_left()
    {
        await using var rooms = new RoomHarness(options: options => options.IdleTimeout = TimeSpan.FromMilliseconds(100)).WithKeeper();
        var views = rooms.Room.WatchAsync<Tally>().Read();
        await views.NextAsync();

        await rooms["other"].CallAsync(new Count());
        await Eventually.HoldsAsync(() => !rooms.Runtime.Types.IsLive(new RoomKey("script", "other")), "a room that was used later has stopped");

        Assert.Equal(2, rooms.Script.CountOf("start"));
        Assert.True(rooms.Runtime.Types.IsLive(RoomHarness.Key));
        await views.DisposeAsync();
        await Eventually.HoldsAsync(() => !rooms.Runtime.Types.IsLive(RoomHarness.Key), "the room has stopped");
    }

    [Fact]
    public async Task A_watch_waits_through_an_outage_of_the_store()
    {
        await using var rooms = new RoomHarness();
        await using var views = rooms.Room.WatchAsync<Tally>().Read();
        await views.NextAsync();
        rooms.Store.Outage = new IOException("The store is down.");
        await rooms.StopRoomsAsync();
        await Eventually.HoldsAsync(() => rooms.Failures.Contains("load"), "the room cannot load");

        rooms.Store.Outage = null;
        await rooms.Room.CallAsync(new Increment());

        Assert.Equal(1, (await views.NextAsync()).Count);
    }

    [Fact]
    public async Task The_watchers_of_a_deleted_room_see_its_initial_state()
    {
        await using var rooms = new RoomHarness();
        await rooms.Room.CallAsync(new Increment());
        await using var views = rooms.Room.WatchAsync<JsonElement>().Read();
        await views.NextAsync();

        await rooms.Room.DeleteAsync();

        Assert.Equal(0, (await views.NextAsync()).GetProperty("count").GetInt32());
    }

    [Theory]
    [InlineData("throws", RoomError.Failed, null, "The view of script/a threw FormatException")]
    [InlineData("refuses", RoomError.Refused, "private", "Players only.")]
    [InlineData("large", RoomError.Refused, "too-large", "has 600021 bytes; the limit is 524288 (RoomOptions.MaxStateBytes)")]
    [InlineData("saves", RoomError.Failed, null, "A view cannot change its room")]
    public async Task A_view_that_fails_ends_only_the_watches_of_its_viewer(string viewer, RoomError error, string? code, string message)
    {
        await using var rooms = new RoomHarness();
        rooms.Script.OnView = (room, name) => (room.State.Count, name) switch
        {
            (1, "throws") => throw new FormatException(),
            (1, "refuses") => throw new RoomException(RoomError.Refused, "Players only.") { Code = "private" },
            (1, "large") => new Tally { Text = new string('x', 600_000) },
            (1, "saves") => new Tally { Count = room.Add() },
            _ => room.State,
        };
        await using var failing = rooms.Room.WatchAsync<Tally>(viewer).Read();
        await using var other = rooms.Room.WatchAsync<Tally>().Read();
        await Task.WhenAll(failing.NextAsync(), other.NextAsync());

        Assert.Equal(1, await rooms.Room.CallAsync(new Increment()));

        var failure = await Assert.ThrowsAsync<RoomException>(failing.NextAsync);
        Assert.Equal((error, code), (failure.Error, failure.Code));
        Assert.Contains(message, failure.Message, StringComparison.Ordinal);
        Assert.Equal(1, (await other.NextAsync()).Count);
        Assert.Equal(code == "private" ? [] : ["view"], rooms.Failures.Distinct());
        await rooms.Room.CallAsync(new Increment());
        Assert.Equal(2, (await rooms.Room.WatchAsync<Tally>(viewer).FirstAsync()).Count);
    }

    [Fact]
    public async Task A_watch_ends_with_the_reason_if_its_room_cannot_start_or_its_node_stops()
    {
        var rooms = new RoomHarness();
        await using var views = rooms.Room.WatchAsync<Tally>().Read();
        await views.NextAsync();
        rooms.Script.OnStart = _ => throw new FormatException("No configuration.");

        var failure = await Assert.ThrowsAsync<RoomException>(async () => await rooms["b"].WatchAsync<Tally>().FirstAsync());
        await rooms.DisposeAsync();

        Assert.Contains("No configuration.", failure.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<RoomException>(views.NextAsync);
        Assert.Equal(RoomError.Unavailable, (await Assert.ThrowsAsync<RoomException>(async () => await rooms.Room.WatchAsync<Tally>().FirstAsync())).Error);
    }

    [Fact]
    public async Task A_room_without_a_view_exposes_nothing_and_a_wrong_type_or_viewer_is_named()
    {
        var script = new Script();
        await using var room = TestRoom.Start<MatchRoom>(services: script.AddTo);
        var other = room.Rooms.Get<ScriptRoom>("a");

        Assert.Contains("MatchRoom has no view", Assert.Throws<InvalidOperationException>(() => room.Room.WatchChangesAsync()).Message);
        Assert.Contains("is Tally, not JsonNode", Assert.Throws<InvalidOperationException>(() => other.WatchAsync<JsonNode>()).Message);
        Assert.Contains("at most 256 bytes", Assert.Throws<ArgumentException>(() => other.WatchChangesAsync(new string('x', 257))).Message);
    }

    [Fact]
    public async Task A_test_room_shows_the_newest_view_also_beside_a_watcher()
    {
        await using var room = TestRoom.Start<ScriptRoom>(services: new Script().AddTo);
        await using var views = room.Room.WatchAsync<Tally>().Read();
        await views.NextAsync();

        for (var count = 1; count <= 100; count++)
        {
            await room.CallAsync(new Increment());
            Assert.Equal(count, (await room.GetViewAsync<Tally>()).Count);
        }
    }
}
