using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Watching;
using ClusterActors.TestSupport;

namespace ClusterActors.Rooms.Tests;

/// <summary>The versions of replies and views, for a page on another worker than its room.</summary>
[SuppressMessage("Design", "CA1001", Justification = "xUnit calls DisposeAsync.")]
public sealed class VersionSpecs : IAsyncLifetime
{
    private sealed record Item(long Epoch, long Version, JsonElement[] Patch);

    private readonly RoomHarness _host = new();
    private readonly RoomHarness _rooms;
    private readonly VersionedWatches _page = new();
    private readonly ConcurrentQueue<WatchPoll> _polls = new();
    private volatile Action<Action> _carryPush = arrive => arrive();
    private int _number;

    public VersionSpecs() => _rooms = new RoomHarness(route: _ => new Relay(request =>
    {
        if (request.Body is not WatchRequest watch)
        {
            _host.Router.Send(request);
            return;
        }

        _polls.Enqueue(watch.Poll);
        _host.Router.Send(request with { ReplyTo = new Relay(reply: reply => _carryPush(() => request.ReplyTo!.OnReply(reply))) });
    }));

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _rooms.DisposeAsync();
        await _host.DisposeAsync();
    }

    [Fact]
    public async Task A_call_that_leaves_the_view_unchanged_gives_only_its_own_page_an_empty_patch()
    {
        _host.Script.OnView = (room, _) => new Tally { Text = room.State.Text };
        await using var own = Watch(_page);
        await using var other = Watch(new VersionedWatches());
        await Task.WhenAll(own.NextAsync(), other.NextAsync());

        var unchanged = await CallAsync(new Increment());
        var item = await own.NextAsync();
        var changed = await CallAsync(_host.Script.Step(room => room.Save(new Tally { Text = "new" })));

        Assert.Equal((unchanged.Epoch, unchanged.Count, 0), (item.Epoch, item.Version, item.Patch.Length));
        Assert.Equal(changed.Count, (await other.NextAsync()).Version);
    }

    [Fact]
    public async Task A_new_watch_does_not_begin_with_the_old_view_of_a_worker_that_is_behind()
    {
        await using var earlier = _rooms.Room.WatchAsync<Tally>().Read();
        await earlier.NextAsync();
        var stalled = new ConcurrentQueue<Action>();
        _carryPush = stalled.Enqueue;
        await _host.Room.CallAsync(new Increment());

        await using var later = Watch(_page);
        var first = later.NextAsync();
        await Eventually.HoldsAsync(() => first.IsCompleted || _polls.Any(poll => poll.WantsVersion), "the worker has asked the room");
        _carryPush = arrive => arrive();
        await Eventually.HoldsAsync(
            () =>
            {
                if (!first.IsCompleted && stalled.TryDequeue(out var arrive))
                    arrive();
                return first.IsCompleted;
            },
            "the new watch has its first view");

        Assert.Equal(1, CountIn(await first));
    }

    [Fact]
    public async Task A_retry_gets_a_version_no_older_than_its_first_run_and_one_of_the_new_epoch_after_a_move()
    {
        await using var views = Watch(_page);
        await views.NextAsync();
        var first = await CallAsync(new Increment(), number: 1);
        await CallAsync(new Increment(), number: 2);

        var retry = await CallAsync(new Increment(), number: 1);
        await _host.StopRoomsAsync();
        var moved = await CallAsync(new Increment(), number: 1);

        Assert.Equal((false, true, true, true), (first.IsStored, retry.IsStored, retry.Covers(first), moved.IsStored));
        Assert.NotEqual(first.Epoch, moved.Epoch);
        await views.UntilAsync(item => item.Epoch == moved.Epoch && item.Version >= moved.Count);
    }

    [Fact]
    public async Task A_call_that_deletes_its_room_is_in_the_next_view()
    {
        await CallAsync(new Increment());
        await using var views = Watch(_page);
        await views.NextAsync();

        var deleted = await CallAsync(_host.Script.Step(room => room.Delete()));

        var item = await views.NextAsync();
        Assert.Equal((deleted.Epoch, deleted.Count, 0), (item.Epoch, item.Version, CountIn(item)));
    }

    [Fact]
    public async Task A_view_that_travels_in_parts_keeps_its_version_and_does_not_starve_an_unchanged_one()
    {
        _host.Script.OnView = (room, viewer) => viewer == "still"
            ? new Tally()
            : new Tally { Count = room.State.Count, Text = new string((char)('a' + (room.State.Count % 26)), 4 * WatchReply.MaxPartBytes) };
        await using var busy = Watch(_page);
        await using var still = Watch(_page, "still");
        await Task.WhenAll(busy.NextAsync(), still.NextAsync());

        // Each part waits for another call, so the view is outdated whenever it is complete.
        var stalled = new ConcurrentQueue<Action>();
        _carryPush = stalled.Enqueue;
        var reading = Task.WhenAll(ReadBusyAsync(), still.UntilAsync(item => item.Version >= 10));
        while (!reading.IsCompleted)
        {
            await CallAsync(new Increment());
            if (stalled.TryDequeue(out var arrive))
                arrive();
        }

        await reading;

        async Task ReadBusyAsync()
        {
            for (var count = 0; count < 10;)
            {
                var item = await busy.NextAsync();
                Assert.Equal(count = CountIn(item) ?? count, item.Version);
            }
        }
    }

    private static int? CountIn(Item item) => item.Patch.Select(operation => operation.GetProperty("value"))
        .Select(value => value.ValueKind == JsonValueKind.Object ? value.Deserialize<Tally>(JsonSerializerOptions.Web)!.Count
            : value.ValueKind == JsonValueKind.Number ? value.GetInt32() : (int?)null)
        .FirstOrDefault(count => count is not null);

    private Reader<Item> Watch(VersionedWatches page, string? viewer = null) =>
        ((RoomStream<RoomChange>)_rooms.Room.WatchChangesAsync(viewer)).WithVersions!(page)
            .Select(change => JsonSerializer.SerializeToElement(change).Deserialize<Item>(JsonSerializerOptions.Web)!).Read();

    /// <summary>Makes a call as the hub does.</summary>
    private async Task<RoomVersion> CallAsync<TReply>(IRoomCall<TReply> call, int? number = null)
    {
        var scope = CommandScope.Enter();
        scope.WantsVersion = true;
        await _rooms.Room.CallOnceAsync(call, $"command(0123456789abcdef,{number ?? ++_number},1)");
        var (room, version) = scope.Saved!.Value;
        _page.Await(room, version);
        return version;
    }
}
