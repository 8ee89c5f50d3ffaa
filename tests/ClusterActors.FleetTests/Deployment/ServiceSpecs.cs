using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using ClusterActors.Actors.Configuration;
using ClusterActors.Core.Configuration;
using ClusterActors.Node.Tests.Operator;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetTests.Deployment;

/// <summary>A node as systemd and Docker run it.</summary>
public sealed class ServiceSpecs : IDisposable
{
    private readonly TemporaryFiles _files = new();

    public void Dispose() => _files.Dispose();

    [SkippableFact]
    [Trait("Category", "Gate")]
    public async Task The_unit_is_valid_and_hardened()
    {
        Skip.IfNot(Tools.Has("systemd-analyze"), "needs systemd-analyze");
        var unit = _files.Write("clusteractors.service", File.ReadAllText(Path.Combine(Repository.Root, "deploy", "systemd", "clusteractors.service"))
            .Replace("/usr/local/bin/clusteractors", $"{Programs.Folder}/ClusterActors.Node", StringComparison.Ordinal));

        // A minimal system has no other programs, not even kill.
        Assert.All(Regex.Matches(File.ReadAllText(unit), @"(?m)^Exec\w+=(\S+)"), line => Assert.Matches(@"^/bin/sh$|/ClusterActors\.Node$", line.Groups[1].Value));

        var verified = await Tools.RunAsync("systemd-analyze", _files.Root, "verify", unit);
        Assert.DoesNotContain("clusteractors.service", verified.Output, StringComparison.Ordinal);

        var rated = await Tools.RunAsync("systemd-analyze", _files.Root, "security", "--offline=true", "--threshold=20", unit);
        Skip.If(rated.Output.Contains("unrecognized option", StringComparison.Ordinal), "needs systemd 250 or newer");
        Assert.True(rated.ExitCode == 0, rated.Output);
    }

    [SkippableFact]
    [Trait("Category", "Gate")]
    public async Task The_manual_installs_the_files_of_init_so_that_the_unit_has_valid_settings()
    {
        Requires.Linux("a shell");
        var (fleet, etc) = (Path.Combine(_files.Root, "fleet"), Path.Combine(_files.Root, "etc"));
        var console = new CapturedConsole();
        Assert.Equal(0, await console.RunAsync("init", fleet, "10.0.0.1", "10.0.0.2", "10.0.0.3"));
        Assert.Equal(0, await console.RunAsync("token", "Ann", "--key", Path.Combine(_files.Root, "issuer.key"), "--new-key", Path.Combine(fleet, "tokens.pem")));
        var unit = await File.ReadAllTextAsync(Path.Combine(fleet, "clusteractors.service"));

        // Only the commands that write the settings, into a folder of the test.
        var commands = Regex.Replace(RunningUnitSpecs.CommandsOfManual(), "(?m)^(useradd|systemctl|install .*/etc/systemd).*$| -g clusteractors", "")
            .Replace("/etc/clusteractors", etc, StringComparison.Ordinal);
        Assert.Equal((0, ""), await Tools.RunAsync("sh", _files.Root, "-ec", commands));
        Directory.Delete(fleet, recursive: true);

        var settings = ConfigurationLoader.Load(Path.Combine(etc, Regex.Match(unit, @"--config /etc/clusteractors/(\S+)").Groups[1].Value), []).Settings;
        Assert.Equal(("node-1", "10.0.0.1", NodeRole.Both), (settings.Node, settings.Host, settings.ClustersRole));
        Assert.NotNull(settings.Security.Secret);
    }

