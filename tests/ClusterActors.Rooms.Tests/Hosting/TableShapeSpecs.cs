using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Akka.Event;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Records;
using ClusterActors.Testing;

namespace ClusterActors.Rooms.Tests;

/// <summary>Releases of one room type with tables start on one store, one after the other.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class TableShapeSpecs
{
    private enum Stage { Open, Parked }

    private enum Shortened { Open }

    private sealed record Issue(int Id, string Title = "");

    private sealed record Ranked(int Id, string Title = "", int? Rank = null);

    private sealed record Renamed(int Id, string Summary = "");

    private sealed record Declared(int Id, [property: JsonPropertyName("title")] string Summary = "");

    private sealed record Staged<TStage>(TStage Stage, string Text);

    /// <summary>Runs the code of a test in a room of a release.</summary>
    private sealed record Run : IRoomCall<string>;

    private abstract class Release : Room<int>
    {
        public static Func<Release, string> Next { get; set; } = _ => "";

        public string Handle(Run call) => Next(this);

        protected override int Initial() => 0;
    }

    [Room("board")]
    private sealed class WithoutTables : Release
    {
        public new void Save(int state) => base.Save(state);
    }

    [Room("board")]
    private class Board<TRow> : Release
        where TRow : notnull
    {
        [field: RoomTable("issues")]
        public RoomTable<TRow> Issues { get; } = new();
    }

    [Room("board")]
    private sealed class WithArchive<TRow> : Board<TRow>
        where TRow : notnull
    {
        [field: RoomTable("archive")]
        public RoomTable<TRow> Archive { get; } = new();
    }

    [Room("board")]
    private sealed class RenamedTable : Release
    {
        [field: RoomTable("tickets")]
        public RoomTable<Issue> Tickets { get; } = new();
    }

    [Room("board")]
    private sealed class MigratesState : Board<Renamed>, IMigrateState
    {
        public static int StateVersion => 2;

        public static JsonNode Migrate(JsonNode state, int version) => state;
    }

    [Room("board")]
    private sealed class MigratesOtherRows : Board<Renamed>, IMigrateState
    {
        public static int StateVersion => 2;

        public static JsonNode Migrate(JsonNode state, int version) => state;

        public static JsonNode MigrateRow(string table, JsonNode row, int version) => row;
    }

    [Room("board")]
    private sealed class MigratesIssues : Board<Renamed>, IMigrateState
    {
        public static int StateVersion => 2;

        public static JsonNode Migrate(JsonNode state, int version) => state;

        public static JsonNode MigrateRow(string table, JsonNode row, int version)
        {
            if (row.AsObject().Remove("title", out var title))
                row["summary"] = title;
            return row;
        }
    }

    private sealed class PrefixPolicy : JsonNamingPolicy
    {
        public override string ConvertName(string name) => $"x{name}";
    }

    private readonly MemoryRoomStore _store = new();

    [Fact]
    public async Task A_renamed_member_of_a_row_fails_the_start_unless_it_is_declared_or_really_migrated()
    {
        await RunAsync<Board<Issue>>(room => room.Issues.Put("a", new(1, "tea")));

        Assert.All(
            [await RefusalOfAsync<Board<Renamed>>(), await RefusalOfAsync<MigratesState>(), await RefusalOfAsync<MigratesOtherRows>()],
            refusal => Assert.Contains("The table issues of the room type board lacks the member Title.", refusal, StringComparison.Ordinal));
        Assert.Equal("tea", await ReadAsync<Board<Declared>>(room => room.Issues["a"].Summary));
        Assert.Equal("tea", await ReadAsync<MigratesIssues>(room => room.Issues["a"].Summary));
    }

    [Fact]
    public async Task A_migrated_row_is_unreadable_for_the_earlier_release_only_after_its_next_put()
    {
        await RunAsync<Board<Issue>>(room => room.Issues.Put("a", new(1, "tea")));
        await RunAsync<MigratesIssues>(room => room.Issues.ContainsKey("a"));
        Assert.Equal("tea", await ReadAsync<Board<Issue>>(room => room.Issues["a"].Title));

        await RunAsync<MigratesIssues>(room => room.Issues.Put("b", new(2, "milk")));

        var failure = await Assert.ThrowsAsync<RoomException>(() => RunAsync<Board<Issue>>(room => room.Issues.Clear()));
        Assert.Equal(RoomError.UnreadableState, failure.Error);
        Assert.Equal("tea milk", await ReadAsync<MigratesIssues>(room => string.Join(' ', room.Issues.Values.Select(issue => issue.Summary))));
    }

    [Fact]
    public async Task Rows_with_the_names_of_an_own_naming_policy_fail_a_start_without_it()
    {
        await RunAsync<Board<Issue>>(room => room.Issues.Put("a", new(1, "tea")));
        await using (var rooms = await StartAsync<Board<Issue>>(policy: new PrefixPolicy()))
        {
            Release.Next = room => Done(() => ((Board<Issue>)room).Issues.Put("b", new(2, "milk")));
            await rooms.Runtime.Get<Board<Issue>>("a").CallAsync(new Run());
        }

        Assert.Contains("lacks the member Title.", await RefusalOfAsync<Board<Ranked>>(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_table_with_rows_can_go_only_if_that_is_accepted_and_its_rows_stay()
    {
        await RunAsync<Board<Issue>>(room => room.Issues.Put("a", new(1, "tea")));

        var refusal = await RefusalOfAsync<RenamedTable>();

        Assert.Contains(
            """lacks the table issues. If you have renamed it, keep the stored name with [RoomTable("issues")].""", refusal, StringComparison.Ordinal);
        Assert.NotNull(await RefusalOfAsync<WithoutTables>());
        Assert.Null(await RefusalOfAsync<RenamedTable>(accepted: refusal!.Split('=')[^1]));
        await RunAsync<RenamedTable>(room => room.Tickets.Put("a", new(2)));
        Assert.Equal("tea", await ReadAsync<Board<Issue>>(room => room.Issues["a"].Title));
    }

    [Fact]
    public async Task An_empty_table_can_go_unless_another_may_have_replaced_it()
    {
        await RunAsync<WithArchive<Issue>>(room => room.Issues.Put("a", new(1)));

        Assert.Contains("lacks the table archive.", await RefusalOfAsync<RenamedTable>(), StringComparison.Ordinal);
        Assert.Null(await RefusalOfAsync<Board<Issue>>());
    }

    [Fact]
    public async Task A_member_of_an_enum_cannot_go_while_a_row_in_a_segment_has_it()
    {
        await using (var rooms = await StartAsync<Board<Staged<Stage>>>())
        {
            Release.Next = room => Done(() => ((Board<Staged<Stage>>)room).Issues.Put("a", new(Stage.Parked, new('x', 20_000))));
            await rooms.Runtime.Get<Board<Staged<Stage>>>("a").CallAsync(new Run());
            await HistorySpecs.SettleAsync(rooms);
        }

        Assert.Contains("lacks the enum member Stage.Parked", await RefusalOfAsync<Board<Staged<Shortened>>>(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rollback_keeps_the_tables_and_members_that_it_lacks()
    {
        await RunAsync<WithoutTables>(room => room.Save(1));
        await RunAsync<Board<Issue>>(room => room.Issues.Put("a", new(1)));
        await RunAsync<WithArchive<Ranked>>(room =>
        {
            room.Issues.Put("a", new(1, "tea", Rank: 7));
            room.Archive.Put("z", new(9));
        });

        await RunAsync<Board<Issue>>(room => room.Issues.Put("a", room.Issues["a"] with { Title = "green tea" }));
        await RunAsync<WithoutTables>(room => room.Save(2));

        Assert.Equal($"{new Ranked(1, "green tea", 7)} 9", await ReadAsync<WithArchive<Ranked>>(room => $"{room.Issues["a"]} {room.Archive["z"].Id}"));
    }

    [Fact]
    public async Task A_row_that_a_rollback_moves_keeps_its_members_and_another_row_gets_none()
    {
        await RunAsync<WithArchive<Issue>>(room => room.Issues.Put("a", new(1)));
        await RunAsync<WithArchive<Ranked>>(room => Array.ForEach([1, 2, 3, 4], id => room.Issues.Put($"{id}", new(id, Rank: id))));

        await RunAsync<WithArchive<Issue>>(room =>
        {
            room.Issues.Remove("1");
            room.Archive.Put("1", new(1, "changed"));
            room.Archive.Put("2", room.Issues["2"]);
            room.Issues.Remove("2");
            room.Archive.Put("3", room.Issues["3"]);
            room.Issues.Clear();
            room.Archive.Put("4", new(4));
            room.Archive.Put("5", new(5));
        });

        Assert.Equal("1,2,3,4,", await ReadAsync<WithArchive<Ranked>>(room => string.Join(',', room.Archive.Values.Select(issue => issue.Rank))));
    }

    [Fact]
    public async Task A_room_with_a_table_or_a_member_of_no_shape_is_unreadable()
    {
        await RunAsync<Board<Issue>>(room => room.Issues.Put("a", new(1, "tea")));
        var shapes = new RoomKey(ShapeRecord.Type, "board");

        foreach (var (run, problem) in new (Func<Task>, string)[]
        {
            (() => RunAsync<RenamedTable>(_ => { }), "lacks the table issues."), (() => RunAsync<Board<Renamed>>(_ => { }), "lacks the member $.title."),
        })
        {
            await _store.TryWriteAsync(shapes, ShapeRecord.Empty.ToJson(), (await _store.ReadAsync(shapes, default))!.Version, null, default);
            var failure = await Assert.ThrowsAsync<RoomException>(run);
            Assert.Equal(RoomError.UnreadableState, failure.Error);
            Assert.Contains(problem, failure.Message, StringComparison.Ordinal);
        }
    }

    private static string Done(Action change)
    {
        change();
        return "";
    }

    private async Task<(RoomHarness Rooms, string? Refusal)> CheckAsync<TRoom>(string accepted, JsonNamingPolicy? policy = null)
        where TRoom : Room
    {
        var rooms = new RoomHarness(
            _store, policy is null ? null : options => options.Json.PropertyNamingPolicy = policy, services: services => services.AddRoom<TRoom>());
        var shapes = new FleetShapes(rooms.Store, rooms.Runtime.Clock, accepted, default);
        rooms.Runtime.Context.Attach(rooms.Runtime.Node with { Shapes = shapes }, rooms.Runtime.Monitor);
        var refusal = await new ShapeCheck(rooms.Runtime, shapes, NoLogger.Instance, default)
            .RunAsync(() => throw new InvalidOperationException(shapes.Problem));
        shapes.EndCheck(refusal);
        return (rooms, refusal);
    }

    private async Task<RoomHarness> StartAsync<TRoom>(JsonNamingPolicy? policy = null)
        where TRoom : Room
    {
        var (rooms, refusal) = await CheckAsync<TRoom>(accepted: "", policy);
        Assert.Null(refusal);
        return rooms;
    }

    private async Task<string?> RefusalOfAsync<TRoom>(string accepted = "")
        where TRoom : Room
    {
        var (rooms, refusal) = await CheckAsync<TRoom>(accepted);
        await rooms.DisposeAsync();
        return refusal;
    }

    private Task<string> RunAsync<TRoom>(Action<TRoom> change)
        where TRoom : Release => ReadAsync<TRoom>(room => Done(() => change(room)));

    private async Task<string> ReadAsync<TRoom>(Func<TRoom, string> read)
        where TRoom : Release
    {
        await using var rooms = await StartAsync<TRoom>();
        Release.Next = room => read((TRoom)room);
        return await rooms.Runtime.Get<TRoom>("a").CallAsync(new Run());
    }
}
