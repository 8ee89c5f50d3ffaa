using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics;
using System.Text;
using ClusterActors.Node.Tests.Processes.Authority;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Partitions;
using ClusterActors.TestSupport;
using Xunit.Abstractions;

namespace ClusterActors.Node.Tests.Processes.Data.FleetStore;

/// <summary>Node processes that serve the fleet store, and the history of their clients.</summary>
/// <param name="output">Receives the steps of the test.</param>
/// <param name="settings">Settings of all nodes.</param>
internal sealed class StoreFleet(ITestOutputHelper output, params string[] settings) : IAsyncDisposable
{
    /// <summary>Names a directory that receives the logs of all nodes and the history.</summary>
    public const string LogsVariable = "CLUSTERACTORS_CHAOS_LOGS";

    private const int Partitions = 16;
    private const int LinesPerNode = 60;

    /// <summary>One key of each partition.</summary>
    public static readonly string[] Probes =
        [.. Enumerable.Range(0, 1000).Select(n => $"probe-{n}").DistinctBy(key => FleetPartitions.Of(Encoding.UTF8.GetBytes(key), Partitions))];

    private readonly ScratchFolder _folder = new();
    private readonly List<FleetMember> _nodes = [];
    private readonly List<FleetMember> _managers = [];
    private readonly Dictionary<FleetMember, (DataPlace Clients, int Http)> _ports = [];
    private readonly ConcurrentQueue<string> _steps = new();
    private ImmutableList<DataPlace> _serving = [];

    public History History { get; } = new();

    /// <summary>The handler of the nodes that start from now on.</summary>
    public string Handler { get; set; } = "store";

    /// <summary>The workers that clients connect to, as a load balancer would list them.</summary>
    public IReadOnlyList<DataPlace> Serving => Volatile.Read(ref _serving);

