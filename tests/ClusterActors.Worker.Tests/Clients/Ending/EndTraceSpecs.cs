using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core.Logs;
using ClusterActors.Core.Telemetry;
using ClusterActors.Gateway;
using ClusterActors.Worker.Clients;
using ClusterActors.Worker.Clients.Dispatch;

namespace ClusterActors.Worker.Tests.Clients.Ending;

/// <summary>
/// Takes a client's connection through orders of events, checks the properties of its end, and compares the traces with recordings: the short ones
/// as text, and the others as hashes. Each order runs twice: the remaining calls either complete at once, or hang until they are cancelled.
/// </summary>
/// <remarks>
/// To see a difference behind a hash, set <c>CLUSTERACTORS_TRACES</c> to an empty folder, and run the test before and after your change. Then compare
/// the two folders with <c>diff -r -U12</c>. To accept it, run the default and the slow tests, and put the output of <c>sha256sum *</c>
/// in that folder into <c>traces.sha256</c>.
/// </remarks>
public sealed class EndTraceSpecs
{
    private const string FolderVariable = "CLUSTERACTORS_TRACES";
    private const string Folder = "tests/ClusterActors.Worker.Tests/Clients/Ending";

    private static readonly Event[] All = Enum.GetValues<Event>();
    private static readonly Event[] Common = [.. All.Where(what => what <= Event.Deadline)];

    private static readonly string[] Recorded = File.ReadAllLines(Repository.PathOf($"{Folder}/traces.sha256"));

    public static TheoryData<bool, Dispatcher> Clients { get; } = CombineClients();

    [Theory]
    [MemberData(nameof(Clients))]
    public async Task Every_order_of_two_common_events_has_the_recorded_text(bool isWebSocket, Dispatcher dispatcher)
    {
        await using var traces = new StringWriter();

        await RunAsync(isWebSocket, dispatcher, runs => runs.RunEveryOrderAsync([], 2), traces);

        Recording.Compare($"{Folder}/Recordings/{NameOf("two", isWebSocket, dispatcher)}", traces.ToString());
    }

    [Theory]
    [MemberData(nameof(Clients))]
    public Task Every_order_of_three_common_events_ends_as_recorded(bool isWebSocket, Dispatcher dispatcher) =>
        CompareAsync("three", isWebSocket, dispatcher, runs => runs.RunEveryOrderAsync([], 3));

    [Theory]
    [MemberData(nameof(Clients))]
    [Trait("Category", "Slow")]
    public Task Every_order_of_six_common_events_ends_as_recorded(bool isWebSocket, Dispatcher dispatcher) =>
        CompareAsync("six", isWebSocket, dispatcher, runs => runs.RunEveryOrderAsync([], 6));

    [Theory]
    [MemberData(nameof(Clients))]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public Task Some_long_orders_of_all_events_end_as_recorded(bool isWebSocket, Dispatcher dispatcher) =>
        CompareAsync("some", isWebSocket, dispatcher, runs => runs.RunRandomOrdersAsync(300));

    [Theory]
    [MemberData(nameof(Clients))]
    [Trait("Category", "Slow")]
    public Task Many_long_orders_of_all_events_end_as_recorded(bool isWebSocket, Dispatcher dispatcher) =>
        CompareAsync("many", isWebSocket, dispatcher, runs => runs.RunRandomOrdersAsync(10_000));

    private static TheoryData<bool, Dispatcher> CombineClients()
    {
        var clients = new TheoryData<bool, Dispatcher>();
        foreach (var dispatcher in Enum.GetValues<Dispatcher>())
        {
            clients.Add(false, dispatcher);
            clients.Add(true, dispatcher);
        }

        return clients;
    }

    private static string NameOf(string orders, bool isWebSocket, Dispatcher dispatcher) => $"{orders}-{(isWebSocket ? "WebSocket" : "raw")}-{dispatcher}.txt";

