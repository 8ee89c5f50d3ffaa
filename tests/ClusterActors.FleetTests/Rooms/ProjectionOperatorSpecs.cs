using System.Collections.Concurrent;
using System.Net.Http.Json;
using ClusterActors.Node.Tests.Operator;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Tests;
using ClusterActors.Web.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.FleetTests.Rooms;

/// <summary><c>clusteractors projections</c>, the HTTP API and an import against a fleet.</summary>
public sealed class ProjectionOperatorSpecs(PostgreSqlServer server) : IClassFixture<PostgreSqlServer>
{
    public sealed record Stock(int Units = 0);

    public sealed record Add(int Units) : IRoomCall;

    [Room("stock")]
    public sealed class StockRoom : Room<Stock>
    {
        public void Handle(Add add) => Save(new Stock(State.Units + add.Units));

        protected override Stock Initial() => new();
    }

    public sealed class StockRows(ConcurrentDictionary<string, SavedRoom<Stock>> rows) : IRoomProjection<Stock>
    {
        public Task ApplyAsync(IReadOnlyList<SavedRoom<Stock>> rooms, CancellationToken cancel)
        {
            if (rooms.Any(room => room.State?.Units < 0))
                throw new FormatException("Negative\u001b[2J.");
            foreach (var room in rooms)
                rows.AddOrUpdate(room.Id, room, (_, row) => row.Version < room.Version ? room : row);
            return Task.CompletedTask;
        }
    }

    private const int Rooms = 20;
    private const string Name = "stock/StockRows";

    [SkippableFact]
    [Trait("Category", "Soak")]
    public Task The_rows_follow_a_rebuild_and_a_restore_on_the_embedded_store() =>
        An_operator_sees_a_failing_room_and_the_rows_follow_a_rebuild_and_a_restore(usesPostgreSql: false);

    [SkippableTheory]
    [InlineData(true)]
    public async Task An_operator_sees_a_failing_room_and_the_rows_follow_a_rebuild_and_a_restore(bool usesPostgreSql)
    {
        using var folder = new ScratchFolder();
        var backup = Path.Combine(folder.Path, "fleet.backup");
        ConcurrentDictionary<string, SavedRoom<Stock>> rows = [];
        var database = usesPostgreSql ? await server.CreateSchemaAsync() : null;
        var settings = WebApp.Fleet(2);
        var manager = $"127.0.0.1:{settings[0].Single(setting => setting.StartsWith("clustersPort=", StringComparison.Ordinal)).Split('=')[1]}";
        await using var first = Create(settings[0]);
        await using var second = Create(settings[1]);
        second.App.MapClusterActorsDashboard("/fleet");
        await Task.WhenAll(first.StartAsync(), second.StartAsync());
        await AddToAllAsync();
        await RowsHaveAsync(1);
        await ShowsAsync(0, ", ended ", "projections", "list");

        await first.Get<IRooms>().Get<StockRoom>("bad").CallAsync(new Add(-1));
        await ShowsAsync(0, ": FormatException: Negative?[2J.", "projections", "list");
        var listed = await Fleet.ApiReplyAsync(() => second.Client.GetAsync("/fleet/api/v1/projections"), reply => reply["silent"]!.AsArray().Count == 0);
        Assert.Equal("bad", (string?)listed["projections"]![0]!["failingRooms"]![0]!["id"]);
        await ShowsAsync(0, "", "backup", "export", backup);

        rows.Clear();
        await ShowsAsync(1, $"The names are {Name}.", "projections", "rebuild", "stock/Other");
        await ShowsAsync(0, "0 delivered, 0 failed, in progress since ", "projections", "rebuild", Name);
        await ShowsAsync(0, $"existing rooms: {Rooms} delivered, 1 failed, ended ", "projections", "list");
        await RowsHaveAsync(1);

        await AddToAllAsync();
        await RowsHaveAsync(2);
        Assert.DoesNotContain("projection", await ShowsAsync(1, " collisions:", "backup", "import", backup, "--dry-run"), StringComparison.Ordinal);
        await ShowsAsync(0, $"The projection {Name} is being rebuilt.", "backup", "import", backup, "--overwrite");
        await RowsHaveAsync(1);

        rows.Clear();
        await Fleet.ApiReplyAsync(() => second.Client.PostAsJsonAsync("/fleet/api/v1/projections/rebuild", new { name = Name }));
        await RowsHaveAsync(1);

        WebApp Create(string[] own) => database is null
            ? new(services => AddRooms(services).AddClusterActors(), "Development", own)
            : new(
                services => AddRooms(services).AddClusterActors().AddClusterActorsPostgreSql(database),
                "Development",
                [.. own.Where(setting => !setting.StartsWith("clustersServer=", StringComparison.Ordinal))]);

        IServiceCollection AddRooms(IServiceCollection services) =>
            services.AddSingleton(rows).Configure<RoomOptions>(rooms => rooms.CallTimeout = Eventually.Limit).AddRoomProjection<StockRoom, StockRows>();

        Task AddToAllAsync() => Task.WhenAll(Enumerable.Range(0, Rooms).Select(id => first.Get<IRooms>().Get<StockRoom>($"{id}").CallAsync(new Add(1))));

        Task RowsHaveAsync(int units) => Eventually.EqualsAsync(Rooms, () => rows.Values.Count(row => row.State?.Units == units), $"the rows with {units}");

        async Task<string> ShowsAsync(int exitCode, string text, params string[] arguments)
        {
            var output = "";
            await Eventually.HoldsAsync(
                async () =>
                {
                    var console = CapturedConsole.WithRealTime();
                    var actual = await console.RunAsync([.. arguments, "--manager", manager]);
                    output = console.Output + console.Errors;
                    return actual == exitCode && output.Contains(text, StringComparison.Ordinal);
                },
                () => $"{string.Join(' ', arguments)} shows {text}\n{output}");
            return output;
        }
    }
}
