using System.Globalization;
using System.Net.WebSockets;
using ClusterActors.Client;
using ClusterActors.Node.Tests.Operator;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetTests.Nodes;

/// <summary>Commands from the console to a manager to a worker, while a client is served.</summary>
public static class CommandSpecs
{
    /// <summary>A manager and a worker with one reader-writer, in processes of their own.</summary>
    public sealed class ManagerAndWorker : IAsyncLifetime
    {
        public NodeProcess Manager { get; private set; } = null!;

        public NodeProcess Worker { get; private set; } = null!;

        public async Task InitializeAsync()
        {
            Manager = await NodeProcess.RunManagerAsync();
            Worker = await NodeProcess.RunWorkerAsync(
                "worker", [Manager.ClusterPort], "worker.execution=threads", "worker.threads=2", "worker.readerWriters=1");
            await Fleet.SeesAsync(Manager.Manager, "worker", ServerState.Up);
        }

        public async Task DisposeAsync()
        {
            if (Worker is not null)
                await Worker.DisposeAsync();
            if (Manager is not null)
                await Manager.DisposeAsync();
        }

        /// <summary>Gives the worker two threads, whatever was done to it.</summary>
        public async Task ResetAsync()
        {
            await using var operators = new ManagerClient([Manager.Manager]);
            var threads = int.Parse((await operators.CommandAsync("worker", new ServerCommand.AddThreads(2))).After!, CultureInfo.InvariantCulture);
            await operators.CommandAsync("worker", new ServerCommand.RemoveThreads(threads - 2));
        }

        /// <summary>Calls the console, which must say these words and end so.</summary>
        public async Task<string> CallAsync(int exitCode, string words, params IEnumerable<string> call)
        {
            var console = CapturedConsole.WithRealTime(width: 500);
            var ended = await console.RunAsync([.. call, "--manager", Manager.Manager.ToString()]);
            var output = console.Output + console.Errors;
            Assert.True(output.Contains(words, StringComparison.Ordinal), $"\"{words}\" is not in: {output}");
            Assert.Equal(exitCode, ended);
            return output;
        }

        /// <summary>The console must say why it was refused.</summary>
        public async Task RefusesAsync(string code, string words, params string[] command) =>
            Assert.Contains(words, await CallAsync(1, code, ["command", "worker", .. command]), StringComparison.Ordinal);
    }

    public sealed class AServerThatServes(ManagerAndWorker servers) : IClassFixture<ManagerAndWorker>, IAsyncLifetime
    {
        private readonly NodeProcess _manager = servers.Manager;
        private readonly NodeProcess _worker = servers.Worker;
        private LoadClient _client = null!;

        public async Task InitializeAsync()
        {
            await servers.ResetAsync();
            await ReportsAsync(report => report.ClientCount == 0);
            _client = await LoadClient.OverWebSocketAsync(_worker.BusinessPorts[0], 0);
        }

        public async Task DisposeAsync() => await _client.DisposeAsync();

        [Fact]
        [Trait("Category", "Gate")]
        public async Task Commands_add_and_remove_worker_threads_while_a_client_is_served()
        {
            await SaysAsync("worker threads 2 -> 5", "add-workers", "3");
            await Eventually.EqualsAsync(5, () => _worker.CountThreads("worker-thread-"), "worker threads");
            await SaysAsync("worker threads 5 -> 1", "remove-workers", "4");
            await Eventually.EqualsAsync(1, () => _worker.CountThreads("worker-thread-"), "worker threads");
            await RefusesAsync(FailureCode.OutOfRange, "the last one cannot be removed", "remove-workers", "1");
            await RefusesAsync(FailureCode.OutOfRange, "256", "add-workers", "1000");

            await ReportsAsync(report => report.WorkerCount == 1);
            await ClientIsServedAsync();
        }

        [Fact]
        [Trait("Category", "Gate")]
        public async Task Commands_add_and_remove_event_loops_while_a_client_is_served()
        {
            await SaysAsync("reader-writers 1 -> 4", "add-reader-writers", "3");
            await Eventually.EqualsAsync(4, () => _worker.CountThreads("io-loop-"), "reader-writers");
            await SaysAsync("reader-writers 4 -> 1", "remove-reader-writers", "3");
            await Eventually.EqualsAsync(1, () => _worker.CountThreads("io-loop-"), "reader-writers");
            await RefusesAsync(FailureCode.OutOfRange, "the last one cannot be removed", "remove-reader-writers", "1");

            await ReportsAsync(report => report.ReaderWriterCount == 1);
            await ClientIsServedAsync();
        }

