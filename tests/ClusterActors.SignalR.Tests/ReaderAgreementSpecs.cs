using System.Collections.Immutable;
using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Client;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests;

/// <summary>Random states of all supported shapes, as a view and as history entries, through every reader and protocol.</summary>
[Trait("Category", "Slow")]
public sealed class ReaderAgreementSpecs(JavaScriptClient javaScript) : IClassFixture<JavaScriptClient>
{
    public interface IPrize;

    public abstract record Move(int Id);

    public sealed record Pass(int Id) : Move(Id);

    public record Say(int Id, string Text) : Move(Id);

    public sealed record Quote(int Id, string Text, Move Quoted) : Say(Id, Text);

    /// <summary>A base class with members, which a history names all the same.</summary>
    public record Note(Move Move);

    public sealed record Comment(Move Move, string User) : Note(Move);

    public sealed record Medal((int Row, int Seat) Place) : IPrize;

    [JsonDerivedType(typeof(Bonus), "bonus")]
    public record Score(decimal Points);

    public sealed record Bonus(decimal Points, DayOfWeek Day) : Score(Points);

    public sealed class Team
    {
        private readonly List<string> _players = [];

        public IReadOnlyList<string> Players => _players;

        public Stack<int> Undo { get; } = new();

        public double Average { get; private set; }

        public static Team Of(string player, double average)
        {
            var team = new Team { Average = average };
            team._players.Add(player);
            team.Undo.Push(1);
            team.Undo.Push(2);
            return team;
        }
    }

    public sealed record Stage(
        int Round, string Text, ImmutableList<Move> Moves, Dictionary<string, Move?> Seats, Score Score, IPrize? Prize, Team? Team, DateTimeOffset At);

    public sealed record Show(Stage Stage, Note Note) : IRoomCall;

    public sealed record Erase(long Number) : IRoomCall;

    [Room("stage")]
    public sealed class StageRoom : Room<Stage>, IRoomView<Stage>
    {
        public Stage View(string? viewer) => State;

        public void Handle(Show show)
        {
            History.Append(show.Note);
            Save(show.Stage);
        }

        public void Handle(Erase erase) => History.Erase(erase.Number);

        protected override Stage Initial() => Empty;
    }

    public sealed class StageHub(IRooms rooms) : Hub
    {
        public IAsyncEnumerable<RoomChange> Watch(CancellationToken cancel) => rooms.Get<StageRoom>("a").WatchChangesAsync(null, cancel);

        public IAsyncEnumerable<HistoryEntry<Note>> Notes(long after, CancellationToken cancel) =>
            rooms.Get<StageRoom>("a").WatchHistoryAsync<Note>(after, cancel);

        public IAsyncEnumerable<HistoryChange<Note>> Changes(long after, CancellationToken cancel) =>
            rooms.Get<StageRoom>("a").WatchHistoryChangesAsync<Note>(after, cancel);

        public IAsyncEnumerable<HistoryChange<JsonElement>> RawNotes(long after, CancellationToken cancel) =>
            rooms.Get<StageRoom>("a").WatchHistoryChangesAsync<JsonElement>(after, cancel);

        public IAsyncEnumerable<HistoryEntry<JsonObject>> OpenNotes(long after, CancellationToken cancel) =>
            rooms.Get<StageRoom>("a").WatchHistoryAsync<JsonObject>(after, cancel);

        public Task<IReadOnlyList<HistoryEntry<Note>>> Newest() => rooms.Get<StageRoom>("a").ReadHistoryAsync<Note>(limit: 1);
    }

    private const int Rounds = 60;

    // The text makes patches smaller than snapshots.
    private static readonly Stage Empty = new(0, new string('x', 3000), [], [], new(0), null, null, DateTimeOffset.UnixEpoch);
    private static readonly string[] Words = ["", "Ann", "ann", "a/b", "~0", "😀", "\"", "__proto__", "$type", "7", "12", "2024-05-06T07:08:09+02:00"];

