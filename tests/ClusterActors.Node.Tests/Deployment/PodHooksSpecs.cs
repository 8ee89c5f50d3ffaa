using ClusterActors.Client;
using ClusterActors.Node.Operator.Kubernetes;
using ClusterActors.Node.Tests.Client;
using ClusterActors.Node.Tests.Operator;
using ClusterActors.TestSupport;

namespace ClusterActors.Node.Tests.Deployment;

/// <summary>The cases that <see cref="HelmChartSpecs"/> does not reach.</summary>
public sealed class PodHooksSpecs : IDisposable
{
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
            Managers.Reply(connection, "action=2000&code=unknown-node&msg=no such server", "action=1000&before=1&after=0"));
        await using var client = new ManagerClient([manager.Address]);

        Assert.Equal(0, await Hooks(client, "chat-worker-2").PostStartAsync(CancellationToken.None));

        Assert.Contains("Retrying", _console.Errors, StringComparison.Ordinal);
        Assert.False(File.Exists(Marker));
    }

    [Fact]
    public async Task Post_start_leaves_a_decommission_by_an_operator_alone()
    {
        Assert.Equal(0, await _console.RunAsync("kubernetes", "post-start", "chat-worker-2", "--marker", Marker, "--manager", ScriptedServer.Nobody().ToString()));

        Assert.Empty(_console.Output + _console.Errors);
    }

    [Theory]
    [InlineData("worker")]
    [InlineData("../secrets/chat-0")]
    [InlineData("chat-worker-99999999999")]
    public async Task A_name_that_no_StatefulSet_gives_is_refused(string pod)
    {
        Assert.Equal(2, await _console.RunAsync("kubernetes", "pre-stop", pod, "--manager", ScriptedServer.Nobody().ToString()));

        Assert.Contains("must be the name of a StatefulSet's pod", _console.Errors, StringComparison.Ordinal);
    }

    private PodHooks Hooks(ManagerClient client, string pod) => new(client, _console.Console, StatefulSetPod.Parse(pod)!, Marker, json: false);
}