    [SkippableFact]
    [Trait("Category", "Gate")]
    public async Task A_node_notifies_systemd_when_it_is_ready_and_asks_for_time_to_stop()
    {
        Requires.Linux("NOTIFY_SOCKET");
        var path = Path.Combine(_files.Root, "notify");
        using var systemd = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        systemd.Bind(new UnixDomainSocketEndPoint(path));
        var port = FreePort.Next();
        await using var node = NodeProcess.StartWithin(
            ["env", $"NOTIFY_SOCKET={path}"], NodeProcess.Call(["node=one", "clustersSwitch=0", $"port={port}", "fleetStore.handOverTimeout=100s"]));

        // A start that takes ten seconds first sends the status "Not ready yet".
        Assert.Equal("READY=1\nSTATUS=Node one is running", await ReceiveAsync(systemd, "READY=1\nSTATUS=Node"));
        using (var client = new TcpClient())
            await client.ConnectAsync("127.0.0.1", port);
        node.Send(Signal.Terminate);

        Assert.Equal("STOPPING=1\nSTATUS=Shutting down\nEXTEND_TIMEOUT_USEC=125000000", await ReceiveAsync(systemd, "STOPPING"));
        Assert.Equal(0, await node.EndAsync());
    }

    [SkippableFact]
    public async Task A_worker_that_waits_for_a_manager_is_live_and_does_not_hold_up_the_boot()
    {
        Requires.Linux("NOTIFY_SOCKET");
        var path = Path.Combine(_files.Root, "notify");
        using var systemd = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        systemd.Bind(new UnixDomainSocketEndPoint(path));
        var http = FreePort.Next();
        await using var node = NodeProcess.StartWithin(["env", $"NOTIFY_SOCKET={path}"], NodeProcess.Call([
            "clustersRole=1", "port=0", "clustersPort=0", $"clustersServer=127.0.0.1:{FreePort.Next()}", "akkaMember=off", "worker.handler=data", $"http.port={http}"]));

        Assert.StartsWith("READY=1\nSTATUS=Not ready yet: ", await ReceiveAsync(systemd, "READY"), StringComparison.Ordinal);
        await Eventually.HoldsAsync(
            async () => await CapturedConsole.WithRealTime().RunAsync("health", "--live", "--set", $"http.port={http}") == 0,
            () => $"the node is live\n{node.Output}");
    }

    [SkippableTheory]
    [InlineData("hocon/docker.hocon")]
    [InlineData("deploy/helm/clusteractors/templates/settings.yaml")]
    [Trait("Category", "Gate")]
    public async Task The_HTTP_port_of_a_container_accepts_IPv4_and_IPv6(string file)
    {
        Skip.IfNot(File.Exists("/proc/net/if_inet6") && File.ReadAllText("/proc/net/if_inet6").Contains(" lo\n", StringComparison.Ordinal), "needs IPv6 on loopback");
        var host = Regex.Match(File.ReadAllText(Path.Combine(Repository.Root, file)), @"http \{[^}]*?host = ""([^""]+)""").Groups[1].Value;

        using var listener = Web.Http.HttpPort.Listen(IPAddress.Parse(host), 0);

        foreach (var address in new[] { IPAddress.Loopback, IPAddress.IPv6Loopback })
        {
            using var client = new TcpClient(address.AddressFamily);
            await client.ConnectAsync(address, ((IPEndPoint)listener.LocalEndPoint!).Port);
            Assert.True(client.Connected);
        }
    }

    [SkippableFact]
    [Trait("Category", "Gate")]
    public async Task A_node_runs_with_too_few_file_descriptors_and_without_its_systemd_socket_and_reports_both()
    {
        Skip.IfNot(Tools.Has("prlimit"), "needs prlimit");
        await using var node = await NodeProcess.ReadyAsync(NodeProcess.StartWithin(
            ["prlimit", "--nofile=512:900", "env", $"NOTIFY_SOCKET={_files.Root}/missing"], NodeProcess.Call(["clustersSwitch=0", "port=0", "worker.maxClientCount=1000"])));

        await Eventually.HoldsAsync(
            () => node.Output.Contains("may open 900 file descriptors, but worker.maxClientCount = 1000 needs about 1500", StringComparison.Ordinal)
                && node.Output.Contains("Cannot notify systemd", StringComparison.Ordinal),
            "both warnings are logged");
        node.Send(Signal.Terminate);
        Assert.Equal(0, await node.EndAsync());
    }

