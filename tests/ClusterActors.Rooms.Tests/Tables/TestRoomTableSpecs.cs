using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Nodes;
using ClusterActors.Testing;

namespace ClusterActors.Rooms.Tests;

public sealed class TestRoomTableSpecs
{
    private sealed record Chore(string Text, string? Owner = null);

    private sealed record Add(string Key, Chore Chore) : IRoomCall;

    private sealed record Mine : IRoomQuery<string[]>;

    private sealed record All : IRoomQuery<IReadOnlyDictionary<string, Chore>>;

    private sealed record Keep : IRoomCall;

    private sealed record Kept(IReadOnlyDictionary<string, Chore>? Chores);

    [Room("kept")]
    private sealed class KeepingRoom : Room<Kept>
    {
        [RoomTable("chores")]
        private readonly RoomTable<Chore> _chores = new();

        public void Handle(Add call) => _chores.Put(call.Key, call.Chore);

        [SuppressMessage("Performance", "CA1859", Justification = "A handler returns the type that its call declares.")]
        public IReadOnlyDictionary<string, Chore> Handle(All query) => _chores;

        public void Handle(Keep call) => Save(new(_chores));

        protected override Kept Initial() => new(Chores: null);
    }

    [Room("chores")]
    private sealed class ChoresRoom : Room<int>, IMigrateState
    {
        [RoomTable("chores")]
        private readonly RoomTable<Chore> _chores = new();

        public static int StateVersion => 2;

        public static JsonNode Migrate(JsonNode state, int version) => state;

        public static JsonNode MigrateRow(string table, JsonNode row, int version) => new JsonObject { ["text"] = row.DeepClone(), ["owner"] = "ann" };

        public void Handle(Add call) => _chores.Put(call.Key, call.Chore);

        public string[] Handle(Mine query) => [.. _chores.Where(chore => chore.Owner == Caller).Select(chore => chore.Text)];

        protected override int Initial() => 0;
    }

    [Fact]
    public async Task A_test_reads_the_saved_rows_in_order_and_they_survive_a_restart()
    {
        await using var room = TestRoom.Start<ChoresRoom>();
        Assert.Empty(await room.GetRowsAsync<Chore>("chores"));
        var large = new Chore(new string('x', 20_000));

        await room.CallAsync(new Add("a", large));
        await room.CallAsync(new Add("B", new("sweep", "ann")));
        await room.RestartAsync();

        Assert.Equal([new("B", new("sweep", "ann")), new("a", large)], (await room.GetRowsAsync<Chore>("chores")).ToList());
        Assert.Equal(["sweep"], await room.As("ann").CallAsync(new Mine()));
        await Assert.ThrowsAsync<ArgumentException>(() => room.GetRowsAsync<Chore>("chore"));
    }

    [Fact]
    public async Task A_table_can_be_a_reply_but_no_part_of_a_state()
    {
        await using var room = TestRoom.Start<KeepingRoom>();
        await room.CallAsync(new Add("b", new("sweep")));
        await room.CallAsync(new Add("a", new("cook")));

        Assert.Equal([new("a", new("cook")), new("b", new("sweep"))], (await room.CallAsync(new All())).ToList());
        var failure = await Assert.ThrowsAsync<RoomException>(async () => await room.CallAsync(new Keep()));
        Assert.Contains("Kept.Chores is a RoomTable", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_test_stores_rows_of_an_earlier_version()
    {
        await using var room = TestRoom.Start<ChoresRoom>();
        await room.CallAsync(new Add("a", new("sweep", "ann")));

        await room.SetRowAsync("chores", "a", "\"cook\"");
        await room.SetRowAsync("chores", "b", """{ "text": "wash", "owner": "ann" }""", stateVersion: 2);

        Assert.Equal(["cook", "wash"], await room.As("ann").CallAsync(new Mine()));
        Assert.Equal(new Chore("cook", "ann"), (await room.GetRowsAsync<Chore>("chores"))["a"]);
    }

    [Fact]
    public async Task A_test_watches_a_query_as_a_user_through_a_restart()
    {
        await using var room = TestRoom.Start<ChoresRoom>();
        await using var mine = room.As("ann").Room.WatchAsync(new Mine()).GetAsyncEnumerator();
        Assert.True(await mine.MoveNextAsync());
        Assert.Empty(mine.Current);

        await room.CallAsync(new Add("a", new("cook", "bo")));
        await room.RestartAsync();
        await room.CallAsync(new Add("b", new("sweep", "ann")));

        Assert.True(await mine.MoveNextAsync());
        Assert.Equal(["sweep"], mine.Current);
    }
}
