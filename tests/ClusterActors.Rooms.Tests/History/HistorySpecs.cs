using System.Text;
using System.Text.Json;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Rooms.Features;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Watching;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

public class HistorySpecs
{
    public abstract record Event;

    public sealed record Said(string Text) : Event;

    public sealed record Left : Event;

    [Fact]
    public async Task Pages_have_the_newest_entries_first_and_start_no_room()
    {
        await using var rooms = new RoomHarness();
        Assert.Empty(await rooms.Room.ReadHistoryAsync<long>());
        await AppendAsync(rooms, 300);
        await rooms.StopRoomsAsync();

        Assert.Equal(Numbers(251, 300).Reverse(), ValuesOf(await rooms.Room.ReadHistoryAsync<long>()));
        Assert.Equal(Numbers(30, 199).Reverse(), ValuesOf(await rooms.Room.ReadHistoryAsync<long>(before: 200, limit: 170)));
        Assert.Equal([2, 1], ValuesOf(await rooms.Room.ReadHistoryAsync<long>(before: 3)));
        Assert.Empty(await rooms.Room.ReadHistoryAsync<long>(before: 1));
        Assert.Equal([300], ValuesOf(await rooms.Room.ReadHistoryAsync<long>(before: 999, limit: 1)));
        Assert.False(rooms.Runtime.Types.IsLive(RoomHarness.Key));
    }

    [Fact]
    public async Task A_call_that_throws_appends_nothing_and_leaves_no_hole()
    {
        await using var rooms = new RoomHarness();
        await Assert.ThrowsAsync<RoomException>(() => rooms.RunAsync(room =>
        {
            room.History.Append(7L);
            throw new FormatException();
        }));

        await AppendAsync(rooms, 1);

        Assert.Equal([1], ValuesOf(await rooms.Room.ReadHistoryAsync<long>()));
    }