    private static async Task CompareAsync(string orders, bool isWebSocket, Dispatcher dispatcher, Func<Runs, Task> script)
    {
        var name = NameOf(orders, isWebSocket, dispatcher);
        var folder = Environment.GetEnvironmentVariable(FolderVariable);
        using var hash = SHA256.Create();
        var file = folder is null ? Stream.Null : File.Create(Path.Combine(folder, name));
        await using var traces = new StreamWriter(new CryptoStream(file, hash, CryptoStreamMode.Write), new UTF8Encoding(false), 64 * 1024);

        await RunAsync(isWebSocket, dispatcher, script, traces);

        traces.Close();
        Assert.True(
            Recorded.Contains($"{Convert.ToHexStringLower(hash.Hash!)}  {name}"),
            $"The traces {name} differ from the recording. Set {FolderVariable} to see the difference, as {nameof(EndTraceSpecs)} describes.");
    }

    private static async Task RunAsync(bool isWebSocket, Dispatcher dispatcher, Func<Runs, Task> script, TextWriter traces)
    {
        // A connection needs a socket for its addresses only, so all share one.
        using var port = TcpPort.Open();
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(new IPEndPoint(IPAddress.Loopback, port.Port));
        using var peer = await port.AcceptAsync();
        var system = ActorSystem.Create("ending", "akka { loglevel = OFF, stdout-loglevel = OFF, log-dead-letters = off }");
        using var loop = new ScriptedLoop();
        var runs = new Runs(loop, CreateContext(system, loop), socket, isWebSocket, dispatcher, traces);

        await loop.RunAsync(system, () => script(runs));

        var violations = runs.Violations;
        Assert.True(violations.Count == 0, $"{violations.Count} orders violate a property. The shortest:\n{violations.MinBy(text => text.Length)}");
    }

    // Each client replaces the parts that are null here.
    private static ClientContext CreateContext(ActorSystem system, ScriptedLoop loop) => new(
        new GatewaySettings { Node = "worker", Host = "127.0.0.1", IsWorker = true }, new ConnectionLimit(1), null!, null!, null!, null!, ActorRefs.Nobody,
        new HandlerFailures(NoLogger.Instance, "test"), OutputLimit: 4096, OutputHighWater: 1024, new PortOpening(), NodeMetrics.Of(system))
    {
        Order = new DeliveryOrder(loop.Group, new Broadcaster(loop.Group)),
        Work = new HandlerWork(NoLogger.Instance, LogThrottle.Of(system), NodeMetrics.Of(system).Meter),
        FailoverTime = TimeSpan.FromSeconds(2),
    };

    private sealed class Runs(ScriptedLoop loop, ClientContext context, Socket socket, bool isWebSocket, Dispatcher dispatcher, TextWriter traces)
    {
        private const int LongOrder = 12;

        // A connection ends at once unless calls or input are waiting.
        private static readonly Event[][] Backlogs =
        [
            [],
            [Event.Message],
            [Event.Message, Event.LargeMessage, Event.LargeMessage],
            [Event.RateLimit, Event.Message, Event.Message],
            [Event.Message, Event.RateLimit, Event.Message],
        ];

        public List<string> Violations { get; } = [];

        public async Task RunEveryOrderAsync(Event[] start, int maxLength)
        {
            var next = await RunAsync(start);
            foreach (var what in start.Length < maxLength ? next : [])
                await RunEveryOrderAsync([.. start, what], maxLength);
        }

        public async Task RunRandomOrdersAsync(int count)
        {
            // Most closes end a connection at once, so the other events get more weight.
            Event[] weighted = [.. All, .. Common.Except([Event.CloseRequest]), Event.Message, Event.RateLimit, Event.Deadline, Event.Deadline];
            var random = new Random(1);
            for (var i = 0; i < count; i++)
            {
                var client = await ConnectAsync();
                foreach (var what in Backlogs[i % Backlogs.Length])
                    await client.ApplyAsync(what);
                for (var left = LongOrder; left > 0 && !client.IsClosed; left--)
                {
                    var allowed = Array.FindAll(weighted, client.Allows);
                    await client.ApplyAsync(allowed[random.Next(allowed.Length)]);
                }

                await FinishAsync(client, callsHang: i % 2 == 0);
            }
        }

