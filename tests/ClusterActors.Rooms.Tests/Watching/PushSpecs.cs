using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Time;
using ClusterActors.Rooms.Types;
using ClusterActors.Rooms.Watching;
using ClusterActors.TestSupport;

namespace ClusterActors.Rooms.Tests;

/// <summary>The way of a change from its room to the watchers on another worker.</summary>
[SuppressMessage("Design", "CA1001", Justification = "xUnit calls DisposeAsync.")]
public sealed class PushSpecs : IAsyncLifetime
{
    private sealed class SameForAll : Room<int>, IRoomView<string>
    {
        public string View(string? viewer) => State switch { 0 => "none", 1 => "one", 2 => "two", 3 => $"{3.5 * State}", _ => $"{long.MaxValue - State}" };

        protected override int Initial() => 0;
    }

    private class ByViewer : Room<int>, IRoomView<string>
    {
        public virtual string View(string? viewer) => "nothing";

        protected override int Initial() => 0;
    }

    private sealed class Overriding : ByViewer
    {
        public override string View(string? viewer) => State > 0 ? viewer! : "";
    }

    private sealed class Capturing : ByViewer
    {
        public override string View(string? viewer) => string.Concat(Enumerable.Range(0, State).Select(_ => viewer));
    }

    private readonly RoomHarness _host = new();
    private readonly RoomHarness _rooms;
    private readonly ConcurrentDictionary<(long Feed, long Sequence), bool> _polls = new();
    private volatile Action<RoomReply, Action> _carry = (_, arrive) => arrive();

    public PushSpecs() => _rooms = new RoomHarness(route: _ => new Relay(request =>
    {
        var poll = ((WatchRequest)request.Body).Poll;
        _polls[(poll.Feed, poll.Sequence)] = true;
        _host.Router.Send(request with
        {
            ReplyTo = new Relay(reply: reply => _carry(reply, () => request.ReplyTo!.OnReply(reply.AsNeededNow()))),
        });
    }));

