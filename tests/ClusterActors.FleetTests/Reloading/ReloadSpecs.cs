using System.Net;
using System.Net.WebSockets;
using System.Security.Cryptography;
using System.Text.Json;
using ClusterActors.Node.Run;
using ClusterActors.Node.Tests.Operator;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetTests.Reloading;

/// <summary>The command <c>reload</c> and SIGHUP, on a manager and a worker that each have a settings file.</summary>
[Trait("Category", "Gate")]
public sealed class ReloadSpecs(ReloadSpecs.Nodes nodes) : IClassFixture<ReloadSpecs.Nodes>, IAsyncLifetime
{
    public sealed class Nodes : IAsyncLifetime, IDisposable
    {
        public TemporaryFiles Files { get; } = new();

        public NodeProcess Manager { get; private set; } = null!;

        public NodeProcess Worker { get; private set; } = null!;

        public string Configure(string node, string settings, string akka = "") =>
            Files.Write($"{node}.hocon", $"clusterActors {{\n{settings}\n}}\nakka {{\n{akka}\n}}\n");

        public async Task InitializeAsync()
        {
            if (!OperatingSystem.IsLinux())
                return;
            var port = FreePort.Next();
            var manager = Start("manager", port, "clustersRole=2", $"clustersPort={port}");
            var worker = Start("worker", port, "clustersRole=1", "clustersPort=0");
            (Manager, Worker) = (manager, worker);
            await Task.WhenAll(NodeProcess.ReadyAsync(manager), NodeProcess.ReadyAsync(worker));
            await Fleet.SeesAsync(Manager.Manager, "worker", ServerState.Up);
        }

        public async Task DisposeAsync()
        {
            foreach (var node in new[] { Worker, Manager }.OfType<NodeProcess>())
                await node.DisposeAsync();
        }

        public void Dispose() => Files.Dispose();

        // A session of its own has no terminal, so SIGHUP reloads.
        private NodeProcess Start(string node, int manager, params string[] settings) => NodeProcess.StartWithin(
            ["env", "--default-signal=HUP", "setsid"],
            [
                .. NodeProcess.Call([$"node={node}", "port=[0]", "akkaMember=off", "worker.handler=echo", $"clustersServer=[\"127.0.0.1:{manager}\"]", .. settings]),
                "--config", Configure(node, ""),
            ]);
    }

    public async Task InitializeAsync()
    {
        Requires.Linux("signals");
        nodes.Configure("manager", "");
        nodes.Configure("worker", "");
        await ReloadAsync();
    }

    public Task DisposeAsync() => Task.CompletedTask;

    [SkippableFact]
    public async Task Limits_and_origins_change_while_clients_stay_connected()
    {
        await using var client = await TextClient.ConnectAsync(nodes.Worker);
        Assert.Equal(HttpStatusCode.Forbidden, await ConnectAsync(nodes.Worker, "Origin", "https://shop.example"));
        nodes.Configure("manager", "security.allowedOrigins = [\"https://shop.example\"]");
        nodes.Configure("worker", "worker { maxClientCount = 1, threads = 3 }");

        var console = await ReloadAsync();

        Assert.Contains("manager: applied security.allowedOrigins: [] -> [https://shop.example]", console.Lines);
        Assert.Contains("worker: applied worker.maxClientCount: 10000 -> 1", console.Lines);
        Assert.Contains("worker: restart needed for worker.threads: 0 -> 3", console.Lines);
        Assert.Equal(HttpStatusCode.SwitchingProtocols, await ConnectAsync(nodes.Manager, "Origin", "https://shop.example"));
        Assert.NotEqual(HttpStatusCode.SwitchingProtocols, await ConnectAsync(nodes.Worker));
        Assert.Equal("still here", await client.AskAsync("still here"));
        await Eventually.HoldsAsync(
            async () => (await Fleet.ViewAsync(nodes.Manager.Manager))?.Nodes.Single(node => node.Node == "worker").Report.MaxClientCount == 1,
            () => "the manager knows the new limit");
    }

    [SkippableFact]
    public async Task A_limit_per_address_can_be_introduced_and_removed()
    {
        nodes.Configure("worker", "worker.limits.connectionsPerAddress = 1");
        await ReloadAsync("worker");
        await using var client = await TextClient.ConnectAsync(nodes.Worker);
        Assert.NotEqual(HttpStatusCode.SwitchingProtocols, await ConnectAsync(nodes.Worker));

        nodes.Configure("worker", "");
        await ReloadAsync("worker");

        Assert.Equal(HttpStatusCode.SwitchingProtocols, await ConnectAsync(nodes.Worker));
    }

    [SkippableFact]
    public async Task A_rate_limit_changes_for_connected_clients()
    {
        await using var client = await TextClient.ConnectAsync(nodes.Worker);
        nodes.Configure("worker", "worker.limits { messagesPerSecond = 1, burst = 1s }");
        await ReloadAsync("worker");
        const int Count = 500; // At one per second, they would take longer than the client waits.
        var started = TimeProvider.System.GetTimestamp();
        for (var sent = 0; sent < Count; sent++)
            await client.SendAsync("x");
        var received = 0;
        for (; received < Count && TimeProvider.System.GetElapsedTime(started) < TimeSpan.FromSeconds(0.5); received++)
            await client.ReceiveAsync();
        Assert.NotEqual(Count, received);

        nodes.Configure("worker", "");
        await ReloadAsync("worker");

        for (; received < Count; received++)
            Assert.Equal("x", await client.ReceiveAsync());
    }