        [Fact]
        [Trait("Category", "Gate")]
        public async Task Commands_open_and_close_ports_and_keep_or_drain_their_clients()
        {
            var (kept, drained, first) = (FreePort.Next(), FreePort.Next(), _worker.BusinessPorts[0]);
            await SaysAsync($"ports {first} -> {first},{kept}", "open-port", $"{kept}");
            await SaysAsync($"ports {first},{kept} -> {first},{kept},{drained}", "open-port", $"{drained}");
            await RefusesAsync(FailureCode.PortInUse, $"port {kept} of this server is open already", "open-port", $"{kept}");
            await RefusesAsync(FailureCode.PortInUse, "in use", "open-port", $"{_manager.ClusterPort}");
            await ReportsAsync(report => report.Ports.SequenceEqual([first, kept, drained]));
            await using var stays = await LoadClient.OverWebSocketAsync(kept, 1);
            using var goes = new ClientWebSocket();
            await goes.ConnectAsync(new Uri($"ws://127.0.0.1:{drained}/"), CancellationToken.None);

            await SaysAsync($"ports {first},{kept},{drained} -> {first},{drained}", "close-port", $"{kept}");
            await SaysAsync($"ports {first},{drained} -> {first}", "close-port", $"{drained}", "--drain", "5");

            var told = await goes.ReceiveAsync(new byte[16].AsMemory(), CancellationToken.None);
            Assert.Equal((WebSocketMessageType.Close, WebSocketCloseStatus.EndpointUnavailable), (told.MessageType, goes.CloseStatus));
            await Assert.ThrowsAnyAsync<Exception>(() => LoadClient.OverWebSocketAsync(kept, 2));
            await RefusesAsync(FailureCode.OutOfRange, "last", "close-port", $"{first}");
            await stays.FinishAsync();
            await ClientIsServedAsync();
        }

        [Fact]
        [Trait("Category", "Gate")]
        public async Task A_drained_worker_is_not_allocated_until_it_is_undrained()
        {
            await DrainAsync(0, "draining, 1 client left", "drain", "worker");
            var refused = await Assert.ThrowsAsync<RequestRefusedException>(() => Fleet.AllocateAsync(_manager.Manager));
            Assert.Equal(FailureCode.NoCapacity, refused.Code);
            await Fleet.SeesAsync(_manager.Manager, "worker", ServerState.Draining);
            await using (var console = NodeProcess.Start("drain", "worker", "--wait", "--timeout", "1s", "--manager", _manager.Manager.ToString()))
            {
                Assert.Equal(1, await console.EndAsync());
                await Eventually.HoldsAsync(() => console.Output.Contains("1 client", StringComparison.Ordinal), "the console says who is left");
            }

            await DrainAsync(0, "accepts clients again", "undrain", "worker");
            Assert.Equal("worker", (await Fleet.AllocateAsync(_manager.Manager)).Node);
            await ClientIsServedAsync();
        }

        [Fact]
        [Trait("Category", "Gate")]
        public async Task An_operator_lists_the_clients_of_a_worker_and_disconnects_one()
        {
            await ReportsAsync(report => report.ClientCount == 1);
            using var goes = new ClientWebSocket();
            await goes.ConnectAsync(new Uri($"ws://127.0.0.1:{_worker.BusinessPorts[0]}/"), CancellationToken.None);
            await using var operators = new ManagerClient([_manager.Manager]);
            var page = await operators.ClientsAsync("worker");
            Assert.Equal(2, page.Count);

            await servers.CallAsync(0, $"{page.Clients[0].Id}  -", "clients", "worker", "--count", "1");
            await servers.CallAsync(0, "worker  1 client disconnected", "disconnect", "worker", $"{page.Clients[0].Id}", "--reason", "not today");

            var told = await goes.ReceiveAsync(new byte[16].AsMemory(), CancellationToken.None);
            Assert.Equal((WebSocketMessageType.Close, WebSocketCloseStatus.PolicyViolation, "not today"), (told.MessageType, goes.CloseStatus, goes.CloseStatusDescription));
            await ClientIsServedAsync();
        }

