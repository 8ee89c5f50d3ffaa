using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.Tests;

/// <summary>What the shape of one release lacks of that of another.</summary>
public class ShapeSpecs
{
    private sealed record Credit(long Balance = 0);

    private sealed record Renamed(long Funds = 0);

    private sealed record Declared([property: JsonPropertyName("balance")] long Funds = 0);

    private sealed record Redirected([property: JsonPropertyName("funds")] long Balance = 0);

    private sealed record Extended(long Balance = 0, string? Owner = null);

    private sealed record Reordered(string? Owner = null, long Balance = 0);

    private sealed record Ignored(string? Owner = null, [property: JsonIgnore] long Balance = 0);

    private sealed record Computed(long Balance = 0)
    {
        public bool IsEmpty => Balance == 0;
    }

    private sealed record Aliased(long Funds = 0)
    {
        public long Balance => Funds;
    }

    private sealed record Retired(long Funds = 0)
    {
        [JsonIgnore]
        public long Balance => Funds;
    }

    private sealed record Calculated(string? Owner = null)
    {
        public long Balance => Owner?.Length ?? 0;
    }

    private sealed record Owned(string? Owner = null);

    private sealed record Box<T>(T Value);

    private sealed record Tree<T>(T Leaf, Tree<T>[] Branches);

    private sealed record Game(int HighScore);

    private enum Role { Guest, Editor }

    private enum Shifted { Owner, Guest, Editor }

    private enum Shortened { Editor }

    private enum Relabeled { Visitor, Editor }

    private enum Kept { [JsonStringEnumMemberName("Guest")] Visitor, Editor }

    private abstract record Figure;

    private sealed record Circle(int Radius) : Figure;

    [JsonDerivedType(typeof(Round), "Circle")]
    private abstract record KeptFigure;

    private sealed record Round(int Radius) : KeptFigure;

    private abstract record OtherFigure;

    private sealed record Ring(int Radius) : OtherFigure;

    private union Payment(Credit, string);

    private union Cash(Renamed, string);

    private static readonly RoomJson Json = JsonWith(JsonNamingPolicy.CamelCase);

    [Theory]
    [InlineData(typeof(Credit), typeof(Renamed), "Balance")]
    [InlineData(typeof(Credit), typeof(Redirected), "Balance")]
    [InlineData(typeof(Credit), typeof(Declared), "")]
    [InlineData(typeof(Credit), typeof(Extended), "")]
    [InlineData(typeof(Credit), typeof(Ignored), "")]
    [InlineData(typeof(Computed), typeof(Credit), "")]
    [InlineData(typeof(Credit), typeof(Aliased), "Balance")]
    [InlineData(typeof(Credit), typeof(Retired), "")]
    [InlineData(typeof(Extended), typeof(Calculated), "")]
    [InlineData(typeof(Aliased), typeof(Credit), "Funds")]
    [InlineData(typeof(Calculated), typeof(Aliased), "Owner")]
    [InlineData(typeof(Credit), typeof(JsonElement), "")]
    [InlineData(typeof(Box<Credit[]>), typeof(Box<ImmutableList<Credit>>), "")]
    [InlineData(typeof(Box<Credit[]>), typeof(Box<Renamed[]>), "Value[].Balance")]
    [InlineData(typeof(Box<Credit[]>), typeof(Box<Credit>), "Value[]")]
    [InlineData(typeof(Dictionary<string, Credit>), typeof(Dictionary<string, Renamed>), "[].Balance")]
    [InlineData(typeof(Box<(Credit, int)?>), typeof(Box<(Renamed, int)>), "Value.Item1.Balance")]
    [InlineData(typeof(Tree<Credit>), typeof(Tree<Renamed>), "Leaf.Balance")]
    [InlineData(typeof(Box<Role>), typeof(Box<Shifted>), "")]
    [InlineData(typeof(Box<Role>), typeof(Box<Kept>), "")]
    [InlineData(typeof(Box<Role>), typeof(Box<Relabeled>), "Value.Guest")]
    [InlineData(typeof(Box<Role>), typeof(Box<Shortened>), "Value.Guest")]
    [InlineData(typeof(Figure), typeof(KeptFigure), "")]
    [InlineData(typeof(Figure), typeof(OtherFigure), "Circle")]
    [InlineData(typeof(Payment), typeof(Cash), "Credit")]
    [InlineData(typeof(Credit), typeof(Payment), "")]
    [InlineData(typeof(Credit), typeof(Cash), "Balance")]
    public void A_shape_lacks_what_it_would_not_read(Type earlier, Type later, string paths) =>
        Assert.Equal(paths, PathsOf(ShapeOf(later).LacksOf(ShapeOf(earlier))));

    [Theory]
    [InlineData(typeof(Shifted), "Editor Guest")]
    [InlineData(typeof(Shortened), "Editor Guest")]
    [InlineData(typeof(Relabeled), "")]
    public void An_enum_that_is_written_as_numbers_must_keep_them(Type later, string paths) =>
        Assert.Equal(paths, PathsOf(Shape.Of(Json.Options.GetTypeInfo(later)).LacksOf(Shape.Of(Json.Options.GetTypeInfo<Role>()))));

