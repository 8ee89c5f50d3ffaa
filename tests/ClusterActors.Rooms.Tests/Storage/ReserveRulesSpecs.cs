using ClusterActors.Actors.Data;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.Tests;

public class ReserveRulesSpecs
{
    private static readonly RoomRecord Plain = RoomRecord.Empty with { State = "1"u8.ToArray() };
    private static readonly RoomRecord Chat = Plain with { History = new HistoryLog("a", Origin: 1, First: 1, Archived: 640, Recent: []) };
    private static readonly RoomRecord Trimmed = Chat with { History = Chat.History.TrimmedBefore(600) };
    private static readonly RoomRecord Deleted = RoomRecord.Empty with { History = Chat.History.Deleted() };

    [Fact]
    public void On_a_full_disk_a_room_loads_only_if_that_can_free_space()
    {
        Assert.Equal(ReserveUse.Full, ReserveRules.ForLoad(RequestKind.Delete, Plain));
        Assert.Equal(ReserveUse.Full, ReserveRules.ForLoad(RequestKind.Wake, Deleted));
        Assert.Equal(ReserveUse.Half, ReserveRules.ForLoad(RequestKind.Wake, Trimmed));
        Assert.Equal(ReserveUse.Half, ReserveRules.ForLoad(RequestKind.Call, Chat));
        Assert.Equal(ReserveUse.None, ReserveRules.ForLoad(RequestKind.Wake, Chat));
        Assert.Equal(ReserveUse.None, ReserveRules.ForLoad(RequestKind.Call, Plain));
    }

    [Fact]
    public void Each_step_of_a_deletion_or_a_trim_may_use_the_reserve()
    {
        (RoomRecord Before, RoomRecord After)[] steps =
        [
            (Plain, RoomRecord.Empty), (Chat, Deleted), (Deleted, Deleted), (Deleted, RoomRecord.Empty),
            (Chat, Trimmed), (Chat, Appended(Trimmed)), (Trimmed, Trimmed with { History = Trimmed.History with { Garbage = [] } }),
            (Chat, Chat with { History = Chat.History with { KeepAge = 1000 } }),
        ];

        Assert.All(steps, step => Assert.Equal(ReserveUse.Full, ReserveRules.ForSave(step.Before, step.After)));
    }

    [Fact]
    public void A_save_that_frees_nothing_may_not_use_the_reserve()
    {
        var rolling = Appended(Chat) with { History = Appended(Chat).History.TrimmedBefore(2) };
        (RoomRecord Before, RoomRecord After)[] steps =
        [
            (RoomRecord.Empty, Plain), (Plain, Plain), (Chat, Appended(Chat)), (Chat, rolling),
            (Trimmed, Appended(Trimmed)), (Trimmed, Trimmed with { State = "2"u8.ToArray() }),
        ];

        Assert.All(steps, step => Assert.Equal(ReserveUse.None, ReserveRules.ForSave(step.Before, step.After)));
    }

    [Fact]
    public void Rows_may_use_the_reserve_only_to_shrink_and_to_move_to_segments()
    {
        var full = WithRow(RoomRecord.Empty, "a", new(1, 20_000));
        var flushing = full with { Tables = full.Tables.Planned(now: 1) };
        var flushed = full with { Tables = flushing.Tables.WithWritten(flushing.Tables.Drafts[0], segments: 1, bytes: 20_000) };

        Assert.Equal(ReserveUse.Half, ReserveRules.ForLoad(RequestKind.Call, flushed));
        Assert.Equal(ReserveUse.Full, ReserveRules.ForLoad(RequestKind.Wake, RoomRecord.Empty with { Tables = flushed.Tables.Deleted() }));
        Assert.Equal(ReserveUse.Full, ReserveRules.ForSave(flushing, flushed));
        Assert.Equal(ReserveUse.Full, ReserveRules.ForSave(flushed, WithRow(flushed, "a", new(1, 19_000))));
        Assert.Equal(ReserveUse.None, ReserveRules.ForSave(flushing, WithRow(flushing, "a", new(1, 20_000))));
        Assert.Equal(ReserveUse.None, ReserveRules.ForSave(flushing, WithRow(flushing, "b", new(2, 40_000))));
    }

    private static RoomRecord WithRow(RoomRecord record, string key, TableSize size) =>
        record with { Tables = record.Tables.WithChanged([StoredRow.Of("t", key, 1, new byte[20_000])], [new("t", size)]) };

    private static RoomRecord Appended(RoomRecord record) => record with { History = record.History.WithAppended([new HistoryItem(1, "1"u8.ToArray())]) };
}
