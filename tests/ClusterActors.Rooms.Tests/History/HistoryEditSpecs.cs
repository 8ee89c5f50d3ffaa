using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

/// <summary>Each entry begins with a text in brackets, so that a test can look for it in the store.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public partial class HistoryEditSpecs
{
    /// <summary>What a page does with the changes, through any number of connections.</summary>
    private sealed class Page(IRoomRef room)
    {
        public SortedDictionary<long, string> Lines { get; } = [];

        public long After { get; private set; }

        /// <summary>Connects, and reads until it has an entry.</summary>
        public async Task ReadUntilAsync(string text)
        {
            await using var changes = room.WatchHistoryChangesAsync<string>(After).Read();
            await changes.UntilAsync(change =>
            {
                Assert.Equal(change.Kind == HistoryChangeKind.Appended, change.Number > After);
                After = Math.Max(After, change.Number);
                if (change.Kind == HistoryChangeKind.Erased)
                    Lines.Remove(change.Number);
                else
                    Lines[change.Number] = change.Value!;
                return change.Value == text;
            });
        }
    }

    [Theory]
    [InlineData(5)]
    [InlineData(199)]
    public async Task Readers_get_the_new_value_of_a_replaced_entry_and_nothing_of_an_erased_one(int number)
    {
        await using var rooms = new RoomHarness();
        await AppendTextsAsync(rooms, 200);
        await HistorySpecs.SettleAsync(rooms);
        await using var changes = rooms.Room.WatchHistoryChangesAsync<string>(after: 199).Read();
        await using var entries = rooms.Room.WatchHistoryAsync<string>(after: 199).Read();
        await Task.WhenAll(changes.NextAsync(), entries.NextAsync());

        await rooms.RunAsync(room => room.History.Replace(number, "[new]"));
        Assert.Equal(new(number, HistoryChangeKind.Replaced, "[new]"), await changes.NextAsync());
        await rooms.RunAsync(room => room.History.Erase(number - 1));
        Assert.Equal(new(number - 1, HistoryChangeKind.Erased, null), await changes.NextAsync());
        await HistorySpecs.SettleAsync(rooms);
        await rooms.RunAsync(room => room.History.Replace(number - 1, "[too late]"));
        await AppendTextsAsync(rooms, 1);

        Assert.Equal(new(201, HistoryChangeKind.Appended, "[201]"), await changes.NextAsync());
        Assert.Equal(new(201, "[201]"), await entries.NextAsync());
        Assert.Equal([new(number, "[new]"), new(number - 2, $"[{number - 2}]")], await rooms.Room.ReadHistoryAsync<string>(number + 1, limit: 2));
    }

    [Fact]
    public async Task A_returning_follower_gets_the_edits_since_its_last_entry_and_no_earlier_ones()
    {
        await using var rooms = new RoomHarness();
        await AppendTextsAsync(rooms, 100);
        await rooms.RunAsync(room => room.History.Erase(1));
        await AppendTextsAsync(rooms, 1);
        await rooms.RunAsync(room => room.History.Replace(2, "[new]"));
        await AppendTextsAsync(rooms, 2);
        await rooms.RunAsync(room => room.History.Erase(102));
        await rooms.StopRoomsAsync();

        Assert.Equal(
            [new(2, HistoryChangeKind.Replaced, "[new]"), new(103, HistoryChangeKind.Appended, "[103]")],
            await rooms.Room.WatchHistoryChangesAsync<string>(after: 101).Take(2).ToListAsync());
        Assert.Equal([101, 103], await rooms.Room.WatchHistoryChangesAsync<string>(after: -2).Take(2).Select(change => change.Number).ToListAsync());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public async Task Pages_and_the_store_have_exactly_the_current_texts_after_edits_failed_writes_and_restarts(int seed)
    {
        await using var rooms = new RoomHarness();
        var random = new Random(seed);
        var failing = random.Next(40, 200);
        var writes = 0;
        rooms.Store.OnWrite = async write => Interlocked.Increment(ref writes) == failing ? throw new TimeoutException(await write()) : await write();
        var model = new SortedDictionary<long, string>();
        Page[] pages = [new(rooms.Room), new(rooms.Room), new(rooms.Room)];
        var connected = pages[0].ReadUntilAsync("[end]");
        var last = 0L;

        for (var call = 0; call < 80; call++)
        {
            var steps = new List<Action<IRoomHistory>>();
            for (var step = random.Next(1, 12); step > 0; step--)
            {
                var text = $"[{call}.{step}]".PadRight(random.Next(25) switch { 0 => 40_000, 1 => 3000, _ => 0 });
                var number = random.Next(2) == 0 ? random.NextInt64(last) + 1 : Math.Max(1, last - random.Next(5));
                steps.Add(last == 0 ? Append(text) : random.Next(6) switch { 0 => Erase(number), 1 or 2 => Replace(number, text), _ => Append(text) });
            }

            var isVisit = random.Next(6) == 0;
            if (isVisit)
                steps.Add(Append($"[visit {call}]"));
            await rooms.RunAsync(room => steps.ForEach(step => step(room.History)));
            if (isVisit)
            {
                await pages[1].ReadUntilAsync($"[visit {call}]");
                Assert.Equal(model, pages[1].Lines);
            }

            if (call == 20)
                await pages[2].ReadUntilAsync(model.Values.Last());
            if (random.Next(12) == 0)
                await rooms.StopRoomsAsync();
        }

        var end = Append("[end]");
        await rooms.RunAsync(room => end(room.History));
        await Task.WhenAll(connected, pages[1].ReadUntilAsync("[end]"), pages[2].ReadUntilAsync("[end]"));
        await HistorySpecs.SettleAsync(rooms);

        Assert.All(pages, page => Assert.Equal(model, page.Lines));
        Assert.Equal(model.Values.Reverse(), (await rooms.Room.ReadHistoryAsync<string>(limit: 1000)).Select(entry => entry.Value));
        Assert.Equal(model.Values.Select(text => text.TrimEnd()).Order(), await StoredTextsAsync(rooms.Store));

        Action<IRoomHistory> Append(string text)
        {
            model[++last] = text;
            return history => history.Append(text);
        }

        Action<IRoomHistory> Replace(long number, string text)
        {
            if (model.ContainsKey(number))
                model[number] = text;
            return history => history.Replace(number, text);
        }

        Action<IRoomHistory> Erase(long number)
        {
            model.Remove(number);
            return history => history.Erase(number);
        }
    }

    [Fact]
    public async Task Old_text_leaves_the_store_without_a_call_after_a_crash_at_any_write()
    {
        var isComplete = false;
        for (var allowed = 1; !isComplete; allowed++)
        {
            var clock = new FakeTimeProvider(DateTimeOffset.UtcNow);
            var store = new MemoryRoomStore();
            await using (var crashing = new RoomHarness(store, clock: clock))
            {
                await AppendTextsAsync(crashing, 100);
                await HistorySpecs.SettleAsync(crashing);
                var writes = 0;
                crashing.Store.OnWrite = write => Interlocked.Increment(ref writes) <= allowed ? write() : new TaskCompletionSource<string?>().Task;
                await crashing.RunAsync(room =>
                {
                    room.History.Keep(90);
                    room.History.Erase(20);
                    room.History.Replace(21, "[new]");
                });
                await Eventually.HoldsAsync(() => writes > allowed || !crashing.Runtime.Features.IsBusy, "the instance has crashed or is done");
                isComplete = writes <= allowed;
            }

            await using var rooms = new RoomHarness(store, clock: clock);
            clock.Advance(TimeSpan.FromSeconds(30));
            if (store.Alarms.Any(entry => entry.Due <= rooms.Runtime.Node.Now))
                await rooms.Runtime.Caller.WakeAsync(RoomHarness.Key, token: 0);
            await HistorySpecs.SettleAsync(rooms);

            Assert.Equal(Texts(11, 19).Concat(Texts(22, 100)).Append("[new]").Order(), await StoredTextsAsync(store));
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3000)]
    public async Task Expired_entries_leave_the_store_within_a_minute_although_younger_ones_share_their_segment(int size)
    {
        var clock = new FakeTimeProvider(DateTimeOffset.UtcNow);
        await using var rooms = new RoomHarness(clock: clock);
        await rooms.RunAsync(room => room.History.Keep(age: TimeSpan.FromHours(1)));
        await AppendTextsAsync(rooms, 59, size);
        clock.Advance(TimeSpan.FromMinutes(30));
        await AppendTextsAsync(rooms, 10, size);

        await AdvanceAsync(rooms, clock, TimeSpan.FromMinutes(31));

        Assert.Equal(Texts(60, 69), await StoredTextsAsync(rooms.Store));
        Assert.Equal(Texts(60, 69), (await rooms.Room.WatchHistoryAsync<string>().Take(10).ToListAsync()).Select(entry => entry.Value.TrimEnd()));
    }

    [Fact]
    public async Task Entries_beyond_the_count_leave_the_store_within_a_minute()
    {
        var clock = new FakeTimeProvider(DateTimeOffset.UtcNow);
        await using var rooms = new RoomHarness(clock: clock);
        await rooms.RunAsync(room => room.History.Keep(count: 100));
        await AppendTextsAsync(rooms, 100);
        await HistorySpecs.SettleAsync(rooms);
        await AppendTextsAsync(rooms, 10);

        await AdvanceAsync(rooms, clock, TimeSpan.FromMinutes(1));

        Assert.Equal(Texts(11, 110).Order(), await StoredTextsAsync(rooms.Store));
        Assert.False((await RecordAsync(rooms)).TryGetProperty("indexed", out _));
    }

    [Fact]
    public async Task A_segment_is_halved_when_replacements_outgrow_it_and_a_deletion_removes_all_parts()
    {
        await using var rooms = new RoomHarness();
        await AppendTextsAsync(rooms, 70);
        await HistorySpecs.SettleAsync(rooms);

        for (var number = 1; number <= 70; number++)
            await rooms.RunAsync(room => room.History.Replace(number, $"[{number}]".PadRight(30_000)));
        await HistorySpecs.SettleAsync(rooms);

        Assert.Equal(70, (await rooms.Room.ReadHistoryAsync<string>(limit: 100)).Count(entry => entry.Value == $"[{entry.Number}]".PadRight(30_000)));
        Assert.All(await SegmentsAsync(rooms.Store), segment => Assert.InRange(segment.Length, 1, 400_000));
        await rooms.Room.DeleteAsync();
        await HistorySpecs.SettleAsync(rooms);
        Assert.Empty(await StoredTextsAsync(rooms.Store));
    }

    /// <summary>Each write of a replaced actor, in turn, is held up until the next actor has done its work.</summary>
    [Theory]
    [InlineData("erase")]
    [InlineData("halve")]
    [InlineData("trim")]
    [InlineData("delete")]
    public async Task A_late_write_of_a_replaced_actor_does_not_bring_erased_text_back(string change)
    {
        for (var allowed = 0; allowed < 5; allowed++)
        {
            var store = new MemoryRoomStore();
            await using var replaced = new RoomHarness(store);
            await using var rooms = new RoomHarness(store);
            await AppendTextsAsync(replaced, 1);
            await HistorySpecs.SettleAsync(replaced);
            var gate = RoomHarness.Gate();
            var writes = -1;
            replaced.Store.OnWrite = async write =>
            {
                if (Interlocked.Increment(ref writes) > allowed)
                    await gate.Task;
                return await write();
            };
            await AppendTextsAsync(replaced, 129);
            await Eventually.HoldsAsync(() => writes > allowed, "a write is held up");

            await ChangeAsync(rooms, room => room.History.Erase(40));
            for (var number = 1; change == "halve" && number <= 12; number++)
                await ChangeAsync(rooms, room => room.History.Replace(number, $"[{number}]".PadRight(30_000)));
            if (change is "trim" or "delete")
                await ChangeAsync(rooms, change == "trim" ? room => room.History.Keep(count: 2) : room => room.Delete());
            gate.SetResult();
            await HistorySpecs.SettleAsync(replaced);

            var left = change switch { "trim" => Texts(129, 130), "delete" => [], _ => Texts(1, 39).Concat(Texts(41, 130)) };
            Assert.Equal(left.Order(), await StoredTextsAsync(store));
            Assert.Equal(left.Reverse(), (await rooms.Room.ReadHistoryAsync<string>(limit: 200)).Select(entry => entry.Value.TrimEnd()));
        }

        static async Task ChangeAsync(RoomHarness rooms, Action<ScriptRoom> step)
        {
            await rooms.RunAsync(step);
            await HistorySpecs.SettleAsync(rooms);
        }
    }

    [Fact]
    public async Task A_replaced_actor_does_not_report_the_entries_of_a_deleted_history_as_lost()
    {
        await using var rooms = new RoomHarness();
        await AppendTextsAsync(rooms, 70);
        await HistorySpecs.SettleAsync(rooms);
        await rooms.StopRoomsAsync();
        var replaced = await RoomStorage.LoadAsync(rooms.Store, RoomHarness.Key, format: null, RequestKind.Call, () => true, default);

        await rooms.Room.DeleteAsync();
        await HistorySpecs.SettleAsync(rooms);

        await Assert.ThrowsAsync<RoomReplacedException>(
            () => rooms.Runtime.Features.Segments.EditAsync(replaced.Storage, replaced.Record.History, [new(3, new HistoryItem(Time: 0))], default));
    }

    [Fact]
    public async Task A_history_that_version_0_9_has_written_is_read_edited_and_purged()
    {
        await using var rooms = new RoomHarness();
        await StoreAsync(RoomHarness.Key, """
            {"format":3,"history":{"id":"0a","origin":1,"first":2,"archived":3,"recent":[{"time":1,"value":"[4]"}],
            "keepCount":3,"keepAge":0,"trimAt":0,"garbage":[]},"calls":[]}
            """);
        await StoreAsync(new(SegmentRecords.Type, "{$rooms/state/script/a}/0a/000000000001"), """
            {"id":"0a","first":1,"items":[{"time":1,"value":"[1]"},{"time":1,"value":"[2]"},{"time":1,"value":"[3]"}]}
            """);
        Assert.Equal(Texts(2, 4).Reverse(), (await rooms.Room.ReadHistoryAsync<string>()).Select(entry => entry.Value));

        await rooms.RunAsync(room => room.History.Erase(3));
        await HistorySpecs.SettleAsync(rooms);

        Assert.Equal(["[2]", "[4]"], await StoredTextsAsync(rooms.Store));

        Task StoreAsync(RoomKey key, string json) => rooms.Store.TryWriteAsync(key, Encoding.UTF8.GetBytes(json), null, null, default);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public async Task A_number_that_no_entry_has_had_fails_the_call_and_its_other_edits(long number)
    {
        var script = new Script();
        await using var room = TestRoom.Start<ScriptRoom>(services: script.AddTo);
        await room.CallAsync(script.Step(each => HistorySpecs.Append(each, 2)));

        var failure = await Assert.ThrowsAnyAsync<Exception>(() => room.CallAsync(script.Step(each =>
        {
            each.History.Erase(1);
            each.History.Erase(number);
        })));
        await room.CallAsync(script.Step(each => each.History.Erase(2)));

        Assert.Contains("History.Last is 2", failure.Message, StringComparison.Ordinal);
        Assert.Equal([1], await room.GetHistoryAsync<long>());
    }

    [Fact]
    public async Task The_record_stays_small_through_many_edits()
    {
        await using var rooms = new RoomHarness();
        await AppendTextsAsync(rooms, 3000);

        await rooms.RunAsync(room => Enumerable.Range(1, 1500).ToList().ForEach(half => room.History.Erase(2 * half)));
        await HistorySpecs.SettleAsync(rooms);

        Assert.InRange((await RecordAsync(rooms)).GetRawText().Length, 1, 8000);
        Assert.Equal(1500, (await StoredTextsAsync(rooms.Store)).Count);
    }

    internal static Task AppendTextsAsync(RoomHarness rooms, int count, int size = 0) => rooms.RunAsync(room =>
    {
        for (var index = 0; index < count; index++)
            room.History.Append($"[{room.History.Last + 1}]".PadRight(size));
    });

    /// <summary>Lists the texts that are anywhere in the room's record or in a segment, in alphabetical order.</summary>
    internal static async Task<List<string>> StoredTextsAsync(IRoomStore store)
    {
        var record = Encoding.UTF8.GetString((await store.ReadAsync(RoomHarness.Key, default))!.Json.Span);
        return [.. (await SegmentsAsync(store)).Append(record).SelectMany(json => Text().Matches(json)).Select(match => match.Value).Order()];
    }

    private static IEnumerable<string> Texts(int first, int last) => Enumerable.Sequence(first, last, 1).Select(number => $"[{number}]");

    private static async Task<List<string>> SegmentsAsync(IRoomStore store) =>
        await store.ListRoomsAsync(SegmentRecords.Type, "", null, default).Select(each => Encoding.UTF8.GetString(each.Value.Json.Span)).ToListAsync();

    private static async Task<JsonElement> RecordAsync(RoomHarness rooms) =>
        JsonElement.Parse((await rooms.Store.ReadAsync(RoomHarness.Key, default))!.Json.Span);

    /// <summary>Advances the clock, and wakes the stopped room only if it has asked for that in the alarm index.</summary>
    private static async Task AdvanceAsync(RoomHarness rooms, FakeTimeProvider clock, TimeSpan duration)
    {
        await HistorySpecs.SettleAsync(rooms);
        await rooms.StopRoomsAsync();
        clock.Advance(duration);
        var entry = Assert.Single(((MemoryRoomStore)rooms.Store.Inner).Alarms, each => each.Due <= rooms.Runtime.Node.Now);
        await rooms.Runtime.Caller.WakeAsync(RoomHarness.Key, entry.Token);
        await HistorySpecs.SettleAsync(rooms);
    }

    [GeneratedRegex("""(?<=")\[[^\]]+\]""")]
    private static partial Regex Text();
}