    private int Feeds => _polls.Keys.DistinctBy(poll => poll.Feed).Count();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _rooms.DisposeAsync();
        await _host.DisposeAsync();
    }

    [Fact]
    public async Task One_poll_carries_many_changes()
    {
        await using var views = await WatchAsync();

        for (var count = 1; count <= 150; count++)
            await IncrementAsync(views, count);

        Assert.InRange(_polls.Count, 3, 4);
        Assert.Equal(1, Feeds);
    }

    [Fact]
    public async Task The_room_learns_that_the_last_watcher_has_left_while_the_replies_to_two_polls_still_wait()
    {
        var waiting = new ConcurrentQueue<RoomReply>();
        _carry = (reply, _) => waiting.Enqueue(reply);
        using var left = new CancellationTokenSource();
        var ann = _rooms.Room.WatchAsync<Tally>("ann").FirstAsync(left.Token).AsTask();
        await Eventually.EqualsAsync(1, () => _polls.Count, "polls");
        var bob = _rooms.Room.WatchAsync<Tally>("bob").FirstAsync(left.Token).AsTask();
        await Eventually.HoldsAsync(() => waiting.Any(reply => reply.Status == RoomStatus.Done), "the second poll has ended the first");
        Assert.DoesNotContain(waiting, reply => reply.Interest is { HasEnded: true });

        await left.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(ann, bob));
        await Eventually.HoldsAsync(() => waiting.All(reply => reply.Json.Length == 0 || reply.Interest is { HasEnded: true }), "no reply is needed");
    }

    [Fact]
    public async Task A_new_watcher_gets_its_view_although_the_replies_for_one_that_has_left_arrive_without_values()
    {
        var waiting = new ConcurrentQueue<(RoomReply Reply, Action Arrive)>();
        _carry = (reply, arrive) => waiting.Enqueue((reply, arrive));
        using var left = new CancellationTokenSource();
        var first = _rooms.Room.WatchAsync<Tally>().FirstAsync(left.Token).AsTask();
        await Eventually.HoldsAsync(() => !waiting.IsEmpty, "the view waits");
        await left.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        await Eventually.HoldsAsync(() => waiting.Count(each => each.Reply.Status == RoomStatus.Done) >= 2, "both polls have ended");
        await using var views = _rooms.Room.WatchAsync<Tally>().Read();
        var view = views.NextAsync();
        await Eventually.EqualsAsync(1, () => _rooms.Runtime.Feeds.Watchers.Count, "watched rooms");

        _carry = (_, arrive) => arrive();
        foreach (var (_, arrive) in waiting)
            arrive();

        Assert.Equal(0, (await view).Count);
        Assert.Equal(2, Feeds);
    }

    [Fact]
    public async Task A_worker_that_does_not_read_is_sent_no_more_than_its_credit_and_then_the_newest_view()
    {
        await using var views = await WatchAsync();
        await using var local = _host.Room.WatchAsync<Tally>().Read();
        var stalled = new ConcurrentQueue<Action>();
        var sent = new ConcurrentDictionary<byte[], bool>();
        _carry = (reply, arrive) =>
        {
            sent[reply.Json] = true;
            stalled.Enqueue(arrive);
        };

        for (var count = 1; count <= 150; count++)
            await IncrementAsync(local, count);
        _carry = (_, arrive) => arrive();
        while (stalled.TryDequeue(out var arrive))
            arrive();

        Assert.InRange(sent.Count, 1, 65);
        await views.UntilAsync(view => view.Count == 150);
    }

    [Fact]
    public async Task After_a_lost_push_the_feed_begins_again_with_whole_values()
    {
        await using var views = await WatchAsync();
        var isLost = RoomHarness.Gate();
        _carry = (reply, arrive) =>
        {
            if (reply.Json.Length == 0 || WatchReply.NumberOf(reply.Json) != 2 || Feeds > 1)
                arrive();
            else
                isLost.TrySetResult();
        };

        await _host.RunAsync(room => room.Save(new Tally { Text = "only in the lost push" }));
        await isLost.Task.WaitAsync(Eventually.Limit);
        await _host.RunAsync(room => room.Save(new Tally { Count = 1, Text = room.State.Text }));

        var view = await views.NextAsync();
        Assert.Equal((1, "only in the lost push", 2), (view.Count, view.Text, Feeds));
        Assert.Empty(_rooms.Failures);
    }

    [Fact]
    public async Task A_lost_push_that_no_change_follows_arrives_with_the_next_resend()
    {
        await using var views = await WatchAsync();
        var isLost = RoomHarness.Gate();
        _carry = (reply, arrive) =>
        {
            if (reply.Json.Length == 0 || WatchReply.NumberOf(reply.Json) != 2 || !isLost.TrySetResult())
                arrive();
        };
        await _host.Room.CallAsync(new Increment());
        await isLost.Task.WaitAsync(Eventually.Limit);

        _rooms.Runtime.Caller.ResendAll();

        Assert.Equal((1, 1), ((await views.NextAsync()).Count, Feeds));
    }

    [Fact]
    public async Task A_repeated_push_is_applied_once()
    {
        _carry = (_, arrive) =>
        {
            arrive();
            arrive();
        };
        await using var views = await WatchAsync();

        for (var count = 1; count <= 100; count++)
            await IncrementAsync(views, count);

        Assert.Equal(1, Feeds);
    }

    [Fact]
    public async Task Viewers_who_see_the_same_share_one_patch_and_another_viewer_gets_its_own()
    {
        _host.Script.OnView = (room, viewer) => new Tally { Count = room.State.Count, Text = viewer == "owner" ? $"secret {room.State.Count}" : "" };
        List<Reader<RoomChange>> readers = [];
        foreach (var viewer in new[] { "ann", "bo", "owner", "cy" })
        {
            readers.Add(_rooms.Room.WatchChangesAsync(viewer).Read());
            await readers[^1].NextAsync();
        }

        // Each has begun with a snapshot of its own.
        RoomChange[] changes = [];
        for (var count = 1; count <= 2; count++)
        {
            await _host.Room.CallAsync(new Increment());
            changes = await Task.WhenAll(readers.Select(reader => reader.NextAsync()));
        }

        Assert.Equal([true, true, false, true], changes.Select(change => ReferenceEquals(change, changes[0])));
        Assert.Equal([false, false, true, false], changes.Select(change => change.Json.Contains("secret 2", StringComparison.Ordinal)));
        foreach (var reader in readers)
            await reader.DisposeAsync();
    }

    [Fact]
    public async Task Neither_a_stream_that_waits_nor_a_reader_that_blocks_its_thread_delays_the_others()
    {
        using var unblocked = new ManualResetEventSlim();
        var blocks = RoomHarness.Gate();
        await using var blocking = _rooms.Room.WatchAsync<Tally>().GetAsyncEnumerator();
        await blocking.MoveNextAsync();
        await using var waiting = await WatchAsync(resumesInline: true);
        await using var other = await WatchAsync(resumesInline: true);
        var blocked = BlockAsync();

        await IncrementAsync(other, 1);
        await blocks.Task.WaitAsync(Eventually.Limit);
        await IncrementAsync(other, 2);
        unblocked.Set();

        await blocked;
        Assert.Equal(2, (await waiting.NextAsync()).Count);

        async Task BlockAsync()
        {
            await blocking.MoveNextAsync().ConfigureAwait(false);
            blocks.SetResult();
            unblocked.Wait(2 * Eventually.Limit);
        }
    }

    [Fact]
    public async Task The_patches_of_different_viewers_share_the_work_for_a_large_common_part()
    {
        _host.Script.OnView = (room, viewer) =>
            new Tally { Count = viewer!.Length * room.State.Count, Text = new string('x', DiffCache.MinBytes + room.State.Count) };
        using var timeout = new CancellationTokenSource(Eventually.Limit);
        await using var ann = Watch("ann");
        await using var carl = Watch("carl");
        await Task.WhenAll(NextHitsAsync(ann), NextHitsAsync(carl));

        // The pass of the first views may still be running, and serve only one of the readers.
        var hits = 0;
        for (var change = 0; change < 10 && hits == 0; change++)
        {
            var next = Task.WhenAll(NextHitsAsync(ann), NextHitsAsync(carl));
            await _host.Room.CallAsync(new Increment());
            hits = (await next).Max();
        }

        Assert.Equal(1, hits);

        IAsyncEnumerator<RoomChange> Watch(string viewer)
        {
            var stream = _rooms.Room.WatchChangesAsync(viewer);
            ((IRoomStream)stream).ResumeInline();
            return stream.GetAsyncEnumerator(timeout.Token);
        }

        static async Task<int> NextHitsAsync(IAsyncEnumerator<RoomChange> changes)
        {
            Assert.True(await changes.MoveNextAsync().ConfigureAwait(false));
            return DiffCache.Current?.Hits ?? 0;
        }
    }

    [Fact]
    public void A_pass_leaves_no_cache_on_its_thread()
    {
        var pass = new WakeUpPass(RoomClock.System);
        pass.Add(new WatchedTopic(1, "ann"));
        pass.Add(new WatchedTopic(2, "carl"));

        ((IThreadPoolWorkItem)pass).Execute();

        Assert.Null(DiffCache.Current);
    }

    [Theory]
    [InlineData(typeof(SameForAll), true)]
    [InlineData(typeof(ByViewer), true)]
    [InlineData(typeof(Overriding), false)]
    [InlineData(typeof(Capturing), false)]
    [InlineData(typeof(ScriptRoom), false)]
    public void A_view_serves_all_viewers_only_if_its_code_never_mentions_the_viewer(Type room, bool ignoresViewer) =>
        Assert.Equal(ignoresViewer, new ViewMethod(room, room == typeof(ScriptRoom) ? typeof(Tally) : typeof(string)).IgnoresViewer);

    private async Task<Reader<Tally>> WatchAsync(bool resumesInline = false)
    {
        var stream = _rooms.Room.WatchAsync<Tally>();
        if (resumesInline)
            ((IRoomStream)stream).ResumeInline();
        var views = stream.Read();
        await views.NextAsync();
        return views;
    }

    private async Task IncrementAsync(Reader<Tally> views, int count)
    {
        // The reader is usually waiting by the time of the change.
        var seen = views.UntilAsync(view => view.Count == count);
        await _host.Room.CallAsync(new Increment());
        await seen;
    }
}
