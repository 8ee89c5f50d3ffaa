using System.Net.Sockets;
using System.Text;
using ClusterActors.Client;
using ClusterActors.Core.Configuration;
using ClusterActors.Protocol.Messages;
using static ClusterActors.Node.Dev.Touring.TourSession;

namespace ClusterActors.Node.Dev.Touring;

/// <summary>The processes of the fleet, as the tour controls them.</summary>
internal interface ITourNodes
{
    /// <summary>Executes <c>kill</c>, <c>stop</c>, <c>start</c>, <c>restart</c> or <c>wipe</c>. It does not wait for a node to be ready.</summary>
    Task ControlAsync(string verb, string name, CancellationToken stop);

    /// <summary>Reports the nodes that have started or exited, and returns whether all are ready.</summary>
    Task<bool> AreRunningAsync();
}

/// <summary>Goes through the CshBBrain cluster requirements by number. It leaves the fleet healthy, so it can be repeated.</summary>
internal sealed class Tour(DevLayout layout, TourSession session, ITourNodes nodes)
{
    // The example of the requirements.
    private const string Key = "4tAjitqO9So2Wu8lkrsq3w==";
    private const string Accept = "bEVeGLZrb9fS3Rj8WzExJdCsedg=";

    /// <summary>The number in the requirements, the duty, its actors, and the step, which returns what it has checked.</summary>
    private IReadOnlyList<(string Number, string Duty, string Actors, Func<Task<string>> Run)> Steps =>
    [
        ("1.1", "Servers begin with the CshBBrain handshake", "GatewayActor", HandshakeAsync),
        ("1.2", "They exchange WebSocket frames", "GatewayActor", FramesAsync),
        ("2", "Four settings make a node part of the cluster", "GatewayActor", SettingsAsync),
        ("3.1", "Workers report their figures to the managers", "MetricsReporterActor, ManagerActor", ReportsAsync),
        ("3.2", "A manager changes a worker's ports and threads", "ManagerActor, WorkerActor", CommandsAsync),
        ("3.3", "A manager allocates a server and a port to a client", "ManagerActor", AllocationAsync),
        ("3.4", "Management authority is handed over and taken over", "LeadershipActor", LeadershipAsync),
        ("3.5", "A manager shows the servers and their load", "ManagerActor", ViewAsync),
        ("3.6", "Workers back up each other's data", "BackupActor", BackupAsync),
        ("3.7", "Workers exchange business data", "ExchangeActor", ChatAsync),
        ("3.8", "A manager tells worker A to send data to worker B", "ManagerActor, ExchangeActor", OrderedExchangeAsync),
    ];

    /// <summary>Returns why the tour cannot run on a fleet, or null if it can.</summary>
    public static string? WhyNot(DevLayout layout) => layout.Nodes is [{ Instance: null, Settings: var settings }, _, _, ..]
        && DevChatHandler.Applies(settings) && settings is { Security.Secret: null, Http: { Enabled: true, Tls: null }, Log.IsJson: false }
            ? null
            : "The tour needs the chat on at least two workers, the text log, and plain ports without a secret. Start dev without options.";

    /// <summary>Runs the steps until one fails. Returns whether all have passed.</summary>
    public async Task<bool> RunAsync()
    {
        var began = session.Time.GetTimestamp();
        session.WriteLine("");
        session.WriteLine("The tour goes through the cluster requirements. '>' marks a command, and 'NODE |' a line of that node's Akka log.");
        var current = "the start";
        try
        {
            await WaitForFleetAsync();
            foreach (var (number, duty, actors, run) in Steps)
            {
                current = $"step {number}";
                session.Begin($"{number} {duty} ({actors})");
                session.WriteLine($"  ok: {await run()}");
            }
        }
        catch (Exception failure) when (failure is TourException or FleetException or IOException or SocketException)
        {
            session.ShowErrors();
            session.WriteLine($"  FAILED: {failure.Message.TrimEnd('.')}.");
            session.WriteLine($"The tour has failed at {current}. Use --verbose to see the whole logs.");
            return false;
        }

        session.WriteLine("");
        session.WriteLine($"The tour has passed all {Steps.Count} steps in {session.Time.GetElapsedTime(began).TotalSeconds:0} s.");
        return true;
    }

