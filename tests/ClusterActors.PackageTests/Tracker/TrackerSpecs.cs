using ClusterActors.Rooms.Tests;

namespace ClusterActors.PackageTests.Tracker;

/// <summary>The sample Tracker and the hooks of <c>clusteractors/react</c>, installed from the packages.</summary>
[Collection(nameof(Packages))]
public sealed class TrackerSpecs(InstalledTracker tracker, PostgreSqlServer server) : IClassFixture<InstalledTracker>, IClassFixture<PostgreSqlServer>
{
    [SkippableFact]
    public async Task The_hooks_pass_their_specs_in_strict_mode()
    {
        var folder = await tracker.InstallAsync();
        File.Copy(Repository.PathOf("tests/ClusterActors.PackageTests/Tracker/hooks.test.mjs"), Path.Combine(folder, "hooks.test.mjs"));

        var (exitCode, output) = await Tools.RunNodeAsync(folder, "--test", "hooks.test.mjs");

        Assert.True(exitCode == 0, output);
    }

    [SkippableFact]
    public Task Members_move_issues_by_keys_and_get_notices_until_they_are_removed_or_the_workspace_is_deleted() => WithTwoMembersAsync(async (ann, bo, _) =>
    {
        await ann.ShowsAsync(".online .avatar", "a,b");
        await ann.SubmitAsync("[name=issue]", "Plan");
        await ann.SubmitAsync("[name=issue]", "Build");
        await ann.Tab.HoldsAsync("(probe.card('Build')?.querySelector('.grip').focus(), document.activeElement.matches('.grip'))");
        await ann.PressKeyAsync("ArrowDown");
        await bo.Tab.HoldsAsync("probe.board().join() === '0 Plan,0 Build'");
        await ann.PressKeyAsync("ArrowRight");
        await ann.ShowsAsync(".unseen", "GEN-2: In progress, position 1");
        await bo.Tab.HoldsAsync("probe.board().join() === '0 Plan,1 Build'");
        await ann.PressKeyAsync("ArrowRight");
        await bo.Tab.HoldsAsync("probe.board().join() === '0 Plan,2 Build'");
        await bo.AwaitAsync("probe.room().call('MoveIssue', { id: 'GEN-2', status: 'Doing' })");
        await ann.HasFocusAsync("[data-column=Doing] #move-GEN-2");
        Assert.Equal("390", await bo.Tab.RunAsync("document.documentElement.scrollWidth"));

        await ann.AwaitAsync("probe.room().call('AssignIssue', { id: 'GEN-1', assignee: 'bo' })");
        await bo.GoToAsync("mine");
        await bo.ShowsAsync(".rows .title", "Plan");
        await bo.OpenAsync("GEN-1");
        await bo.SubmitAsync("[name=comment]", "Soon");
        await bo.CloseAsync();
        await bo.HasFocusAsync("#open-GEN-1");
        await bo.GoToAsync("inbox");
        await bo.ShowsAsync(".badge, .rows .hint", "1,ann assigned this to you");
        await ann.GoToAsync("inbox");
        await ann.ShowsAsync(".rows .hint", "bo wrote: Soon");
        await ann.Tab.ClickAsync(".rows button");
        await ann.ShowsAsync(".badge, .rows li", "");

        // The second click of a double click does nothing, whichever button it meets.
        await ann.GoToAsync("settings");
        await ann.Tab.ClickAsync(".members .danger");
        await ann.Tab.ClickAsync(".confirm .danger", count: 2);
        await ann.Tab.ClickAsync(".confirm .danger");
        await bo.ShowsAsync(".refusal p, .rows", "You are not a member, or it has been deleted.");
        await ann.SubmitAsync("[name=member]", "bo");
        await bo.ShowsAsync(".rows .hint", "ann assigned this to you");

        await ann.ConfirmAsync(".settings > footer .danger");
        await bo.Tab.ClickAsync(".refusal a");
        foreach (var page in new[] { ann, bo })
            await page.ShowsAsync(".workspaces :is(h1, li)", "Workspaces");
    });

    [SkippableFact]
    public Task No_typed_text_is_lost_to_another_member_or_a_failure_and_a_sign_out_reaches_every_tab() => WithTwoMembersAsync(async (ann, bo, browser) =>
    {
        await ann.SubmitAsync("[name=issue]", "Plan");
        await ann.OpenAsync("GEN-1");
        await bo.OpenAsync("GEN-1");
        await ann.TypeAsync("[name=title]", "Plan the launch");
        await bo.SubmitAsync("[name=notes]", "In May");
        await ann.ShowsAsync(".edit textarea", "Plan the launch,In May");
        await ann.Tab.ClickAsync(".edit button");
        await bo.ShowsAsync(".edit textarea, .edit button", "Plan the launch,In May");

        await ann.TypeAsync("[name=notes]", "In June");
        await bo.SubmitAsync("[name=notes]", "In July");
        await ann.ShowsAsync("[name=notes], blockquote", "In June,Another member has saved meanwhile: In July");
        Assert.Equal("refused", await ann.AwaitAsync("probe.room().call('SetNotes', { id: 'GEN-1', notes: '', was: 'In May' }).catch(error => error.code)"));
        await bo.ConfirmAsync(".issue > footer .danger");
        await ann.ShowsAsync("blockquote", "You have typed: In June");
        await ann.CloseAsync();

        await ann.GoToAsync("settings");
        await ann.SubmitAsync("[name=member]", "bo");
        await ann.ShowsAsync("[name=member], .failed p", "bo,Not saved. bo is a member already. New member: bo");

        using var second = await browser.OpenAsync(await ann.Tab.RunAsync("location.href"));
        await second.HoldsAsync("document.querySelector('.settings') !== null");
        await ann.Tab.ClickAsync(".top button");
        await second.HoldsAcrossLoadsAsync("document.querySelector('[name=name]') !== null");
    });