        [Fact]
        [Trait("Category", "Gate")]
        public async Task A_command_that_is_resent_with_the_same_seq_is_executed_once()
        {
            await using var operators = new ManagerClient([_manager.Manager]);
            var seq = CommandSeq.New();
            var first = await operators.CommandAsync("worker", new ServerCommand.AddThreads(1), seq, "alice");

            await using var others = new ManagerClient([_manager.Manager]);
            var again = await others.CommandAsync("worker", new ServerCommand.AddThreads(1), seq, "alice");

            Assert.Equal(("2", "3"), (first.Before, first.After));
            Assert.Equal(("2", "3"), (again.Before, again.After));
            await Eventually.EqualsAsync(3, () => _worker.CountThreads("worker-thread-"), "worker threads");
        }

        private Task<string> SaysAsync(string line, params string[] command) => servers.CallAsync(0, line, ["command", "worker", .. command]);

        private Task<string> DrainAsync(int exitCode, string line, params string[] command) => servers.CallAsync(exitCode, line, command);

        private Task RefusesAsync(string code, string words, params string[] command) => servers.RefusesAsync(code, words, command);

        private Task ReportsAsync(Func<ServerReport, bool> expected) => Eventually.HoldsAsync(
            async () => await Fleet.ViewAsync(_manager.Manager) is { } view && expected(view.Nodes.Single().Report),
            () => "the report says what the worker is by now");

        private Task ClientIsServedAsync()
        {
            Assert.Null(_client.Failure);
            return _client.FinishAsync();
        }
    }

    /// <summary>On servers of its own: of the refusals of a minute a server logs the first one by itself.</summary>
    public sealed class EachCommand(ManagerAndWorker servers) : IClassFixture<ManagerAndWorker>
    {
        [Fact]
        [Trait("Category", "Gate")]
        public async Task A_command_is_written_to_the_audit_log_of_the_manager_and_the_worker()
        {
            await servers.ResetAsync();
            await using var operators = new ManagerClient([servers.Manager.Manager]);
            await operators.CommandAsync("worker", new ServerCommand.AddThreads(2), "trail-1", "alice@ops");
            await Assert.ThrowsAsync<RequestRefusedException>(
                () => operators.CommandAsync("worker", new ServerCommand.RemoveThreads(9), "trail-2", "alice@ops"));

            foreach (var (hop, change) in new[] { (servers.Manager, "2 -> 4 after "), (servers.Worker, "before 2, after 4, took ") })
            {
                await HasLoggedAsync(hop, "audit: add-workers 2", "worker", "alice@ops", "127.0.0.1", $"seq trail-1: {change}", " ms");
                await HasLoggedAsync(hop, "audit: remove-workers 9", "worker", "alice@ops", "127.0.0.1", "trail-2", "out-of-range");
            }
        }

        [Fact]
        [Trait("Category", "Gate")]
        public async Task A_command_appears_in_the_events_of_the_manager()
        {
            await servers.CallAsync(0, "worker threads", "command", "worker", "add-workers", "1");

            await Eventually.HoldsAsync(
                async () => (await servers.CallAsync(0, "", "status", "--events", "50")).Contains("worker executed add-workers 1: ", StringComparison.Ordinal),
                () => "the event is in the view");
            var events = await servers.CallAsync(0, "", "status", "--events", "50");
            Assert.Contains(", by alice@ops-1 (127.0.0.1)", events, StringComparison.Ordinal);
            Assert.Contains("worker reports to this manager: ", events, StringComparison.Ordinal);
            Assert.Contains("manager is the leader at epoch ", events, StringComparison.Ordinal);
        }

        private static Task HasLoggedAsync(NodeProcess node, params string[] words) => Eventually.HoldsAsync(
            () => node.Output.Split('\n').Any(line => words.All(word => line.Contains(word, StringComparison.Ordinal))),
            $"a line with {string.Join(", ", words)}");
    }

    public sealed class AServerThatIsUnknownPausedOrGone(ManagerAndWorker servers) : IClassFixture<ManagerAndWorker>
    {
        [Fact]
        [Trait("Category", "Soak")]
        public async Task A_command_to_an_unknown_paused_or_killed_worker_fails_with_the_matching_code()
        {
            await servers.CallAsync(1, FailureCode.UnknownNode, "command", "nobody", "add-workers", "1");
            await servers.CallAsync(0, "worker threads 2 -> 3", "command", "worker", "add-workers", "1");

            await servers.Worker.PauseAsync();
            await servers.RefusesAsync(FailureCode.Timeout, "seq", "add-workers", "1");
            servers.Worker.Send(Signal.Continue);
            await Fleet.SeesAsync(servers.Manager.Manager, "worker", ServerState.Up);

            servers.Worker.Send(Signal.Kill);
            await Fleet.SeesAsync(servers.Manager.Manager, "worker", ServerState.Unreachable);
            await servers.RefusesAsync(FailureCode.Unreachable, "worker", "add-workers", "1");
        }
    }