    [SkippableFact]
    public async Task The_image_takes_any_setting_from_the_environment_and_its_health_check_passes_while_it_drains()
    {
        using var authority = new TestAuthority();
        using var certificate = authority.Issue("ops.example.com");
        var (http, cluster) = (FreePort.Next(), FreePort.Next());
        string[] environment =
        [
            "NODE=one", "AKKA_MEMBER=off", "HTTP_HOST=127.0.0.1", "HANDLER=echo", "PORT=0", $"CLUSTERS_PORT={cluster}", $"CLUSTERS_SERVER=127.0.0.1:{cluster}",
            $"DATA_DIRECTORY={_files.Root}", "ClusterActors__bind=loopback", $"ClusterActors__http__port={http}",
            $"ClusterActors__http__certificate={_files.Write("http.pem", certificate.ExportCertificatePem() + "\n" + TestAuthority.KeyOf(certificate))}",
            "dotnet", Programs.Node,
        ];
        var check = Instruction("  CMD").Skip(1).Select(word => word.Replace("/app/", "", StringComparison.Ordinal)).ToArray();
        Task<(int ExitCode, string Output)> RunAsync(IEnumerable<string> arguments) => Tools.RunAsync("env", Repository.Root, [.. environment, .. arguments]);

        await using var node = await NodeProcess.RunToolAsync("env", Repository.Root, [.. environment, .. Instruction("CMD")]);
        await Fleet.SeesAsync(node.Manager, "one", ServerState.Up);
        Assert.Equal(0, await CapturedConsole.WithRealTime().RunAsync("drain", "one", "--manager", node.Manager.ToString()));

        // The first request starts the web server, which can outlast the check's timeout on a busy machine.
        await Eventually.HoldsAsync(async () => await RunAsync(check) == (0, "ok\n"), () => $"the node is live\n{node.Output}");
        await Eventually.HoldsAsync(
            async () => await RunAsync(check.Except(["--live"])) is (1, var output) && Regex.IsMatch(output, @"not ready \(status 503\): .*drain"),
            () => $"the node is not ready\n{node.Output}");
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Health_fails_with_exit_code_1_and_the_reason()
    {
        Assert.Contains("does not respond", await FailureAsync("--set", $"http.port={FreePort.Next()}"), StringComparison.Ordinal);
        Assert.Contains("without a fixed HTTP port", await FailureAsync("--set", "http.port=0"), StringComparison.Ordinal);
        Assert.Contains("http.port = many", await FailureAsync("--set", "http.port=many"), StringComparison.Ordinal);

        static async Task<string> FailureAsync(params string[] arguments)
        {
            var console = CapturedConsole.WithRealTime();
            Assert.Equal(1, await console.RunAsync(["health", .. arguments]));
            return console.Errors;
        }
    }

    [Theory]
    [InlineData("port", "clustersPort")]
    [InlineData("clustersPort", "port")] // A worker that restores its data has only this one.
    [Trait("Category", "Gate")]
    public async Task Without_an_HTTP_port_a_node_is_live_while_one_of_its_ports_is_open(string open, string closed)
    {
        using var listener = new TcpListener(IPAddress.Loopback, FreePort.Next());
        var port = ((IPEndPoint)listener.LocalEndpoint).Port.ToString(CultureInfo.InvariantCulture);
        string[] check = ["health", "--live", "--set", "http.enabled=off", "--set", $"{closed}={FreePort.Next()}", "--set", $"{open}={port}"];

        Assert.Equal(1, await CapturedConsole.WithRealTime().RunAsync(check));
        listener.Start();
        Assert.Equal(0, await CapturedConsole.WithRealTime().RunAsync(check));
    }

    private static string[] Instruction(string start) => JsonSerializer.Deserialize<string[]>(
        File.ReadLines(Path.Combine(Repository.Root, "docker", "Dockerfile"))
            .Single(line => line.StartsWith(start, StringComparison.Ordinal))[start.Length..])!;

    private static async Task<string> ReceiveAsync(Socket socket, string start)
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        var buffer = new byte[4096];
        while (true)
        {
            var text = Encoding.UTF8.GetString(buffer, 0, await socket.ReceiveAsync(buffer, limit.Token));
            if (text.StartsWith(start, StringComparison.Ordinal))
                return text;
        }
    }
}
