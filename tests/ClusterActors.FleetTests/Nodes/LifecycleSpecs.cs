using System.Net.WebSockets;
using ClusterActors.Node.Tests.Operator;

namespace ClusterActors.FleetTests.Nodes;

/// <summary>How a node starts, ends, and says what is wrong.</summary>
public static class LifecycleSpecs
{
    public class Leaving
    {
        [Theory]
        [InlineData(Signal.Terminate)]
        [InlineData(Signal.Interrupt)]
        public async Task A_stop_signal_closes_every_client_with_1001_and_the_node_exits_with_0(Signal signal)
        {
            await using var node = await NodeProcess.RunAsync("clustersSwitch=0", "port=[0]");
            using var client = new ClientWebSocket();
            using var limit = new CancellationTokenSource(Eventually.Limit);
            await client.ConnectAsync(new Uri($"ws://127.0.0.1:{node.BusinessPorts[0]}/"), limit.Token);

            node.Send(signal);

            var received = await client.ReceiveAsync(new byte[16].AsMemory(), limit.Token);
            Assert.Equal(WebSocketMessageType.Close, received.MessageType);
            Assert.Equal(WebSocketCloseStatus.EndpointUnavailable, client.CloseStatus);
            await client.CloseAsync(WebSocketCloseStatus.NormalClosure, null, limit.Token);
            Assert.Equal(0, await node.EndAsync());
        }

        [Fact]
        public async Task SIGTERM_ends_a_node_whose_console_is_blocked()
        {
            // The output is a named pipe that is full, and that no process reads.
            using var folder = new ScratchFolder();
            const string Script = """mkfifo "$0" && exec 3<>"$0" && { dd if=/dev/zero of="$0" bs=1 oflag=nonblock 2>&-; exec "$@" >&3 2>&3; }""";
            var http = FreePort.Next();
            await using var node = NodeProcess.StartWithin(
                ["sh", "-c", Script, Path.Combine(folder.Path, "console")], NodeProcess.Call(["clustersSwitch=0", "port=[0]", $"http.port={http}"]));
            await Eventually.HoldsAsync(
                async () => await CapturedConsole.WithRealTime().RunAsync("health", "--set", $"http.port={http}") == 0,
                () => "it is ready");

            node.Send(Signal.Terminate);

            Assert.Equal(0, await node.EndAsync());
        }

        [Fact]
        public async Task SIGHUP_without_a_terminal_reloads_and_does_not_stop_the_node()
        {
            // A session of its own has no terminal. Whoever runs the tests may ignore the signal (nohup), which children inherit.
            await using var node = await NodeProcess.ReadyAsync(
                NodeProcess.StartWithin(["env", "--default-signal=HUP", "setsid"], NodeProcess.Call(["clustersSwitch=0", "port=[0]", "worker.handler=echo"])));
            await using var client = await TextClient.ConnectAsync(node);

            node.Send(Signal.HangUp);

            await Eventually.HoldsAsync(() => node.Output.Contains("reload by SIGHUP from this machine: done, no change", StringComparison.Ordinal), "it says so");
            Assert.Equal("still here", await client.AskAsync("still here"));
            node.Send(Signal.Terminate);
            Assert.Equal(0, await node.EndAsync());
        }
    }

    public class Starting
    {
        [Fact]
        [Trait("Category", "Gate")]
        public async Task A_starting_node_prints_its_addresses_and_a_status_command()
        {
            await using var node = await NodeProcess.RunManagerAsync();

            Assert.Contains($"127.0.0.1:{node.ClusterPort}", node.Output, StringComparison.Ordinal);
            Assert.Contains($"status --manager 127.0.0.1:{node.ClusterPort}", node.Output, StringComparison.Ordinal);
            using var browser = new HttpClient();
            var dashboard = node.Output.Split('\n').Single(line => line.StartsWith("  dashboard  ", StringComparison.Ordinal)).Split(' ')[^1];
            Assert.Contains("<html", await browser.GetStringAsync(new Uri(dashboard)), StringComparison.OrdinalIgnoreCase);
        }

        [Fact]
        public async Task A_node_prints_an_error_and_exits_with_3_when_a_port_is_in_use()
        {
            await using var first = await NodeProcess.RunAsync("clustersSwitch=0", "port=[0]");
            await using var second = NodeProcess.Start("run", "--set", "clustersSwitch=0", "--set", $"port=[{first.BusinessPorts[0]}]");

            Assert.Equal(3, await second.EndAsync());
            await Eventually.HoldsAsync(
                () => second.Output.Contains($"cannot listen on 127.0.0.1:{first.BusinessPorts[0]}: the port is in use", StringComparison.Ordinal),
                "the sentence is written");
        }

        [Fact]
        [Trait("Category", "Gate")]
        public async Task A_node_lists_every_configuration_error_and_exits_with_2()
        {
            await using var node = NodeProcess.Start("run", "--set", "clustersRole=4", "--set", "prot=[1]");

            Assert.Equal(2, await node.EndAsync());
            await Eventually.HoldsAsync(
                () => node.Output.Contains("clustersRole", StringComparison.Ordinal) && node.Output.Contains("prot", StringComparison.Ordinal),
                "both mistakes are named");
        }

        [Fact]
        [Trait("Category", "Gate")]
        public async Task A_node_exits_with_2_when_the_handler_does_not_exist()
        {
            await using var node = NodeProcess.Start("run", "--set", "worker.handler=\"No.Such, Thing\"");

            Assert.Equal(2, await node.EndAsync());
            await Eventually.HoldsAsync(() => node.Output.Contains("No.Such, Thing", StringComparison.Ordinal), "the handler is named");
        }

        [Fact]
        public async Task A_node_loads_its_handler_from_an_assembly_beside_the_program()
        {
            await using var node = await NodeProcess.RunAsync("clustersSwitch=0", "port=[0]", SleepingHandler.Setting);
            using var client = new ClientWebSocket();
            await client.ConnectAsync(new Uri($"ws://127.0.0.1:{node.BusinessPorts[0]}/"), CancellationToken.None);

            await client.SendAsync("hello"u8.ToArray(), WebSocketMessageType.Text, true, CancellationToken.None);
            var buffer = new byte[16];
            var received = await client.ReceiveAsync(buffer.AsMemory(), CancellationToken.None);

            Assert.Equal("hello"u8.ToArray(), buffer[..received.Count]);
        }

        [Fact]
        public async Task A_node_exits_with_3_when_its_saved_changes_are_invalid()
        {
            using var folder = new ScratchFolder();
            var directory = Directory.CreateDirectory(Path.Combine(folder.Path, "w"));
            await File.WriteAllTextAsync(Path.Combine(directory.FullName, "worker-changes.json"), "{ \"threads\": 5000 }");
            await using var node = NodeProcess.Start(
                "run", "--set", "node=w", "--set", "port=[0]", "--set", "clustersPort=0", "--set", "worker.keepChanges=on", "--set", $"dataDirectory=\"{folder.Path}\"");

            Assert.Equal(3, await node.EndAsync());
            await Eventually.HoldsAsync(
                () => node.Output.Contains("threads = 5000; expected a whole number from 1 to 256", StringComparison.Ordinal), "the sentence is written");
        }

        [Fact]
        public async Task Warns_at_every_start_that_security_is_off()
        {
            await using var node = await NodeProcess.RunManagerAsync("security.insecure=on");

            Assert.Contains("security.insecure is on", node.Output, StringComparison.Ordinal);
        }
    }
}
