using System.Net.Http.Json;
using ClusterActors.Node.Tests.Operator.Backups.Files;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using ClusterActors.Web.Tests.Harness;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.FleetTests.Page;

/// <summary>The dashboard's commands in a real browser.</summary>
public sealed class CommandPageSpecs
{
    public sealed class QuietHub : Hub;

    public sealed class Alice : IUserIdProvider
    {
        public string? GetUserId(HubConnectionContext connection) => "alice";
    }

    [SkippableFact]
    public async Task A_worker_sends_entries_to_another_and_a_failed_command_is_shown_only_until_the_next_input()
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        var http = FreePort.Next();
        string[] data = ["worker.handler=data", "store.reserve=0"];
        await using var manager = await NodeProcess.RunManagerAsync($"http.port={http}");
        await using var first = await NodeProcess.RunWorkerAsync("first", [manager.ClusterPort], data);
        await using var second = await NodeProcess.RunWorkerAsync("second", [manager.ClusterPort], data);
        await Fleet.SeesAsync(manager.Manager, "first", ServerState.Up);
        await Fleet.SeesAsync(manager.Manager, "second", ServerState.Up);
        await using var browser = Browser.Start();
        using var page = await browser.OpenAsync($"http://127.0.0.1:{http}/");
        await page.ShowsAsync(".summary", "All is well");
        await using var sender = await TextClient.ConnectAsync(first);
        await using var receiver = await TextClient.ConnectAsync(second);
        Assert.StartsWith("ok=1", await sender.AskAsync("op=put&key=007&value=Ann"), StringComparison.Ordinal);

        await page.PressAsync(".servers .name", "first");
        await page.PressAsync(".actions button", "Send data");
        await page.EnterAsync("dialog label:nth-child(2) select", "keys");
        await page.EnterAsync("dialog input", "007, 008,");
        await page.ShowsAsync("dialog code", "exchange first second --keys");
        await page.PressAsync("dialog .first", "Send");
        await page.PressAsync("dialog .danger", "Yes");

        await page.ShowsAsync("dialog .notice", "Sent 1 entry to second. These keys have no entry: 008");
        Assert.Contains("value=Ann", await receiver.AskAsync("op=get&key=007"), StringComparison.Ordinal);

