using System.Text.Json;
using System.Text.Json.Nodes;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.Tests;

/// <summary>A reader of a history gets only the entries of its class.</summary>
public class EntryClassSpecs
{
    private abstract record TicketEntry;

    private sealed record Reply(string Text) : TicketEntry;

    private sealed record PrivateNote(string Text) : TicketEntry;

    private sealed record Charge(int Amount);

    private sealed record Discount(int Amount);

    private sealed record Wrapped<T>(T Value);

    [Fact]
    public async Task Pages_and_watches_skip_the_entries_of_other_classes()
    {
        await using var rooms = new RoomHarness();
        await rooms.RunAsync(room =>
        {
            for (var round = 1; round <= 40; round++)
            {
                room.History.Append(new Reply($"{round}"));
                room.History.Append<TicketEntry>(new PrivateNote("rude"));
                room.History.Append(new Charge(round));
                room.History.Append(new Discount(-1));
                room.History.Append(new Wrapped<Discount>(new(-1)));
            }
        });

        Assert.Equal(Enumerable.Range(11, 30).Reverse(), (await rooms.Room.ReadHistoryAsync<Charge>(limit: 30)).Select(entry => entry.Value.Amount));
        Assert.Equal(["1", "2"], await rooms.Room.WatchHistoryAsync<Reply>().Take(2).Select(entry => entry.Value.Text).ToListAsync());
        Assert.Equal(["39", "40"], await rooms.Room.WatchHistoryChangesAsync<Reply>(after: -2).Take(2).Select(each => each.Value!.Text).ToListAsync());
        Assert.Equal(80, (await rooms.Room.ReadHistoryAsync<TicketEntry>(limit: 1000)).Count);
        Assert.Empty(await rooms.Room.ReadHistoryAsync<Wrapped<Charge>>());
        Assert.Equal(200, (await rooms.Room.ReadHistoryAsync<JsonElement>(limit: 1000)).Count);
        Assert.Empty(rooms.Failures);
    }

    [Fact]
    public async Task An_entry_that_is_replaced_by_another_class_is_erased_for_its_followers()
    {
        await using var rooms = new RoomHarness();
        await rooms.RunAsync(room => room.History.Append(new Charge(1)));
        await using var changes = rooms.Room.WatchHistoryChangesAsync<Charge>().Read();
        await changes.NextAsync();

        await rooms.RunAsync(room => room.History.Replace(1, new Discount(2)));

        Assert.Equal(new HistoryChange<Charge>(1, HistoryChangeKind.Erased, null), await changes.NextAsync());
        Assert.Equal(new Discount(2), Assert.Single(await rooms.Room.ReadHistoryAsync<Discount>()).Value);
    }

    [Theory]
    [InlineData(null, """{"text":"a"}""", true)] // Version 0.16 has named only derived classes.
    [InlineData(null, """{"$type":"Reply","text":"a"}""", true)]
    [InlineData(null, """{"$type":"PrivateNote","text":"a"}""", false)]
    [InlineData("Shop.OldReply", """{"text":"a"}""", true)] // The class was renamed.
    [InlineData("Shop.OldReply", """{"$type":"OldReply","text":"a"}""", true)]
    [InlineData("Moved.Reply", """{"text":"a"}""", true)]
    [InlineData("Moved.PrivateNote", """{"text":"a"}""", false)]
    public async Task An_entry_of_an_earlier_release_opens_unless_it_names_another_class(string? name, string json, bool opens)
    {
        await using var rooms = await StoreAsync(name, json);

        Assert.Equal(opens ? [new Reply("a")] : [], (await rooms.Room.ReadHistoryAsync<Reply>()).Select(entry => entry.Value));
    }

    [Fact]
    public async Task An_entry_of_a_removed_class_with_other_members_is_unreadable()
    {
        await using var rooms = await StoreAsync("Shop.RemovedDiscount", """{"percent":10}""");

        var failure = await Assert.ThrowsAsync<RoomException>(() => rooms.Room.ReadHistoryAsync<Charge>());

        Assert.Equal(RoomError.UnreadableState, failure.Error);
        Assert.Contains("Charge.Amount", failure.Message, StringComparison.Ordinal);
    }

    /// <summary>Returns rooms whose store has one entry, as another release has written it.</summary>
    private static async Task<RoomHarness> StoreAsync(string? name, string json)
    {
        var rooms = new RoomHarness();
        var item = new JsonObject { ["time"] = 1, ["value"] = JsonNode.Parse(json), ["class"] = name }.Deserialize<HistoryItem>(RoomRelations.Format)!;
        var record = RoomRecord.Empty with { History = HistoryLog.Empty.WithAppended([item]) };
        await rooms.Store.TryWriteAsync(RoomHarness.Key, RoomRecordJson.Write(record, new CallReceipts()), null, null, default);
        return rooms;
    }
}
