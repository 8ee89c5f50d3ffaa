using ClusterActors.Node.Tests.Manual;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.Tests;
using ClusterActors.SignalR;
using Xunit.Abstractions;

namespace ClusterActors.FleetTests.Rooms;

/// <summary>Upgrades a fleet of the previous release one node at a time and rolls it back, while pages send commands and watch their rooms.</summary>
[Trait("Category", "Gate")]
public sealed class LiveUpgradeSpecs(PostgreSqlServer server, ITestOutputHelper output) : IClassFixture<PostgreSqlServer>
{
    // So many that each node gets one.
    private const int BoardCount = 30;
    private const int LatestCount = 5;

    // Each viewer has a view of its own, with a list that every post changes.
    private static readonly string Source = $$"""
        using System.Collections.Immutable;
        using ClusterActors.Rooms;
        using ClusterActors.SignalR;
        using Microsoft.AspNetCore.SignalR;
        using Microsoft.Extensions.DependencyInjection;

        public sealed record Post(string User, int Serial) : IRoomCall<long>;
        public sealed record Board(long Count, ImmutableDictionary<string, int> ByUser, Post[] Latest);
        public sealed record BoardView(long Count, int Own, Post[] Latest);

        [Room("board")]
        public sealed class BoardRoom : Room<Board>, IRoomView<BoardView>
        {
            protected override Board Initial() => new(0, ImmutableDictionary<string, int>.Empty, []);

            public BoardView View(string? viewer) => new(State.Count, CountOf(viewer!), State.Latest);

            public long Handle(Post post)
            {
                History.Append(post);
                Post[] latest = [.. State.Latest.Append(post).TakeLast({{LatestCount}})];
                Save(new Board(State.Count + 1, State.ByUser.SetItem(post.User, CountOf(post.User) + 1), latest));
                return State.Count;
            }

            private int CountOf(string user) => State.ByUser.TryGetValue(user, out var count) ? count : 0;
        }

        public sealed class BoardHub(IRooms rooms) : Hub
        {
            public IAsyncEnumerable<RoomChange> Watch(string id, string user, CancellationToken cancel) =>
                rooms.Get<BoardRoom>(id).As(user).WatchChangesAsync(cancellation: cancel);

            public IAsyncEnumerable<HistoryEntry<Post>> Posts(string id, long after, CancellationToken cancel) =>
                rooms.Get<BoardRoom>(id).WatchHistoryAsync<Post>(after, cancel);

            public Task<long> Post(string id, Post post, string key) => rooms.Get<BoardRoom>(id).As(post.User).CallOnceAsync(post, key);
        }

        public sealed class BoardHandler(IServiceProvider provider) : HubHandler(provider)
        {
            public static void ConfigureServices(IServiceCollection services) =>
                services.AddHubHandler(hubs => hubs.MapHub<BoardHub>("/board")).AddRoom<BoardRoom>();
        }
        """;

    [SkippableFact]
    public Task Commands_take_effect_once_and_pages_stay_live_through_an_upgrade_and_a_rollback() => UpgradeAndRollBackAsync(database: null, sharedBoards: 6);

    [SkippableFact]
    [Trait("Category", "Soak")]
    public async Task Commands_take_effect_once_and_pages_stay_live_on_PostgreSQL() =>
        await UpgradeAndRollBackAsync(await server.CreateSchemaAsync(), sharedBoards: BoardCount);

    /// <summary>Compiles the handler against the previous release, beside the package of hubs that it brings. Returns its setting.</summary>
    private static string Deploy(string folder)
    {
        string[] libraries = [PreviousRelease.SignalR, .. Directory.GetFiles(Path.GetDirectoryName(PreviousRelease.Node)!, "ClusterActors.*.dll")];
        var handler = UserCode.Compile(Path.Combine(folder, "Boards.dll"), Source, libraries);
        File.Copy(PreviousRelease.SignalR, Path.Combine(folder, Path.GetFileName(PreviousRelease.SignalR)));
        return $"worker.handler=\"BoardHandler, {handler}\"";
    }