    [SkippableTheory]
    [InlineData("json")]
    [InlineData("newtonsoft")]
    [InlineData("messagepack")]
    public async Task Every_reader_gets_the_value_that_the_room_gave(string protocol)
    {
        Skip.If(javaScript.Problem is not null, javaScript.Problem);
        using var data = new TemporaryFiles();
        using var limit = new CancellationTokenSource(2 * Eventually.Limit);
        await using var app = await StartAsync(data, protocol);
        var url = app.Urls.Single();
        var room = app.Services.GetRequiredService<IRooms>().Get<StageRoom>("a");
        await using var connection = WithProtocol(new HubConnectionBuilder().WithUrl($"{url}/stage"), protocol).Build();
        await connection.StartAsync(limit.Token);
        var options = new LiveOptions { OnError = failure => Assert.Fail(failure.ToString()) };
        await using var server = room.WatchAsync<Stage>().GetAsyncEnumerator(limit.Token);
        await using var client = connection.WatchAsync<Stage>("Watch", [], options).GetAsyncEnumerator(limit.Token);
        await using var notes = connection.FollowAsync<Note>("Notes", [], options).GetAsyncEnumerator(limit.Token);
        await using var rawNotes = connection.FollowChangesAsync<JsonElement>("RawNotes", [], options).GetAsyncEnumerator(limit.Token);
        await using var openNotes = connection.FollowAsync<JsonObject>("OpenNotes", [], options).GetAsyncEnumerator(limit.Token);
        using var http = new HttpClient();
        using var page = await StartPageAsync(url, protocol);
        var random = new Random(protocol.Length);
        var stage = Empty;

        try
        {
            for (var round = 1; round <= Rounds; round++)
            {
                stage = Change(random, stage) with { Round = round };
                var note = random.Next(2) == 0 ? new Note(MoveOf(random)) : new Comment(MoveOf(random), "Ann");
                await room.CallAsync(new Show(stage, note));

                var expected = Describe(stage).ToJsonString();
                Assert.Equal(expected, Describe(await ViewOfAsync(server, round)).ToJsonString());
                Assert.Equal(expected, Describe(await ViewOfAsync(client, round)).ToJsonString());
                Assert.True(await notes.MoveNextAsync());
                Assert.Equal(note, notes.Current.Value);
                Assert.True(await rawNotes.MoveNextAsync() && await openNotes.MoveNextAsync());
                Assert.Equal(note.Move.Id, rawNotes.Current.Value.GetProperty("move").GetProperty("id").GetInt32());
                Assert.Equal(note.Move.Id, (int)openNotes.Current.Value["move"]!["id"]!);
                var newest = await http.GetFromJsonAsync<JsonNode>($"{url}/newest", limit.Token);
                Assert.Equal(Describe(note).ToJsonString(), newest![0]!["value"]!.ToJsonString());

                await page.StandardInput.WriteLineAsync($"{round}");
                var line = await page.StandardOutput.ReadLineAsync(limit.Token);
                var shown = JsonNode.Parse(line ?? throw new InvalidOperationException(await page.StandardError.ReadToEndAsync(limit.Token)))!;
                var inJavaScript = Describe(stage with { Seats = new(stage.Seats.OrderBy(seat => int.TryParse(seat.Key, out var index) ? index : 99)) });
                Assert.Equal(inJavaScript.ToJsonString(), shown["patched"]!.ToJsonString());
                Assert.Equal(inJavaScript.ToJsonString(), shown["fresh"]!.ToJsonString());
                Assert.Equal(Describe(note).ToJsonString(), shown["followed"]!.ToJsonString());
                Assert.Equal(Describe(note).ToJsonString(), shown["read"]!.ToJsonString());
            }
        }
        finally
        {
            page.Kill();
        }

        await room.CallAsync(new Erase(1));
        Assert.True(await rawNotes.MoveNextAsync());
        Assert.Equal((1, FollowedChangeKind.Erased), (rawNotes.Current.Number, rawNotes.Current.Kind));
        Assert.Equal("""{"number":1,"kind":"Erased"}""", await http.GetStringAsync(new Uri($"{url}/erased"), limit.Token));

        await connection.StopAsync(limit.Token);
        await app.StopAsync(limit.Token);
    }

    private static Move MoveOf(Random random) => random.Next(3) switch
    {
        0 => new Pass(random.Next(9)),
        1 => new Say(random.Next(9), Words[random.Next(Words.Length)]),
        _ => new Quote(random.Next(9), Words[random.Next(Words.Length)], MoveOf(random)),
    };