        private static bool IsClosedByServer(ScriptedClient client) => client.IsClosedAsIdle
            || Array.Exists([Event.CloseRequest, Event.UnlimitedCloseRequest, Event.HandlerClose, Event.InvalidFrame, Event.FailedCall], client.Had);

        /// <returns>The common events that can follow.</returns>
        private async Task<Event[]> RunAsync(Event[] order)
        {
            Event[] next = [];
            foreach (var callsHang in (bool[])[false, true])
            {
                var client = await ConnectAsync();
                foreach (var what in order)
                    await client.ApplyAsync(what);
                next = Array.FindAll(Common, client.Allows);
                await FinishAsync(client, callsHang);

                // Without a call, the second run would be the same.
                if (client.Calls.Handled.Count == 0)
                    break;
            }

            return next;
        }

        private async Task<ScriptedClient> ConnectAsync()
        {
            var client = new ScriptedClient(loop, context, isWebSocket, dispatcher);
            await client.ConnectAsync(socket);
            return client;
        }

        private async Task FinishAsync(ScriptedClient client, bool callsHang)
        {
            client.Trace.Append(callsHang ? " then the calls hang\n" : " then the calls complete\n");

            // A socket that fails to send also reports the end of its input.
            if (client.Had(Event.FailedSend) && client.Allows(Event.EndOfInput))
                await client.ApplyAsync(Event.EndOfInput);
            if (callsHang)
            {
                await PassTimeAsync(client, () => client.Calls.IsCancelled);

                // The sender of a close request without a grace period has a time limit of its own.
                var mayWait = client.Calls.IsBlocking || client.Had(Event.UnlimitedCloseRequest);
                Check(client, client.IsClosed || mayWait || !IsEnding(client), "A connection that is not open has no deadline.");
            }

            await PassTimeAsync(client, () => client.Allows(Event.CompletedCall));
            if (client.Allows(Event.EndOfInput))
                await client.ApplyAsync(Event.EndOfInput);
            await PassTimeAsync(client, () => client.Allows(Event.CompletedCall));
            client.End();

            Assert.True(client.IsClosed, $"The connection does not end.\n{client.Trace}");
            Check(client, client.Calls.Disconnects == 1 && context.Work.Unfinished == 0, "OnDisconnected does not run once.");
            if (OwesAllMessages(client))
                Check(client, client.Calls.Handled.SequenceEqual(client.SentBeforeCloseFrame), "A message before a close frame is skipped.");
            if (client.Trace.ToString().Contains("sends Close 1000 ;", StringComparison.Ordinal) && !client.Had(Event.HandlerClose))
                Check(client, client.Calls.Handled.SequenceEqual(client.SentBeforeCloseFrame), "A normal close hides a skipped message.");
            traces.Write(client.Trace);
            traces.Write('\n');
        }

        // The search for a close frame and the deadline of a blocking call repeat, so the number of steps is limited.
        private static async Task PassTimeAsync(ScriptedClient client, Func<bool> completesCall)
        {
            for (var left = 5 * LongOrder; left > 0; left--)
            {
                if (completesCall())
                    await client.ApplyAsync(Event.CompletedCall);
                else if (client.Allows(Event.Deadline) && (!client.Calls.IsBlocking || left > (5 * LongOrder) - 5))
                    await client.ApplyAsync(Event.Deadline);
                else
                    break;
            }
        }

        // A raw client may close its side and wait for the reply. Behind a full queue, the server cannot see a close frame.
        private bool IsEnding(ScriptedClient client) =>
            client.Had(Event.CloseRequest) || client.Had(Event.HandlerClose) || client.Had(Event.FailedSend) || (isWebSocket && client.Had(Event.EndOfInput))
            || (client.Had(Event.CloseFrame) && !client.Had(Event.LargeMessage));

        // A close by the server skips messages, and so does the cancellation of a call that outlasts its grace period.
        private static bool OwesAllMessages(ScriptedClient client) =>
            client.Had(Event.CloseFrame) && !IsClosedByServer(client) && !client.HadSlowCall;

        private void Check(ScriptedClient client, bool holds, string violation)
        {
            if (!holds)
                Violations.Add($"{violation}\n{client.Trace}");
        }
    }
}