    [SkippableFact]
    public async Task An_error_in_one_file_changes_nothing_on_any_node()
    {
        nodes.Configure("manager", "links.maxCount = 77");
        nodes.Configure("worker", "worker.maxClientCount = 1\nworker.limits.burst = soon");
        var console = CapturedConsole.WithRealTime();

        Assert.Equal(ExitCodes.Configuration, await console.RunAsync("reload", "--manager", nodes.Manager.Manager.ToString()));

        Assert.Contains("worker.hocon line 3: clusterActors.worker.limits.burst = soon", console.Errors, StringComparison.Ordinal);
        nodes.Configure("worker", "worker.maxClientCount = 1");
        var pending = (await ReloadAsync("--dry-run", "--json")).Lines.Where(line => line.Length > 0).Select(line => JsonElement.Parse(line));
        Assert.Equal(["10000", "10000"], pending.Select(node => node.GetProperty("applied")[0].GetProperty("before").GetString()));
    }

    [SkippableFact]
    public async Task SIGHUP_reloads_and_logs_the_result()
    {
        nodes.Configure("worker", "worker.maxClientCuont = 1", akka: "loglevel = DEBUG");
        nodes.Worker.Send(Signal.HangUp);
        await HasLoggedAsync("reload by SIGHUP from this machine: not done, nothing has changed");
        Assert.DoesNotContain("[DEBUG]", nodes.Worker.Output, StringComparison.Ordinal);

        nodes.Configure("worker", "", akka: "loglevel = DEBUG");
        nodes.Worker.Send(Signal.HangUp);

        await HasLoggedAsync("reload by SIGHUP from this machine: done, akka.loglevel: INFO -> DEBUG");
        await ReloadAsync("worker", "--dry-run");
        await HasLoggedAsync("[DEBUG]");
    }

    [SkippableFact]
    public async Task An_unknown_node_is_named()
    {
        var console = CapturedConsole.WithRealTime();

        Assert.Equal(ExitCodes.Failed, await console.RunAsync("reload", "wroker", "--manager", nodes.Manager.Manager.ToString()));

        Assert.Contains("no running node named 'wroker'. Its nodes are: manager, worker.", console.Errors, StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task Tokens_can_be_required_and_their_keys_replaced_but_not_turned_off()
    {
        using ECDsa first = ECDsa.Create(ECCurve.NamedCurves.nistP256), second = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var file = nodes.Configure("tokens", "");
        await using var node = await NodeProcess.ReadyAsync(NodeProcess.Start(
            [.. NodeProcess.Call(["clustersPort=0", "clustersServer=[]", "port=[0]", "akkaMember=off", "worker.handler=echo"]), "--config", file]));

        foreach (var (key, other, name) in new[] { (first, second, "first.pem"), (second, first, "second.pem") })
        {
            nodes.Configure("tokens", $"{TestToken.AudienceSetting}, tokens.keys = \"{nodes.Files.Write(name, key.ExportSubjectPublicKeyInfoPem())}\"");
            await ReloadAsync(node.Manager.ToString());
            Assert.Equal(HttpStatusCode.SwitchingProtocols, await ConnectAsync(node, "Authorization", $"Bearer {TestToken.Of("ann", key)}"));
            Assert.Equal(HttpStatusCode.Unauthorized, await ConnectAsync(node, "Authorization", $"Bearer {TestToken.Of("ann", other)}"));
        }

        nodes.Configure("tokens", "");
        Assert.Contains("restart needed for tokens.keys", (await ReloadAsync(node.Manager.ToString())).Output, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.Unauthorized, await ConnectAsync(node));
    }

    private static async Task<HttpStatusCode> ConnectAsync(NodeProcess node, string? header = null, string? value = null)
    {
        using var socket = new ClientWebSocket { Options = { CollectHttpResponseDetails = true, Proxy = null } };
        using var limit = new CancellationTokenSource(Eventually.Limit);
        if (header is not null)
            socket.Options.SetRequestHeader(header, value);
        try
        {
            await socket.ConnectAsync(new Uri($"ws://127.0.0.1:{node.BusinessPorts[0]}/"), limit.Token);

            // A full worker accepts the handshake and then closes with a reason, which a browser can read.
            await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, limit.Token);
            return socket.CloseStatus == WebSocketCloseStatus.NormalClosure ? socket.HttpStatusCode : HttpStatusCode.ServiceUnavailable;
        }
        catch (WebSocketException)
        {
            return socket.HttpStatusCode == HttpStatusCode.SwitchingProtocols ? HttpStatusCode.ServiceUnavailable : socket.HttpStatusCode;
        }
    }

    private Task HasLoggedAsync(string text) => Eventually.HoldsAsync(
        () => Task.FromResult(nodes.Worker.Output.Contains(text, StringComparison.Ordinal)), () => $"the worker logs '{text}'\n{nodes.Worker.Output}");

    private async Task<CapturedConsole> ReloadAsync(params string[] arguments)
    {
        var console = CapturedConsole.WithRealTime();
        var code = await console.RunAsync(["reload", .. arguments, "--manager", nodes.Manager.Manager.ToString()]);
        Assert.True(code == ExitCodes.Success, console.Errors);
        return console;
    }
}