    private static Stage Change(Random random, Stage stage)
    {
        var word = Words[random.Next(Words.Length)];
        var moves = stage.Moves.RemoveAll(_ => random.Next(8) == 0);
        var seats = stage.Seats.Where(seat => seat.Key != word && random.Next(12) > 0).ToList();
        seats.Insert(random.Next(seats.Count + 1), new(word, random.Next(4) == 0 ? null : MoveOf(random)));
        return stage with
        {
            Text = stage.Text + word,
            Moves = moves.Insert(random.Next(moves.Count + 1), MoveOf(random)),
            Seats = new(seats),
            Score = random.Next(2) == 0 ? new Score(random.Next(9) + 0.25m) : new Bonus(random.Next(9), (DayOfWeek)random.Next(7)),
            Prize = random.Next(2) == 0 ? null : new Medal((random.Next(3), random.Next(3))),
            Team = random.Next(4) == 0 ? null : Team.Of(word, random.Next(3) == 0 ? double.NaN : random.Next(9) / 4.0),
            At = stage.At.AddMinutes(random.Next(2)).ToOffset(TimeSpan.FromHours(random.Next(3))),
        };
    }

    /// <summary>Returns the JSON that a reader must get, without the code that is being tested.</summary>
    private static JsonObject Describe(Stage stage) => new()
    {
        ["round"] = stage.Round,
        ["text"] = stage.Text,
        ["moves"] = new JsonArray([.. stage.Moves.Select(Describe)]),
        ["seats"] = new JsonObject(stage.Seats.Select(seat => KeyValuePair.Create(seat.Key, Describe(seat.Value)))),
        ["score"] = JsonSerializer.SerializeToNode(stage.Score, JsonSerializerOptions.Web),
        ["prize"] = stage.Prize is Medal { Place: var (row, place) }
            ? new JsonObject { ["$type"] = "Medal", ["place"] = new JsonObject { ["item1"] = row, ["item2"] = place } }
            : null,
        ["team"] = stage.Team is { } team
            ? new JsonObject
            {
                ["players"] = JsonSerializer.SerializeToNode(team.Players),
                ["undo"] = JsonSerializer.SerializeToNode(team.Undo),
                ["average"] = double.IsNaN(team.Average) ? "NaN" : team.Average,
            }
            : null,
        ["at"] = stage.At.ToString("yyyy-MM-ddTHH:mm:sszzz", null),
    };

    private static JsonObject Describe(Note note) => note is Comment comment
        ? new() { ["$type"] = "Comment", ["user"] = comment.User, ["move"] = Describe(note.Move) }
        : new() { ["move"] = Describe(note.Move) };

    private static JsonNode? Describe(Move? move) => move switch
    {
        Quote quote => new JsonObject { ["$type"] = "Quote", ["quoted"] = Describe(quote.Quoted), ["text"] = quote.Text, ["id"] = quote.Id },
        Say say => new JsonObject { ["$type"] = "Say", ["text"] = say.Text, ["id"] = say.Id },
        Pass pass => new JsonObject { ["$type"] = "Pass", ["id"] = pass.Id },
        _ => null,
    };

    private static async Task<Stage> ViewOfAsync(IAsyncEnumerator<Stage> views, int round)
    {
        do
            Assert.True(await views.MoveNextAsync());
        while (views.Current.Round < round);
        return views.Current;
    }

    private static TBuilder WithProtocol<TBuilder>(TBuilder builder, string protocol)
        where TBuilder : ISignalRBuilder => protocol switch
        {
            "newtonsoft" => builder.AddNewtonsoftJsonProtocol(),
            "messagepack" => builder.AddMessagePackProtocol(),
            _ => builder,
        };

    private static async Task<WebApplication> StartAsync(TemporaryFiles data, string protocol)
    {
        var builder = WebFleet.CreateBuilder($"dataDirectory={data.Root}");
        WithProtocol(builder.Services.AddRoom<StageRoom>().AddSignalR(), protocol).AddClusterActors();
        var app = builder.Build();
        app.MapClusterActorsScripts();
        app.MapHub<StageHub>("/stage");
        app.MapGet("/newest", (IRooms rooms) => rooms.Get<StageRoom>("a").ReadHistoryAsync<Note>(limit: 1));
        app.MapGet("/erased", () => new HistoryChange<ImmutableArray<int>>(1, HistoryChangeKind.Erased, default));
        await app.StartAsync().WaitAsync(Eventually.Limit);
        return app;
    }

    private async Task<Process> StartPageAsync(string url, string protocol)
    {
        var script = javaScript.Files.Write("readers.page.js", await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "readers.page.js")));
        return Process.Start(new ProcessStartInfo("node", [script, url, protocol])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
    }
}
