using System.Text.RegularExpressions;
using ClusterActors.FleetTests.Authority;
using ClusterActors.Node.Tests.Operator;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetTests.Nodes;

public sealed class RolloutSpecs
{
    private const int Clients = 30;

    [Fact]
    public async Task A_rollout_stops_at_a_failure_and_resumes_and_restarts_each_node_once()
    {
        await using var fleet = new VotingFleet(
            managers: 2, workers: 2, hasWitness: true,
            settings: ["akkaMember=off", "worker.handler=data", "store.segmentSize=1MiB", "store.memory=8MiB", "store.reserve=1MiB"]);
        await fleet.HealAsync();
        await using var crowd = new Crowd(fleet.Addresses);
        crowd.Add("client", Clients);
        await Eventually.EqualsAsync(Clients, () => crowd.Connected, "connected clients");
        using var requests = new ScratchFolder();
        var restarted = new List<string>();

        // --resume has whole seconds, so the nodes must be older than that.
        await Eventually.HoldsAsync(
            async () => await Fleet.ViewAsync(fleet.Addresses[0]) is { } view && view.Nodes.All(server => server.Report.Uptime > 2000) && view.Voters.All(voter => voter.Uptime > 2000),
            () => "every node has run for two seconds");
        var (code, output) = await RolloutAsync("--", "sh", "-c", "case $1 in worker*) exit 7;; esac; touch \"$0/$1\"", requests.Path, "{node}");
        Assert.True(code == 1 && output.Contains("exited with code 7", StringComparison.Ordinal), output);
        foreach (var worker in fleet.Workers)
            await Fleet.SeesAsync(fleet.Addresses[0], worker.Node, ServerState.Up);

        (code, output) = await RolloutAsync("--resume", Regex.Match(output, @"--resume (\S+)").Groups[1].Value, "--", "touch", requests.Path + "/{node}");
        Assert.True(code == 0 && output.Contains("it has already restarted", StringComparison.Ordinal), output);

        Assert.Equal(fleet.Members.Select(member => member.Node).Order(), restarted.Order());
        await Eventually.EqualsAsync(Clients, () => crowd.Connected, "connected clients");
        Assert.All(fleet.Workers, worker => Assert.InRange(crowd.At(worker.Node), 10, 20));
        Assert.All(crowd.Closes, close => Assert.Contains("moving its clients", close.Reason, StringComparison.Ordinal));

        // The command only leaves a request, so the rollout must itself notice the restart.
        async Task<(int Code, string Output)> RolloutAsync(params string[] arguments)
        {
            var captured = CapturedConsole.WithRealTime(width: 200);
            var console = captured.Console with { WatchInterval = TimeSpan.FromMilliseconds(300) };
            var run = Node.Operator.CommandLine.RunAsync(
                ["rollout", "--timeout", "100s", "--manager", fleet.Addresses[0].ToString(), .. arguments], console, (_, _) => throw new InvalidOperationException(), CancellationToken.None);
            while (await Task.WhenAny(run, Task.Delay(50)) != run)
            {
                foreach (var request in Directory.GetFiles(requests.Path))
                {
                    var member = fleet.Members.Single(each => each.Node == Path.GetFileName(request));
                    File.Delete(request);
                    restarted.Add(member.Node);
                    await member.StopAsync();
                    await member.StartAsync();
                }
            }

            return (await run, captured.Output + captured.Errors);
        }
    }
}