    [Fact]
    public void Another_naming_policy_lacks_nothing() =>
        Assert.Empty(Shape.Of(JsonWith(JsonNamingPolicy.SnakeCaseLower).Options.GetTypeInfo<Game>()).LacksOf(ShapeOf(typeof(Game))));

    [Fact]
    public void The_names_of_classes_and_the_order_of_members_do_not_count() => Assert.Equal(ShapeOf(typeof(Extended)).Id, ShapeOf(typeof(Reordered)).Id);

    [Fact]
    public void A_declaration_can_go_with_the_next_release_unless_that_follows_a_rollback()
    {
        var declared = HistoryOf(typeof(Credit), typeof(Ignored));

        Assert.Empty(declared.LacksOf(ShapeOf(typeof(Owned))));
        Assert.Equal("Balance", PathsOf(declared.Started(ShapeOf(typeof(Credit))).LacksOf(ShapeOf(typeof(Owned)))));
    }

    [Fact]
    public void A_release_after_a_rollback_must_read_what_the_withdrawn_one_has_written() =>
        Assert.Equal("Owner", PathsOf(HistoryOf(typeof(Credit), typeof(Extended), typeof(Credit)).LacksOf(ShapeOf(typeof(Computed)))));

    [Fact]
    public void A_migration_declares_the_changes_since_the_earlier_version_only()
    {
        var migrated = HistoryOf(typeof(Credit)).Started(ShapeOf(typeof(Renamed), version: 2));

        Assert.Empty(HistoryOf(typeof(Credit)).LacksOf(ShapeOf(typeof(Renamed), version: 2)));
        Assert.Equal("Funds", PathsOf(migrated.LacksOf(ShapeOf(typeof(Owned), version: 2))));
        Assert.Equal("Balance", PathsOf(migrated.LacksOf(ShapeOf(typeof(Owned)))));
    }

    [Fact]
    public void The_stored_form_of_a_shape_stays_known()
    {
        var stored = """
            {"subjects":{"state":{"shapes":[{"version":1,"ignoresCase":true,"types":[[{"kind":"Member","name":"value","source":"Value","type":1}],
             [{"kind":"Name","name":"Editor","source":"Editor","number":"0"}]]}],"running":0,"retired":["fax"]}}}
            """u8;

        var history = ShapeRecord.Parse(stored)!.Subjects[ShapeRecord.State];

        Assert.True(history.Knows(ShapeOf(typeof(Box<Shortened>))) && history.Explains("Fax"));
    }

    [Fact]
    public void A_record_that_grows_too_large_loses_its_oldest_shapes()
    {
        Shape[] shapes = [.. Enumerable.Range(0, 4).Select(number => new Shape(1, true, [[new(PartKind.Member, $"{number}{new string('x', 100_000)}")]]))];
        var history = ShapeHistory.Of(shapes[0]) with { Shapes = [.. shapes, .. shapes], Running = 7 };

        var read = ShapeRecord.Parse(ShapeRecord.Empty.With(ShapeRecord.State, history).ToJson())!.Subjects[ShapeRecord.State];

        Assert.Equal((5, shapes[3].Id), (read.Shapes.Count, read.Shapes[read.Running].Id));
    }

    [Fact]
    public void An_import_adds_the_shapes_of_a_backup_unless_the_running_release_lacks_something()
    {
        var backup = RecordOf(typeof(Renamed), typeof(Credit));
        var merged = RecordOf(typeof(Extended)).Importing(backup)!;
        var history = merged.Subjects[ShapeRecord.State];

        Assert.Equal((ShapeOf(typeof(Extended)).Id, true), (history.Shapes[history.Running].Id, history.Explains("funds")));
        Assert.Same(merged, merged.Importing(backup));
        Assert.True(RecordOf(typeof(Credit)).Importing(backup)!.Subjects[ShapeRecord.State].Explains("funds"));
        Assert.Null(RecordOf(typeof(Owned)).Importing(backup));
    }

    private static RoomJson JsonWith(JsonNamingPolicy policy)
    {
        var options = new JsonSerializerOptions(JsonSerializerOptions.Web) { PropertyNamingPolicy = policy };
        options.MakeReadOnly(populateMissingResolver: true);
        return new(options, []);
    }

    private static Shape ShapeOf(Type type, int version = 1) => Shape.Of(Json.ForStored(type).Options.GetTypeInfo(type), version);

    private static string PathsOf(IEnumerable<Lack> lacks) => string.Join(' ', lacks.Select(lack => lack.Path));

    private static ShapeHistory HistoryOf(params Type[] releases) =>
        releases.Aggregate(ShapeHistory.Of(ShapeOf(releases[0])), (history, type) => history.Started(ShapeOf(type)));

    private static ShapeRecord RecordOf(params Type[] releases) => ShapeRecord.Empty.With(ShapeRecord.State, HistoryOf(releases));
}
