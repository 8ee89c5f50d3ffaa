using System.Security.Cryptography;
using System.Text.Json;
using ClusterActors.Node.Tests.Operator;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Tests;
using ClusterActors.Web.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ClusterActors.FleetTests.Backup;

/// <summary>The rows of a room through a backup, a restore, a move to the other store, and <c>rooms rows</c>.</summary>
[Trait("Subject", "PostgreSQL")]
public sealed class TableBackupSpecs(PostgreSqlServer server) : IClassFixture<PostgreSqlServer>
{
    public sealed record Card(string Text);

    public sealed record Fill(int First, int Count, string Text) : IRoomCall;

    public sealed record Discard(string Key) : IRoomCall;

    public sealed record Survey : IRoomQuery<string>;

    [Room("deck")]
    public sealed class DeckRoom : Room<int>
    {
        [RoomTable("cards")]
        private readonly RoomTable<Card> _cards = new();

        public void Handle(Fill fill)
        {
            foreach (var (key, card) in CardsOf(fill))
                _cards.Put(key, card);
        }

        public void Handle(Discard discard) => _cards.Remove(discard.Key);

        public string Handle(Survey query) => HashOf(_cards);

        protected override int Initial() => 0;
    }

    // The stores escape some of these characters, and a terminal obeys others.
    private const string Id = "-{a}/100%é";
    private const string Text = "<b>\0\u001b[2J\u0085\u202e\"😀";
    private const int Batch = 300;

    [SkippableTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Every_row_survives_an_overwrite_after_a_compaction_and_a_move_to_the_other_store(bool beginsOnPostgreSql)
    {
        using var folder = new ScratchFolder();
        var backup = Path.Combine(folder.Path, "fleet.backup");
        var database = await server.CreateSchemaAsync();
        SortedDictionary<string, Card> saved = new(StringComparer.Ordinal);
        await using (var first = await Instance.StartAsync(beginsOnPostgreSql ? database : null))
        {
            foreach (var fill in new Fill[] { new(0, Batch, Text), new(Batch, Batch, Text), new(100, Batch, "edited"), new(7, 1, "recent") })
            {
                await first.Room.CallAsync(fill);
                foreach (var (key, card) in CardsOf(fill))
                    saved[key] = card;
            }

            await first.Room.CallAsync(new Discard(saved.Keys.First()));
            saved.Remove(saved.Keys.First());
            await first.RunAsync("backup", "export", backup);
            var exported = await first.SegmentsAsync();

            // So many replaced rows make the room merge all its runs, and remove the segments of the backup.
            await Eventually.HoldsAsync(
                async () =>
                {
                    await first.Room.CallAsync(new Fill(500, Batch, "later"));
                    return !(await first.SegmentsAsync()).Intersect(exported).Any();
                },
                () => "the room has removed its segments");
            var later = await first.SegmentsAsync();
            await first.RunAsync("backup", "import", backup, "--overwrite");

            await first.HasAsync(saved);
            Assert.Empty((await first.SegmentsAsync()).Intersect(later));
        }

        await using var second = await Instance.StartAsync(beginsOnPostgreSql ? null : database);
        await second.RunAsync("backup", "import", backup);

        await second.HasAsync(saved);
        Assert.Contains($"cards  {saved.Count} rows, ", await second.RunAsync("rooms", "show", "--", "deck", Id), StringComparison.Ordinal);
        var page = await second.RunAsync("rooms", "rows", "--after", saved.Keys.First(), "--", "deck", Id, "cards");
        Assert.Equal(saved.Keys.Skip(1).Take(20), page.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split("  ")[0]));
        Assert.Contains("Its tables are: cards.", await second.RunAsync(1, "rooms", "rows", "deck", "a", "card"), StringComparison.Ordinal);
        Assert.Contains("room type 'decks'", await second.RunAsync(1, "rooms", "rows", "decks", "a", "cards"), StringComparison.Ordinal);
    }

    private static IEnumerable<(string Key, Card Card)> CardsOf(Fill fill) =>
        Enumerable.Range(fill.First, fill.Count).Select(number => ($"<é>/{number:D4}", new Card($"{number} {fill.Text}".PadRight(1000))));

    private static string HashOf(IEnumerable<KeyValuePair<string, Card>> cards) =>
        Convert.ToHexString(SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(cards.ToList())));

    private sealed class Instance(WebApp app, int port) : IAsyncDisposable
    {
        public IRoomRef Room => app.Get<IRooms>().Get<DeckRoom>(Id);

        public static async Task<Instance> StartAsync(string? database)
        {
            var port = FreePort.Next();
            string[] store = database is null ? [$"clustersServer=127.0.0.1:{port}"] : [];
            var app = await new WebApp(Add, "Development", ["node=app", $"clustersPort={port}", "akkaPort=0", .. store]).StartAsync();
            await app.HealthAsync(entry => entry.Status == HealthStatus.Healthy);
            return new(app, port);

            void Add(IServiceCollection services)
            {
                services.AddRoom<DeckRoom>().Configure<RoomOptions>(rooms => rooms.CallTimeout = Eventually.Limit).AddHealthChecks().AddClusterActors();
                if (database is not null)
                    services.AddClusterActorsPostgreSql(database);
            }
        }

        /// <summary>Checks the rows that the room has loaded, and those that the command exports.</summary>
        public async Task HasAsync(SortedDictionary<string, Card> cards)
        {
            Assert.Equal(HashOf(cards), await Room.CallAsync(new Survey()));
            var lines = (await RunAsync("rooms", "rows", "--all", "--json", "--", "deck", Id, "cards")).Split('\n', StringSplitOptions.RemoveEmptyEntries);
            Assert.Equal(
                cards.Select(card => (Id, card.Key, 1, card.Value)),
                lines.Select(line => JsonSerializer.Deserialize<Line>(line, JsonSerializerOptions.Web)!)
                    .Select(line => (line.Id, line.Key, line.Version, line.Row)));
        }

        public async Task<List<string>> SegmentsAsync() => await app.Get<RoomRuntime>().Node.Store
            .ListRoomsAsync("~history", "", after: null, default)
            .Where(segment => segment.Value.Json.Span.StartsWith("{\"rows\""u8)).Select(segment => segment.Key).ToListAsync();

        public Task<string> RunAsync(params string[] arguments) => RunAsync(exitCode: 0, arguments);

        public async Task<string> RunAsync(int exitCode, params string[] arguments)
        {
            var console = CapturedConsole.WithRealTime();
            var actual = await console.RunAsync([.. arguments[..2], "--manager", $"127.0.0.1:{port}", "--timeout", "60", .. arguments[2..]]);
            Assert.True(actual == exitCode, console.Output + console.Errors);
            return exitCode == 0 ? console.Output : console.Errors;
        }

        public ValueTask DisposeAsync() => app.DisposeAsync();

        private sealed record Line(string Id, string Key, int Version, Card Row);
    }
}
