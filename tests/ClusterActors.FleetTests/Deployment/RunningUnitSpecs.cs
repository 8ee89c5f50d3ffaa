using System.Text.RegularExpressions;

namespace ClusterActors.FleetTests.Deployment;

/// <summary>The unit under a real systemd, installed with the manual's commands.</summary>
public sealed class RunningUnitSpecs
{
    private const string Program = "/usr/local/bin/clusteractors";
    private const string Status = "systemctl show clusteractors --property=StatusText --property=NRestarts --property=ActiveState --property=ExecMainStatus";
    private const string Try = $"{Program} try --manager 127.0.0.1:9300 --token $(cat ann.token)";

    [SkippableFact]
    public async Task A_worker_boots_without_its_manager_reloads_and_keeps_its_writes_through_stops_and_crashes()
    {
        DeploymentTests.Require("debootstrap", "systemd-nspawn", "nsenter");
        await using var machine = new SystemdMachine();
        await machine.InstallAsync();
        await machine.BootAsync();

        // The manual's node becomes a worker whose manager is on the same machine.
        var commands = CommandsOfManual().Replace(
            "node = node-1, host = \"10.0.0.1\"",
            "node = worker-1, host = \"127.0.0.1\", clustersRole = 1, clustersPort = 9292, store.reserve = 1MiB",
            StringComparison.Ordinal);
        await machine.RunAsync($"""
            test ! -e /bin/kill
            ln -s /opt/clusteractors/ClusterActors.Node {Program}
            {Program} init fleet 127.0.0.1:9300
            {Program} token Ann --new-key fleet/tokens.pem >ann.token
            {commands}
            """);

        // The worker's store waits for a manager, and the boot must not.
        await machine.PowerOffAsync();
        await machine.BootAsync();
        Assert.Contains("StatusText=Not ready yet: ", await machine.RunAsync(Status), StringComparison.Ordinal);

        // The absence of a manager becomes a warning after a minute.
        await machine.ShowsAsync("journalctl -b -u clusteractors -p warning", "Cannot reach the manager");

        await machine.RunAsync($"""
            systemd-run {Program} run --set node=manager --set clustersRole=2 --set port=9100 --set clustersPort=9300 --set akkaPort=0 --set http.port=0 \
              --set clustersServer=127.0.0.1:9300 --set dataDirectory=/root/manager --set security.secretFile=/root/fleet/fleet.secret
            """);
        await machine.ShowsAsync(Status, "StatusText=Node worker-1 is running");
        await machine.ShowsAsync($"{Program} health --config /etc/clusteractors/node.hocon", "ok");
        Assert.DoesNotContain("ready: node", await machine.RunAsync("journalctl -b -u clusteractors -p warning"), StringComparison.Ordinal);

        await machine.RunAsync("echo 'clusterActors.worker.maxClientCount = 1234' >>/etc/clusteractors/node.hocon; systemctl reload clusteractors");
        await machine.ShowsAsync($"{Program} status --json --manager 127.0.0.1:9300 --secret-file fleet/fleet.secret", "\"maxClientCount\":1234");

        foreach (var (key, end) in new[] { ("stopped", "systemctl restart clusteractors"), ("killed", "systemctl kill --signal=KILL clusteractors") })
        {
            await machine.ShowsAsync($"{Try} 'op=put&key={key}&value=was-{key}'", "ok=1");
            await machine.RunAsync(end);
            await machine.ShowsAsync($"{Try} 'op=get&key={key}'", $"was-{key}");
        }

        Assert.Contains("NRestarts=1", await machine.RunAsync(Status), StringComparison.Ordinal);

        await machine.RunAsync("echo 'clusterActors.port = many' >>/etc/clusteractors/node.hocon");
        Assert.NotEqual(0, (await machine.TryAsync("systemctl reload clusteractors")).ExitCode);
        Assert.NotEqual(0, (await machine.TryAsync("systemctl restart clusteractors")).ExitCode);
        Assert.Matches("(?s)(?=.*ExecMainStatus=2)(?=.*ActiveState=failed)", await machine.RunAsync(Status));
        await machine.ShowsAsync("journalctl -b -u clusteractors -p err", "many");
    }

    /// <summary>The commands that the manual gives for systemd, without the one that follows the log.</summary>
    internal static string CommandsOfManual() => string.Join('\n', Regex
        .Match(File.ReadAllText(Path.Combine(Repository.Root, "docs", "operate", "service.md")), "## systemd\n.*?```sh\n(.*?)```", RegexOptions.Singleline)
        .Groups[1].Value.Split('\n').Where(line => !line.StartsWith("journalctl", StringComparison.Ordinal)));
}
