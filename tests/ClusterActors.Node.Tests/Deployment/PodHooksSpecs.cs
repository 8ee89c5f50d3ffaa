using ClusterActors.Client;
using ClusterActors.Client.Tests;
using ClusterActors.Node.Operator.Kubernetes;
using ClusterActors.Node.Tests.Operator;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using ClusterActors.TestSupport;

namespace ClusterActors.Node.Tests.Deployment;

/// <summary>The cases that <c>HelmChartSpecs</c> does not reach.</summary>
public sealed class PodHooksSpecs : IDisposable
{
    private const string Worker = "chat-worker-2";
    private const string Done = "action=1000&before=1&after=0";

    private readonly TemporaryFiles _files = new();
    private readonly CapturedConsole _console = new();

    private string Marker => Path.Combine(_files.Root, "scaled-in");

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("chat-worker-2", 0)] // The release is being deleted.
    [InlineData("chat-worker-0", 1)]
    public async Task The_last_workers_stop_without_waiting_for_others(string pod, int replicas)
    {
        await using var client = new ManagerClient([ScriptedServer.Nobody()]);

        Assert.Equal(0, await Hooks(client, pod).PreStopAsync(_ => Task.FromResult(replicas), CancellationToken.None));

        Assert.False(File.Exists(Marker));
    }

    [Fact]
    public async Task Without_the_API_server_and_a_leader_the_hook_gives_up_and_reports_both()
    {
        await using var client = new ManagerClient([ScriptedServer.Nobody()], new ClientSettings { AuthorityWait = TimeSpan.Zero });
        _console.Time.AutoAdvanceAmount = TimeSpan.FromMinutes(1);

        Assert.Equal(1, await Hooks(client, "chat-worker-2").PreStopAsync(_ => throw new KubernetesException("No reply."), CancellationToken.None));

        Assert.StartsWith("No reply. Assuming a restart, so keep the volume of chat-worker-2.\n", _console.Errors, StringComparison.Ordinal);
        Assert.Contains("chat-worker-2 cannot stop safely.", _console.Lines);
        Assert.Contains("The clients of chat-worker-2 were not moved", _console.Errors, StringComparison.Ordinal);
        Assert.False(File.Exists(Marker));
    }

    [Fact]
    public async Task Post_start_waits_for_the_worker_to_join_and_only_then_removes_the_marker()
    {
        _files.Write("scaled-in", "");
        await using var manager = ScriptedServer.Start(connection =>
            Managers.Reply(connection, "action=2000&code=unknown-node&msg=no such server", Done, Data(primary: Worker)));
        await using var client = new ManagerClient([manager.Address]);

        Assert.Equal(0, await Hooks(client, Worker).PostStartAsync(CancellationToken.None));

        Assert.Contains("Retrying", _console.Errors, StringComparison.Ordinal);
        Assert.False(File.Exists(Marker));
    }

    [Fact]
    public async Task Post_start_on_a_new_volume_restores_the_local_store_once_the_worker_knows_where_it_is()
    {
        var moved = Data(primary: "chat-worker-0");
        await using var manager = ScriptedServer.Start(connection => Managers.Reply(
            connection,
            moved, View(ServerState.Gone, OriginState.Elsewhere, isDecommissioned: true),
            moved, View(ServerState.Draining, OriginState.Restoring),
            moved, View(ServerState.Draining, OriginState.Elsewhere),
            "action=1000&before=&after=begun"));
        await using var client = new ManagerClient([manager.Address]);

        Assert.Equal(0, await Hooks(client, Worker).PostStartAsync(CancellationToken.None));

        Assert.Contains("restore", _console.Output, StringComparison.Ordinal);
        Assert.Empty(_console.Errors);
    }

    [Fact]
    public async Task Post_start_leaves_a_decommission_by_an_operator_alone()
    {
        await using var manager = ScriptedServer.Start(connection =>
            Managers.Reply(connection, Data(primary: "chat-worker-0"), View(ServerState.Draining, OriginState.Elsewhere, isDecommissioned: true)));
        await using var client = new ManagerClient([manager.Address]);

        Assert.Equal(0, await Hooks(client, Worker).PostStartAsync(CancellationToken.None));

        Assert.Empty(_console.Output + _console.Errors);
    }

    [Fact]
    public async Task Post_start_on_a_used_volume_does_not_wait_long_for_a_leader()
    {
        _files.Write("scaled-in.checked", "");
        await using var client = new ManagerClient([ScriptedServer.Nobody()], new ClientSettings { AuthorityWait = TimeSpan.Zero });

        var hook = Hooks(client, Worker).PostStartAsync(CancellationToken.None);
        _console.Time.Advance(TimeSpan.FromSeconds(10));

        Assert.Equal(0, await hook);
        Assert.Contains("run 'backup restore chat-worker-2'", _console.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_manager_stops_when_the_others_are_a_majority_without_it()
    {
        await using var manager = ScriptedServer.Start(connection => Managers.Reply(connection, "action=2000&code=internal&msg=busy", Voters(silent: 3000), Voters(silent: 0)));
        await using var client = new ManagerClient([manager.Address]);

        Assert.Equal(0, await Hooks(client, "chat-manager-0").PreStopVoterAsync(CancellationToken.None));

        Assert.EndsWith("Retrying.\nchat-manager-0 cannot stop safely yet: quorum: 1 of 3 voters would remain, but a leader needs 2.\n", _console.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_manager_stops_immediately_if_there_is_already_no_majority()
    {
        await using var manager = ScriptedServer.Start(connection => Managers.Reply(connection, Voters(silent: 0, areLinked: false)));
        await using var client = new ManagerClient([manager.Address]);

        Assert.Equal(0, await Hooks(client, "chat-manager-0").PreStopVoterAsync(CancellationToken.None));

        Assert.Empty(_console.Errors);
    }

    [Theory]
    [InlineData("worker")]
    [InlineData("../secrets/chat-0")]
    [InlineData("chat-worker-99999999999")]
    public async Task An_invalid_StatefulSet_pod_name_is_refused(string pod)
    {
        Assert.Equal(2, await _console.RunAsync("kubernetes", "pre-stop", pod, "--manager", ScriptedServer.Nobody().ToString()));

        Assert.Contains("must be the name of a StatefulSet's pod", _console.Errors, StringComparison.Ordinal);
    }

    private static string Data(string primary) =>
        $"action=1000&data={new DataView("chat-manager-0") { LocalStores = [new StoreView(Worker, OriginState.Serving) { Primary = primary }] }.ToJson()}";

    private static string View(ServerState state, OriginState store, bool isDecommissioned = false) => Views.Wire(new ViewReply(
        1,
        "chat-manager-0",
        1,
        "chat-manager-0",
        [new(Worker, state, "10.0.0.2", 9292, 1, 0, new ServerReport { Version = "1", Decommissioned = isDecommissioned, Origins = [new OriginView(Worker, store)] })]));

    private static string Voters(long silent, bool areLinked = true) => Views.Wire(Views.Fleet(0) with
    {
        Voters = [.. Enumerable.Range(0, 3).Select(n => new VoterView($"10.0.0.{n}:9292") { Node = $"chat-manager-{n}", Linked = areLinked || n == 0, Admitted = true, Silent = n == 2 ? silent : 0 })],
    });

    private PodHooks Hooks(ManagerClient client, string pod) => new(client, _console.Console, StatefulSetPod.Parse(pod)!, Marker, json: false);
}
