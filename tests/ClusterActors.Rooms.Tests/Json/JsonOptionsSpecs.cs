using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Time;
using ClusterActors.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

/// <summary>What JSON options do to stored and to published values.</summary>
public class JsonOptionsSpecs
{
    private sealed record Level(int BestTime = 0);

    private sealed record Player(int HighScore = 0, DayOfWeek Day = default, Level[]? AllLevels = null);

    private sealed record Score(int ExtraPoints) : IRoomCall<Player>;

    private sealed record Piece(Vector2 Position, (int Row, int Seat) Place, int HighScore);

    private abstract record Shape;

    private sealed record Circle(int Radius) : Shape;

    private sealed class Button
    {
        public readonly Action Click = () => { };

        public string Label { get; init; } = "ok";
    }

    private sealed class Prefixed : JsonNamingPolicy
    {
        public override string ConvertName(string name) => "x" + name;
    }

    [Room("player")]
    private sealed class PlayerRoom : Room<Player>
    {
        public Player Handle(Score call)
        {
            Save(State with { HighScore = State.HighScore + call.ExtraPoints });
            return State;
        }

        protected override Player Initial() => new();
    }

    [Theory]
    [InlineData("""{"highScore":70,"day":1,"allLevels":[{"bestTime":5,"newMember":2}]}""", true)]
    [InlineData("""{"high_score":70,"day":"Monday","all_levels":[{"best_time":5}]}""", false)]
    [InlineData("""{"high-score":70,"day":1,"all-levels":[{"best-time":5}]}""", true)]
    public async Task A_state_keeps_its_values_and_names_under_another_naming_policy(string stored, bool isSnakeCase)
    {
        await using var room = TestRoom.Start<PlayerRoom>(services: services => services.Configure<RoomOptions>(
            options => options.Json.PropertyNamingPolicy = isSnakeCase ? JsonNamingPolicy.SnakeCaseLower : JsonNamingPolicy.CamelCase));
        await room.SetStateAsync(stored);

        await room.CallAsync(new Score(1));
        var player = await room.CallAsync(new Score(1));

        Assert.Equal((72, DayOfWeek.Monday, 5), (player.HighScore, player.Day, player.AllLevels![0].BestTime));
        var expected = stored.Replace("70", "72", StringComparison.Ordinal).Replace("\"day\":1", "\"day\":\"Monday\"", StringComparison.Ordinal);
        Assert.Equal(expected, (await room.GetStateAsync<JsonNode>())!.ToJsonString());
    }

    [Fact]
    public async Task Of_two_spellings_that_version_0_8_has_stored_the_configured_one_counts()
    {
        await using var room = TestRoom.Start<PlayerRoom>(services: services => services.Configure<RoomOptions>(options => options.Json = SnakeCase()));
        await room.SetStateAsync("""{"high_score":5,"highScore":70}""");

        Assert.Equal(6, (await room.CallAsync(new Score(1))).HighScore);
    }

    [Fact]
    public async Task A_state_that_was_saved_with_a_custom_policy_is_refused_without_it()
    {
        var store = new MemoryRoomStore();
        await using (var first = new RoomHarness(store, options => options.Json.PropertyNamingPolicy = new Prefixed()))
            await first.Room.CallAsync(new Increment());
        await using var second = new RoomHarness(store);

        var failure = await Assert.ThrowsAsync<RoomException>(() => second.Room.CallAsync(new Increment()));

        Assert.Equal(RoomError.UnreadableState, failure.Error);
        Assert.Contains("writes HighScore as xHighScore", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Calls_and_replies_of_a_release_with_another_policy_keep_their_values()
    {
        await using var room = TestRoom.Start<PlayerRoom>(services: services => services.Configure<RoomOptions>(options => options.Json = SnakeCase()));
        var runtime = (RoomRuntime)room.Rooms;
        var now = RoomClock.System.Now;
        var score = new SerializedCall(nameof(Score), """{"extraPoints":7}"""u8.ToArray());
        var call = new OutgoingCall(new RoomKey("player", "test"), new CallRequest(score), now, now + 60_000);
        await using var older = new RoomHarness();

        var reply = await runtime.Caller.Start<JsonElement>(call, default);

        Assert.Equal(7, reply.GetProperty("high_score").GetInt32());
        Assert.Equal(new Player(7), older.Runtime.Types.Json.Dialects.Read(Encoding.UTF8.GetBytes(reply.GetRawText()), typeof(Player)).Value);
    }

    [Theory]
    [InlineData("none", """{"position":{"x":3,"y":4},"place":{"item1":5,"item2":6},"highScore":7}""")]
    [InlineData("hub", """{"position":{"x":3,"y":4},"place":{"item1":5,"item2":6},"high_score":7}""")]
    [InlineData("hub rooms", """{"Position":{"X":3,"Y":4},"Place":{"Item1":5,"Item2":6},"HighScore":7}""")]
    [InlineData("hub rooms publish", """{"position":{},"place":{},"highScore":7}""")]
    public async Task Values_are_published_with_their_fields_and_the_most_specific_options(string changed, string expected)
    {
        await using var rooms = new RoomHarness(options: options =>
        {
            options.HubJson = changed.Contains("hub", StringComparison.Ordinal) ? SnakeCase() : null;
            options.Json = changed.Contains("rooms", StringComparison.Ordinal) ? new() : options.Json;
            options.PublishJson = changed.Contains("publish", StringComparison.Ordinal) ? JsonSerializerOptions.Web : null;
        });

        await rooms.RunAsync(room => room.Publish(new Piece(new(3, 4), (5, 6), 7)));

        Assert.Equal([expected], rooms.Published);
    }

    [Fact]
    public async Task Texts_derived_types_and_types_with_unusable_fields_are_published()
    {
        await using var rooms = new RoomHarness();

        await rooms.RunAsync(room =>
        {
            room.PublishText("2024");
            room.Publish("2024");
            room.Publish<Shape>(new Circle(2));
            room.Publish(new Button());
        });

        Assert.Equal(["\"2024\"", "2024", """{"radius":2}""", """{"label":"ok"}"""], rooms.Published);
    }

    private static JsonSerializerOptions SnakeCase() =>
        new(JsonSerializerOptions.Web) { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower, Converters = { new JsonStringEnumConverter() } };
}
