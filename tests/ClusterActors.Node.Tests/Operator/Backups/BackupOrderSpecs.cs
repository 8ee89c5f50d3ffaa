using ClusterActors.Client.Tests;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Node.Tests.Operator.Backups;

public class BackupOrderSpecs
{
    private const string Begun = "action=1000&before=serving&after=serving&took=2";

    private static string View(OriginView? origin, string node = "w-1", ServerState state = ServerState.Up) =>
        Views.Wire(DataViews.Of(DataViews.Server(node, origin is null ? [] : [origin]) with { State = state, LastReport = 0 }));

    /// <summary>A manager that answers each request in turn; a second goes by before each answer but the first.</summary>
    private static ScriptedServer Manager(CapturedConsole console, List<string> requests, params string[] replies) => ScriptedServer.Start(async connection =>
    {
        await connection.AcceptAsync();
        foreach (var reply in replies)
        {
            requests.Add(await connection.ReadTextAsync());
            if (requests.Count > 1)
                console.Time.Advance(TimeSpan.FromSeconds(1));
            await connection.SendTextAsync(reply);
        }

        await connection.FinishAsync();
    });

    private static Task<int> RunAsync(CapturedConsole console, ScriptedServer manager, params string[] args) =>
        console.RunAsync(["backup", .. args, "--manager", manager.Address.ToString()]);

    public class Scrub
    {
        private static readonly OriginView Before = DataViews.Serving("w-1", 100, new CopyView("w-2", true, 0, 0, true)) with { ScrubbedMs = 60_000 };

        [Theory]
        [InlineData(0, "all replicas match")]
        [InlineData(1, "repaired 1 damaged replica")]
        [InlineData(2, "repaired 2 damaged replicas")]
        public async Task Scrub_is_sent_to_the_primary_and_prints_progress_until_it_completes(int mended, string result)
        {
            var (console, requests) = (new CapturedConsole(), new List<string>());
            await using var manager = Manager(
                console,
                requests,
                View(Before, node: "w-3"),
                Begun,
                View(Before with { ProgressDone = 41, ProgressAll = 100 }, node: "w-3"),
                View(Before with { ProgressDone = 45, ProgressAll = 100 }, node: "w-3"),
                View(Before with { ProgressDone = 90, ProgressAll = 100 }, node: "w-3"),
                View(Before with { ScrubbedMs = 500, Repaired = mended }, node: "w-3"));

            Assert.Equal(0, await RunAsync(console, manager, "scrub", "w-1"));

            Assert.Matches("^action=11&seq=[0-9a-f]{24}&what=scrub&origin=w-1&force=0&node=w-3&by=alice@ops-1$", requests[1]);
            Assert.Equal(["w-3  scrub of w-1: started  (2 ms)", "w-3  scrub of w-1: 40 %", "w-3  scrub of w-1: 90 %", $"w-3  scrub of w-1: done, {result}", ""], console.Lines);
            Assert.Empty(console.Errors);
        }

        [Fact]
        public async Task A_scrub_that_completes_before_the_reply_arrives_is_reported_as_done()
        {
            var (console, requests) = (new CapturedConsole(), new List<string>());
            await using var manager = Manager(console, requests, View(Before), Begun, View(Before with { ScrubbedMs = 1_500 }));

            Assert.Equal(0, await RunAsync(console, manager, "scrub", "w-1"));

            Assert.Equal("w-1  scrub: done, all replicas match", console.Lines[1]);
        }

        [Fact]
        public async Task Scrub_all_covers_every_served_store_and_continues_after_a_refusal()
        {
            var (console, requests) = (new CapturedConsole(), new List<string>());
            var fleet = DataViews.Of(
                DataViews.Server("w-1", Before),
                DataViews.Server("w-2", new OriginView("w-2", OriginState.Waiting)),
                DataViews.Server("w-3", Before with { Origin = "w-3", State = OriginState.Degraded }));
            var after = fleet with { Nodes = [fleet.Nodes[2] with { LastReport = 0, Report = new ServerReport { Origins = [Before with { Origin = "w-3", ScrubbedMs = 0 }] } }] };
            await using var manager = Manager(console, requests, Views.Wire(fleet), "action=2000&code=unknown-action&msg=it has no copies", Begun, Views.Wire(after));

            Assert.Equal(1, await RunAsync(console, manager, "scrub", "--all"));

            Assert.Equal(["w-3  scrub: started  (2 ms)", "w-3  scrub: done, all replicas match", ""], console.Lines);
            Assert.StartsWith("w-1  refused (unknown-action): it has no copies", console.Errors, StringComparison.Ordinal);
        }
    }

    public class Restore_and_adopt
    {
        [Fact]
        public async Task A_restore_ends_when_the_data_is_served()
        {
            var (console, requests) = (new CapturedConsole(), new List<string>());
            await using var manager = Manager(
                console,
                requests,
                Begun,
                View(new OriginView("w-1", OriginState.Waiting) { Why = "w-2 lets nobody in for 2 s" }),
                View(new OriginView("w-1", OriginState.Restoring) { ProgressDone = 10, ProgressAll = 100 }),
                View(new OriginView("w-1", OriginState.Restoring)),
                View(null, state: ServerState.Late),
                View(new OriginView("w-1", OriginState.Degraded)));

            Assert.Equal(0, await RunAsync(console, manager, "restore", "w-1"));

            Assert.Matches("^action=11&seq=[0-9a-f]{24}&what=restore&force=0&node=w-1&by=alice@ops-1$", requests[0]);
            Assert.Equal(
                [
                    "w-1  restore: started  (2 ms)",
                    "w-1  restore: waiting: w-2 lets nobody in for 2 s",
                    "w-1  restore: 10 %",
                    "w-1  restore: in progress",
                    "w-1  restore: the worker is late",
                    "w-1  restore: done, the data is served, with fewer replicas than configured",
                    "",
                ],
                console.Lines);
        }