    private NodeSettings SettingsOf(string node) => layout.Nodes.First(known => known.Settings.Node == node).Settings;

    private async Task WaitForFleetAsync()
    {
        await session.UntilAsync(nodes.AreRunningAsync, "all nodes run");
        await session.UntilAsync(
            view => view.Authority is { Length: > 0 } && view.Nodes.Count(node => node.State == ServerState.Up) == layout.Nodes.Count - 1,
            "there is a leader, and all workers are up");
    }

    /// <summary>A voter that has just started does not vote for one lease, so the loss of another would end the leadership.</summary>
    private Task WaitForVotersAsync() => session.UntilAsync(
        view => view.Voters.All(voter => voter is { Linked: true, Admitted: true, Silent: 0 }), "all voters can vote (see status)");

    private async Task ControlAsync(string verb, string node)
    {
        session.ShowInput($"{verb} {node}");
        await nodes.ControlAsync(verb, node, session.Stop);
        if (verb == "start")
            await session.UntilAsync(nodes.AreRunningAsync, $"{node} starts");
    }

    private async Task OpenAsync(RawLink link, bool shows, CancellationToken cancellation)
    {
        var port = SettingsOf("manager").ClustersPort;
        string[] request = ["CshBBrain", "Host:192.168.12.112:9292", $"Key:{Key}", "Protocol:Clusters"];
        var response = await link.OpenAsync(port, string.Join("\r\n", request) + "\r\n", cancellation);
        if (shows)
        {
            session.ShowInput($"(over TCP to {DevLayout.Host}:{port})");
            Array.ForEach(request, session.ShowInput);
            session.ShowOutput(response);
        }

        Check(response.Contains($"\nAccept:{Accept}\r", StringComparison.Ordinal), $"the response has Accept:{Accept}");
    }

    private async Task<string> HandshakeAsync()
    {
        await session.DebugAsync("manager", "io");
        using var link = new RawLink();
        await session.LimitAsync(cancellation => OpenAsync(link, shows: true, cancellation), "the manager replies");
        await session.ShowLogAsync("manager", "/user/io", "is open: .* at 192.168.12.112");
        return "Accept is the value that the requirements give for this key.";
    }

    private async Task<string> FramesAsync()
    {
        using var link = new RawLink();
        await session.LimitAsync(ExchangeFramesAsync, "the manager replies");
        await session.ShowLogAsync("manager", "/user/io", "ended: .*closed by the peer");
        return "a masked text frame got its reply, and 88 00 closed the link.";

        async Task ExchangeFramesAsync(CancellationToken cancellation)
        {
            await OpenAsync(link, shows: false, cancellation);
            var frame = RawLink.Frame("action=9");
            session.ShowInput($"{RawLink.Hex(frame)}   (the masked text \"action=9\")");
            await link.SendAsync(frame, cancellation);
            var (head, payload) = await link.ReceiveAsync(cancellation);
            var reply = Encoding.UTF8.GetString(payload);
            session.ShowOutput($"{RawLink.Hex(head)} {string.Join('&', reply.Split('&').Take(4))}&...");
            Check(reply.StartsWith("action=1000", StringComparison.Ordinal), "the reply begins with action=1000");

            session.ShowInput($"{RawLink.Hex(RawLink.CloseFrame)}   (close)");
            await link.SendAsync(RawLink.CloseFrame, cancellation);
            (head, payload) = await link.ReceiveAsync(cancellation);
            session.ShowOutput(RawLink.Hex([.. head, .. payload]));
            Check(head[0] == RawLink.CloseFrame[0], "the reply is a close frame");
        }
    }