    [SkippableFact]
    public Task An_import_is_searched_and_paged_in_place_and_moves_into_one_gap_keep_their_order() => WithTwoMembersAsync(async (ann, bo, _) =>
    {
        await ann.ImportAsync();
        await bo.GoToAsync("issues");
        await bo.ShowsAsync("h1 small", "5,000");
        await bo.Tab.ClickAsync(".more");
        await bo.Tab.HoldsAsync("document.querySelectorAll('.rows li').length === 100");
        await bo.HasFocusAsync("#open-GEN-4951");
        await bo.Tab.HoldsAsync("(box => box.top > innerHeight / 2 && box.bottom < innerHeight)(document.activeElement.getBoundingClientRect())");
        await bo.TypeAsync("[name=search]", "TICKET 10041");
        await bo.ShowsAsync(".rows .id", "GEN-42");

        // Each of these halves the gap below the second card.
        var top = (await ann.TextAsync("[data-column=Todo] .id")).Split(',')[..3];
        var moved = Enumerable.Range(1, 40).Select(number => $"GEN-{number}").ToList();
        foreach (var id in moved)
            await ann.AwaitAsync($"probe.room().call('MoveIssue', {{ id: '{id}', status: 'Todo', after: '{top[1]}' }})");
        moved.Reverse();
        Assert.Equal([top[0], top[1], .. moved, top[2]], (await ann.TextAsync("[data-column=Todo] .id")).Split(',').Take(43));
    });

    [SkippableTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task No_awaited_call_is_missing_and_no_card_jumps_back_through_a_kill_of_each_instance(bool isOnPostgreSql)
    {
        const int CallsPerRound = 125;
        Requires.Linux("signals");
        await using var browser = StartBrowser();
        var database = isOnPostgreSql ? await server.CreateSchemaAsync() : null;
        await using var fleet = new TrackerFleet(await tracker.PublishAsync(), count: 3, database);
        await fleet.HealthyAsync();
        using var ann = await TrackerPage.SignInAsync(browser, fleet, "ann");
        using var bo = await TrackerPage.SignInAsync(browser, fleet, "bo", isPhone: true);
        (TrackerPage Page, string Name)[] users = [(ann, "ann"), (bo, "bo")];
        var workspace = await ann.ShareWorkspaceAsync(bo, "bo");
        await ann.ImportAsync();
        foreach (var (page, name) in users)
            await page.SubmitAsync("[name=issue]", name);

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
                await page.Tab.RunAsync("location.hash += '&issue=GEN-5001'");
                await page.SubmitAsync("[name=comment]", $"{name} {round}");
                await page.CloseAsync();
            }

            await FinishedAsync((round + 1) * CallsPerRound);
            if (isKilled)
                await fleet.RestartAsync(round);
            await fleet.HealthyAsync();
        }

        foreach (var (page, name) in users)
        {
            await page.Tab.RunAsync("location.hash += '&issue=GEN-5001'");
            await page.Tab.HoldsAsync("document.querySelectorAll('.comments p').length >= 8");
            var comments = (await page.TextAsync(".comments p")).Split(',').Reverse().OrderBy(text => text[0]);
            Assert.Equal(["ann 0", "ann 1", "ann 2", "ann 3", "bo 0", "bo 1", "bo 2", "bo 3"], comments);
            Assert.Equal(string.Join(',', journey), await page.Tab.RunAsync($"probe.journey('{name}')"));
        }

        await Eventually.HoldsAsync(
            async () => await ann.Tab.RunAsync("probe.board()") == await bo.Tab.RunAsync("probe.board()"), () => "both pages show the same board");
        await FinishedAsync(4 * CallsPerRound);
        fleet.Balancer.IsSlow = false;

        using var stranger = await TrackerPage.SignInAsync(browser, fleet, "cy");
        Assert.Equal("", await stranger.TextAsync(".workspaces li"));
        Assert.Equal("forbidden", await stranger.AwaitAsync($"probe.reach('{workspace}')"));
        Assert.Equal("allowed", await bo.AwaitAsync($"probe.reach('{workspace}')"));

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

    /// <summary>Runs a test with Ann on a desktop and Bo on a phone, who both have the board of a new workspace.</summary>
    private async Task WithTwoMembersAsync(Func<TrackerPage, TrackerPage, Browser, Task> test)
    {
        await using var browser = StartBrowser();
        await using var fleet = new TrackerFleet(await tracker.PublishAsync(), count: 1, database: null);
        await fleet.HealthyAsync();
        using var ann = await TrackerPage.SignInAsync(browser, fleet, "ann");
        using var bo = await TrackerPage.SignInAsync(browser, fleet, "bo", isPhone: true);
        await ann.ShareWorkspaceAsync(bo, "bo");
        await test(ann, bo, browser);
    }
}