    /// <summary>Adds a node without starting it. Add all managers before you start the first node.</summary>
    public FleetMember Add(string name, int role, string host = "127.0.0.1")
    {
        var (port, http) = (FreePort.Next(), FreePort.Next());
        var node = new FleetMember(name, host, _folder.Path, () =>
        [
            $"clustersRole={role}", $"port=[{port}]", $"http.port={http}", $"worker.handler={Handler}",
            $"clustersServer=[{string.Join(',', _managers.Select(manager => $"\"{manager.Address}\""))}]",
            "authority.lease=2s", "worker.threads=2", "links.redialMax=500ms", "store.segmentSize=1MiB", "store.reserve=1MiB", .. settings,
        ]);
        _nodes.Add(node);
        _ports[node] = (new DataPlace(host, port), http);
        if (role != 1)
            _managers.Add(node);
        return node;
    }

    public DataPlace PlaceOf(FleetMember worker) => _ports[worker].Clients;

    public Uri ReadyzOf(FleetMember worker) => new($"http://127.0.0.1:{_ports[worker].Http}/readyz");

    /// <summary>Starts a worker and gives it clients.</summary>
    /// <param name="worker">The worker.</param>
    /// <param name="asksReadyz">Whether to wait for <c>/readyz</c>, which is on loopback, instead of the log line.</param>
    public async Task StartAsync(FleetMember worker, bool asksReadyz = true)
    {
        if (asksReadyz)
        {
            worker.Launch();
            using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
            await Fleet.HoldsAsync(() => IsReadyAsync(http, worker), () => $"{worker.Node} is ready\n{Context()}");
        }
        else
        {
            await worker.StartAsync();
        }

        ImmutableInterlocked.Update(ref _serving, all => all.Add(PlaceOf(worker)));
        Step($"{worker.Node} is ready");
    }

    /// <summary>Sends a signal to a worker and waits until it has exited.</summary>
    public async Task EndAsync(FleetMember worker, Signal signal, bool loseDisk)
    {
        Step($"{signal} {worker.Node}{(loseDisk ? " and delete its disk" : "")}");
        ImmutableInterlocked.Update(ref _serving, all => all.Remove(PlaceOf(worker)));
        worker.Send(signal);
        var code = await worker.EndAsync();
        Assert.True(code == 0 || signal == Signal.Kill, $"{worker.Node} exited with {code}\n{Context()}");
        if (loseDisk)
            Directory.Delete(worker.Folder, recursive: true);
        Step($"{worker.Node} has exited");
    }

    /// <summary>Waits until every partition acknowledges a write through this worker.</summary>
    /// <param name="worker">The worker.</param>
    /// <param name="isReplicated">Whether a replica must confirm the write too.</param>
    /// <param name="value">What to write to the <see cref="Probes"/>.</param>
    public async Task AllPartitionsServeAsync(DataPlace worker, bool isReplicated, string value = "probe")
    {
        await using var client = await DataClient.ConnectAsync(worker);
        DataReply[] replies = [];
        await Fleet.HoldsAsync(
            async () => (replies = await Task.WhenAll(Probes.Select(key => client.PutAsync(key, value))).WaitAsync(Eventually.Limit)).All(IsGood),
            () => $"all partitions accept writes: {string.Join("; ", replies.Where(reply => !IsGood(reply)).Select(reply => reply.Msg ?? $"acks={reply.Acks}"))}\n{Context()}");
        Step($"all partitions accept writes{(isReplicated ? " and have a replica" : "")}");

        bool IsGood(DataReply reply) => reply.IsOk && (!isReplicated || reply.Acks != AckLevel.Local);
    }

    /// <summary>Reads every key through the workers in turn, lists all keys, and checks the whole history.</summary>
    public async Task AssertHistoryAsync()
    {
        var (workers, keys) = (Serving, History.Deeds.Select(deed => deed.Key).Distinct().ToList());
        var read = (await Task.WhenAll(workers.Select((worker, index) => ReadAsync(worker, keys.Where((_, n) => n % workers.Count == index))))).SelectMany(deeds => deeds);
        var present = read.Where(deed => deed.End == DeedEnd.Done).Select(deed => deed.Key).Concat(Probes).Order(StringComparer.Ordinal).ToList();
        var listed = await ListAsync(workers[0]);

        // A write with an unknown outcome may take effect between the reads and the list. The history check covers the second read.
        List<string> differing = [.. present.Except(listed).Concat(listed.Except(present))];
        var reread = (await ReadAsync(workers[0], differing)).Where(deed => deed.End == DeedEnd.Done).Select(deed => deed.Key);
        present = [.. present.Except(differing).Concat(reread).Order(StringComparer.Ordinal)];

        List<string> faults = [.. Linearizability.Check(History.Deeds)];
        foreach (var key in History.Deeds.GroupBy(deed => deed.Key))
            new KeyCheck(key, faults).Run();
        if (!listed.SequenceEqual(present))
            faults.Add($"the list lacks [{string.Join(", ", present.Except(listed).Take(5))}], invents [{string.Join(", ", listed.Except(present).Take(5))}] or is out of order");
        Step($"checked: {string.Join(", ", History.Deeds.CountBy(deed => deed.End).Select(end => $"{end.Value} {end.Key}"))}");
        Assert.True(faults.Count == 0, $"{faults.Count} faults\n{string.Join('\n', faults.Take(5))}\n{Context()}");
    }

    /// <summary>Records a step, with the time of the nodes' logs and that of the history.</summary>
    public void Step(string text)
    {
        var line = $"{DateTime.UtcNow:HH:mm:ss.fff} ({History.Now()}) {text}";
        _steps.Enqueue(line);
        output.WriteLine(line);
    }

    /// <summary>The end of each node's log.</summary>
    public string Context() =>
        string.Join("\n\n", _nodes.Select(node => $"{node.Node}:\n{string.Join('\n', node.Output.Split('\n').TakeLast(LinesPerNode))}"));

    public async ValueTask DisposeAsync()
    {
        if (Environment.GetEnvironmentVariable(LogsVariable) is { Length: > 0 } logs)
        {
            var folder = Directory.CreateDirectory(Path.Combine(logs, $"{DateTime.UtcNow:HHmmss}-{Stopwatch.GetTimestamp() % 1000}")).FullName;
            await File.WriteAllLinesAsync(Path.Combine(folder, "steps.txt"), _steps);
            await File.WriteAllLinesAsync(Path.Combine(folder, "history.txt"), History.Deeds.OrderBy(deed => deed.Sent).Select(deed => deed.ToString()));
            foreach (var node in _nodes)
                await File.WriteAllTextAsync(Path.Combine(folder, $"{node.Node}.log"), node.Output);
            output.WriteLine($"The logs are in {folder}");
        }

        foreach (var node in _nodes)
            await node.DisposeAsync();
        _folder.Dispose();
    }

    private async Task<bool> IsReadyAsync(HttpClient http, FleetMember worker)
    {
        try
        {
            using var reply = await http.GetAsync(ReadyzOf(worker));
            return reply.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private async Task<List<Deed>> ReadAsync(DataPlace worker, IEnumerable<string> keys)
    {
        await using var connection = await DataClient.ConnectAsync(worker);
        var reader = new RecordedClient(connection, $"reader-{worker.Port}", History);
        var (read, missing) = (new List<Deed>(), keys.ToList());
        await Fleet.HoldsAsync(
            async () =>
            {
                var deeds = (await Task.WhenAll(missing.Select(reader.GetAsync)).WaitAsync(Eventually.Limit)).ToLookup(deed => deed.End is DeedEnd.Done or DeedEnd.Missing);
                read.AddRange(deeds[true]);
                return (missing = [.. deeds[false].Select(deed => deed.Key)]).Count == 0;
            },
            () => $"{missing.Count} keys can be read, such as {missing[0]}\n{Context()}");
        return read;
    }

    private async Task<List<string>> ListAsync(DataPlace worker)
    {
        await using var client = await DataClient.ConnectAsync(worker);
        var keys = new List<string>();
        DataReply? page = null;
        do
        {
            await Fleet.HoldsAsync(async () => (page = await client.ListAsync("", keys.LastOrDefault() ?? "", 300)).IsOk, () => $"keys are listed: {page?.Msg}\n{Context()}");
            keys.AddRange(page!.Keys);
        }
        while (page.More);
        return keys;
    }
}
