using System.Diagnostics.CodeAnalysis;
using System.Text;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Turns;
using ClusterActors.Rooms.Watching;
using ClusterActors.TestSupport;

namespace ClusterActors.Rooms.Tests.Queries;

[SuppressMessage("Design", "CA1001", Justification = "xUnit calls DisposeAsync.")]
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class WatchedQuerySpecs : IAsyncLifetime
{
    private readonly RoomHarness _rooms = new(services: services => services.AddRoom<LedgerRoom>().AddRoom<BumpedRoom>());
    private readonly IRoomRef _room;
    private readonly QueryPage _page;

    public WatchedQuerySpecs()
    {
        _room = _rooms.Runtime.Get<LedgerRoom>(Guid.NewGuid().ToString()).AsServer();
        _page = new(_room);
    }

    public Task InitializeAsync() => _room.CallAsync(new Change([new("a1", 1, 1), new("a2", 1, 1), new("a3", 1, 1), new("b1", 2, 1, Labels: ["x"])]));

    public async Task DisposeAsync()
    {
        await _page.DisposeAsync();
        await _rooms.DisposeAsync();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Each_watched_result_equals_a_fresh_run_after_random_calls_refusals_and_crashes(int seed)
    {
        var random = new Random(seed);
        string[] users = ["ann", "bob"];
        for (var step = 0; step < 80; step++)
        {
            while (_page.Watched.Count < 30)
                await _page.WatchAsync(new(Pick(LedgerRoom.Queries), random.Next(3), Key()), Pick(users));
            if (random.Next(4) == 0 && Pick([.. _page.Watched]) is var (leaver, left))
                await _page.StopAsync(left, leaver);
            await DisturbAsync(random.Next(20));
            await _page.CallAsync<int>(random.Next(12) > 0
                ? RandomChange()
                : new Configure(random.Next(5), Clears: random.Next(3) == 0, Deletes: random.Next(4) == 0));

            foreach (var (user, query) in _page.Watched)
            {
                var shown = await _page.ShownAsync(query, user);
                var fresh = string.Join(' ', await _room.As(user).CallAsync(query));
                Assert.True(shown == fresh, $"After step {step}, {query} shows \"{shown}\" to {user}, and a fresh run \"{fresh}\".");
            }
        }

        T Pick<T>(T[] items) => items[random.Next(items.Length)];

        string Key() => $"{(char)('a' + random.Next(3))}{random.Next(4)}";

        Entry RandomEntry() => new(Key(), random.Next(3), random.Next(-4, 10), Pick(users), [Key()]);

        Change RandomChange() => new([.. Enumerable.Range(0, random.Next(1, 3)).Select(_ => RandomEntry())], random.Next(4) == 0 ? "links" : "entries");

        async Task DisturbAsync(int fault)
        {
            if (fault == 0)
                await _rooms.StopRoomsAsync();
            else if (fault == 1)
                _rooms.Store.OnNextWrite(_ => throw new IOException("The write is lost."));
            else if (fault < 6)
                await Assert.ThrowsAsync<RoomException>(() => _room.CallAsync(RandomChange() with { Refuses = true }));
        }
    }

    [Theory]
    [InlineData("key", "a2", 1, "a1")]
    [InlineData("prefix", "b2", 1, "a1")]
    [InlineData("group", "b2", 2, "a1")]
    [InlineData("first", "a3", 1, "a2")]
    [InlineData("count", "a2", 1, "a4")]
    [InlineData("labels", "a2", 1, "b1")]
    public async Task A_query_runs_only_for_the_rows_that_can_affect_it(string name, string other, int group, string own)
    {
        var query = new Ask(name, Number: 1, Text: name == "labels" ? "x" : "a1");
        await _page.WatchAsync(query);

        await _page.CallAsync(new Change([new(other, group, 7)]));
        await _page.CallAsync(new Change([new(own, 1, 7)], "links"));
        await _page.CallAsync(new Configure(Threshold: 3));
        await Assert.ThrowsAsync<RoomException>(() => _room.CallAsync(new Change([new(own, 1, 7)], Refuses: true)));
        await _page.CallAsync(new Change([new("z", 0, 1), new("z", 0, -1)]));
        Assert.Equal(1, LedgerRoom.RunsOf(_room.Id, query));

        await _page.CallAsync(new Change([new(own, 1, 7)]));
        Assert.Equal(2, LedgerRoom.RunsOf(_room.Id, query));
    }

    [Theory]
    [InlineData("group", 1)]
    [InlineData("mine", 2)]
    public async Task Users_share_a_run_unless_the_query_reads_its_caller(string name, int runs)
    {
        var query = new Ask(name, Number: 1);
        await _page.WatchAsync(query, "ann");
        await _page.WatchAsync(query, "bob");
        var before = LedgerRoom.RunsOf(_room.Id, query);

        await _page.CallAsync(new Change([new("a1", 1, 1, "bob")]));

        Assert.Equal(before + runs, LedgerRoom.RunsOf(_room.Id, query));
    }

    [Theory]
    [InlineData("ann", "bob")]
    [InlineData("bob", "ann")]
    public async Task A_shared_run_is_split_when_its_predicate_first_reads_the_caller(string owner, string other)
    {
        var query = new Ask("mine-late", Number: 1);
        await _page.WatchAsync(query, "ann");
        await _page.WatchAsync(query, "bob");

        await _page.CallAsync(new Change([new("c1", 1, 9, owner)]));

        Assert.Equal(("c1=9", ""), (await _page.ShownAsync(query, owner), await _page.ShownAsync(query, other)));
    }

    [Fact]
    public async Task A_query_that_reads_the_time_runs_after_each_call()
    {
        await _page.WatchAsync(new("time"));

        await _page.CallAsync(new Change([new("a1", 1, 2)]));

        Assert.Equal(2, LedgerRoom.RunsOf(_room.Id, new("time")));
    }

    [Fact]
    public async Task A_removed_row_leaves_a_result_although_it_has_stopped_matching_by_the_system_clock()
    {
        await _page.CallAsync(new Change([new("c1", 1, 9)]));
        LedgerRoom.Clocks[_room.Id] = 5;
        await _page.WatchAsync(new("unexpired"));
        Assert.Equal("1", await _page.ShownAsync(new("unexpired")));
        LedgerRoom.Clocks[_room.Id] = 10;

        await _page.CallAsync(new Change([new("c1", 1, -1)]));

        Assert.Equal("0", await _page.ShownAsync(new("unexpired")));
    }

    [Fact]
    public void A_scan_with_too_many_matches_to_remember_is_affected_by_each_row_that_was_there()
    {
        var reads = new QueryReads(caller: null, new(followsDelegates: true));
        var scan = reads.NoteScan(table: 0, prefix: "", predicate: null, matches: static _ => false);
        var rows = Enumerable.Range(0, QueryReads.MaxMatches + 1).Select(_ => new object()).ToList();
        rows.ForEach(scan.NoteMatch);
        reads.End();

        Assert.True(reads.IsAffectedBy([new([new("last", Before: rows[^1], After: null)], ChangesCount: true)]));
        Assert.False(reads.IsAffectedBy([new([new("new", Before: null, After: new())], ChangesCount: true)]));
    }

    [Fact]
    public async Task A_watch_does_not_keep_what_its_query_has_built_after_a_scan()
    {
        await _page.WatchAsync(new("ranked", 1));

        GC.Collect();

        Assert.False(LedgerRoom.Rankings[_room.Id].IsAlive);
    }

    [Fact]
    public async Task A_query_follows_a_field_of_its_room()
    {
        var room = _rooms.Runtime.Get<BumpedRoom>("a");
        await using var bumps = room.WatchAsync(new CountBumps()).Read();
        Assert.Null(await bumps.NextAsync());

        await room.CallAsync(new Bump());

        Assert.Equal(1, await bumps.NextAsync());
    }

    [Fact]
    public async Task A_row_is_not_shown_before_it_is_durable()
    {
        var query = new Ask("key", Text: "a1");
        await _page.WatchAsync(query);
        var write = _rooms.Store.HoldNextWrite();

        var call = _page.CallAsync(new Change([new("a1", 1, 9)]));
        await Eventually.EqualsAsync(2, () => LedgerRoom.RunsOf(_room.Id, query), "the runs");
        await _rooms.FinishMessagesAsync();

        Assert.Equal("a1=1", await _page.ShownAsync(query));
        write.SetResult();
        await call;
        Assert.Equal("a1=9", await _page.ShownAsync(query));
    }

    [Theory]
    [InlineData("bob")]
    [InlineData("bob Read")]
    [InlineData("bob Call")]
    public async Task A_user_who_loses_a_right_gets_nothing_more_while_another_continues(string ban)
    {
        var query = new Ask("group", 2);
        await using var bob = _room.As("bob").WatchAsync(query).Read();
        await bob.NextAsync();
        await _page.WatchAsync(query);

        await _page.CallAsync(new Configure(Bans: ban, Clears: true));

        Assert.Equal("forbidden", (await Assert.ThrowsAsync<RoomException>(bob.NextAsync)).Code);
        Assert.Equal("forbidden", (await Assert.ThrowsAsync<RoomException>(() => _page.ShownAsync(query, "bob"))).Code);
        Assert.Equal("", await _page.ShownAsync(query));
    }

    [Fact]
    public async Task A_predicate_that_throws_for_a_new_row_ends_only_its_own_watch()
    {
        await using var failing = _room.WatchAsync(new Ask("throws")).Read();
        await failing.NextAsync();
        await _page.WatchAsync(new("count"));

        await _page.CallAsync(new Change([new("c1", 1, 0)]));

        Assert.Contains("The query Ask of ledger/", (await Assert.ThrowsAsync<RoomException>(failing.NextAsync)).Message, StringComparison.Ordinal);
        Assert.Equal("5", await _page.ShownAsync(new("count")));
    }

    [Fact]
    public void A_query_that_is_asynchronous_or_too_large_or_has_no_caller_cannot_be_watched()
    {
        Assert.Contains("returns a task", Assert.Throws<InvalidOperationException>(() => _room.WatchAsync(new AskLater())).Message, StringComparison.Ordinal);
        Assert.Equal(RoomError.TooLarge, Assert.Throws<RoomException>(() => _room.WatchAsync(new Ask("key", Text: new('x', 4096)))).Error);
        Assert.Equal("forbidden", Assert.Throws<RoomException>(() => _rooms.Runtime.Get<LedgerRoom>("a").WatchAsync(new Ask("all"))).Code);
    }

    [Fact]
    public async Task A_room_refuses_a_further_query_while_its_results_are_too_large_together()
    {
        const int Bytes = 500_000;
        var count = (int)(QueryRuns.MaxBytes / Bytes) + 1;
        for (var index = 0; index < count; index++)
            await _page.WatchAsync(new("large", Bytes + index), $"user{index}");

        var refusal = await Assert.ThrowsAsync<RoomException>(() => _page.ShownAsync(new("count")));
        await _page.StopAsync(new("large", Bytes), "user0");

        Assert.Equal((RoomError.Overloaded, "overloaded"), (refusal.Error, refusal.Code));
        Assert.Equal("4", await _page.ShownAsync(new("count")));
    }

    [Fact]
    public async Task One_user_cannot_use_up_the_queries_of_a_room()
    {
        const int Bytes = 500_000;
        var count = (int)(QueryRuns.MaxBytes / 2 / Bytes);
        for (var index = 0; index < count; index++)
            await _page.WatchAsync(new("large", Bytes + index));
        var further = new Ask("large", Bytes + count);

        var refusal = await Assert.ThrowsAsync<RoomException>(() => _page.ShownAsync(further));
        await _page.WatchAsync(further, "bob");
        await _page.StopAsync(new("large", Bytes), "ann");

        Assert.Equal((RoomError.Overloaded, "overloaded"), (refusal.Error, refusal.Code));
        Assert.Equal(further.Number, (await _page.ShownAsync(further)).Length);
    }

    [Fact]
    public async Task Many_new_queries_all_get_their_results()
    {
        await _page.WatchAsync(new("all"));

        var results = await Task.WhenAll(Enumerable.Range(0, 2000).Select(number => _page.ShownAsync(new("count", number))));

        Assert.All(results, result => Assert.Equal("4", result));
    }

    [Fact]
    public async Task A_room_that_takes_a_query_for_a_viewer_does_not_reach_the_watcher_with_its_view()
    {
        await using var rooms = new RoomHarness(services: services => services.AddRoom<BumpedRoom>(), route: _ => new Relay(request =>
        {
            var view = new TopicValue(Encoding.UTF8.GetBytes("7"));
            TopicChange[] changes = [.. ((WatchRequest)request.Body).Poll.Added.Keys.Select(number => new TopicChange(number, Before: null, view))];
            request.ReplyTo!.OnReply(new RoomReply(request.Id, Primitives.RoomStatus.Done, WatchReply.Write(sender: 1, number: 1, changes, out var _)));
        }));

        var failure = await Assert.ThrowsAsync<RoomException>(async () => await rooms.Runtime.Get<BumpedRoom>("a").WatchAsync(new CountBumps()).FirstAsync());

        Assert.Equal(RoomError.Unknown, failure.Error);
    }

    [Fact]
    public void Waiting_calls_get_as_much_time_as_a_long_update_has_taken()
    {
        var (queries, clock, minute) = (new WatchedQueries(), Time.RoomClock.System, System.Diagnostics.Stopwatch.Frequency * 60);

        queries.NoteUpdate(clock.Timestamp - minute, clock.Timestamp, hasMore: false);
        Assert.True(queries.Yields(clock));

        queries.NoteUpdate(clock.Timestamp - (3 * minute), clock.Timestamp - (2 * minute), hasMore: false);
        Assert.False(queries.Yields(clock));
    }
}
