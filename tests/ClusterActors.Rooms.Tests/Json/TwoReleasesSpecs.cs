using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;
using ClusterActors.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

/// <summary>The running code meets states and calls of another release.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public class TwoReleasesSpecs
{
    private sealed record Player(int Id, int Score = 0);

    private sealed record Guest(string Name, int Score = 0);

    private sealed record Line(string Text);

    private sealed record Referee
    {
        public required string DisplayName { get; init; }
    }

    private union Side(Player, ImmutableList<Player>, string);

    private union Judge(Referee, string);

    private sealed record Card(string CardNumber);

    private sealed record Transfer(string AccountNumber);

    [JsonUnion(TypeClassifier = typeof(JsonUnionTypeStructuralClassifier))]
    private union Payment(Card, Transfer);

    private sealed record Game(
        int Round = 0,
        Player? Leader = null,
        ImmutableList<Player>? Players = null,
        ImmutableList<Guest>? Guests = null,
        ImmutableList<Line>? Chat = null,
        ImmutableDictionary<string, Line>? Seats = null,
        [property: JsonIgnore] int Retired = 0,
        ImmutableList<Side>? Sides = null,
        Side? Winner = null,
        Judge? Judge = null,
        Payment? Fee = null)
    {
        public int NextRound => Round + 1;
    }

    private sealed record Change : IRoomCall;

    [Room("game")]
    private class GameRoom(Func<Game, Game> change) : Room<Game>
    {
        public ValueTask HandleAsync(Change call, CancellationToken cancel)
        {
            Save(change(State));
            return default;
        }

        protected override Game Initial() => new();
    }

    [Room("game")]
    private sealed class MigratingRoom(Func<Game, Game> change) : GameRoom(change), IMigrateState
    {
        public static int StateVersion => 3;

        public static JsonNode Migrate(JsonNode state, int version)
        {
            if (version == 1 && state.AsObject().Remove("turn", out var turn))
                state["round"] = turn;
            else
                state["round"] = 10 * state["round"]!.GetValue<int>();
            return state;
        }
    }

    [Fact]
    public async Task Unknown_members_are_kept_at_any_depth_and_ignored_ones_are_dropped() => await ChangesAsync(
        """{"round":1,"nextRound":2,"retired":9,"title":"final","leader":{"id":1,"coins":5},"seats":{"a":{"text":"x","color":"red"},"b":{"text":"y","color":"blue"}}}""",
        game => game with { Round = game.Round + 1, Leader = game.Leader! with { Score = 7 }, Seats = game.Seats!.Remove("b") },
        """{"round":3,"leader":{"id":1,"score":7,"coins":5},"seats":{"a":{"text":"x","color":"red"}},"nextRound":4,"title":"final"}""",
        times: 2);

    [Fact]
    public async Task Items_keep_their_unknown_members_when_a_list_is_reordered_and_changed() => await ChangesAsync(
        """{"players":[{"id":1,"coins":10},{"id":2,"coins":20},{"id":3,"coins":30}],"guests":[{"name":"ann","vip":true},{"name":"bo"}],"chat":[{"text":"a","at":1},{"text":"b","at":2}]}""",
        game => game with { Players = [new(4), new(3, 9), new(1)], Guests = [new("cy"), new("ann", 1)], Chat = [new("edited"), new("b")] },
        """
        {"round":0,"players":[{"id":4,"score":0},{"id":3,"score":9,"coins":30},{"id":1,"score":0,"coins":10}],
         "guests":[{"name":"cy","score":0},{"name":"ann","score":1,"vip":true}],"chat":[{"text":"edited","at":1},{"text":"b","at":2}],"nextRound":1}
        """);

    [Fact]
    public async Task The_cases_of_a_union_keep_their_unknown_members() => await ChangesAsync(
        """{"sides":[{"id":1,"coins":1},"house",[{"id":2,"coins":2}]],"winner":{"id":3,"coins":3}}""",
        game => game with { Sides = game.Sides!.SetItem(0, new Player(1, 5)), Winner = new Player(3, 7) },
        """{"round":0,"sides":[{"id":1,"score":5,"$id":"case:Player","coins":1},"house",[{"id":2,"score":0,"coins":2}]],"""
        + """ "winner":{"id":3,"score":7,"$id":"case:Player","coins":3},"nextRound":1}""".TrimStart());

    [Fact]
    public async Task A_union_with_a_required_member_loads_beside_an_unknown_member() => await ChangesAsync(
        """{"judge":{"displayName":"ann"},"title":"final"}""",
        game => game with { Round = 1 },
        """{"round":1,"judge":{"displayName":"ann","$id":"case:Referee"},"nextRound":2,"title":"final"}""");

    [Fact]
    public async Task A_union_with_a_classifier_loads_and_keeps_an_unknown_member() => await ChangesAsync(
        """{"fee":{"cardNumber":"1","expiry":"May"}}""",
        game => game with { Round = 1 },
        """{"round":1,"fee":{"cardNumber":"1","$id":"case:Card","expiry":"May"},"nextRound":2}""");

    [Fact]
    public async Task An_object_with_another_id_does_not_inherit_unknown_members() => await ChangesAsync(
        """{"leader":{"id":1,"coins":5}}""", game => game with { Leader = new(2) }, """{"round":0,"leader":{"id":2,"score":0},"nextRound":1}""");

    [Fact]
    public async Task A_save_that_could_lose_an_unknown_member_fails()
    {
        const string Stored = """{"guests":[{"name":"ann","vip":true}]}""";
        await using var room = Start<GameRoom>(game => game with { Guests = [new("anne")] });
        await room.SetStateAsync(Stored);

        var failure = await Assert.ThrowsAsync<RoomException>(() => room.CallAsync(new Change()));

        Assert.Contains("the member $.guests[0].vip", failure.Message, StringComparison.Ordinal);
        Assert.Equal(Stored, (await room.GetStateAsync<JsonNode>())!.ToJsonString());
    }

    [Theory]
    [InlineData("""{"turn":2}""", 1, 21)]
    [InlineData("""{"round":2}""", 2, 21)]
    [InlineData("""{"round":2}""", 3, 3)]
    public async Task A_state_passes_each_later_migration_once(string stored, int version, int round)
    {
        await using var room = Start<MigratingRoom>(game => game with { Round = game.Round + 1 });
        await room.SetStateAsync(stored, version);

        await room.CallAsync(new Change());
        await room.RestartAsync();
        await room.CallAsync(new Change());

        var state = (await room.GetStateAsync<JsonObject>())!;
        Assert.Equal((round + 1, false), (state["round"]!.GetValue<int>(), state.ContainsKey("turn")));
    }

    [Fact]
    public async Task An_earlier_release_leaves_a_migrated_state_alone()
    {
        await using var room = Start<GameRoom>(game => game);
        await room.SetStateAsync("""{"round":2}""", stateVersion: 2);

        var failure = await Assert.ThrowsAsync<RoomException>(() => room.CallAsync(new Change()));

        Assert.Equal(RoomError.UnreadableState, failure.Error);
        Assert.Contains("The state has version 2, and GameRoom reads up to version 1", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\"JPY\"", false)]
    [InlineData("0", false)]
    [InlineData("null", true)]
    public async Task A_call_with_an_unknown_argument_runs_only_if_that_is_null(string value, bool runs)
    {
        await using var rooms = new RoomHarness();
        var json = Encoding.UTF8.GetBytes($$"""{"currency":{{value}}}""");
        await using var newer = new RoomHarness(route: _ => Relay.Changing(rooms.Router, wire => wire with { Payload = json }));

        var failure = (RoomException?)await Record.ExceptionAsync(() => newer.Room.CallAsync(new Increment()));

        Assert.Equal((runs ? 1 : 0, runs ? null : RoomError.Unknown), (rooms.Script.CountOf("increment"), failure?.Error));
        Assert.True(runs || failure!.Message.Contains("the argument $.currency", StringComparison.Ordinal), failure?.Message);
    }

    private static TestRoom Start<TRoom>(Func<Game, Game> change)
        where TRoom : Room => TestRoom.Start<TRoom>(services: services => services
            .AddSingleton(change)
            .Configure<RoomOptions>(options => options.Json.DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull));

    private static async Task ChangesAsync(string stored, Func<Game, Game> change, string expected, int times = 1)
    {
        await using var room = Start<GameRoom>(change);
        await room.SetStateAsync(stored);

        for (var time = 0; time < times; time++)
            await room.CallAsync(new Change());

        Assert.Equal(JsonNode.Parse(expected)!.ToJsonString(), (await room.GetStateAsync<JsonElement>()).GetRawText());
    }
}
