using System.Text.RegularExpressions;
using ClusterActors.Rooms.Alarms;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Tables;
using ClusterActors.Rooms.Types;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

/// <summary>Each row begins with a text in brackets, so that a test can look for it in the store.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public partial class TableStorageSpecs
{
    public sealed record Note(int Count) : IRoomCall<int>;

    /// <summary>The shelf in a release without books.</summary>
    [Room("shelf")]
    public sealed class NotesRoom : Room<int>
    {
        [RoomTable("notes")]
        private readonly RoomTable<string> _notes = new();

        public int Handle(Note call)
        {
            for (var count = 0; count < call.Count; count++)
                _notes.Put($"{count}", new string('x', 5000));
            return _notes.Count;
        }

        protected override int Initial() => 0;
    }

    /// <summary>Its start adds more rows than a room keeps in its record.</summary>
    [Room("seeded")]
    public sealed class SeededRoom : Room<int>, IRoomAccess
    {
        [RoomTable("notes")]
        private readonly RoomTable<string> _notes = new();

        public bool Allows(string? user, RoomAccess access) => user == "ann";

        public int Handle(Note call) => _notes.Count;

        protected override int Initial() => 0;

        protected override ValueTask OnStartAsync(CancellationToken cancel)
        {
            _notes.Put("seed", new string('x', 50_000));
            return default;
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_room_has_exactly_its_last_rows_after_failed_calls_failed_writes_and_restarts(int seed)
    {
        var clock = new FakeTimeProvider();
        await using var shelf = new Shelf(clock: clock);
        var (random, writes) = (new Random(seed), 0);
        var failing = random.Next(40, 200);
        shelf.Rooms.Store.OnWrite = async write => Interlocked.Increment(ref writes) == failing ? throw new TimeoutException(await write()) : await write();
        var model = new SortedDictionary<string, string>(StringComparer.Ordinal);

        for (var call = 0; call < 80; call++)
        {
            var changes = Enumerable.Range(0, random.Next(1, 12))
                .Select(step => (Kind: random.Next(150), Key: $"é{random.Next(60)}", Text: $"[{call}.{step}]".PadRight(random.Next(20) == 0 ? 60_000 : 1000)))
                .ToList();
            var fails = random.Next(8) == 0;
            var failure = await Record.ExceptionAsync(() => shelf.RunAsync(room =>
            {
                changes.ForEach(change => Apply(change, room.Books.Clear, room.Books.Remove, (key, text) => room.Books.Put(key, new(text))));
                if (fails)
                    throw new InvalidOperationException();
            }));
            Assert.Equal(fails, failure is not null);
            if (!fails)
                changes.ForEach(change => Apply(change, model.Clear, model.Remove, (key, text) => model[key] = text));
            if (random.Next(10) > 0)
                continue;
            await shelf.Rooms.StopRoomsAsync();
            Assert.Equal(model, await shelf.ReadAsync(room => room.Books.Select(book => KeyValuePair.Create(book.Key, book.Value.Text)).ToList()));
        }

        await WakeAfterAsync(shelf, clock, TimeSpan.FromSeconds(45));
        Assert.Equal(MarksIn(string.Concat(model.Values)), MarksIn(await shelf.StoredTextAsync()));

        static void Apply((int Kind, string Key, string Text) change, Action clear, Func<string, bool> remove, Action<string, string> put)
        {
            if (change.Kind == 0)
                clear();
            else if (change.Kind < 40)
                remove(change.Key);
            else
                put(change.Key, change.Text);
        }
    }

    [Fact]
    public async Task A_removed_and_a_replaced_row_leave_the_store_of_an_idle_room_within_a_minute()
    {
        var clock = new FakeTimeProvider();
        await using var shelf = new Shelf(clock: clock);
        await shelf.FillAsync(3, bytes: 5000);
        await shelf.SettleAsync();
        await shelf.RunAsync(room => room.Books.Remove("0000"));
        await shelf.RunAsync(room => room.Books.Put("0001", new("[new]")));
        Assert.Equal(["[0]", "[1]", "[2]", "[new]"], MarksIn(await shelf.StoredTextAsync()));

        await WakeAfterAsync(shelf, clock, TimeSpan.FromSeconds(45));

        Assert.Equal(["[2]", "[new]"], MarksIn(await shelf.StoredTextAsync()));
        Assert.Empty(((MemoryRoomStore)shelf.Rooms.Store.Inner).Alarms);
    }

    [Fact]
    public async Task A_room_with_only_rows_exists_until_its_last_row_is_removed()
    {
        await using var shelf = new Shelf();
        await shelf.RunAsync(room => room.Notes.Put("a", "note"));
        Assert.True(await shelf.Room.ExistsAsync());
        Assert.Equal("a", Assert.Single((await shelf.Rooms.Runtime.ListAsync<ShelfRoom, int>()).Rooms).Id);

        await shelf.RunAsync(room => room.Notes.Remove("a"));

        Assert.False(await shelf.Room.ExistsAsync());
    }

    [Fact]
    public async Task A_missing_segment_makes_the_room_unreadable_and_a_deletion_removes_the_others()
    {
        await using var shelf = new Shelf();
        await shelf.FillAsync(12, bytes: 60_000);
        await shelf.SettleAsync();
        await shelf.Rooms.StopRoomsAsync();
        await LoseSegmentAsync(shelf);

        var failure = await Assert.ThrowsAsync<RoomException>(() => shelf.ReadAsync(room => room.Books.Count));
        Assert.Equal(RoomError.UnreadableState, failure.Error);
        Assert.Contains("The store has lost the rows in its record ~history/", failure.Message, StringComparison.Ordinal);

        await shelf.Room.DeleteAsync();
        await shelf.SettleAsync();
        Assert.Empty(await shelf.SegmentsAsync());
        Assert.Equal(0, await shelf.ReadAsync(room => room.Books.Count));
    }

    [Fact]
    public async Task A_running_room_accepts_no_more_rows_when_a_merge_misses_a_segment()
    {
        await using var shelf = new Shelf();
        await shelf.FillAsync(2, bytes: 10_000);
        await shelf.SettleAsync();
        await LoseSegmentAsync(shelf);

        var failure = await Assert.ThrowsAsync<RoomException>(async () =>
        {
            for (var count = 0; count < 50; count++)
            {
                await shelf.RunAsync(room => room.Notes.Put($"{count}", new string('x', 30_000)));
                await shelf.SettleAsync();
            }
        });

        Assert.Equal(RoomError.UnreadableState, failure.Error);
    }

    [Fact]
    public async Task A_load_whose_segments_a_later_actor_has_merged_is_repeated()
    {
        var store = new MemoryRoomStore();
        await using var slow = new Shelf(store);
        await using var fast = new Shelf(store);
        await fast.FillAsync(2, bytes: 10_000);
        await fast.SettleAsync();
        await fast.Rooms.StopRoomsAsync();
        var (reads, gate) = (0, RoomHarness.Gate());
        slow.Rooms.Store.OnRead = async read =>
        {
            if (Interlocked.Increment(ref reads) == 2)
                await gate.Task;
            return await read();
        };
        var count = slow.ReadAsync(room => room.Notes.Count);
        await Eventually.HoldsAsync(() => Volatile.Read(ref reads) == 2, "the load reads a segment");

        await fast.RunAsync(room => room.Books.Clear());
        await fast.RunAsync(room => room.Notes.Put("a", "note"));
        await fast.SettleAsync();
        gate.SetResult();

        Assert.Equal(1, await count);
    }

    [Fact]
    public async Task A_removal_that_fails_halfway_still_finds_the_rest_of_an_unfinished_run()
    {
        await using var shelf = new Shelf();
        await shelf.FillAsync(6, bytes: 60_000);
        await shelf.SettleAsync();
        await shelf.Rooms.StopRoomsAsync();
        var run = (await shelf.LogAsync()).Runs.Single();
        var load = await RoomStorage.LoadAsync(shelf.Rooms.Store, Shelf.Key, format: null, RequestKind.Call, () => true, default);
        var (runs, writes) = (new RunStore(shelf.Rooms.Runtime.Context, load.Storage, () => true), 0);
        shelf.Rooms.Store.OnWrite = write => ++writes == 2 ? throw new IOException() : write();

        await Assert.ThrowsAsync<IOException>(() => runs.RemoveAsync([new(run.Id)]));
        await runs.RemoveAsync([new(run.Id)]);

        Assert.Equal((2, 0), (run.Segments, (await shelf.SegmentsAsync()).Count));
    }

    [Fact]
    public async Task A_replaced_actor_removes_no_segment_that_a_restored_record_names()
    {
        await using var shelf = new Shelf();
        await shelf.FillAsync(2, bytes: 10_000);
        await shelf.SettleAsync();
        var (store, gate, isReading) = (shelf.Rooms.Store.Inner, RoomHarness.Gate(), RoomHarness.Gate());
        var backup = (await store.ReadAsync(Shelf.Key, default))!.Json;
        shelf.Rooms.Store.OnRead = async read =>
        {
            isReading.TrySetResult();
            await gate.Task;
            return await read();
        };
        await shelf.Room.DeleteAsync();
        await isReading.Task;

        Assert.NotNull(await store.TryWriteAsync(Shelf.Key, backup, (await store.ReadAsync(Shelf.Key, default))!.Version, lifetime: null, default));
        gate.SetResult();
        await shelf.SettleAsync();

        Assert.Equal(2, await shelf.ReadAsync(room => room.Books.Count));
    }

    [Fact]
    public async Task A_release_without_a_table_keeps_its_rows_through_merges()
    {
        var store = new MemoryRoomStore();
        await using var shelf = new Shelf(store);
        await shelf.FillAsync(3, bytes: 5000);
        await shelf.SettleAsync();
        await shelf.Rooms.StopRoomsAsync();
        var first = (await shelf.LogAsync()).Runs[0];

        await using (var other = new RoomHarness(store, services: services => services.AddRoom<NotesRoom>()))
        {
            for (var call = 0; call < 12; call++)
            {
                Assert.Equal(4, await other.Runtime.Get<NotesRoom>("a").CallAsync(new Note(4)));
                await HistorySpecs.SettleAsync(other);
            }
        }

        Assert.DoesNotContain(first, (await shelf.LogAsync()).Runs);
        Assert.Equal((3, 4), await shelf.ReadAsync(room => (room.Books.Count, room.Notes.Count)));
    }

    [Fact]
    public async Task A_hot_reload_cannot_change_which_tables_a_room_has()
    {
        await using var shelf = new Shelf();
        var types = shelf.Rooms.Runtime.Types;
        types.Reload(_ => { });
        types.Of(typeof(ShelfRoom)).Code = new RoomCode(RoomClass.Of(typeof(NotesRoom)), types.Json);

        Assert.Equal("The room ShelfRoom has other tables, which needs a restart.", Assert.Throws<ArgumentException>(() => types.Reload(_ => { })).Message);
    }

    [Fact]
    public async Task The_rows_of_a_start_wait_for_the_first_visitor_with_access()
    {
        await using var rooms = new RoomHarness(services: services => services.AddRoom<SeededRoom>());
        var room = rooms.Runtime.Get<SeededRoom>("a");

        Assert.Equal(RoomError.Refused, (await Assert.ThrowsAsync<RoomException>(() => room.As("bob").CallAsync(new Note(0)))).Error);
        Assert.False(await room.AsServer().ExistsAsync());
        Assert.Equal(1, await room.As("ann").CallAsync(new Note(0)));
        Assert.True(await room.AsServer().ExistsAsync());
    }

    [Fact]
    public async Task Parallel_code_within_a_call_loses_no_row()
    {
        await using var shelf = new Shelf();

        await shelf.RunAsync(room => Parallel.For(0, 4000, number => room.Notes.Put($"{number}", "note")));

        await shelf.Rooms.StopRoomsAsync();
        Assert.Equal(4000, await shelf.ReadAsync(room => room.Notes.Count));
    }

    [Fact]
    public async Task A_query_cannot_change_a_table()
    {
        await using var shelf = new Shelf();
        Action<ShelfRoom>[] changes = [room => room.Notes.Put("a", "note"), room => room.Notes.Remove("a"), room => room.Notes.Clear()];

        foreach (var change in changes)
            Assert.Contains("cannot change its room", await shelf.ReadAsync(room => Record.Exception(() => change(room)).Message), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", 1, 1, RoomError.Failed, "must have 1-256 bytes of UTF-8 without control characters")]
    [InlineData("a\n", 1, 1, RoomError.Failed, "must have 1-256 bytes of UTF-8 without control characters")]
    [InlineData("a", 1, 65_535, RoomError.TooLarge, "The row \"a\" of the table \"notes\" has 65537 bytes; the limit is 65536.")]
    [InlineData("a", 9, 60_000, RoomError.TooLarge, "The call changes more than 524288 bytes of rows. Use several calls.")]
    public async Task A_call_past_a_limit_changes_nothing(string key, int rows, int bytes, RoomError error, string message)
    {
        await using var shelf = new Shelf();

        var failure = await Assert.ThrowsAsync<RoomException>(() => shelf.RunAsync(room =>
        {
            room.Books.Put("first", new("book"));
            for (var count = 0; count < rows; count++)
                room.Notes.Put(key + new string('a', count), new string('x', bytes));
        }));

        Assert.Equal(error, failure.Error);
        Assert.Contains(message, failure.Message, StringComparison.Ordinal);
        Assert.Equal(0, await shelf.ReadAsync(room => room.Books.Count + room.Notes.Count));
    }

    [Fact]
    public async Task Only_the_last_change_of_a_row_counts_towards_the_limit_of_a_call()
    {
        await using var shelf = new Shelf();

        await shelf.RunAsync(room =>
        {
            for (var count = 0; count < 20; count++)
                room.Notes.Put("a", $"{count}".PadRight(60_000));
        });

        await shelf.Rooms.StopRoomsAsync();
        Assert.Equal("19", await shelf.ReadAsync(room => room.Notes["a"].TrimEnd()));
    }

    [Fact]
    public async Task A_room_above_its_limit_cannot_grow_but_can_shrink_and_clearing_it_writes_little()
    {
        var store = new MemoryRoomStore();
        await using (var before = new Shelf(store))
        {
            await before.FillAsync(20, bytes: 50_000);
            await before.SettleAsync();
        }

        await using var shelf = new Shelf(store, options => options.MaxTableBytes = 100_000);

        var failure = await Assert.ThrowsAsync<RoomException>(() => shelf.RunAsync(room => room.Notes.Put("a", "note")));
        Assert.Equal(RoomError.TooLarge, failure.Error);
        Assert.Contains("RoomOptions.MaxTableBytes is 100000", failure.Message, StringComparison.Ordinal);
        await shelf.RunAsync(room =>
        {
            room.Books.Remove("0000");
            room.Notes.Put("a", "note");
        });
        await shelf.RunAsync(room => room.Books.Clear());
        Assert.InRange((await shelf.LogAsync()).RecentBytes, 0, 100);
        await shelf.Rooms.StopRoomsAsync();
        Assert.Equal((0, 1), await shelf.ReadAsync(room => (room.Books.Count, room.Notes.Count)));
    }

    private static async Task LoseSegmentAsync(Shelf shelf)
    {
        var (id, segment) = (await shelf.SegmentsAsync())[0];
        Assert.True(await SegmentRecords.TryRemoveAsync(shelf.Rooms.Store, new(SegmentRecords.Type, id), segment.Version, default));
    }

    /// <summary>Stops the room, and lets only the alarm index start it again.</summary>
    private static async Task WakeAfterAsync(Shelf shelf, FakeTimeProvider clock, TimeSpan delay)
    {
        await shelf.SettleAsync();
        await shelf.Rooms.StopRoomsAsync();
        clock.Advance(delay);
        foreach (var entry in ((MemoryRoomStore)shelf.Rooms.Store.Inner).Alarms.Where(entry => entry.Due <= clock.GetUtcNow().ToUnixTimeMilliseconds()))
            await AlarmScannerActor.WakeAsync(shelf.Rooms.Runtime.Context, entry);
        await shelf.SettleAsync();
    }

    private static List<string> MarksIn(string text) => [.. Mark().Matches(text).Select(match => match.Value).Order(StringComparer.Ordinal)];

    [GeneratedRegex(@"\[(new|\d+(\.\d+)?)\]")]
    private static partial Regex Mark();
}
