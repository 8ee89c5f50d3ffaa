using ClusterActors.Client;
using ClusterActors.Node.Tests.Operator.Backups.Files;
using ClusterActors.Protocol.Messages;
using ClusterActors.TestRooms;

namespace ClusterActors.FleetTests.Page;

/// <summary>The dashboard in a real browser.</summary>
public class PageSpecs
{
    [SkippableFact]
    public async Task The_dashboard_drains_a_worker_and_turns_red_when_a_worker_is_killed()
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        var http = FreePort.Next();
        await using var manager = await NodeProcess.RunManagerAsync("http.enabled=on", $"http.port={http}");
        await using var first = await NodeProcess.RunWorkerAsync("first", [manager.ClusterPort]);
        await using var second = await NodeProcess.RunWorkerAsync("second", [manager.ClusterPort]);
        await Fleet.SeesAsync(manager.Manager, "first", ServerState.Up);
        await Fleet.SeesAsync(manager.Manager, "second", ServerState.Up);
        await using var browser = Browser.Start();
        using var page = await browser.OpenAsync($"http://127.0.0.1:{http}/");

        await ShowsAsync(page, "All is well");
        Assert.Equal("true", await page.RunAsync("document.querySelector('.servers').offsetTop < document.querySelector('.plots').offsetTop"));
        Assert.Contains("leader elected or lost", await page.RunAsync("document.querySelector('.plots-head .keys').textContent"), StringComparison.Ordinal);
        await RebalanceAndFindAsync(page, manager);
        await page.PressAsync(".servers .server button", "first");
        await page.PressAsync(".actions button", "Drain");
        await page.PressAsync("dialog .first", "Drain");
        await Fleet.SeesAsync(manager.Manager, "first", ServerState.Draining);
        await ShowsAsync(page, "first is drained");
        await page.HoldsAsync("[...document.querySelectorAll('.events li')].some(line => line.textContent.includes('first') && line.textContent.includes('127.0.0.1'))");

        second.Send(Signal.Kill);
        await ShowsAsync(page, "second cannot be reached");
        Assert.Equal("2", await page.RunAsync("document.querySelector('.summary').className.match(/level-(.)/)[1]"));

