using System.Diagnostics;
using System.Net.WebSockets;

namespace ClusterActors.Benchmarks.Hubs;

/// <summary>Measures a fleet beside its peer, and prints each result as <c>measured|result|goal|verdict</c>.</summary>
internal sealed class Scenarios(Mode mode, Servers fleet, Servers peer)
{
    private const int Connections = 64;
    private const int LargeBytes = 20_000;
    private const int LargeCount = 2_000;
    private const int MaxWarmUps = 30;
    private const int SettledMethods = 60;

    // The speed of a shared machine changes from one second to the next, so the two sides take turns.
    private static readonly TimeSpan Slice = TimeSpan.FromMilliseconds(250);
    private static readonly string Text = new('x', 100);

    private string PeerName => peer.IsBaseline ? "baseline"
        : mode == Mode.Live ? "Publish"
        : mode == Mode.Offers ? "hand-written"
        : mode == Mode.Measured ? "without metrics"
        : peer.Ports.Count == 1 ? "Kestrel" : "Kestrel + Redis";

    /// <summary>Each of 64 clients sends <paramref name="depth"/> calls together, and waits for their results.</summary>
    public Task CallsAsync(int depth) => CompareCpuAsync($"CPU per call, depth {depth}", mode.Call, depth, async servers =>
    {
        var (clients, call) = (await HubClients.ConnectAsync(servers.Ports, Connections), Repeat(HubClient.Call("Echo", Text), depth));
        return (clients, [.. clients.Select(client => new Func<ValueTask>(async () =>
        {
            await client.SendAsync(call);
            for (var left = depth; left > 0; left--)
                await client.ReceiveAsync();
        }))]);
    });

    /// <summary>Each group has half of its members on each server. One of them sends the next messages when all have the last.</summary>
    public Task GroupsAsync(int size, int groups, int depth) => CompareCpuAsync($"CPU per message to a group of {size}, depth {depth}", mode.Group(size, depth), depth, async servers =>
    {
        var clients = await HubClients.ConnectAsync(servers.Ports, size * groups);
        await Task.WhenAll(clients.Select((client, index) => client.CallAsync("Join", $"{size} {depth} {index / size}")));
        return (clients, [.. clients.Chunk(size).Select((members, index) =>
        {
            var message = Repeat(HubClient.Message("Publish", $"{size} {depth} {index}", Text), depth);
            return new Func<ValueTask>(async () =>
            {
                await members[index % 2].SendAsync(message);
                foreach (var member in members)
                {
                    for (var left = depth; left > 0; left--)
                        await member.ReceiveAsync();
                }
            });
        })]);
    });

    public async Task MemoryAsync()
    {
        var count = Setting("IDLE_CLIENTS", 10_000);
        var (ours, theirs) = (await MeasureAsync(fleet), await MeasureAsync(peer));
        Report($"memory per idle connection, {count} of them, bytes: {ours:0}/{theirs:0} ({PeerName})", $"{ours / theirs:0.00}x", $"<= {mode.Memory}x", ours / theirs <= mode.Memory);

        async Task<double> MeasureAsync(Servers servers)
        {
            // The first clients have the code compiled and the pools filled.
            using var first = await HubClients.ConnectAsync(servers.Ports, 500);
            await first[0].CallAsync("Memory");
            var before = await first[0].CallAsync("Memory");
            using var idle = await HubClients.ConnectAsync(servers.Ports, count);
            await first[0].CallAsync("Memory");
            return (await first[0].CallAsync("Memory") - before) / count;
        }
    }

    public async Task JoinAsync()
    {
        var (ours, theirs) = (await MeasureAsync(fleet), await MeasureAsync(peer));
        Report($"joining a new group, median; {PeerName} {theirs:0.00} ms", $"{ours:0.00} ms", "<= 2 ms", ours <= 2);

        static async Task<double> MeasureAsync(Servers servers)
        {
            using var clients = await HubClients.ConnectAsync(servers.Ports, 2);
            var times = new List<double>();
            for (var number = 0; number < 600; number++)
                times.Add(await clients[number % 2].CallAsync("Join", $"new {number}"));
            return Median(times[200..]);
        }
    }

    /// <summary>The first of four members reads nothing while 40 MB are sent to the group.</summary>
    public async Task StalledMemberAsync()
    {
        var limit = TimeSpan.FromSeconds(10);
        var (ours, theirs) = (await MeasureAsync(fleet), await MeasureAsync(peer));
        Report(
            $"one member stops reading, longest wait of the others; {PeerName} {(theirs < limit ? $"{theirs.TotalSeconds:0.00}" : "over 10")} s",
            $"{ours.TotalSeconds:0.000} s", "<= 0.2 s", ours.TotalSeconds <= 0.2);

        async Task<TimeSpan> MeasureAsync(Servers servers)
        {
            using var members = await HubClients.ConnectAsync(servers.Ports, 4);
            await Task.WhenAll(members.Select(member => member.CallAsync("Join", "stalled")));
            var (message, longest) = (HubClient.Message("Publish", "stalled", new string('x', LargeBytes)), TimeSpan.Zero);
            for (var number = 0; number < LargeCount && longest < limit; number++)
            {
                var waited = Stopwatch.StartNew();
                await members[1].SendAsync(message);
                var received = Task.WhenAll(members.Skip(1).Select(member => member.ReceiveAsync().AsTask()));
                if (await Task.WhenAny(received, Task.Delay(limit + Slice)) == received)
                    await received;
                longest = waited.Elapsed > longest ? waited.Elapsed : longest;
            }

            return longest;
        }
    }

