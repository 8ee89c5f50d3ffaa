using System.Collections.Concurrent;
using System.Diagnostics;
using ClusterActors.Benchmarks.Fleets;
using ClusterActors.Client;
using ClusterActors.Protocol.Inventory;
using ClusterActors.TestSupport;

namespace ClusterActors.Benchmarks.Growth;

/// <summary>A node with its one client.</summary>
internal sealed class GrowthNode(string name)
{
    public string Name => name;

    public int ClusterPort { get; } = FreePort.Next();

    public int AkkaPort { get; } = FreePort.Next();

    public int ClientPort { get; } = FreePort.Next();

    public NodeProcess? Process { get; set; }

    public GrowthClient? Client { get; set; }
}

/// <summary>A fleet on loopback. Each of the first three nodes has its own process, and all others share one. It logs to the standard error.</summary>
/// <param name="isWeb">Whether the nodes are web applications with a hub, instead of nodes with a handler.</param>
/// <param name="database">The connection string of an empty PostgreSQL; null for the embedded store.</param>
internal sealed class GrowingFleet(bool isWeb, string? database) : IDisposable
{
    public const int Founders = 3;
    public const int Rooms = 1000;

    // More would take the CPU that the running nodes need for their leases.
    public const int ConcurrentStarts = 5;

    // Enough to reach every node of 30.
    private const int RoomsPerCaller = 256;

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("growth-");
    private readonly Stopwatch _age = Stopwatch.StartNew();
    private readonly List<GrowthNode> _nodes = [];
    private readonly TaskCompletionSource _failure = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentQueue<(double Seconds, string Line)> _pauses = [];
    private volatile bool _hasKilled;
    private NodeProcess? _shared;
    private int _unreachable;

    /// <summary>How often a node has logged another as unreachable.</summary>
    public int Unreachable => Volatile.Read(ref _unreachable);

    /// <summary>The longest pause of a process so far, with its line of the log.</summary>
    public (double Seconds, string Line) LongestPause => _pauses.DefaultIfEmpty((Seconds: 0, Line: "none over 0.1 s")).MaxBy(pause => pause.Seconds);

    /// <summary>Fails when a process exits, or when a node loses its lease before the kill.</summary>
    public Task Failure => _failure.Task;

    public IReadOnlyList<GrowthNode> Nodes => _nodes;

    public IEnumerable<NodeProcess> Processes => Running.Select(node => node.Process!).Distinct();

    private IEnumerable<GrowthNode> Running => _nodes.Where(node => node.Process is not null);

    private FleetSecret Secret => field ??= new(_directory.FullName);

    public void Log(string line)
    {
        var timed = $"{_age.Elapsed.TotalSeconds:0.00} {line}";
        if (PauseWatch.SecondsIn(line) is > 0 and var seconds)
            _pauses.Enqueue((seconds, timed));
        else if (line.Contains(" cannot be reached (was ", StringComparison.Ordinal))
            Interlocked.Increment(ref _unreachable);
        else if (line.EndsWith(NodeProcess.ExitLine, StringComparison.Ordinal))
            _failure.TrySetException(new InvalidDataException(line));
        else if (!_hasKilled && line.Contains("could not renew its lease", StringComparison.Ordinal))
            _failure.TrySetException(new InvalidDataException("A node has lost its lease. Stop other programs, or choose smaller sizes."));
        Console.Error.WriteLine(timed);
    }

    /// <summary>Starts the missing nodes. Returns when each has served a call to a room.</summary>
    public async Task GrowAsync(int size)
    {
        while (_nodes.Count < size)
            _nodes.Add(new GrowthNode($"n{_nodes.Count}"));

        foreach (var batch in _nodes.Except(Running).ToList().Chunk(ConcurrentStarts))
            await Task.WhenAll(batch.Select(StartAsync));
    }