        manager.Send(Signal.Kill);
        await ShowsAsync(page, "The data shown is stale");
        await page.HoldsAsync("/^Try first at http:..127.0.0.1:\\d+.$/.test(document.querySelector('.elsewhere')?.textContent)");
    }

    [SkippableFact]
    public async Task A_store_without_a_primary_is_shown_with_its_fix_although_every_known_node_is_healthy()
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        await using var fleet = new MockFleet { HasDataView = true };
        fleet.AddWorker("worker-1");
        fleet.AddWorker("worker-2");
        fleet.Partitions = [new("fleet/0", OriginState.Serving) { Primary = "worker-1", Replicas = [new("worker-2", true, 120, 3000, true)] }];
        var http = FreePort.Next();
        await using var dashboard = await RunDashboardAsync(fleet, http);
        await using var browser = Browser.Start();
        using var page = await browser.OpenAsync($"http://127.0.0.1:{http}/");

        await ShowsAsync(page, "All is well");
        await page.PressAsync(".data .server button", "worker-2");
        await page.HoldsAsync("document.querySelector('.held')?.textContent.includes('primary worker-1; replicas on worker-2 (120 records, 3.0 s behind)')");

        fleet.LocalStores = [new("old", OriginState.Waiting) { Primary = "old", Problem = "old is gone", Action = "Run 'backup adopt old --by worker-2'" }];
        await ShowsAsync(page, "Local store old is unavailable");
        await page.HoldsAsync("document.querySelector('.data .problems code')?.textContent === 'backup adopt old --by worker-2'");

        fleet.LocalStores = [];
        await ShowsAsync(page, "All is well");
    }

    [SkippableFact]
    public async Task A_script_error_replaces_the_status_until_its_cause_is_gone()
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        await using var fleet = new MockFleet();
        fleet.AddWorker("worker-1");
        var http = FreePort.Next();
        await using var dashboard = await RunDashboardAsync(fleet, http);
        await using var browser = Browser.Start();
        using var page = await browser.OpenAsync($"http://127.0.0.1:{http}/");
        await ShowsAsync(page, "All is well");

        // The page calls the first while it renders, and the second when a view arrives.
        foreach (var function in new[] { "window.matchMedia", "performance.now" })
        {
            await page.RunAsync($"window.original = {function}, {function} = () => {{ throw new Error('{function} is broken'); }}");
            await ShowsAsync(page, $"{function} is broken");
            await page.RunAsync($"{function} = window.original");
            await ShowsAsync(page, "All is well");
        }
    }

    [SkippableFact]
    public async Task Rooms_are_counted_by_type_and_a_room_is_found_with_its_current_state()
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        var http = FreePort.Next();
        await using var node = await NodeProcess.RunAsync(
            "clustersSwitch=0", "port=[0]", "store.reserve=0", "http.enabled=on", $"http.port={http}", $"worker.handler=\"{typeof(CounterHandler).FullName}, ClusterActors.TestRooms\"");
        await using var client = await TextClient.ConnectAsync(node);
        await using var browser = Browser.Start();
        using var page = await browser.OpenAsync($"http://127.0.0.1:{http}/");

        await Eventually.HoldsAsync(
            async () => await client.AskAsync("1 a 0") == "1 ok 0" && await page.RunAsync("document.querySelector('.rooms tbody tr')?.innerText ?? ''") is var row
                && row.Split('\t') is ["counter", _, "1", not ("–" or "0"), ..],
            () => "the page shows one counter and its call rate");

        Assert.Equal("2 ok 7", await client.AskAsync("2 <b>x&y</b> 7"));
        await page.PressAsync(".rooms .name", "counter");
        await page.HoldsAsync("document.querySelector('.browser input') !== null");
        await page.RunAsync("Object.assign(document.querySelector('.browser input'), { value: '<b>x&' }).dispatchEvent(new Event('input'))");
        await page.HoldsAsync("document.querySelectorAll('.browser form li').length === 1");
        await page.PressAsync(".browser li button", "<b>x&y</b>");
        await page.HoldsAsync("document.querySelector('.room pre')?.textContent.includes('\"value\": 7')");
        Assert.Equal("counter/<b>x&y</b>", await page.RunAsync("document.querySelector('.room h2').textContent"));
        await page.HoldsAsync("/Subscribers: 0.*Waiting one-way calls: 0/s.test(document.querySelector('.room').textContent)");

        Assert.Equal("3 ok 8", await client.AskAsync("3 <b>x&y</b> 1"));
        await page.HoldsAsync("document.querySelector('.room pre').textContent.includes('\"value\": 8')");
        node.Send(Signal.Kill);
        await page.HoldsAsync("document.querySelector('.room.stale .notice')?.textContent.startsWith('Not updated since')");
    }

    [SkippableFact]
    public async Task A_database_that_is_away_is_shown_with_its_cause_and_the_node_is_not_ready()
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        var http = FreePort.Next();
        await using var node = await NodeProcess.RunAsync(
            "clustersSwitch=0", "port=[0]", "http.enabled=on", $"http.port={http}", $"postgreSql.connectionString=\"Host=127.0.0.1;Port={FreePort.Next()};Password=hunter2\"");
        await using var browser = Browser.Start();
        using var page = await browser.OpenAsync($"http://127.0.0.1:{http}/");

        await page.HoldsAsync("document.querySelector('.data .problems')?.textContent.includes('PostgreSQL is unavailable: Failed to connect')");

        await page.RunAsync("fetch('readyz').then(response => response.text()).then(text => window.readiness = text)");
        await page.HoldsAsync("window.readiness?.includes('waiting for PostgreSQL')");
        Assert.DoesNotContain("hunter2", await page.RunAsync("document.body.textContent") + node.Output, StringComparison.Ordinal);
    }

    private static async Task<NodeProcess> RunDashboardAsync(MockFleet fleet, int port)
    {
        var dashboard = NodeProcess.Start("dashboard", "--manager", fleet.Manager.ToString(), "--port", $"{port}");
        try
        {
            await Eventually.HoldsAsync(() => dashboard.Output.Contains($":{port}", StringComparison.Ordinal), "the dashboard listens");
            return dashboard;
        }
        catch
        {
            await dashboard.DisposeAsync();
            throw;
        }
    }

    private static async Task RebalanceAndFindAsync(BrowserTab page, NodeProcess manager)
    {
        await using var client = new ManagerClient([manager.Manager]);
        await using var crowd = new Crowd([manager.Manager]);
        await client.CommandAsync("second", new ServerCommand.Drain(true));
        crowd.Add("client", 10);
        await Eventually.EqualsAsync(10, () => crowd.At("first"), "clients of the first worker");
        await client.CommandAsync("second", new ServerCommand.Drain(false));
        await page.HoldsAsync("document.querySelector('.fleet').textContent.includes('10 / ') && !document.querySelector('.fleet').textContent.includes('draining')");

        await page.PressAsync(".servers header button", "Rebalance");
        await page.HoldsAsync("document.querySelector('dialog input') !== null");
        await page.RunAsync("Object.assign(document.querySelector('dialog input'), { value: 36000 }).dispatchEvent(new Event('input'))");
        await page.HoldsAsync("document.querySelector('dialog code').textContent.includes('36000s')");
        await page.PressAsync("dialog .first", "Rebalance");
        await page.HoldsAsync("document.querySelector('.moves')?.textContent.includes('first rebalance: 5 clients left')");
        await page.PressAsync("dialog button", "Close");
        await page.PressAsync(".moves button", "Stop");
        await page.HoldsAsync("document.querySelector('.moves') === null");

        await page.PressAsync(".servers header button", "Find clients");
        await page.HoldsAsync("document.querySelector('dialog [name=address]') !== null");
        await page.RunAsync("document.querySelector('dialog [name=address]').value = '127.0.0.1'");
        await page.PressAsync("dialog .first", "Find");
        await page.HoldsAsync("[...document.querySelectorAll('.clients tbody td:first-child')].filter(cell => cell.textContent === 'first').length === 10");
        await page.PressAsync("dialog button", "Done");
    }

    private static Task ShowsAsync(BrowserTab page, string text) => page.HoldsAsync($"document.querySelector('.summary')?.textContent.includes('{text}')");
}