        [Fact]
        public async Task An_adoption_fails_when_the_worker_stops_reporting_the_store()
        {
            var (console, requests) = (new CapturedConsole(), new List<string>());
            await using var manager = Manager(
                console, requests, [Begun, View(new OriginView("w-2", OriginState.Restoring)), .. Enumerable.Repeat(View(new OriginView("w-1", OriginState.Serving)), 6)]);

            Assert.Equal(1, await RunAsync(console, manager, "adopt", "w-2", "--by", "w-1"));

            Assert.Matches("^action=11&seq=[0-9a-f]{24}&what=adopt&origin=w-2&force=0&node=w-1&by=alice@ops-1$", requests[0]);
            Assert.Equal("w-1  adoption of w-2 failed: the worker does not report this store.\n", console.Errors);
        }

        [Fact]
        public async Task The_JSON_output_has_one_line_per_change_of_the_store()
        {
            var (console, requests) = (new CapturedConsole(), new List<string>());
            var restoring = new OriginView("w-2", OriginState.Restoring) { ProgressDone = 1, ProgressAll = 100 };
            await using var manager = Manager(
                console, requests, Begun, View(restoring), View(restoring with { ProgressDone = 2 }), View(new OriginView("w-2", OriginState.Serving)));

            Assert.Equal(0, await RunAsync(console, manager, "adopt", "w-2", "--by", "w-1", "--json"));

            Assert.Matches("""^{"node":"w-1","command":"backup adopt w-2","seq":"[0-9a-f]{24}","before":"serving","after":"serving","took":2}$""", console.Lines[0]);
            Assert.Equal(
                [
                    """{"origin":"w-2","state":"restoring","owner":"w-1","wanted":0,"done":1,"of":100}""",
                    """{"origin":"w-2","state":"serving","owner":"w-1","wanted":0}""",
                    "",
                ],
                console.Lines.Skip(1));
        }

        [Fact]
        public async Task With_no_wait_the_command_returns_once_the_restore_has_started()
        {
            var (console, requests) = (new CapturedConsole(), new List<string>());
            await using var manager = Manager(console, requests, Begun);

            Assert.Equal(0, await RunAsync(console, manager, "restore", "w-1", "--no-wait"));

            Assert.Equal("w-1  restore: started  (2 ms)\n", console.Output);
        }

        [Fact]
        public async Task Ctrl_C_stops_waiting_and_reports_that_the_operation_continues()
        {
            using var stop = new CancellationTokenSource();
            await using var manager = ScriptedServer.Start(async connection =>
            {
                await connection.AcceptAsync();
                await connection.ReadTextAsync();
                await connection.SendTextAsync(Begun);
                await connection.ReadTextAsync();
                await stop.CancelAsync();
            });
            var console = new CapturedConsole();

            Assert.Equal(1, await console.RunAsync(stop.Token, "backup", "restore", "w-1", "--manager", manager.Address.ToString()));

            Assert.Equal("Stopped waiting. Started operations continue; follow them with 'clusteractors backup status'.\n", console.Errors);
        }
    }

    public class By_force
    {
        private const string Warning =
            "w-1 will serve the store of w-2 with the data that is reachable now. Acknowledged writes that exist only on unreachable disks will be lost permanently.\n";

        [Theory]
        [InlineData("yes\n", "")]
        [InlineData(null, "--yes")]
        public async Task A_forced_adoption_is_sent_after_confirmation(string? typed, string option)
        {
            var (console, requests) = (new CapturedConsole { Typed = typed }, new List<string>());
            await using var manager = Manager(console, requests, Begun);
            string[] options = option.Length == 0 ? [] : [option];

            Assert.Equal(0, await RunAsync(console, manager, ["adopt", "w-2", "--by", "w-1", "--no-wait", "--force", .. options]));

            Assert.Contains("&what=adopt&origin=w-2&force=1&", Assert.Single(requests), StringComparison.Ordinal);
            Assert.Equal(typed is null ? "" : Warning + "Type yes to continue:\n", console.Errors);
        }

        [Theory]
        [InlineData("y\n", "Type yes to continue:\nCancelled. Nothing was changed.\n")]
        [InlineData(null, "Cancelled: there is no terminal for the confirmation; use --yes to accept the loss.\n")]
        public async Task A_forced_adoption_is_not_sent_without_confirmation(string? typed, string end)
        {
            var console = new CapturedConsole { Typed = typed };

            Assert.Equal(1, await console.RunAsync("backup", "adopt", "w-2", "--by", "w-1", "--force", "--manager", "127.0.0.1:1"));

            Assert.Equal(Warning + end, console.Errors);
        }
    }
}