    /// <summary>Waits until no room or partition moves, and returns the number of rooms on each node.</summary>
    public async Task<int[]> SettleAsync()
    {
        Log("Settling");
        string[] homes = [];
        await Eventually.HoldsAsync(
            async () =>
            {
                // Rooms are rebalanced twice a second.
                var before = await LocateAsync();
                await Task.Delay(600);
                homes = await LocateAsync();
                var unsettled = (await DataAsync()).Partitions.Count(partition => partition is not { IsServed: true, Move: null, Problem: null });
                Log($"{homes.Distinct().Count()} nodes have rooms, and {unsettled} partitions are not settled");
                return homes.SequenceEqual(before) && homes.Distinct().Count() == _nodes.Count && unsettled == 0;
            },
            () => "every node has rooms, and nothing moves");
        return [.. homes.CountBy(node => node).Select(node => node.Value)];
    }

    /// <summary>Opens the links of an application. Every node calls rooms, and sends to a group that has a member on every node.</summary>
    public async Task UseAsync()
    {
        Log("Using rooms and groups");
        await Parallel.ForEachAsync(_nodes, async (node, _) => await node.Client!.LocateAsync(RoomsPerCaller));
        await Eventually.HoldsAsync(
            async () =>
            {
                await Task.WhenAll(_nodes.Select(node => node.Client!.GreetAsync(node.Name)));
                await Task.Delay(300);
                return _nodes.All(node => node.Client!.Greeters == _nodes.Count);
            },
            () => "every client has a message from every node");
    }

    /// <summary>Calls all rooms, and returns the node of each.</summary>
    public Task<string[]> LocateAsync() => Running.First().Client!.LocateAsync(Rooms);

    /// <summary>Returns the leader's view of the data, once there is a leader.</summary>
    public async Task<DataView> DataAsync()
    {
        ServerAddress[] managers = [.. _nodes.Take(Founders).Intersect(Running).Select(node => new ServerAddress("127.0.0.1", node.ClusterPort))];
        await using var client = new ManagerClient(managers, Secret.ClientSettings with { AuthorityWait = TimeSpan.Zero });
        for (var waited = Stopwatch.StartNew(); ; await Task.Delay(100))
        {
            try
            {
                return await client.DataAsync();
            }
            catch (FleetException) when (waited.Elapsed < Eventually.Limit)
            {
                // There is no leader yet.
            }
        }
    }

    public void Kill(GrowthNode founder)
    {
        Log($"Killing {founder.Name}");
        _hasKilled = true;
        founder.Process!.Dispose();
        founder.Client!.Dispose();
        (founder.Process, founder.Client) = (null, null);
    }

    public void Dispose()
    {
        Log($"Stopping. The longest pause: {LongestPause.Line}");
        foreach (var process in Processes)
            process.Dispose();
        _nodes.ForEach(node => node.Client?.Dispose());
        _directory.Delete(recursive: true);
    }

    private async Task StartAsync(GrowthNode node)
    {
        Log($"Starting {node.Name}");
        var isFounder = _nodes.IndexOf(node) < Founders;
        List<string> settings = [$"node={node.Name}", "host=127.0.0.1", $"clustersPort={node.ClusterPort}", $"akkaPort={node.AkkaPort}", Secret.Setting];
        if (database is null)
        {
            var voters = string.Join(',', _nodes.Take(Founders).Select(voter => $"127.0.0.1:{voter.ClusterPort}"));
            settings.AddRange($"clustersRole={(isFounder ? 3 : 1)}", $"clustersServer={voters}", $"dataDirectory={_directory.FullName}/{node.Name}");
        }

        node.Process = isFounder ? new(_directory.FullName, isShared: false, Log) : _shared ??= new(_directory.FullName, isShared: true, Log);
        node.Process.StartNode(
        [
            .. settings.Select(setting => $"--ClusterActors:{setting}"),
            isWeb ? $"--urls=http://127.0.0.1:{node.ClientPort}" : $"--ClusterActors:port={node.ClientPort}",
            .. database is null ? [] : new[] { $"--postgresql={database}" },
        ]);
        node.Client = await GrowthClient.ConnectAsync(node.ClientPort, isWeb);
        await node.Client.LocateAsync(1);
    }
}
