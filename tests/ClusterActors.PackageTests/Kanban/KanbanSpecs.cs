using System.Globalization;
using ClusterActors.Rooms.Tests;

namespace ClusterActors.PackageTests.Kanban;

/// <summary>The sample Kanban and the hooks of <c>clusteractors/react</c>, installed from the packages.</summary>
[Collection(nameof(Packages))]
public sealed class KanbanSpecs(InstalledKanban kanban, PostgreSqlServer server) : IClassFixture<InstalledKanban>, IClassFixture<PostgreSqlServer>
{
    private const string Comments = ".feed li p";

    [SkippableFact]
    public async Task The_hooks_pass_their_specs_in_strict_mode()
    {
        var folder = await kanban.InstallAsync();
        File.Copy(Repository.PathOf("tests/ClusterActors.PackageTests/Kanban/hooks.test.mjs"), Path.Combine(folder, "hooks.test.mjs"));

        var (exitCode, output) = await Tools.RunNodeAsync(folder, "--test", "hooks.test.mjs");

        Assert.True(exitCode == 0, output);
    }

    [SkippableFact]
    public async Task Members_see_who_is_online_move_by_keys_and_page_through_comments_until_they_are_removed()
    {
        await using var browser = StartBrowser();
        await using var fleet = new KanbanFleet(await kanban.PublishAsync(), count: 1, database: null);
        await fleet.HealthyAsync();
        using var ann = await KanbanPage.SignInAsync(browser, fleet, "ann", "acme");
        using var bo = await KanbanPage.SignInAsync(browser, fleet, "bo", "acme", isPhone: true);
        await ann.ShareBoardAsync(bo, "bo");
        await ann.ShowsAsync(".members .avatar", "a,b");

        await ann.SubmitAsync("[name=card]", "Plan");
        await ann.SubmitAsync("[name=card]", "Build");
        await ann.Tab.HoldsAsync("(probe.card('Build')?.querySelector('.grip').focus(), document.activeElement.matches('.grip'))");
        await ann.PressKeyAsync("ArrowUp");
        await bo.Tab.HoldsAsync("probe.board().join() === '0 Build,0 Plan'");
        await ann.PressKeyAsync("ArrowRight");
        await ann.ShowsAsync(".unseen", "Doing, position 1");
        await ann.PressKeyAsync("ArrowRight");
        await bo.Tab.HoldsAsync("probe.board().join() === '0 Plan,2 Build'");
        Assert.Equal("390", await bo.Tab.RunAsync("document.documentElement.scrollWidth"));

        await ann.AwaitAsync("Promise.all(Array.from({ length: 45 }, (_, index) => probe.room().call('AddComment', { text: `${index + 1}` })))");
        await ann.Tab.ReloadAsync();
        await ann.ShowsAsync(Comments, NumbersFrom(26));
        await ann.Tab.ClickAsync(".older");
        await ann.ShowsAsync(Comments, NumbersFrom(6));
        await ann.Tab.ClickAsync(".older");
        await ann.ShowsAsync($".older, {Comments}", NumbersFrom(1));

        await ann.Tab.ClickAsync(".members");
        await ann.Tab.ClickAsync(".member-list .danger");
        await bo.ShowsAsync(".refusal p", "You are not a member. Ask its owner to add you.");
        Assert.Equal("", await bo.TextAsync($".card, {Comments}"));

        await ann.SubmitAsync("[name=member]", "bo");
        await bo.ShowsAsync(Comments, NumbersFrom(26));
        await ann.ShowsAsync(".members .avatar", "a,b");
        await bo.Tab.ClickAsync(".brand");
        await ann.ShowsAsync(".members .avatar", "a");

        static string NumbersFrom(int first) => string.Join(',', Enumerable.Range(first, 46 - first));
    }

