using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.Tests;

public class IndexEntrySpecs
{
    private const int Rounds = 20_000;
    private const long Now = 1_800_000_000_000;

    private static readonly RoomKey Key = new("auction", "lot-7");

    [Fact]
    public void The_released_numbers_keep_their_meaning()
    {
        (long Due, long Token, IndexEntry Meaning)[] released =
        [
            (1, 7, new IndexEntry.Wake(1, WasDueSoon: false)),
            (Now, 0x5A5A_5A12_3456_789A, new IndexEntry.Wake(Now, WasDueSoon: true)),
            (Now, 0x5A5A_5B12_3456_789A, new IndexEntry.Wake(Now, WasDueSoon: false)),
            (253_402_300_799_998, 7, new IndexEntry.SetAsideAlarms()),
            (253_402_300_799_999, 7, new IndexEntry.Wake(253_402_300_799_999, WasDueSoon: false)),
            (253_402_300_800_000, 7, new IndexEntry.Unknown(253_402_300_800_000)),
            (0xF000_0010_3002, 7, new IndexEntry.WorkMarker(new SetAsideCounts(Jobs: 1, Calls: 2, Alarms: 3), HasActiveJobs: false)),
            (0xF000_0FFF_FFFF, 7, new IndexEntry.WorkMarker(new SetAsideCounts(Jobs: 255, Calls: 4095, Alarms: 255), HasActiveJobs: false)),
            (0xF000_1000_0001, 7, new IndexEntry.WorkMarker(new SetAsideCounts(Jobs: 0, Calls: 1, Alarms: 0), HasActiveJobs: true)),
            (0xF000_2000_0000, 7, new IndexEntry.WorkMarker(SetAside: default, HasActiveJobs: true)),
            (0xF000_2000_0001, 7, new IndexEntry.Unknown(0xF000_2000_0001)),
            (0xFD7A_6B49_D200, 7, new IndexEntry.ProjectionMarker(HashBits: 0x57A, Now)),
            (0xFFFF_FFFF_FFFF, 7, new IndexEntry.ProjectionMarker(HashBits: 0x7FF, uint.MaxValue * 1000L)),
        ];

        Assert.All(released, each => Assert.Equal(each.Meaning, IndexEntry.Of(AlarmIndex.EntryOf(Key, new IndexPosition(each.Due, each.Token)))));
        Assert.All(released, each => Assert.Equal(each.Due, each.Meaning.Due));
    }

    [Fact]
    public void A_canary_has_the_name_and_the_hash_of_its_projection()
    {
        var canary = new IndexEntry.Canary("script/TallyRows", 0x4FAA_7946_0925_7AFB);

        Assert.Equal(new AlarmEntry(Shard: 11, Due: 1, Token: 0x4FAA_7946_0925_7AFB, new RoomKey("fleet.projection", "script/TallyRows")), canary.Stored);
        Assert.Equal(canary, IndexEntry.Of(canary.Stored));
    }

    [Fact]
    public void Each_entry_is_decoded_as_it_was_encoded_and_fits_the_store()
    {
        var random = new Random(1);
        for (var round = 0; round < Rounds; round++)
        {
            var entry = NextEntry(random);

            var stored = AlarmIndex.EntryOf(Key, entry.NewPosition());

            // One of 2^23 random tokens looks like that of an entry that was due soon, so this one gets a fixed token.
            Assert.Equal(entry, IndexEntry.Of(entry is IndexEntry.Wake { WasDueSoon: false } ? stored with { Token = 7 } : stored));
            Assert.InRange(stored.Due, 0, (1L << 48) - 1);
            Assert.InRange(stored.Token, 1, long.MaxValue);
        }
    }

