using System.Net.Http.Json;
using System.Text.Json.Nodes;
using ClusterActors.Client;
using ClusterActors.Node.Tests.Operator;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetTests.Page;

/// <summary>The page, the API and <c>status</c> agree on a fleet that is not well.</summary>
public sealed class FleetViewPageSpecs
{
    [SkippableFact]
    public async Task A_frozen_leader_is_late_and_does_not_count_as_a_voter()
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        var (http, ports) = (FreePort.Next(), new[] { FreePort.Next(), FreePort.Next(), FreePort.Next() });
        string[] voters = [$"clustersServer=[\"127.0.0.1:{ports[0]}\",\"127.0.0.1:{ports[1]}\"]", $"clustersWitness=[\"127.0.0.1:{ports[2]}\"]"];
        await using var manager = await NodeProcess.RunManagerAsync([.. voters, $"clustersPort={ports[0]}"]);
        await using var first = await NodeProcess.RunWorkerAsync("first", [], [.. voters, $"clustersPort={ports[1]}", "clustersRole=3"]);
        await using var second = await NodeProcess.RunWorkerAsync("second", [], [.. voters, $"clustersPort={ports[2]}", $"http.port={http}"]);
        await using var browser = Browser.Start();
        using var page = await browser.OpenAsync($"http://127.0.0.1:{http}/");
        await page.ShowsAsync(".summary", "All is well");
        await using (var client = new ManagerClient([manager.Manager]))
            await client.HandOverAsync("manager");
        await page.ShowsAsync(".totals", "3 of 3");

        await manager.PauseAsync();

        await page.ListsAsync("first up", "manager late", "second up");
        await page.ShowsAsync(".totals", "2 of 3 no more may fail");
        await page.ShowsAsync(".summary", "manager has not reported for");
        await StatusShowsAsync(first, "3 servers: 2 up, 1 late");

        manager.Send(Signal.Continue);
        await page.ShowsAsync(".summary", "All is well");
    }

    [SkippableFact]
    public async Task Workers_without_a_port_accept_no_clients_and_are_no_application()
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        var http = FreePort.Next();
        await using var node = await NodeProcess.RunManagerAsync("clustersRole=3", $"http.port={http}");
        await Fleet.SeesAsync(node.Manager, "manager", ServerState.Up);
        await using var client = new ManagerClient([node.Manager]);
        await using var browser = Browser.Start();
        using var page = await browser.OpenAsync($"http://127.0.0.1:{http}/");

        await client.CommandAsync("manager", new ServerCommand.Drain(true));
        await client.CommandAsync("manager", new ServerCommand.ClosePort(node.BusinessPorts[0], null));
        await page.ShowsAsync(".summary", "is drained");
        await client.CommandAsync("manager", new ServerCommand.Drain(false));

        await page.ListsAsync("manager up");
        await page.ShowsAsync(".summary strong", "No worker accepts clients");
        await page.ShowsAsync(".totals", "Clients0 of 0");
        await StatusShowsAsync(node, "Error: No worker accepts clients");
        using var api = new HttpClient();
        var health = (await api.GetFromJsonAsync<JsonNode>($"http://127.0.0.1:{http}/api/v1/fleet"))!["health"]!;
        Assert.Equal(("error", "No worker accepts clients"), ((string?)health["level"], (string?)health["problems"]![0]!["text"]));

        await client.CommandAsync("manager", new ServerCommand.OpenPort(FreePort.Next()));
        await page.ShowsAsync(".summary", "All is well");
    }

    [SkippableFact]
    public async Task A_dead_node_makes_its_page_stale_and_after_its_restart_shows_the_worker_that_died_with_it()
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        using var folder = new ScratchFolder();
        var (http, port) = (FreePort.Next(), FreePort.Next());
        string[] settings = [$"clustersPort={port}", $"http.port={http}", $"dataDirectory=\"{folder.Path}\"", "manager.forgetAfter=15s", "manager.keepGone=5s"];
        await using var manager = await NodeProcess.RunManagerAsync(settings);
        await using var first = await NodeProcess.RunWorkerAsync("first", [port]);
        await using var second = await NodeProcess.RunWorkerAsync("second", [port]);
        await using var browser = Browser.Start();
        using var page = await browser.OpenAsync($"http://127.0.0.1:{http}/");
        await page.ListsAsync("first up", "manager up", "second up");
        var roster = Path.Combine(folder.Path, "manager", "roster.json");
        await Eventually.HoldsAsync(() => File.Exists(roster) && File.ReadAllText(roster).Contains("second", StringComparison.Ordinal), "the roster is saved");

        manager.Send(Signal.Kill);
        second.Send(Signal.Kill);

        await page.ListsAsync("first stale (was up)", "manager stale (was up)", "second stale (was up)");
        await page.ShowsAsync(".totals", "Leaderunknown");
        Assert.Equal("0", await page.RunAsync("document.querySelectorAll('.state.level-0, .servers header button').length"));

        await manager.EndAsync();
        await using var restarted = await NodeProcess.RunManagerAsync(settings);

        await StatusShowsAsync(restarted, "3 servers: 2 up, 1 unreachable");
        await page.ListsAsync("first up", "manager up", "second unreachable");
        await page.ListsAsync("first up", "manager up");
    }

    [Fact]
    public async Task A_missing_worker_stays_in_the_roster_for_as_long_as_it_is_listed()
    {
        using var folder = new ScratchFolder();
        var port = FreePort.Next();
        string[] settings = [$"clustersPort={port}", $"dataDirectory=\"{folder.Path}\""];
        var roster = Path.Combine(Directory.CreateDirectory(Path.Combine(folder.Path, "manager")).FullName, "roster.json");
        await File.WriteAllTextAsync(roster, $$"""[{"node":"missing","address":"127.0.0.1:{{FreePort.Next()}}"}]""");
        await using (var manager = await NodeProcess.RunManagerAsync(settings))
        {
            await using var first = await NodeProcess.RunWorkerAsync("first", [port]);
            await Eventually.HoldsAsync(() => File.ReadAllText(roster).Contains("first", StringComparison.Ordinal), "the roster is saved");
            Assert.Contains("missing", await File.ReadAllTextAsync(roster), StringComparison.Ordinal);
        }

        await using var alone = await NodeProcess.RunManagerAsync([.. settings, "manager.forgetAfter=5s", "manager.keepGone=1s"]);

        await Eventually.EqualsAsync("[]", () => File.ReadAllText(roster), "the roster of a manager without workers");
    }

    private static Task StatusShowsAsync(NodeProcess manager, string text)
    {
        var output = "";
        return Eventually.HoldsAsync(
            async () =>
            {
                var captured = new CapturedConsole(200);
                var console = new CapturedConsole { Console = captured.Console with { Time = TimeProvider.System } };
                await console.RunAsync("status", "-m", manager.Manager.ToString());
                return (output = captured.Output + captured.Errors).Contains(text, StringComparison.Ordinal);
            },
            () => $"status shows {text}:\n{output}");
    }
}
