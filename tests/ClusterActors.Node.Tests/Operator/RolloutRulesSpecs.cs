using ClusterActors.Client.Tests;
using ClusterActors.Node.Operator.Rollouts;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using ClusterActors.Testing;
using ClusterActors.TestSupport;

namespace ClusterActors.Node.Tests.Operator;

public class RolloutRulesSpecs
{
    private static readonly ViewReply View = new(3, "m-1", 1, "m-1", [Worker("w-1", 30), Worker("w-2", 10), Worker("w-3", 20)])
    {
        Voters = [Voter("m-1", null), Voter("m-2", 2), Voter("w-1", 1)],
    };

    private static ServerView Worker(string node, int clients) => new(
        node, ServerState.Up, "127.0.0.1", 9292, 1, 0, new ServerReport { Version = "1", ClientCount = clients, Release = "0.7.0", HandlerVersion = "1.2.0", Uptime = 7_200_000 });

    private static VoterView Voter(string node, int? role) => new($"127.0.0.1:{ScriptedServer.Nobody().Port}") { Node = node, Role = role, Linked = true, Admitted = true };

    private static async Task<(int Code, CapturedConsole Console)> RunAsync(ViewReply view, string command, string restart = "")
    {
        // Only status also asks about rooms, and on a second connection about their activity.
        string[] outside = command == "status" ? ["action=2000&code=unreachable&msg=outside"] : [];
        await using var manager = ScriptedServer.Start(
            connection => Managers.Reply(connection, [Views.Wire(view), .. outside]), connection => Managers.Reply(connection, outside));
        var console = new CapturedConsole();
        return (await console.RunAsync($"{command} --manager {manager.Address} {restart}".TrimEnd().Split(' ')), console);
    }

    [Fact]
    public async Task A_rollout_restarts_managers_first_then_workers_by_client_count_and_the_leader_last()
    {
        var (code, console) = await RunAsync(View, "rollout --dry-run --skip w-3", "-- ssh {host} restart {node}");

        Assert.Equal(0, code);
        Assert.Equal(
            ["w-3  skipped: --skip", "m-2  ssh 127.0.0.1 restart m-2", "w-2  ssh 127.0.0.1 restart w-2", "w-1  ssh 127.0.0.1 restart w-1", "m-1  ssh 127.0.0.1 restart m-1", ""],
            console.Lines);
    }

    [Theory]
    [InlineData("rollout --skip w-9", "-- true {node}", "w-2", 3, "--skip names 'w-9'")]
    [InlineData("rollout", "-- true {host}", "w-2", 3, "have the same restart command")]
    [InlineData("rollout", "-- true {node}", "w-2;x", 3, "is not safe in a command")]
    [InlineData("rollout", "-- true {node}", "-w", 3, "is not safe in a command")]
    [InlineData("rollout", "-- true {node}", "w-2", 2, "fewer than three voters")]
    public async Task A_rollout_that_could_not_finish_does_not_start(string command, string restart, string worker, int voters, string error)
    {
        var (code, console) = await RunAsync(View with { Nodes = [Worker("w-1", 1), Worker(worker, 1)], Voters = [.. View.Voters.Take(voters)] }, command, restart);

        Assert.Equal(1, code);
        Assert.Contains(error, console.Errors, StringComparison.Ordinal);
        Assert.DoesNotContain("--resume", console.Errors, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_rollout_without_the_secret_reports_only_the_refusal()
    {
        using var folder = new ScratchFolder();
        var secret = Path.Combine(folder.Path, "fleet.secret");
        await File.WriteAllTextAsync(secret, "0123456789abcdef0123456789abcdef");
        await using var fleet = await TestFleet.StartAsync(workers: 1, $"security.secretFile={secret}", "security.anonymousView=on");
        var console = CapturedConsole.WithRealTime();

        Assert.Equal(1, await console.RunAsync("rollout", "--force", "--manager", $"127.0.0.1:{fleet.ManagerPort}", "--", "true", "{node}"));

        Assert.Contains("node 1 of 2", console.Output, StringComparison.Ordinal);
        Assert.Matches("^The rollout stopped: .*secret", console.Errors);
    }

    [Theory]
    [InlineData("-- true", "must contain {node} or {host}")]
    [InlineData("--resume yesterday -- true {node}", "must be a past time")]
    [InlineData("--resume 2099-01-01T00:00:00Z -- true {node}", "must be a past time")]
    [InlineData("--forse -- true {node}", "Unknown option --forse")]
    public async Task Invalid_arguments_are_refused(string arguments, string error)
    {
        var console = new CapturedConsole();

        Assert.Equal(2, await console.RunAsync($"rollout --manager {ScriptedServer.Nobody()} {arguments}".Split(' ')));

        Assert.Contains(error, console.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public void The_fleet_is_healthy_only_with_all_nodes_votes_and_replicas()
    {
        var store = new StoreView("fleet/0", OriginState.Serving) { Replicas = [new CopyView("w-2", true, 0, 0, IsThere: true)] };
        string[] Problems(ViewReply view, StoreView now) => [.. RolloutRules.Problems(RolloutRules.Nodes(View), ["fleet/0"], view, new DataView("m-1") { Partitions = [now] })];

        Assert.Empty(Problems(View, store));
        Assert.Equal(
            ["there is no leader", "w-2 is late", "w-3 does not report", "m-2 does not vote yet", "stores are moving or short of replicas (see 'backup status')"],
            Problems(
                View with { Authority = "", Nodes = [View.Nodes[0], View.Nodes[1] with { State = ServerState.Late }], Voters = [View.Voters[1] with { Silent = 5 }] },
                store with { Replicas = [store.Replicas[0] with { IsThere = false }] }));
    }

    [Theory]
    [InlineData(false, "not ready")]
    [InlineData(true, "starting")]
    public async Task Status_shows_the_version_of_each_node_and_why_a_worker_gets_no_clients(bool isStarting, string state)
    {
        var worker = Worker("w-2", 0);
        var report = worker.Report with { Draining = true, NotReady = true, Starting = isStarting };
        var (_, console) = await RunAsync(
            View with
            {
                Nodes = [View.Nodes[0], worker with { State = ServerState.Draining, Report = report }],
                Voters = [View.Voters[0] with { Release = "0.7.1", Uptime = 30_000 }, View.Voters[1]],
            },
            "status");

        Assert.Contains("program  role     version  handler  uptime\nm-1      manager  0.7.1    -          30 s\nm-2      manager  -        -             -\nw-1      worker   0.7.0    1.2.0       2 h\n", string.Join('\n', console.Lines), StringComparison.Ordinal);
        Assert.Contains($"3 up, 1 {state}", console.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("draining", console.Output, StringComparison.Ordinal);
    }
}