    [Fact]
    public async Task The_record_stays_small()
    {
        await using var rooms = new RoomHarness();
        for (var call = 0; call < 20; call++)
            await AppendAsync(rooms, 500);
        await SettleAsync(rooms);

        var record = (await rooms.Store.ReadAsync(RoomHarness.Key, default))!.Json;

        Assert.InRange(record.Length, 1, 4000);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_follower_gets_each_entry_once_through_failed_writes_and_restarts(int seed)
    {
        await using var rooms = new RoomHarness();
        var (random, writes) = (new Random(seed), 0);
        var (lost, rejected) = (random.Next(20, 90), random.Next(20, 90));
        rooms.Store.OnWrite = async write => Interlocked.Increment(ref writes) switch
        {
            var count when count == lost => throw new TimeoutException(await write()),
            var count when count == rejected => throw new IOException("The store is down."),
            _ => await write(),
        };
        await using var follower = rooms.Room.WatchHistoryAsync<string>().Read();
        var (last, following) = (0, FollowAsync(follower));

        for (var call = 0; call < 60; call++)
        {
            var sizes = random.GetItems([1, 1, 1, 1, 1, 1, 1, 1, 3000, 60_000], random.Next(1, 6));
            await rooms.RunAsync(room => Array.ForEach(sizes, size => room.History.Append($"{room.History.Last + 1}".PadRight(size))));
            last += sizes.Length;
            if (random.Next(15) == 0)
                await rooms.StopRoomsAsync();
        }

        await rooms.RunAsync(room => room.History.Append("end"));

        Assert.Equal(last, await following);
        await using var late = rooms.Room.WatchHistoryAsync<string>().Read();
        Assert.Equal(last, await FollowAsync(late));

        static async Task<int> FollowAsync(Reader<HistoryEntry<string>> entries)
        {
            var count = 0;
            while (await entries.NextAsync() is { Value: not "end" } entry)
                Assert.Equal((++count, $"{count}"), (entry.Number, entry.Value.TrimEnd()));
            return count;
        }
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(20, 7)]
    [InlineData(64, 1)]
    [InlineData(70, 33)]
    [InlineData(200, 500)]
    public async Task A_limit_by_count_keeps_the_newest_entries_and_removes_the_other_segments(int count, int perCall)
    {
        await using var rooms = new RoomHarness();
        await rooms.RunAsync(room => room.History.Keep(count));
        var last = 0L;
        for (; last < 600; last += perCall)
            await AppendAsync(rooms, perCall);
        await SettleAsync(rooms);

        Assert.Equal(Numbers(last - count + 1, last).Reverse(), ValuesOf(await rooms.Room.ReadHistoryAsync<long>(limit: 1000)));
        Assert.All(await SegmentsAsync(rooms), segment => Assert.InRange(segment.First, last - count - HistoryLog.BlockSize, last));
        var older = await Assert.ThrowsAsync<RoomException>(() => rooms.Room.ReadHistoryAsync<long>(before: last - count + 1));
        var all = await Assert.ThrowsAsync<RoomException>(async () => await rooms.Room.WatchHistoryAsync<long>(after: 1).FirstAsync());
        Assert.All([older, all], failure => Assert.Equal("trimmed", failure.Code));
        Assert.Contains($"begins at entry {last - count + 1}.", all.Message, StringComparison.Ordinal);
        Assert.Equal(last - count + 1, (await rooms.Room.WatchHistoryAsync<long>(last - count).FirstAsync()).Value);
        Assert.Equal(last - count + 1, (await rooms.Room.WatchHistoryAsync<long>().FirstAsync()).Value);
    }

    [Fact]
    public async Task New_followers_of_a_full_history_begin_with_its_oldest_entry_while_appends_trim_it()
    {
        await using var rooms = new RoomHarness();
        await rooms.RunAsync(room => room.History.Keep(100));
        await AppendAsync(rooms, 300);

        for (var round = 0; round < 20; round++)
        {
            var first = rooms.Room.WatchHistoryAsync<long>().FirstAsync().AsTask();
            var appending = AppendAsync(rooms, 40);
            Assert.InRange((await first).Number, 201 + (40 * round), 241 + (40 * round));
            await appending;
        }
    }

    [Theory]
    [InlineData(0, 50, 1)]
    [InlineData(20, 50, 1)]
    [InlineData(300, 50, 251)]
    [InlineData(300, 1, 300)]
    public async Task A_negative_position_gives_that_many_of_the_newest_entries_and_then_the_new_ones(int stored, int last, long first)
    {
        await using var rooms = new RoomHarness();
        await AppendAsync(rooms, stored);
        await using var follower = rooms.Room.WatchHistoryAsync<long>(after: -last).Read();
        var oldest = follower.NextAsync();
        if (stored > 0)
            await oldest;

        await AppendAsync(rooms, 2);

        Assert.Equal(first, (await oldest).Value);
        foreach (var number in Numbers(first + 1, stored + 2))
            Assert.Equal(number, (await follower.NextAsync()).Value);
        Assert.Throws<ArgumentOutOfRangeException>(() => rooms.Room.WatchHistoryAsync<long>(after: -1001));
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(5, 4)]
    public async Task A_negative_position_counts_from_the_first_head_and_skips_no_later_entry(int known, long first)
    {
        await using var rooms = new RoomHarness();
        await AppendAsync(rooms, known);
        var heads = rooms.Runtime.Features.Feeds.WatchHeadsAsync(RoomHarness.Key, right: null, new Watcher(resumesInline: false), default);
        var earlier = await heads.FirstAsync();
        await AppendAsync(rooms, 20);
        var follower = new HistoryFollower<long, HistoryEntry<long>>(
            rooms.Runtime.Features, rooms.Runtime.Types.Find(RoomHarness.Key.Type)!, RoomHarness.Key, reader: null,
            (_, number, _, value, _) => new(number, value));

        await using var changes = follower.FollowAsync(heads.Prepend(earlier), right: null, after: -2, withEdits: false, default).Read();

        foreach (var number in Numbers(first, known + 20))
            Assert.Equal(number, (await changes.NextAsync()).Value);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(4)]
    public async Task A_follower_is_refused_when_a_restore_has_taken_back_its_entries(int appendedSince)
    {
        var clock = new FakeTimeProvider();
        await using var rooms = new RoomHarness(clock: clock);
        await AppendAsync(rooms, 3);
        var backup = new MemoryRoomStore();
        await backup.TryWriteAsync(RoomHarness.Key, (await rooms.Store.ReadAsync(RoomHarness.Key, default))!.Json, expected: null, lifetime: null, default);
        await AppendAsync(rooms, 2);
        await using var follower = rooms.Room.WatchHistoryAsync<long>().Read();
        await follower.UntilAsync(entry => entry.Number == 5);
        await rooms.StopRoomsAsync();
        await AppendAsync(rooms, 1);
        Assert.Equal(6, (await follower.NextAsync()).Number);
        clock.Advance(TimeSpan.FromMinutes(1));
        await using (var restored = new RoomHarness(backup, clock: clock))
            await AppendAsync(restored, appendedSince);

        rooms.Store.Inner = backup;
        await rooms.StopRoomsAsync();

        var refusal = await Assert.ThrowsAsync<RoomException>(follower.NextAsync);
        Assert.Equal("trimmed", refusal.Code);
        Assert.Contains("restored from a backup", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_follower_goes_past_an_entry_of_another_type_and_a_lost_segment_and_reports_them()
    {
        await using var rooms = new RoomHarness();
        await AppendAsync(rooms, 1);
        await rooms.RunAsync(room => room.History.Append("no number"));
        await AppendAsync(rooms, 198);
        await SettleAsync(rooms);
        await rooms.Runtime.Features.Segments.RemoveAsync(RoomHarness.Key, new HistoryRange((await SegmentsAsync(rooms))[0].Id, 65, 128), default);

        var entries = await rooms.Room.WatchHistoryAsync<long>().Take(135).ToListAsync();

        Assert.Equal([1, .. Numbers(3, 64), .. Numbers(129, 200)], ValuesOf(entries));
        Assert.Equal(Enumerable.Repeat("entry", 65), rooms.Failures);
    }

    [Fact]
    public void A_trim_during_the_write_of_segments_keeps_those_that_are_not_garbage()
    {
        var item = new HistoryItem(0, new byte[3000]);
        var log = HistoryLog.Empty.WithLimits(count: 9, age: 0).WithAppended([.. Enumerable.Repeat(item, 9)]);
        var writing = log.SegmentsToWrite().ToList();

        log = log.WithAppended([.. Enumerable.Repeat(item, 4)]);
        log = writing.Aggregate(log, (all, segment) => all.WithWritten(segment));

        Assert.Equal([1, 4, 7], writing.Select(segment => segment.First));
        Assert.Equal(new HistoryRange(log.Id, 1, 3), Assert.Single(log.Garbage));
        Assert.Equal((4L, 5L, 9L, 13L), (log.Origin, log.First, log.Archived, log.Last));
    }

    [Fact]
    public async Task A_limit_by_age_trims_a_room_that_nothing_calls()
    {
        var script = new Script { OnStart = room => Keep(room, TimeSpan.FromHours(1)) };
        await using var room = TestRoom.Start<ScriptRoom>(services: script.AddTo);
        await room.CallAsync(script.Step(each => Append(each, 100)));
        await room.AdvanceAsync(TimeSpan.FromMinutes(30));
        await room.CallAsync(script.Step(each => Append(each, 2)));
        await room.RestartAsync();

        await room.AdvanceAsync(TimeSpan.FromMinutes(29));
        Assert.Equal(Numbers(1, 102), await room.GetHistoryAsync<long>());
        await room.AdvanceAsync(TimeSpan.FromMinutes(2));
        Assert.Equal([101, 102], await room.GetHistoryAsync<long>());
        await room.AdvanceAsync(TimeSpan.FromMinutes(30));
        Assert.Empty(await room.GetHistoryAsync<long>());
        await room.CallAsync(script.Step(each => Append(each, 1)));
        Assert.Equal([103], await room.GetHistoryAsync<long>());

        static Task Keep(ScriptRoom room, TimeSpan age)
        {
            room.History.Keep(age: age);
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task A_deletion_removes_the_segments_tells_the_followers_and_begins_at_1_again()
    {
        await using var rooms = new RoomHarness();
        await AppendAsync(rooms, 3000);
        await using var follower = rooms.Room.WatchHistoryAsync<long>(after: 2999).Read();
        await follower.NextAsync();

        await rooms.Room.DeleteAsync();
        await AppendAsync(rooms, 2);
        await SettleAsync(rooms);

        Assert.Empty(await SegmentsAsync(rooms));
        Assert.Equal([2, 1], ValuesOf(await rooms.Room.ReadHistoryAsync<long>()));
        Assert.Contains("was deleted", (await Assert.ThrowsAsync<RoomException>(follower.NextAsync)).Message, StringComparison.Ordinal);
        var returning = await Assert.ThrowsAsync<RoomException>(async () => await rooms.Room.WatchHistoryAsync<long>(after: 3000).FirstAsync());
        Assert.Contains("begins at entry 1.", returning.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_operator_deletes_the_history_of_a_type_that_is_no_longer_registered()
    {
        await using var earlier = new RoomHarness();
        await AppendAsync(earlier, 3000);
        await SettleAsync(earlier);
        await earlier.StopRoomsAsync();
        await using var rooms = new RoomHarness(earlier.Store.Inner, services: services => services.AddRoom<MatchRoom>());

        await rooms.Runtime.Caller.DeleteNowAsync(RoomHarness.Key, default);

        await SettleAsync(rooms);
        Assert.Empty(await SegmentsAsync(rooms));
    }

    [Fact]
    public async Task An_entry_above_the_limit_fails_its_call_and_loses_nothing()
    {
        await using var rooms = new RoomHarness();
        await AppendAsync(rooms, 1);

        var failure = await Assert.ThrowsAsync<RoomException>(() => rooms.RunAsync(room =>
        {
            room.Add();
            room.History.Append(new string('x', 70_000));
        }));

        Assert.Equal(RoomError.TooLarge, failure.Error);
        Assert.Contains("The history entry String has 70002 bytes; RoomOptions.MaxCallBytes is 65536", failure.Message, StringComparison.Ordinal);
        Assert.Equal(0, await rooms.Room.CallAsync(new Count()));
        Assert.Equal([1], ValuesOf(await rooms.Room.ReadHistoryAsync<long>()));
    }

    [Fact]
    public async Task Entries_of_derived_types_are_read_as_their_base_and_another_type_is_an_error()
    {
        await using var rooms = new RoomHarness();
        await rooms.RunAsync(room =>
        {
            room.History.Append(new Said("hello"));
            room.History.Append(new Left());
        });

        Assert.Equal([new Left(), new Said("hello")], (await rooms.Room.ReadHistoryAsync<Event>()).Select(entry => entry.Value));
        Assert.Equal("hello", Assert.Single(await rooms.Room.ReadHistoryAsync<Said>(before: 2)).Value.Text);
        var failure = await Assert.ThrowsAsync<RoomException>(() => rooms.Room.ReadHistoryAsync<int>());
        Assert.Contains("Entry 2 of the history of script/a cannot be read as Int32", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_segment_that_the_store_has_lost_is_an_error_and_no_hole()
    {
        await using var rooms = new RoomHarness();
        await AppendAsync(rooms, 200);
        await SettleAsync(rooms);
        await rooms.Runtime.Features.Segments.RemoveAsync(RoomHarness.Key, new HistoryRange((await SegmentsAsync(rooms))[0].Id, 65, 128), default);

        var failure = await Assert.ThrowsAsync<RoomException>(() => rooms.Room.ReadHistoryAsync<long>(limit: 200));

        Assert.Equal(RoomError.UnreadableState, failure.Error);
        Assert.Contains("The store has lost entry 65", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_segments_are_in_the_partition_of_their_room_and_their_keys_survive_an_export()
    {
        await using var rooms = new RoomHarness();
        var room = new RoomKey("script", "50% {of/it");
        await rooms[room.Id].CallAsync(rooms.Script.Step(each => Append(each, 200)));
        await SettleAsync(rooms);

        var segments = await rooms.Store.ListRoomsAsync(SegmentRecords.Type, "", null, default)
            .Select(each => new RoomKey(SegmentRecords.Type, each.Key))
            .ToListAsync();

        Assert.Equal(3, segments.Count);
        Assert.All(segments, segment => Assert.Equal(PartitionOf(room), PartitionOf(segment)));
        Assert.All(segments, segment => Assert.Equal(segment, FleetRoomStore.RoomOf(FleetRoomStore.KeyOf(segment))));

        static int PartitionOf(RoomKey key) => FleetPartitions.Of(Encoding.UTF8.GetBytes(FleetRoomStore.KeyOf(key)), FleetPartitions.MaxCount);
    }

    /// <summary>Appends entries whose values are their numbers.</summary>
    internal static void Append(ScriptRoom room, int count)
    {
        for (var index = 0; index < count; index++)
            room.History.Append(room.History.Last + 1);
    }

    internal static Task<string> AppendAsync(RoomHarness rooms, int count) => rooms.RunAsync(room => Append(room, count));

    internal static async Task SettleAsync(RoomHarness rooms)
    {
        // A room counts as busy with its first entries only after it has replied.
        await rooms.FinishMessagesAsync();
        await Eventually.HoldsAsync(() => !rooms.Runtime.Features.IsBusy, "the history is stored");
    }

    private static IEnumerable<long> Numbers(long first, long last) => Enumerable.Sequence(first, last, 1);

    private static IEnumerable<long> ValuesOf(IReadOnlyList<HistoryEntry<long>> page)
    {
        Assert.All(page, entry => Assert.Equal(entry.Number, entry.Value));
        return page.Select(entry => entry.Value);
    }

    private static async Task<List<HistorySegment>> SegmentsAsync(RoomHarness rooms) => await rooms.Store.ListRoomsAsync(SegmentRecords.Type, "", null, default)
        .Select(each => JsonSerializer.Deserialize<HistorySegment>(each.Value.Json.Span, RoomRelations.Format)!)
        .Where(segment => segment.Items.Count > 0)
        .ToListAsync();
}
