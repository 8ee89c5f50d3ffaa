using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using ClusterActors.Testing;

namespace ClusterActors.Rooms.Tests;

/// <summary>A mutable state that is large enough for its room to compare fields before it serializes.</summary>
public sealed class LargeMutableStateSpecs
{
    private static readonly Dictionary<string, Action<Board>> Changes = new()
    {
        ["number"] = board => board.Cards[7].Votes++,
        ["text"] = board => board.Cards[7].Title = "other",
        ["nullable"] = board => board.Cards[7].Due = DateTimeOffset.UnixEpoch,
        ["struct"] = board => board.Cards[7].Owner = new Seat("ann", 2),
        ["added item"] = board => board.Cards.Add(new()),
        ["removed item"] = board => board.Cards.RemoveAt(board.Cards.Count - 1),
        ["order"] = board => board.Cards.Reverse(),
        ["item that moves to the next list"] = board => Move(board.Rows["a"], board.Rows["b"]),
        ["dictionary"] = board => board.Rows["c"] = [],
        ["set"] = board => board.Tags.Add("new"),
        ["array"] = board => board.Grid[1][0] = 9,
        ["bytes"] = board => board.Image[2] = 9,
        ["inside an immutable list"] = board => board.Pinned[0].Votes++,
        ["behind an interface"] = board => ((List<string>)board.Names).Add("bob"),
        ["in a class that only a converter knows"] = board => ((Score<int>)board.Score).Value++,
    };

    private interface IScore;

    private record struct Seat(string User, int Place);

    private sealed class Card
    {
        public string Title { get; set; } = "A title that makes the board large";

        public int Votes { get; set; }

        public DateTimeOffset? Due { get; set; }

        public Seat? Owner { get; set; } = new Seat("ann", 1);
    }

    private sealed class Score<T> : IScore
    {
        public T? Value { get; set; }
    }

    private sealed class ScoreConverter : JsonConverter<IScore>
    {
        public override IScore Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            new Score<int> { Value = reader.GetInt32() };

        public override void Write(Utf8JsonWriter writer, IScore value, JsonSerializerOptions options) => writer.WriteNumberValue(((Score<int>)value).Value);
    }

    private sealed class Board : IJsonOnSerializing
    {
        private static int _serializations;

        public static int Serializations => _serializations;

        public List<Card> Cards { get; set; } = [.. Enumerable.Range(0, 100).Select(index => new Card { Votes = index % 7 })];

        public Dictionary<string, List<int>> Rows { get; set; } = new() { ["a"] = [1, 2], ["b"] = [3] };

        public HashSet<string> Tags { get; set; } = ["old"];

        public int[][] Grid { get; set; } = [[1], [2]];

        public byte[] Image { get; set; } = [1, 2, 3];

        public ImmutableArray<Card> Pinned { get; set; } = [new()];

        public IReadOnlyList<string> Names { get; set; } = new List<string> { "ann" };

        [JsonConverter(typeof(ScoreConverter))]
        public IScore Score { get; set; } = new Score<int>();

        public JsonObject? Extra { get; set; }

        [JsonIgnore]
        public Board? Parent { get; set; }

        public void OnSerializing() => Interlocked.Increment(ref _serializations);
    }

    private sealed record Change(string Name) : IRoomCall;

    private sealed record ChangeInQuery(string Name) : IRoomQuery<int>;

    private sealed record Store(bool HasNode = false, bool HasCycle = false) : IRoomCall;

    private sealed record ChangeNode : IRoomCall;

    private sealed record Ask : IRoomQuery<int>;

    [Room("board")]
    private sealed class BoardRoom : Room<Board>
    {
        public void Handle(Store store) => Save(new() { Extra = store.HasNode ? [] : null, Parent = store.HasCycle ? WithCycle() : null });

        public void Handle(Change change) => Changes[change.Name](State);

        public void Handle(ChangeNode change) => State.Extra!["a"] = 1;

        public int Handle(ChangeInQuery change)
        {
            Changes[change.Name](State);
            return 0;
        }

        public int Handle(Ask query) => State.Cards.Count;

        protected override Board Initial() => new();

        private static Board WithCycle()
        {
            var board = new Board();
            return board.Parent = board;
        }
    }

    [Fact]
    public async Task Queries_do_not_serialize_it()
    {
        await using var room = TestRoom.Start<BoardRoom>();
        await room.CallAsync(new Store());
        var before = Board.Serializations;

        await room.CallAsync(new Ask());
        await room.CallAsync(new Ask());

        Assert.Equal(before, Board.Serializations);
    }

    [Fact]
    public async Task Each_change_in_place_is_saved_after_a_call_and_fails_a_query()
    {
        await using var room = TestRoom.Start<BoardRoom>();
        foreach (var (name, change) in Changes)
        {
            var expected = new Board();
            change(expected);
            await room.CallAsync(new Store());
            await room.CallAsync(new Change(name));
            Assert.Equal($"{name} {Json(expected)}", $"{name} {Json(await room.GetStateAsync<Board>())}");

            await room.CallAsync(new Store());
            await room.CallAsync(new Ask());
            var failure = await Assert.ThrowsAsync<RoomException>(() => room.CallAsync(new ChangeInQuery(name)));
            Assert.Contains("in place", failure.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_change_is_saved_if_the_state_has_a_JSON_node_or_a_cycle()
    {
        await using var room = TestRoom.Start<BoardRoom>();

        await room.CallAsync(new Store(HasNode: true));
        await room.CallAsync(new ChangeNode());
        Assert.Equal(1, (int?)(await room.GetStateAsync<Board>())!.Extra!["a"]);

        await room.CallAsync(new Store(HasCycle: true));
        await room.CallAsync(new Change("number"));
        Assert.Equal(1, (await room.GetStateAsync<Board>())!.Cards[7].Votes);
    }

    private static string Json(Board? board) => JsonSerializer.Serialize(board);

    private static void Move(List<int> from, List<int> to)
    {
        to.Insert(0, from[^1]);
        from.RemoveAt(from.Count - 1);
    }
}