        await page.PressAsync("dialog button", "Close");
        await page.PressAsync(".actions button", "Ports");
        await page.EnterAsync("dialog select", "close-port");
        await page.EnterAsync("dialog input", $"{first.BusinessPorts[0]}");
        await page.ShowsAsync("dialog code", $"close-port {first.BusinessPorts[0]}");
        await page.PressAsync("dialog .first", "Close");
        await page.PressAsync("dialog .danger", "Yes");
        await page.ShowsAsync("dialog .notice", "drain the server first");
        await page.EnterAsync("dialog select", "open-port");
        await page.HoldsAsync("document.querySelector('dialog .notice') === null");
    }

    [SkippableFact]
    public async Task A_check_of_the_data_shows_what_it_has_found_and_a_killed_worker_serves_nothing()
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        var http = FreePort.Next();
        string[] data = ["worker.handler=data", "store.reserve=0"];
        await using var manager = await NodeProcess.RunManagerAsync($"http.port={http}");
        await using var first = await NodeProcess.RunWorkerAsync("first", [manager.ClusterPort], data);
        await using var second = await NodeProcess.RunWorkerAsync("second", [manager.ClusterPort], data);
        await using var browser = Browser.Start();
        using var page = await browser.OpenAsync($"http://127.0.0.1:{http}/");
        await page.PressAsync(".servers .name", "first");
        await page.ShowsAsync(".servers .details", "own store: serving, replicas on second");

        await page.PressAsync(".actions button", "Check data");
        await page.PressAsync("dialog .first", "Check data");
        await page.ShowsAsync("dialog .notice", "Found no difference on second.");

        first.Send(Signal.Kill);
        await page.ShowsAsync(".servers .server", "cannot be reached");
        Assert.DoesNotContain("serving", await page.RunAsync("document.querySelector('.servers .details').textContent"), StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task A_command_whose_reply_is_lost_runs_once_and_a_failed_search_counts_nothing()
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        await using var app = new WebApp(services => services.AddSignalR().AddClusterActors(), "Development", [.. WebApp.Fleet(1)[0], "worker:threads=2"]);
        app.App.MapHub<QuietHub>("/quiet");
        app.App.MapClusterActorsDashboard("/fleet");
        await app.StartAsync();
        await using var browser = Browser.Start();
        using var page = await browser.OpenAsync($"{app.Client.BaseAddress}fleet/");
        await page.ShowsAsync(".summary", "All is well");
        await page.PressAsync(".servers .name", "app");

        await page.PressAsync(".actions button", "Worker threads");
        await page.LoseRepliesAsync("commands");
        await page.PressAsync("dialog .first", "Add");
        await page.ShowsAsync("dialog .notice", "not responding");
        await page.LoseRepliesAsync("clients");
        await page.PressAsync("dialog .first", "Add");
        await page.ShowsAsync("dialog .notice", "changed from 2 to 3");
        await page.PressAsync("dialog .first", "Add");
        await page.ShowsAsync("dialog .notice", "changed from 3 to 4");
        await page.PressAsync("dialog button", "Close");

        await page.PressAsync(".actions button", "Clients");
        await page.ShowsAsync("dialog .notice", "app-0: The dashboard server is not responding");
        Assert.DoesNotContain("0 clients", await page.RunAsync("document.querySelector('dialog').textContent"), StringComparison.Ordinal);
        await page.PressAsync("dialog button", "Done");

        await using var hub = new HubConnectionBuilder().WithUrl($"{app.Client.BaseAddress}quiet").Build();
        await hub.StartAsync();
        await page.ShowsAsync(".totals", "Connections1 of");
        await page.PressAsync(".actions button", "Drain");
        await page.ShowsAsync("dialog", "hub clients are disconnected");
        await page.PressAsync("dialog .first", "Drain");
        await page.ShowsAsync("dialog .notice", "The other workers do not have room");
        await page.PressAsync("dialog .danger", "Yes");
        await Eventually.EqualsAsync(HubConnectionState.Disconnected, () => hub.State, "the client");
    }

    [SkippableTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_instance_offers_no_ports_and_disconnects_a_client_only_after_a_separate_confirmation(bool isInFleet)
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        await using var app = new WebApp(
            services => services.AddSingleton<IUserIdProvider, Alice>().AddSignalR().AddClusterActors(), "Development", isInFleet ? WebApp.Fleet(1)[0] : []);
        app.App.MapHub<QuietHub>("/quiet");
        app.App.MapClusterActorsDashboard("/fleet");
        await app.StartAsync();
        await using var browser = Browser.Start();
        using var page = await browser.OpenAsync($"{app.Client.BaseAddress}fleet/");
        await page.ShowsAsync(".summary", "All is well");
        await using var hub = new HubConnectionBuilder().WithUrl($"{app.Client.BaseAddress}quiet").Build();
        await hub.StartAsync();
        await page.ShowsAsync(".totals", "Connections1 of");

        await page.PressAsync(".servers .name", "app");
        await page.ShowsAsync(".actions", "Clients");
        Assert.DoesNotContain("Ports", await page.RunAsync("document.querySelector('.actions').textContent"), StringComparison.Ordinal);
        await page.PressAsync(".actions button", "Clients");
        await page.ShowsAsync(".clients", "alice");
        await page.EnterAsync("dialog [name=address]", await page.RunAsync("document.querySelector('.clients td').textContent"));
        await page.EnterAsync("dialog [name=user]", "bob");
        await page.PressAsync("dialog .first", "Find");
        await page.ShowsAsync("dialog", "0 clients");
        await page.EnterAsync("dialog [name=user]", "alice ");
        await page.PressAsync("dialog .first", "Find");
        await page.PressAsync(".clients button", "Disconnect");
        await page.RunAsync("window.sent = 0, window.realFetch = fetch, window.fetch = (url, init) => (sent += init.method === 'POST', realFetch(url, init))");
        await page.ClickAgainAsync(".clients .danger");
        Assert.Equal("0", await page.RunAsync("window.sent"));

        await page.PressAsync(".clients .danger", "Yes");

        await Eventually.EqualsAsync(HubConnectionState.Disconnected, () => hub.State, "the client");
        await page.ShowsAsync("dialog", "0 clients");
        await page.ShowsAsync("dialog .notice", "Disconnected alice");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_instance_refuses_to_open_a_port_that_could_serve_no_client(bool hasHubs)
    {
        await using var app = new WebApp(
            services => _ = hasHubs ? services.AddSignalR().AddClusterActors().Services : services.AddClusterActors(), "Development", WebApp.Fleet(1)[0]);
        app.App.MapClusterActorsDashboard("/fleet");
        await app.StartAsync();
        await Fleet.ApiReplyAsync(
            () => app.Client.GetAsync("/fleet/api/v1/fleet"), fleet => (int)fleet["count"]! == 1 && (string?)fleet["health"]!["level"] == "well");

        var reply = await app.Client.PostAsJsonAsync("/fleet/api/v1/servers/app-0/commands", new { command = "open-port", port = FreePort.Next() });

        Assert.Contains("clients connect to its web server", await reply.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task The_filter_of_the_servers_stays_visible_while_it_hides_any()
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        await using var fleet = new MockFleet { HasDataView = true };
        fleet.AddWorker("worker");
        for (var number = 0; number < 8; number++)
            fleet.Replaced[$"gone-{number}"] = "worker";
        fleet.LocalStores = [.. fleet.Replaced.Keys.Select(node => new StoreView(node, OriginState.Waiting) { Primary = node })];
        await using var dashboard = NodeProcess.Start("dashboard", "--manager", fleet.Manager.ToString(), "--port", "0");
        await dashboard.PrintsAsync("in a browser");
        await using var browser = Browser.Start();
        using var page = await browser.OpenAsync(dashboard.Find(@"Open (\S+) in")[0]);
        await page.EnterAsync(".servers header input", "gone");

        fleet.LocalStores = [];

        await page.ShowsAsync(".servers .empty", "No server matches");
        await page.EnterAsync(".servers header input", "");
        await page.ListsAsync("worker up");
    }
}
