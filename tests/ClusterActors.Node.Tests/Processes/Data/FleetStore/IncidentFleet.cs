using System.Text.Json.Nodes;
using ClusterActors.Client;
using ClusterActors.Node.Tests.Processes.Authority;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using ClusterActors.TestSupport;
using Xunit.Abstractions;

namespace ClusterActors.Node.Tests.Processes.Data.FleetStore;

/// <summary>Workers with the default replication settings, of which the first ones are managers too, and what can happen to their disks.</summary>
internal sealed class IncidentFleet : IAsyncDisposable
{
    private readonly int _voters;

    public IncidentFleet(ITestOutputHelper output, int workers, int voters, IReadOnlyList<string>? hosts = null, params string[] settings)
    {
        _voters = voters;
        Store = new StoreFleet(output, ["akkaMember=off", "http.enabled=off", "fleetStore.partitions=6", .. settings]);
        Nodes = [.. Enumerable.Range(0, workers).Select(index => Store.Add($"node-{index + 1}", index < voters ? 3 : 1, hosts?[index] ?? "127.0.0.1"))];
    }

    public StoreFleet Store { get; }

    public FleetMember[] Nodes { get; }

    public FleetMember this[int index] => Nodes[index];

    public static Task StartAsync(params FleetMember[] nodes) => Task.WhenAll(nodes.Select(node => node.StartAsync()));

    public static Task KillAsync(params FleetMember[] nodes) => Task.WhenAll(nodes.Select(node => node.KillAsync()));

    /// <summary>Copies a node's disk as a snapshot of its machine would.</summary>
    public static async Task SnapshotAsync(FleetMember node)
    {
        await node.PauseAsync();
        Assert.Equal((0, ""), await Tools.RunAsync("cp", "/", "-a", "-T", "--sparse=always", node.Folder, node.Folder + ".snapshot"));
        node.Send(Signal.Continue);
    }

    public static void RestoreSnapshot(FleetMember node)
    {
        LoseDisk(node);
        Directory.Move(node.Folder + ".snapshot", node.Folder);
    }

    public static void LoseDisk(FleetMember node) => Directory.Delete(node.Folder, recursive: true);

    /// <summary>Starts all nodes, and waits until the store exists with all its replicas and every worker has stored the registers (rule B14).</summary>
    public async Task StartAsync()
    {
        await StartAsync(Nodes);
        await WriteAsync(Nodes[0], "first");
        await HasStoredRegistersAsync();
    }

    /// <summary>Waits until the store is at full strength, and every worker has stored the registers of its last moves (rule B14).</summary>
    public async Task HasStoredRegistersAsync()
    {
        await IsWholeAsync();
        await ShowsAsync(
            data => HasAllReplicas(data) && Nodes.All(node => StoredPrimaries(node).SequenceEqual(data.Partitions.Select(partition => partition.Primary))),
            "all workers have stored the registers");
    }

    /// <summary>Writes a value to keys of each partition, until two disks have confirmed each write.</summary>
    public Task WriteAsync(FleetMember through, string value) => Store.AllPartitionsServeAsync(Store.PlaceOf(through), isReplicated: true, value);

    /// <summary>Reads those keys. A read may fail for a while, but must never return anything else.</summary>
    public async Task ReadsAsync(FleetMember through, string value)
    {
        await using var client = await DataClient.ConnectAsync(Store.PlaceOf(through));
        await Fleet.HoldsAsync(
            async () =>
            {
                var replies = await Task.WhenAll(StoreFleet.Probes.Select(client.GetAsync)).WaitAsync(Eventually.Limit);
                var read = replies.Where(reply => reply.Code != Protocol.Data.DataCode.Unavailable).Select(reply => reply.IsOk ? DataClient.TextOf(reply) : reply.Code).ToArray();
                Assert.True(read.All(one => one == value), $"expected {value}, but read {string.Join(", ", read)}\n{Store.Context()}");
                return read.Length == replies.Length;
            },
            () => $"all keys can be read\n{Store.Context()}");
        Store.Step($"all keys are {value}");
    }

    /// <summary>Waits until every partition has a replica in sync on each other worker, and the primaries are spread evenly.</summary>
    public Task<DataView> IsWholeAsync() => ShowsAsync(
        data => HasAllReplicas(data) && data.Partitions.CountBy(partition => partition.Primary!).All(held => held.Value <= (data.Partitions.Count + Nodes.Length - 1) / Nodes.Length),
        "the store is at full strength");

    public bool HasAllReplicas(DataView data) => data.Partitions.Any() && data.Partitions.All(partition =>
        partition is { State: OriginState.Serving, Move: null } && partition.Replicas.Count(replica => replica is { Counts: true, IsThere: true }) == Nodes.Length - 1);

    /// <summary>Waits until the leader's view meets a condition.</summary>
    public async Task<DataView> ShowsAsync(Func<DataView, bool> condition, string expectation)
    {
        DataView? data = null;
        await using var client = new ManagerClient([.. Nodes.Take(_voters).Select(node => node.Address)]);
        await Fleet.HoldsAsync(
            async () =>
            {
                try
                {
                    return condition(data = await client.DataAsync());
                }
                catch (FleetException)
                {
                    return false;
                }
            },
            () => $"{expectation}\n{data?.ToJson()}\n{Store.Context()}");
        Store.Step(expectation);
        return data!;
    }

    /// <summary>Waits until a node logs a text, and repeats an action until then.</summary>
    public Task LogsAsync(FleetMember node, string text, Action? meanwhile = null) => Fleet.HoldsAsync(
        () =>
        {
            meanwhile?.Invoke();
            return Task.FromResult(node.Newest.Contains(text, StringComparison.Ordinal));
        },
        () => $"{node.Node} logs '{text}'\n{Store.Context()}");

    public ValueTask DisposeAsync() => Store.DisposeAsync();

    // The path leads through the process, because a node may have a disk that only it has mounted.
    private static IEnumerable<string?> StoredPrimaries(FleetMember node)
    {
        var file = JsonNode.Parse(File.ReadAllText($"/proc/{node.ProcessId}/root{Path.Combine(node.Folder, node.Node, "fleet", "placement.json")}"))!;
        return JsonNode.Parse(file["table"]!.GetValue<string>())!["rows"]!.AsArray().Select(row => row!["register"] is null ? null : (string?)row["primary"]);
    }
}
