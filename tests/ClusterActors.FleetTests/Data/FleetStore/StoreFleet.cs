using System.Collections.Immutable;
using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using ClusterActors.Core.Configuration;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;
using Xunit.Abstractions;

namespace ClusterActors.FleetTests.Data.FleetStore;

/// <summary>Node processes that serve the fleet store, and the history of their clients.</summary>
internal sealed class StoreFleet : ProcessFleet
{
    private const int Partitions = 16;

    /// <summary>One key of each partition.</summary>
    public static readonly string[] Probes =
        [.. Enumerable.Range(0, 1000).Select(n => $"probe-{n}").DistinctBy(key => FleetPartitions.Of(Encoding.UTF8.GetBytes(key), Partitions))];

    private readonly ITestOutputHelper _output;
    private readonly Dictionary<FleetMember, (DataPlace Clients, int Http)> _ports = [];
    private ImmutableList<DataPlace> _serving = [];

    /// <summary>Creates a fleet without nodes. Its lease is short, because each failover waits for one.</summary>
    /// <param name="output">Receives the steps of the test.</param>
    /// <param name="network">Has a namespace for each node.</param>
    /// <param name="settings">More settings of every node.</param>
    public StoreFleet(ITestOutputHelper output, IsolatedNetwork? network = null, params string[] settings)
        : base(network, ["worker.handler=store", Timing.Short, "worker.threads=2", "store.segmentSize=1MiB", "store.reserve=1MiB", .. settings]) =>
        _output = output;

    public History History { get; } = new();

    /// <summary>The workers that clients connect to, as a load balancer would list them.</summary>
    public IReadOnlyList<DataPlace> Serving => Volatile.Read(ref _serving);

    /// <summary>Creates workers with six partitions, of which the first ones are voters too.</summary>
    public static StoreFleet OfWorkers(ITestOutputHelper output, int workers, int voters, IsolatedNetwork? network = null, params string[] settings)
    {
        var fleet = new StoreFleet(output, network, ["akkaMember=off", "http.enabled=off", "fleetStore.partitions=6", .. settings]);
        for (var index = 0; index < workers; index++)
            fleet.Add($"node-{index + 1}", index < voters ? NodeRole.Both : NodeRole.Worker);
        return fleet;
    }

    /// <summary>Adds a node without starting it. Add all managers before you start the first node.</summary>
    public FleetMember Add(string name, NodeRole role)
    {
        var (node, port, http) = (AddMember(name, role), FreePort.Next(), FreePort.Next());
        node.Settings.Add($"port=[{port}]");
        node.Settings.Add($"http.port={http}");
        _ports[node] = (new DataPlace(node.Address.Host, port), http);
        return node;
    }

    public DataPlace PlaceOf(FleetMember worker) => _ports[worker].Clients;

    public Uri ReadyzOf(FleetMember worker) => new($"http://127.0.0.1:{_ports[worker].Http}/readyz");