    [Fact]
    public void Each_range_has_exactly_the_markers_that_it_names()
    {
        var random = new Random(2);
        for (var round = 0; round < Rounds; round++)
        {
            var entry = NextEntry(random);
            var work = entry as IndexEntry.WorkMarker;
            var hash = entry is IndexEntry.ProjectionMarker own && round % 2 == 0 ? (long)own.HashBits << 8 : random.NextInt64();
            var isOwn = entry is IndexEntry.ProjectionMarker { CreatedAt: <= Now } marker && marker.HashBits == ((hash >> 8) & 0x7FF);

            Assert.Equal(work is not null, Contains(IndexEntry.WorkMarker.All));
            Assert.Equal(work is not null && work.SetAside != default, Contains(IndexEntry.WorkMarker.WithSetAside));
            Assert.Equal(work is { HasActiveJobs: true }, Contains(IndexEntry.WorkMarker.WithActiveJobs));
            Assert.Equal(work is { HasActiveJobs: false }, Contains(IndexEntry.WorkMarker.WithoutActiveJobs));
            Assert.Equal(isOwn, Contains(IndexEntry.ProjectionMarker.Between(hash, 0, Now)));

            bool Contains(IndexRange range) => range.From <= entry.Due && entry.Due <= range.Until;
        }
    }

    [Fact]
    public void Counts_that_are_too_large_end_at_their_limits_and_leave_the_others_alone()
    {
        Assert.Equal(0xF000_0010_1FFF, new IndexEntry.WorkMarker(new SetAsideCounts(Jobs: 1, Calls: 5000, Alarms: 1), HasActiveJobs: false).Due);
        Assert.Equal(0xF000_1FFF_F001, new IndexEntry.WorkMarker(new SetAsideCounts(Jobs: 300, Calls: 1, Alarms: 300), HasActiveJobs: true).Due);
    }

    [Fact]
    public void A_record_names_the_entries_that_it_owns()
    {
        var waiting = RoomRecord.Empty with { Alarms = RoomRecord.Empty.Alarms.Add("a", new Alarm(Now + 1000)) };
        var stuck = (waiting with { Alarms = waiting.Alarms.SetItem("a", Alarm.SetAside) }).Reindexed(Now, recheckAt: 0).Marked();

        IndexEntry[] entries = [.. new[] { waiting.Reindexed(Now, recheckAt: 0).Indexed, stuck.Indexed, stuck.Marker }.Select(Decode)];

        Assert.Null(waiting.Marked().Marker);
        Assert.Equal(
            [new IndexEntry.Wake(Now + 1000, WasDueSoon: true), new IndexEntry.SetAsideAlarms(), new IndexEntry.WorkMarker(new(0, 0, Alarms: 1), false)],
            entries);

        static IndexEntry Decode(IndexPosition? position) => IndexEntry.Of(AlarmIndex.EntryOf(Key, position!));
    }

    [Fact]
    public void A_record_is_woken_for_the_check_of_its_subscribers_and_for_its_history()
    {
        var subscribed = RoomRecord.Empty with { Relations = RoomRelations.None.With(new Subscription("connection", User: null, Ticket: 1)) };
        var aging = RoomRecord.Empty with { History = HistoryLog.Empty.WithLimits(count: 0, age: 10_000).WithAppended([new HistoryItem(Now)]) };

        Assert.Equal(Now + 30_000, subscribed.Reindexed(Now, recheckAt: 0).Indexed?.Due);
        Assert.Equal(Now + 11_000, aging.Reindexed(Now, recheckAt: 0).Indexed?.Due);
    }

    private static IndexEntry NextEntry(Random random) => random.Next(5) switch
    {
        0 => IndexEntry.ForWakeAt(Now + random.NextInt64(2 * RoomRecord.MaxRetryDelay), Now),
        1 => IndexEntry.ForWakeAt(random.Next(2) == 0 ? RoomRecord.Never : random.NextInt64(RoomRecord.Never), Now),
        2 => new IndexEntry.WorkMarker(new SetAsideCounts(random.Next(256), random.Next(1, 4096), random.Next(256)), HasActiveJobs: random.Next(2) == 0),
        3 => new IndexEntry.WorkMarker(new SetAsideCounts(random.Next(2), random.Next(2), random.Next(2)), HasActiveJobs: true),
        _ => IndexEntry.ProjectionMarker.For(random.NextInt64(), random.NextInt64(uint.MaxValue) * 1000),
    };
}