    /// <summary>Waits until each node runs rooms, and each page has then posted and seen its post.</summary>
    private static async Task AreLiveAsync(RoomFleet fleet, List<BoardPage> pages)
    {
        await fleet.IsWholeAsync();
        await Eventually.HoldsAsync(
            async () => await fleet.AskAsync(new RoomsRequest()) is { Workers.Count: 3 } view
                && view.Workers.All(worker => worker.Types.Any(type => type is { Type: "board", Live: > 0 })),
            () => $"each node runs rooms\n{fleet.Context()}");

        // The next reply can be that of a command which is already in flight.
        var later = pages.ToDictionary(page => page, page => page.Acknowledged.Count + 1);
        await AllPagesAsync(fleet, pages, "show a new post", page => page.Shows(page.Acknowledged.ElementAtOrDefault(later[page])?.Number ?? long.MaxValue));
    }

    private static Task AllPagesAsync(RoomFleet fleet, List<BoardPage> pages, string expectation, Func<BoardPage, bool> condition) => Eventually.HoldsAsync(
        () => Task.FromResult(pages.All(condition)),
        () => $"all pages {expectation}\n{string.Join('\n', pages.Where(page => !condition(page)).Take(10))}\n{fleet.Context()}");

    private static void AssertAgreement(IEnumerable<BoardPage> pagesOfBoard)
    {
        // A command that ran twice would leave a gap between the replies, and a lost one would share its number with another.
        var posts = pagesOfBoard.SelectMany(page => page.Acknowledged).OrderBy(post => post.Number).ToList();
        Assert.Equal(Enumerable.Range(1, posts.Count), posts.Select(post => (int)post.Number));
        foreach (var page in pagesOfBoard)
        {
            Assert.Equal(posts, page.History);
            Assert.Equal(posts.Count, page.Views.Last().Count);
            foreach (var view in page.Views)
            {
                var shown = posts.Take((int)view.Count).Select(post => post.Value).ToList();
                Assert.Equal(shown.TakeLast(LatestCount), view.Latest);
                Assert.Equal(shown.Count(post => post.User == page.User), view.Own);
            }
        }
    }

    private async Task UpgradeAndRollBackAsync(string? database, int sharedBoards)
    {
        using var folder = new ScratchFolder();
        var handler = Deploy(folder.Path);
        await using var fleet = new RoomFleet(["b1", "b2", "b3"], database: database);
        var ports = fleet.Members.ToDictionary(member => member, _ => FreePort.Next());
        await Task.WhenAll(fleet.Members.Select(member => StartAsync(member, isUpgraded: false)));

        // A shared board has a page on each node, so both versions watch it. Each board has a page that goes to another node when its own stops.
        List<BoardPage> pages = [];
        try
        {
            for (var board = 0; board < BoardCount; board++)
            {
                if (board < sharedBoards)
                    pages.AddRange(ports.Select(port => new BoardPage($"board-{board}", $"user-of-{port.Key.Node}", port.Value)));
                pages.Add(new BoardPage($"board-{board}", "roaming-user", [.. ports.Values.Skip(board % 3), .. ports.Values.Take(board % 3)]));
            }

            await AreLiveAsync(fleet, pages);
            await ReplaceNodesAsync(isUpgraded: true);
            await ReplaceNodesAsync(isUpgraded: false);

            await Task.WhenAll(pages.Select(page => page.StopPostingAsync()));
            var boards = pages.ToLookup(page => page.Board);
            await AllPagesAsync(fleet, pages, "show the last post", page => page.Shows(boards[page.Board].Sum(other => other.Acknowledged.Count)));
            Assert.All(boards, AssertAgreement);
            foreach (var errors in pages.SelectMany(page => page.Errors).CountBy(error => $"{error.GetType().Name}: {error.Message}"))
                output.WriteLine($"{errors.Value} times {errors.Key}");
        }
        finally
        {
            await Task.WhenAll(pages.Select(page => page.DisposeAsync().AsTask()));
        }

        async Task ReplaceNodesAsync(bool isUpgraded)
        {
            foreach (var member in fleet.Members)
            {
                await member.StopAsync();
                await StartAsync(member, isUpgraded);
                await AreLiveAsync(fleet, pages);
                output.WriteLine($"{member.Node} is {(isUpgraded ? "upgraded" : "rolled back")} after {pages.Sum(page => page.Acknowledged.Count)} commands");
            }
        }

        Task StartAsync(FleetMember member, bool isUpgraded)
        {
            member.Outer = isUpgraded ? [] : PreviousRelease.Outer;
            member.Settings.Clear();
            member.Settings.Add($"port=[{ports[member]}]");
            member.Settings.Add(handler);
            return member.StartAsync();
        }
    }
}