    public async Task PausedReaderAsync()
    {
        var (ours, theirs) = (await MeasureAsync(fleet), await MeasureAsync(peer));
        Report($"a reader pauses for 3 s in a stream of 40 MB; {PeerName} {theirs} items", $"{ours} items", $"{LargeCount} items", ours == LargeCount);

        static async Task<int> MeasureAsync(Servers servers)
        {
            using var client = await HubClient.ConnectAsync(servers.Ports[0]);
            await client.SendAsync(HubClient.Encode(new { type = 4, invocationId = "s", target = "Download", arguments = new[] { LargeCount, LargeBytes } }));
            var items = 0;
            try
            {
                while ((await client.ReceiveAsync()).Length > LargeBytes)
                {
                    if (++items == 10)
                        await Task.Delay(TimeSpan.FromSeconds(3));
                }
            }
            catch (Exception failure) when (failure is IOException or WebSocketException)
            {
                Console.Error.WriteLine($"  The stream was cut off: {failure.Message}");
            }

            return items;
        }
    }

    public static int Setting(string name, int fallback) => int.TryParse(Environment.GetEnvironmentVariable(name), out var value) ? value : fallback;

    private static byte[] Repeat(byte[] message, int times) => [.. Enumerable.Repeat(message, times).SelectMany(bytes => bytes)];

    public static double Median(List<double> values) => values.Order().ElementAt(values.Count / 2);

    public void Report(string measured, string result, string goal, bool isMet) => Console.WriteLine($"{mode.Name}: {measured}|{result}|{goal}|{(isMet ? "met" : "missed")}");

    /// <returns>The CPU microseconds of the servers, and the operations that the clients have completed.</returns>
    private static async Task<(double Cpu, long Count)> RunSliceAsync(Servers servers, Func<ValueTask>[] loops)
    {
        var (before, clock) = (servers.Cpu, Stopwatch.StartNew());
        var counts = await Task.WhenAll(loops.Select(async operation =>
        {
            long count = 0;
            for (; clock.Elapsed < Slice; count++)
                await operation();
            return count;
        })).WaitAsync(TimeSpan.FromSeconds(30));
        return (servers.Cpu - before, counts.Sum());
    }

    public async Task CompareCpuAsync(string what, double goal, int depth, Func<Servers, Task<(HubClients Clients, Func<ValueTask>[] Loops)>> prepare)
    {
        var (ours, theirs) = (await prepare(fleet), await prepare(peer));
        using HubClients ourClients = ours.Clients, theirClients = theirs.Clients;

        // The just-in-time compiler settles first, which takes much longer on a busy machine.
        for (var (round, before) = (0, 0.0); round < MaxWarmUps; round++)
        {
            await RunPairAsync(1);
            var compiled = await CompiledAsync(ourClients, fleet) + await CompiledAsync(theirClients, peer);
            if (round >= 2 && compiled - before < SettledMethods)
                break;
            before = compiled;
        }

        Console.Error.WriteLine($"  measuring {what}");
        var pairs = new List<(double Ours, double Theirs)>();
        while (pairs.Count < Setting("PAIRS", 3))
            pairs.Add(await RunPairAsync(Setting("SECONDS_EACH", 4)));
        var ratio = Median([.. pairs.Select(pair => pair.Ours / pair.Theirs)]);
        Report($"{what}, us: {string.Join(' ', pairs.Select(pair => $"{pair.Ours:0.0}/{pair.Theirs:0.0}"))} ({PeerName})", $"{ratio:0.00}x", $"<= {goal}x", ratio <= goal);

        static async Task<double> CompiledAsync(HubClients clients, Servers servers) =>
            (await Task.WhenAll(clients.Take(servers.Ports.Count).Select(client => client.CallAsync("Compiled")))).Sum();

        async Task<(double, double)> RunPairAsync(int seconds)
        {
            List<(double Cpu, long Count)> a = [], b = [];
            while (a.Count * Slice.TotalSeconds < seconds)
            {
                a.Add(await RunSliceAsync(fleet, ours.Loops));
                b.Add(await RunSliceAsync(peer, theirs.Loops));
            }

            return (a.Sum(slice => slice.Cpu) / a.Sum(slice => slice.Count * depth), b.Sum(slice => slice.Cpu) / b.Sum(slice => slice.Count * depth));
        }
    }
}