    [SkippableTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task No_awaited_call_is_missing_and_no_card_jumps_back_through_a_kill_of_each_instance(bool isOnPostgreSql)
    {
        const int CallsPerRound = 125;
        Requires.Linux("signals");
        await using var browser = StartBrowser();
        var database = isOnPostgreSql ? await server.CreateSchemaAsync() : null;
        await using var fleet = new KanbanFleet(await kanban.PublishAsync(), count: 3, database);
        await fleet.HealthyAsync();
        using var ann = await KanbanPage.SignInAsync(browser, fleet, "ann", "acme");
        using var bo = await KanbanPage.SignInAsync(browser, fleet, "bo", "acme", isPhone: true);
        (KanbanPage Page, string Name)[] users = [(ann, "ann"), (bo, "bo")];
        var board = await ann.ShareBoardAsync(bo, "bo");
        foreach (var (page, name) in users)
            await page.SubmitAsync("[name=card]", name);
        Assert.InRange(int.Parse(await ann.AwaitAsync("probe.fill(100)"), CultureInfo.InvariantCulture), 400_000, 500_000);

        // Each of the first three rounds loses an instance. The second and the last one have a slow network.
        int[] journey = [0, 1, 2, 1, 0];
        for (var round = 0; round < 4; round++)
        {
            var isKilled = round < 3;
            fleet.Balancer.IsSlow = round % 2 == 1;
            foreach (var (page, _) in users)
                await page.Tab.RunAsync($"probe.allow({CallsPerRound})");
            await FinishedAsync((round * CallsPerRound) + 10);
            if (isKilled)
                await fleet.KillAsync(round);
            foreach (var (page, name) in users)
            {
                await page.DragAsync(name, journey[round + 1]);
                await page.CommentAsync($"{name} {round}");
            }

            await FinishedAsync((round + 1) * CallsPerRound);
            if (isKilled)
                await fleet.RestartAsync(round);
            await fleet.HealthyAsync();
        }

        foreach (var (page, name) in users)
        {
            await page.Tab.HoldsAsync($"document.querySelectorAll('{Comments}').length >= 8");
            var comments = (await page.TextAsync(Comments)).Split(',').OrderBy(text => text[0]);
            Assert.Equal(["ann 0", "ann 1", "ann 2", "ann 3", "bo 0", "bo 1", "bo 2", "bo 3"], comments);
            Assert.Equal(string.Join(',', journey), await page.Tab.RunAsync($"probe.journey('{name}')"));
        }

        await Eventually.HoldsAsync(
            async () => await ann.Tab.RunAsync("probe.board()") == await bo.Tab.RunAsync("probe.board()"), () => "both pages show the same board");
        await FinishedAsync(4 * CallsPerRound);
        fleet.Balancer.IsSlow = false;

        // Even the right of a member does not lead to the room of another tenant.
        await ann.AwaitAsync("probe.room().call('AddMember', { user: 'ann@other' })");
        using var stranger = await KanbanPage.SignInAsync(browser, fleet, "ann", "other");
        Assert.Equal("", await stranger.TextAsync(".boards li"));
        Assert.Equal("forbidden", await stranger.AwaitAsync($"probe.reach('{board}')"));
        Assert.Equal("invalid-id", await stranger.AwaitAsync($"probe.reach('acme/{board}')"));
        Assert.Equal("allowed", await bo.AwaitAsync($"probe.reach('{board}')"));

        async Task FinishedAsync(int calls)
        {
            foreach (var (page, name) in users)
            {
                await page.Tab.HoldsAsync($"probe.finished >= {calls} || probe.faults.length > 0");
                var faults = await page.Tab.RunAsync("probe.faults.join('\\n')");
                Assert.True(faults.Length == 0, $"Before call {calls} on the page of {name}:\n{faults}");
            }
        }
    }

    private static Browser StartBrowser()
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        return Browser.Start("--no-proxy-server", "--disable-background-timer-throttling", "--disable-renderer-backgrounding");
    }
}