    public sealed class Changes
    {
        [Fact]
        public async Task Changes_survive_a_restart_when_keepChanges_is_on()
        {
            using var folder = new ScratchFolder();
            var (first, second) = (FreePort.Next(), FreePort.Next());
            await using var manager = await NodeProcess.RunManagerAsync();
            string[] settings =
                [$"port=[{first}]", "worker.keepChanges=on", $"dataDirectory=\"{folder.Path}\"", "worker.threads=2", "worker.readerWriters=1"];
            await using (var worker = await NodeProcess.RunWorkerAsync("worker", [manager.ClusterPort], settings))
            {
                await Fleet.SeesAsync(manager.Manager, "worker", ServerState.Up);
                await using var operators = new ManagerClient([manager.Manager]);
                await operators.CommandAsync("worker", new ServerCommand.AddThreads(3));
                await operators.CommandAsync("worker", new ServerCommand.AddReaderWriters(1));
                await operators.CommandAsync("worker", new ServerCommand.OpenPort(second));
                await operators.CommandAsync("worker", new ServerCommand.Drain(true));
                worker.Send(Signal.Kill);
                await worker.EndAsync();
            }

            await using var again = await NodeProcess.RunWorkerAsync("worker", [manager.ClusterPort], settings);

            Assert.Equal([first, second], again.BusinessPorts);
            await Eventually.EqualsAsync(5, () => again.CountThreads("worker-thread-"), "worker threads");
            await Eventually.EqualsAsync(2, () => again.CountThreads("io-loop-"), "reader-writers");
            await Fleet.SeesAsync(manager.Manager, "worker", ServerState.Up); // draining is of the moment
        }

        [Fact]
        [Trait("Category", "Soak")]
        public async Task Changes_are_not_saved_when_keepChanges_is_off()
        {
            using var folder = new ScratchFolder();
            await using var manager = await NodeProcess.RunManagerAsync();
            string[] settings = [$"dataDirectory=\"{folder.Path}\"", "worker.threads=2"];
            await using (var worker = await NodeProcess.RunWorkerAsync("worker", [manager.ClusterPort], settings))
            {
                await Fleet.SeesAsync(manager.Manager, "worker", ServerState.Up);
                await using var operators = new ManagerClient([manager.Manager]);
                await operators.CommandAsync("worker", new ServerCommand.AddThreads(3));
                worker.Send(Signal.Terminate);
                await worker.EndAsync();
            }

            await using var again = await NodeProcess.RunWorkerAsync("worker", [manager.ClusterPort], settings);

            await Eventually.EqualsAsync(2, () => again.CountThreads("worker-thread-"), "worker threads");
            Assert.Empty(Directory.GetFiles(folder.Path, "worker-changes*", SearchOption.AllDirectories));
        }
    }

    public sealed class AWholeFleet
    {
        [Fact]
        public async Task A_command_to_all_workers_works_through_any_manager()
        {
            var (one, other) = (FreePort.Next(), FreePort.Next());
            string[] voters = [$"clustersServer=[\"127.0.0.1:{one}\",\"127.0.0.1:{other}\"]", Timing.Short];
            await using var first = await NodeProcess.RunManagerAsync(["node=manager-1", $"clustersPort={one}", .. voters]);
            await using var both = await NodeProcess.RunAsync(["node=both", "port=[0]", $"clustersPort={other}", "worker.threads=2", .. voters]);
            await using var worker = await NodeProcess.RunWorkerAsync("worker", [one, other], ["worker.threads=2", .. voters]);
            foreach (var manager in new[] { first.Manager, both.Manager })
            {
                await Fleet.SeesAsync(manager, "worker", ServerState.Up);
                await Fleet.SeesAsync(manager, "both", ServerState.Up);
            }

            foreach (var (manager, expected) in new[] { (first.Manager, "2 -> 3"), (both.Manager, "3 -> 4") })
            {
                await using var console = NodeProcess.Start("command", "--all", "add-workers", "1", "--manager", manager.ToString());
                Assert.Equal(0, await console.EndAsync());
                await Eventually.EqualsAsync(2, () => console.Output.Split('\n').Count(line => line.Contains(expected, StringComparison.Ordinal)), "lines of result");
            }

            await Eventually.EqualsAsync(4, () => both.CountThreads("worker-thread-"), "worker threads of one");
            await Eventually.EqualsAsync(4, () => worker.CountThreads("worker-thread-"), "worker threads of the other");
        }
    }
}
