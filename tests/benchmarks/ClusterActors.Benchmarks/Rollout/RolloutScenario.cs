using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using ClusterActors.Benchmarks.Fleets;
using ClusterActors.TestSupport;

namespace ClusterActors.Benchmarks.Rollout;

/// <summary>Scenario <c>rollout</c>: the command restarts three managers and three workers while clients keep writing.</summary>
internal static class RolloutScenario
{
    private static readonly TimeSpan Window = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan Steady = TimeSpan.FromSeconds(10);

    // A fleet that is due for a release has long compiled its hot code.
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(60);

    /// <summary>Prints one line of figures, and returns 0, or 2 if it could not measure.</summary>
    /// <param name="count">The number of clients.</param>
    /// <param name="program">The words that start <c>clusteractors</c>.</param>
    public static async Task<int> RunAsync(int count, string[] program)
    {
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, _ => NodeUnderTest.KillAll());
        var folder = Directory.CreateTempSubdirectory("clusteractors-rollout-");
        var nodes = Nodes(program, folder.FullName);
        var logs = new RolloutLogs(Environment.GetEnvironmentVariable("ROLLOUT_LOGS"));
        try
        {
            await Task.WhenAll(nodes.Select(node => node.StartAsync()));
            await MeasureAsync(count, program, nodes, folder.CreateSubdirectory("requests").FullName, logs);
            return 0;
        }
        catch (Exception failure) when (failure is InvalidDataException or TimeoutException)
        {
            await Console.Error.WriteLineAsync(string.Join('\n', nodes.SelectMany(node => node.Lines.TakeLast(8)).Append(failure.Message)));
            return 2;
        }
        finally
        {
            nodes.ForEach(node => node.Dispose());
            logs.Save(nodes);
            folder.Delete(recursive: true);
        }
    }

    private static List<NodeUnderTest> Nodes(string[] program, string folder)
    {
        var ports = Enumerable.Range(0, 6).Select(_ => FreePort.Next()).ToArray();
        string[] common =
        [
            $"clustersServer={string.Join(',', ports.Take(3).Select(port => $"127.0.0.1:{port}"))}", "port=0", "akkaPort=0", "http.enabled=off", $"dataDirectory={folder}",
            $"worker.handler={typeof(CountingHandler).FullName}, {typeof(CountingHandler).Assembly.Location}",
        ];
        return [.. ports.Select((port, index) => (Name: index < 3 ? $"manager-{index + 1}" : $"worker-{index - 2}", Role: index < 3 ? 2 : 1, Port: port)).Select(node =>
            new NodeUnderTest(node.Name, node.Port, [.. program, "run"], [$"node={node.Name}", $"clustersRole={node.Role}", $"clustersPort={node.Port}", .. common]))];
    }

    private static async Task MeasureAsync(int count, string[] program, List<NodeUnderTest> nodes, string requests, RolloutLogs logs)
    {
        await using var clients = new SteadyClients([.. nodes.Take(3).Select(node => node.Address)], logs);

        // The first client creates the fleet store and the shards, which is no part of a rollout.
        clients.Add();
        await Eventually.HoldsAsync(() => clients.Replies.Count > 5, "the fleet serves");
        for (var number = 1; number < count; number++)
        {
            clients.Add();
            if (number % 10 == 0)
                await Task.Delay(25);
        }

        await Eventually.HoldsAsync(() => clients.Connected == count, "all clients are connected");
        await Task.Delay(WarmUp);
        clients.Replies.Clear();
        await Task.Delay(Steady);
        var (before, start) = (Percentile99(clients), Stopwatch.GetTimestamp());
        logs.AddLatencies(clients.Replies);
        clients.Failures.Clear();
        clients.Replies.Clear();
        clients.Connections.Clear();

        await RolloutAsync(program, nodes, requests, rate: Math.Max(1, count / 50), logs);
        var seconds = Stopwatch.GetElapsedTime(start).TotalSeconds;

        // Every client reads both of its counters once more.
        await Task.Delay(TimeSpan.FromSeconds(3));
        await Eventually.HoldsAsync(() => clients.Connected == count, "all clients are connected again");
        foreach (var (reason, times) in clients.Failures.CountBy(reason => reason))
            await Console.Error.WriteLineAsync($"{times} times: {reason}");
        foreach (var line in nodes.SelectMany(node => node.Lines.Where(line => line.Contains("Exception", StringComparison.Ordinal)).Take(3)))
            await Console.Error.WriteLineAsync(line);
        logs.AddLatencies(clients.Replies);
        var spread = clients.PerWorker;
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"clients={count} seconds={seconds:0} answered={clients.Replies.Count} lost={clients.Lost} failed={clients.Failures.Count} crossed={clients.Crossed} "
            + $"p99_ms={Percentile99(clients):0} before_ms={before:0} max_ms={clients.Replies.Max(reply => reply.Milliseconds):0} moves={(double)clients.Connections.Count / count:0.00} "
            + $"burst_percent={100.0 * LargestBurst([.. clients.Connections.Order()]) / count:0.0} spread={string.Join('/', spread)} ratio={(spread.Count < 3 ? count : (double)spread.Max() / spread.Min()):0.00}"));
    }

    /// <summary>Runs the command. Its restart command leaves a file, on which this process restarts the node.</summary>
    private static async Task RolloutAsync(string[] program, List<NodeUnderTest> nodes, string requests, int rate, RolloutLogs logs)
    {
        string[] arguments = [.. program.Skip(1), "rollout", "--manager", nodes[0].Address.ToString(), "--rate", $"{rate}", "--", "touch", Path.Combine(requests, "{node}")];
        using var rollout = Process.Start(new ProcessStartInfo(program[0], arguments) { RedirectStandardOutput = true })!;
        rollout.OutputDataReceived += (_, line) =>
        {
            Console.Error.WriteLine(line.Data);
            logs.Note(line.Data ?? "the command has ended");
        };
        rollout.BeginOutputReadLine();
        try
        {
            for (; !rollout.HasExited; await Task.Delay(100))
            {
                foreach (var request in Directory.GetFiles(requests))
                {
                    var node = nodes.Single(each => each.Name == Path.GetFileName(request));
                    File.Delete(request);
                    node.Send(Signal.Terminate);
                    await node.EndAsync();
                    logs.Note($"{node.Name} has exited");
                    await node.StartAsync();
                }
            }
        }
        finally
        {
            rollout.Kill();
        }

        if (rollout.ExitCode != 0)
            throw new InvalidDataException($"rollout exited with code {rollout.ExitCode}");
    }

    private static double Percentile99(SteadyClients clients) =>
        clients.Replies.Select(reply => reply.Milliseconds).Order().ToList() is { Count: > 0 } times ? times[(int)(times.Count * 0.99)] : double.NaN;

    private static int LargestBurst(long[] timestamps)
    {
        var (first, largest) = (0, 0);
        for (var last = 0; last < timestamps.Length; last++)
        {
            while (Stopwatch.GetElapsedTime(timestamps[first], timestamps[last]) > Window)
                first++;
            largest = Math.Max(largest, last - first + 1);
        }

        return largest;
    }
}