    /// <summary>Starts a worker and gives it clients.</summary>
    /// <param name="worker">The worker.</param>
    /// <param name="asksReadyz">Whether to wait for <c>/readyz</c>, which is on loopback, instead of the log line.</param>
    public async Task ServeAsync(FleetMember worker, bool asksReadyz = true)
    {
        if (asksReadyz)
        {
            worker.Launch();
            using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
            await Eventually.HoldsAsync(() => IsReadyAsync(http, worker), () => $"{worker.Node} is ready\n{Context()}");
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
            worker.LoseDisk();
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
        await Eventually.HoldsAsync(
            async () => (replies = await Task.WhenAll(Probes.Select(key => client.PutAsync(key, value))).WaitAsync(Eventually.Limit)).All(IsGood),
            () => $"all partitions accept writes: {string.Join("; ", replies.Where(reply => !IsGood(reply)).Select(reply => reply.Msg ?? $"acks={reply.Acks}"))}\n{Context()}");
        Step($"all partitions accept writes{(isReplicated ? " and have a replica" : "")}");

        bool IsGood(DataReply reply) => reply.IsOk && (!isReplicated || reply.Acks != AckLevel.Local);
    }

    /// <summary>Starts all nodes, and waits until the store exists with all its replicas and every worker has stored the registers (rule B14).</summary>
    public async Task StartWholeAsync()
    {
        await StartAsync(Members);
        await WriteAsync(Members[0], "first");
        await HasStoredRegistersAsync();
    }

    /// <summary>Waits until the store is at full strength, and every worker has stored the registers of its last moves (rule B14).</summary>
    public async Task HasStoredRegistersAsync()
    {
        await IsWholeAsync();
        await ShowsAsync(
            data => HasAllReplicas(data) && Members.All(node => StoredPrimaries(node).SequenceEqual(data.Partitions.Select(partition => partition.Primary))),
            "all workers have stored the registers");
    }

    /// <summary>Writes a value to keys of each partition, until two disks have confirmed each write.</summary>
    public Task WriteAsync(FleetMember through, string value) => AllPartitionsServeAsync(PlaceOf(through), isReplicated: true, value);

    /// <summary>Reads those keys. A read may fail for a while, but must never return anything else.</summary>
    public async Task ReadsAsync(FleetMember through, string value)
    {
        await using var client = await DataClient.ConnectAsync(PlaceOf(through));
        await Eventually.HoldsAsync(
            async () =>
            {
                var replies = await Task.WhenAll(Probes.Select(client.GetAsync)).WaitAsync(Eventually.Limit);
                var read = replies.Where(reply => reply.Code != DataCode.Unavailable).Select(reply => reply.IsOk ? DataClient.TextOf(reply) : reply.Code).ToArray();
                Assert.True(read.All(one => one == value), $"expected {value}, but read {string.Join(", ", read)}\n{Context()}");
                return read.Length == replies.Length;
            },
            () => $"all keys can be read\n{Context()}");
        Step($"all keys are {value}");
    }

    /// <summary>Waits until every partition has a replica in sync on each other worker, and the primaries are spread evenly.</summary>
    public Task<DataView> IsWholeAsync() => ShowsAsync(
        data => HasAllReplicas(data) && data.Partitions.CountBy(partition => partition.Primary!).All(held => held.Value <= (data.Partitions.Count + Members.Count - 1) / Members.Count),
        "the store is at full strength");

    public bool HasAllReplicas(DataView data) => data.Partitions.Count > 0 && data.Partitions.All(partition =>
        partition is { State: OriginState.Serving, Move: null } && partition.Replicas.Count(replica => replica is { Counts: true, IsThere: true }) == Members.Count - 1);

    internal override async Task<DataView> ShowsAsync(Func<DataView, bool> condition, string expectation)
    {
        var data = await base.ShowsAsync(condition, expectation);
        Step(expectation);
        return data;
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
    public void Step(string text) => _output.WriteLine($"{DateTime.UtcNow:HH:mm:ss.fff} ({History.Now()}) {text}");

    public override async ValueTask DisposeAsync()
    {
        Evidence.OpenLog("history")(string.Join('\n', History.Deeds.OrderBy(deed => deed.Sent)));
        await base.DisposeAsync();
    }

    // The path leads through the process, because a node may have a disk that only it has mounted.
    private static IEnumerable<string?> StoredPrimaries(FleetMember node)
    {
        var file = JsonNode.Parse(File.ReadAllText($"/proc/{node.Process.Id}/root{Path.Combine(node.Folder, node.Node, "fleet", "placement.json")}"))!;
        return JsonNode.Parse(file["table"]!.GetValue<string>())!["rows"]!.AsArray().Select(row => row!["register"] is null ? null : (string?)row["primary"]);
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
        await Eventually.HoldsAsync(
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
            await Eventually.HoldsAsync(
                async () => (page = await client.ListAsync("", keys.LastOrDefault() ?? "", 300)).IsOk,
                () => $"keys are listed: {page?.Msg}\n{Context()}");
            keys.AddRange(page!.Keys);
        }
        while (page.More);
        return keys;
    }
}
