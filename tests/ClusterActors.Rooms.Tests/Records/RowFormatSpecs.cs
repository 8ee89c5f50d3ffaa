using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.Tests;

[SuppressMessage("Performance", "CA1852", Justification = "Users' rows need not be sealed.")]
public sealed class RowFormatSpecs
{
    private enum Stage { Open, Done }

    private record Issue(string Title, Stage Stage = Stage.Open, DateOnly? Due = null);

    private sealed record Plan(ImmutableArray<Issue> Issues, ImmutableDictionary<string, decimal?> Costs, (int Row, int Column) Cell, Plan? Next);

    private record struct Point(int X, int Y);

    private union Outcome(Point, string);

    private interface IShape;

    private sealed record Circle(double Radius) : IShape;

    private abstract record Note;

    private sealed record Remark(string Text) : Note;

    [JsonConverter(typeof(NumberConverter))]
    private record Number(int Value);

    private sealed class NumberConverter : JsonConverter<Number>
    {
        public override Number Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => new(reader.GetInt32());

        public override void Write(Utf8JsonWriter writer, Number value, JsonSerializerOptions options) => writer.WriteNumberValue(value.Value);
    }

    private sealed record Holder<T>(T Value);

    private sealed class Counter
    {
        public int Count { get; set; }
    }

    private abstract record Draft;

    private sealed record Sketch(int[] Lines) : Draft;

    private union Loose(Counter, string);

    [Room("board")]
    private class BoardRoom<TRow> : Room<int>
        where TRow : notnull
    {
        [RoomTable("rows")]
        private readonly RoomTable<TRow> _rows = new();

        protected override int Initial() => _rows.Count;
    }

    [Room("board")]
    private class StateOnlyRoom : BoardRoom<Issue>, IMigrateState
    {
        public static int StateVersion => 3;

        public static JsonNode Migrate(JsonNode state, int version) => state;
    }

    [Room("board")]
    private class MigratingRoom : BoardRoom<Issue>, IMigrateState
    {
        public static int StateVersion => 3;

        public static JsonNode Migrate(JsonNode state, int version) => state;

        public static JsonNode MigrateRow(string table, JsonNode row, int version) =>
            new JsonObject { ["title"] = string.Create(CultureInfo.InvariantCulture, $"{row["title"]} {table}{version}") };
    }

    [Room("board")]
    private sealed class HeirRoom : MigratingRoom;

    [Fact]
    public void Immutable_rows_of_every_kind_come_back_as_they_were_written()
    {
        Assert.Equal("""{"title":"Ä <b>","stage":"Done","due":"2030-01-02"}""", RoundTrip(new Issue("Ä <b>", Stage.Done, new(2030, 1, 2))));
        RoundTrip("text");
        RoundTrip(7);
        RoundTrip(new Point(1, 2));
        RoundTrip<Outcome>(new Point(1, 2));
        RoundTrip(new Holder<Outcome?>(new Outcome("yes")));
        RoundTrip<IShape>(new Circle(2));
        RoundTrip<Note>(new Remark("a"));
        RoundTrip(new Holder<Number>(new(4)));
        Assert.Contains("\"Open\"", Write(FormatOf<BoardRoom<Plan>>(), new Plan([new("a")], [], (1, 2), Next: null)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(typeof(Counter), "Counter.Count can be set. Give a property an init accessor")]
    [InlineData(typeof(List<int>), "The row uses the type List<Int32>, which can change. Use ImmutableArray<T>")]
    [InlineData(typeof(Holder<IReadOnlyList<string>>), "Holder<IReadOnlyList<String>>.Value uses the type IReadOnlyList<String>")]
    [InlineData(typeof(Holder<ImmutableList<Dictionary<string, int>>>), "Use ImmutableDictionary<TKey, TValue> instead.")]
    [InlineData(typeof(Holder<(int, HashSet<int>)>), "Value uses the type HashSet<Int32>, which can change. Use ImmutableHashSet<T>")]
    [InlineData(typeof(Holder<object>), "Use a record or JsonElement instead.")]
    [InlineData(typeof(Draft), "Sketch.Lines uses the type Int32[]")]
    [InlineData(typeof(Loose), "Counter.Count can be set.")]
    public void A_mutable_row_fails_the_start_with_its_member_and_a_remedy(Type row, string problem)
    {
        var failure = Assert.Throws<InvalidOperationException>(() => FormatOf(typeof(BoardRoom<>).MakeGenericType(row)));

        Assert.StartsWith("The rows of the table \"rows\" in the room ", failure.Message, StringComparison.Ordinal);
        Assert.Contains(problem, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_row_passes_each_migration_since_its_version()
    {
        var json = """{"title":"a"}"""u8;

        Assert.Equal(new Issue("a rows1 rows2"), FormatOf<MigratingRoom>().Read(json, version: 1).Value);
        Assert.Equal(new Issue("a rows2"), FormatOf<HeirRoom>().Read(json, version: 2).Value);
        Assert.Equal(new Issue("a"), FormatOf<MigratingRoom>().Read(json, version: 3).Value);
        Assert.Equal(new Issue("a"), FormatOf<StateOnlyRoom>().Read(json, version: 1).Value);
        Assert.Equal((3, 1), (FormatOf<HeirRoom>().Shape.Version, FormatOf<StateOnlyRoom>().Shape.Version));
    }

    [Fact]
    public void A_row_of_a_later_version_is_unreadable()
    {
        var failure = Assert.Throws<JsonException>(() => FormatOf<StateOnlyRoom>().Read("""{"title":"a"}"""u8, version: 4));

        Assert.StartsWith("The row has version 4, and StateOnlyRoom reads up to version 3.", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_changed_row_keeps_the_members_of_a_later_release()
    {
        var format = FormatOf<BoardRoom<Issue>>();

        var row = format.Read("""{"title":"a","rank":5}"""u8, version: 1);

        Assert.Equal("rank", Assert.Single(row.Lacks).Part.Name);
        Assert.Equal("""{"title":"b","stage":"Open","due":null,"rank":5}""", Write(format, new Issue("b"), row.Layout));
    }

    private static string RoundTrip<TRow>(TRow row)
        where TRow : notnull
    {
        var format = FormatOf<BoardRoom<TRow>>();
        var json = format.Write(row, layout: null);
        Assert.Equal(new LoadedState(row, Layout: null, Unknown: null), format.Read(json, format.Version));
        return Encoding.UTF8.GetString(json);
    }

    private static string Write(RowFormat format, object row, StateLayout? layout = null) => Encoding.UTF8.GetString(format.Write(row, layout));

    private static RowFormat FormatOf<TRoom>() => FormatOf(typeof(TRoom));

    private static RowFormat FormatOf(Type type)
    {
        var room = RoomClass.Of(type);
        return new(room, room.Tables[0], new RoomJson(JsonSerializerOptions.Web, [room]));
    }
}