    private async Task<string> SettingsAsync()
    {
        var settings = SettingsOf("worker-2");
        string[] lines =
        [
            "clustersSwitch = 1", $"clustersPort = {settings.ClustersPort}", $"clustersRole = {(int)settings.ClustersRole}",
            $"clustersServer = {List(settings.ClustersServer)}", $"clustersWitness = {List(settings.ClustersWitness)}",
        ];
        var (file, text) = (Path.Combine(layout.DataDirectory, "worker-2.hocon"), $"clusterActors {{\n  {string.Join("\n  ", lines)}\n}}\n");
        await File.WriteAllTextAsync(file, text, session.Stop);
        session.ShowOutput(text);
        await session.RunAsync(
            $"check-config \"{file}\"", $"(?s)will be a worker.*opens port {settings.ClustersPort} ", shown: "will be|for other nodes|Its managers");
        await session.ShowLogAsync("worker-2", "/user/gateway/cluster-port", $"Listening on .*:{settings.ClustersPort}$", ofStart: true);
        await session.ShowLogAsync("worker-2", "/user/gateway", "Reporting to the manager", ofStart: true);
        return "worker-2 was started with these settings. It listens on its cluster port, and reports to its managers.";

        static string List(IEnumerable<HostAndPort> servers) => $"[{string.Join(", ", servers.Select(server => $"\"{server}\""))}]";
    }

    private async Task<string> ReportsAsync()
    {
        await session.DebugAsync("manager", "manager");
        await session.RunAsync("command worker-2 log-level metrics-reporter debug", "debug");
        await session.ShowLogAsync("worker-2", "/user/metrics-reporter", @"reports: CPU \d");
        await session.ShowLogAsync("manager", "/user/manager", @"Report from worker-2: CPU \d");
        await session.RunAsync("command worker-2 log-level metrics-reporter configured", "debug");
        await session.UntilAsync(
            view => view.Nodes.All(node => node.Report is
            {
                CpuUsage: >= 0, MemoryUsed: > 0, WorkerCount: > 0, MaxClientCount: > 0, ReaderWriterCount: > 0, AcceptorCount: > 0, Ports.Count: > 0,
            }),
            "the manager has all figures of each worker");
        return "the manager has each worker's CPU, memory, threads, connection limit, event loops, accept loops and ports.";
    }

    private async Task<string> CommandsAsync()
    {
        var before = Report(await session.Managers.ViewAsync(session.Stop))!;
        var port = DevLayout.SparePorts()();
        await ChangeAsync($"open-port {port}", report => report.Ports.Contains(port) && !DevLayout.IsFree(port));
        await session.ShowLogAsync("worker-1", "/user/worker", $"Listening on .*:{port}$");
        await ChangeAsync($"close-port {port}", report => !report.Ports.Contains(port));
        await session.ShowLogAsync("worker-1", "/user/worker", $"Closed port {port}$");
        await ChangeAsync("add-workers 2", report => report.WorkerCount == before.WorkerCount + 2);
        await session.ShowLogAsync(null, "/user/manager", "audit: add-workers 2 .*->");
        await session.ShowLogAsync("worker-1", "/user/commands", "audit: add-workers 2");
        await ChangeAsync("remove-workers 2", report => report.WorkerCount == before.WorkerCount);
        await ChangeAsync("add-reader-writers 1", report => report.ReaderWriterCount == before.ReaderWriterCount + 1);
        await session.ShowLogAsync("worker-1", "/user/io", "Event loops resized");
        await ChangeAsync("remove-reader-writers 1", report => report.ReaderWriterCount == before.ReaderWriterCount);
        return "the worker's next report showed each change.";

        static ServerReport? Report(ViewReply view) => view.Nodes.FirstOrDefault(node => node.Node == "worker-1")?.Report;

        async Task ChangeAsync(string change, Func<ServerReport, bool> isDone)
        {
            await session.RunAsync($"command worker-1 {change}", "worker-1");
            await session.UntilAsync(view => Report(view) is { } report && isDone(report), $"the report of worker-1 shows {change}");
        }
    }

    private async Task<string> AllocationAsync()
    {
        await session.DebugAsync("worker-1", "manager");
        await session.RunAsync("try \"op=enter&room=lobby&name=Bo\"", "event=entered");
        await session.ShowLogAsync(null, "/user/manager", @"allocated worker-\d port");
        return "a client asked the leader for a worker, connected to that port, and entered the chat.";
    }

    private async Task<string> LeadershipAsync()
    {
        await WaitForVotersAsync();
        await session.RunAsync("handover worker-1", "worker-1 is now the leader");
        await session.RunAsync("takeover", "manager is now the leader");
        await session.ShowLogAsync("worker-2", "/user/authority", "Management authority: manager ");
        await session.UntilAsync(view => view.Authority == "manager", "manager leads");
        session.ForgetLog();
        await ControlAsync("kill", "manager");
        await session.ShowLogAsync(null, "/user/authority", "worker-.* holds management authority");
        await session.RunAsync("try \"op=enter&room=lobby&name=Bo\"", "event=entered", repeats: true);
        await ControlAsync("start", "manager");
        return "leadership moved by command in both directions. After the manager was killed, the second manager took over.";
    }

    private async Task<string> ViewAsync()
    {
        await WaitForFleetAsync();
        await session.DebugAsync("manager", "manager");
        session.ForgetLog();
        await session.RunAsync("status", @"(?s)worker-1\s.*\bup\b.*worker-2\s.*\bup\b");
        await session.ShowLogAsync("manager", "/user/manager", $"view of the fleet: {layout.Nodes.Count - 1} workers");
        return $"the restarted manager lists every worker. Its dashboard is at http://{DevLayout.Host}:{SettingsOf("manager").Http.Port}/.";
    }

    private async Task<string> BackupAsync()
    {
        foreach (var worker in layout.Nodes.Skip(1).Where(node => node.Settings.Node != "worker-2"))
            await session.DebugAsync(worker.Settings.Node, "backup");
        await session.RunAsync("try \"op=put&key=tour/1&value=Bo\" --origin worker-2", "ok=1&acks=one", repeats: true);
        await session.ShowLogAsync(null, "/user/backup", "replica of worker-2 has received");
        await session.RunAsync("backup status", "worker-2", repeats: true);
        await WaitForVotersAsync();
        await ControlAsync("wipe", "worker-2");
        await ControlAsync("start", "worker-2");
        await session.ShowLogAsync("worker-2", "/user/backup", "Received all entries of worker-2");
        await session.RunAsync("try \"op=get&key=tour/1\" --origin worker-2", "value=Bo", repeats: true);

        // The disk also had its promises as a voter.
        await session.ShowLogAsync("worker-2", "/user/authority", "run 'readmit worker-2'");
        await session.RunAsync("readmit worker-2", "is readmitted");
        return "worker-2 lost its disk, and got its data back from another worker.";
    }

    private async Task<string> ChatAsync()
    {
        await WaitForFleetAsync();
        await session.DebugAsync("worker-2", "exchange");
        await session.LimitAsync(TalkAsync, "the message arrives");
        await session.ShowLogAsync("worker-2", "/user/exchange", "Exchange from worker-1");
        return "a chat message went from a client of worker-1 to a client of worker-2.";

        async Task TalkAsync(CancellationToken cancellation)
        {
            var fleet = new FleetClient(session.Managers, time: session.Time);
            await using var ann = await fleet.ConnectAsync(origin: "worker-1", cancellation: cancellation);
            await using var bo = await fleet.ConnectAsync(origin: "worker-2", cancellation: cancellation);
            var room = $"tour-{Random.Shared.Next(100_000)}";
            await SendAsync(bo, $"op=enter&room={room}&name=Bo", bo, "event=entered");
            await SendAsync(ann, $"op=enter&room={room}&name=Ann", ann, "event=entered");
            session.ForgetLog();
            await SendAsync(ann, "op=say&text=Hello", bo, "text=Hello");

            async Task SendAsync(WorkerConnection from, string message, WorkerConnection to, string expected)
            {
                session.ShowInput($"(a client of {from.Allocation.Node}) {message}");
                await from.SendAsync(message, cancellation);
                var received = "";
                while (!received.Contains(expected, StringComparison.Ordinal))
                    received = (await to.ReceiveAsync(cancellation)).Text;
                session.ShowOutput($"(a client of {to.Allocation.Node}) {received}");
            }
        }
    }

    private async Task<string> OrderedExchangeAsync()
    {
        await session.RunAsync("try \"op=put&key=tour/1&value=Ann\" --origin worker-1", "ok=1", repeats: true);
        await session.RunAsync("exchange worker-1 worker-2 --keys tour/1", "sent 1 entry to worker-2");
        await session.ShowLogAsync(null, "/user/manager", "audit: exchange (?!.*not done)");
        await session.ShowLogAsync("worker-2", "/user/exchange", "Received entries from worker-1: 0 new, 1 overwritten");
        await session.RunAsync("try \"op=get&key=tour/1\" --origin worker-2", "value=Ann");
        return "the entry of worker-1 has replaced that of worker-2.";
    }
}
