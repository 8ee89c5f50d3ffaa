using ClusterActors.Client;
using ClusterActors.Core.Configuration;
using ClusterActors.FleetTests.Rooms;
using ClusterActors.LifeApp;
using ClusterActors.Protocol.Access;

namespace ClusterActors.FleetTests.Life;

/// <summary>The ports at which other nodes reach a node.</summary>
internal sealed record LifeAddress(int ClusterPort, int AkkaPort)
{
    public static LifeAddress Next() => new(FreePort.Next(), FreePort.Next());
}

/// <summary>One process of a node. Its ports for clients are its own, so a client always knows which process it talks to.</summary>
internal sealed record LifeRun(int Index, NodeRole Role, string Name, string Host, LifeAddress Address, string Disk)
{
    public ServerAddress Cluster => new(Host, Address.ClusterPort);

    public int ClientPort { get; init; }

    public int HttpPort { get; init; }

    public NodeProcess Process { get; init; } = null!;
}

/// <summary>The processes of a <see cref="LifePlan"/>. Unlike a <see cref="FleetMember"/>, a node can change its name, address and disk.</summary>
/// <param name="plan">The plan.</param>
/// <param name="database">The connection string, if the fleet runs on PostgreSQL.</param>
/// <param name="journal">Receives the steps.</param>
/// <param name="network">Has a server for each node. Without it, the nodes run on loopback.</param>
internal sealed class LifeFleet(LifePlan plan, string? database, LifeJournal journal, IsolatedNetwork? network = null) : IAsyncDisposable
{
    private readonly TemporaryFiles _folder = new();
    private readonly List<LifeRun> _runs = [];
    private readonly LifeRun[] _nodes =
    [
        .. plan.Roles.Select((role, index) =>
            new LifeRun(index, role, $"node-{index}", network?.Hosts[index] ?? "127.0.0.1", LifeAddress.Next(), $"disk-{index}")),
    ];

    /// <summary>Raised when a process has been launched.</summary>
    public event Action<LifeRun>? Launched;

    public LifePlan Plan => plan;

    public string? Database => database;

    public string Schema => $"life_{plan.Seed}";

    /// <summary>The newest process of each node.</summary>
    public IReadOnlyList<LifeRun> Nodes => _nodes;

    public IEnumerable<LifeRun> Workers => _nodes.Where(node => node.Role != NodeRole.Manager);

    public IEnumerable<LifeRun> Managers => _nodes.Where(node => node.Role != NodeRole.Worker);

    /// <summary>All processes that were ever launched.</summary>
    public IReadOnlyList<LifeRun> Runs => _runs;

    public IEnumerable<LifeAddress> AbandonedAddresses => _runs.Select(run => run.Address).Except(_nodes.Select(node => node.Address));

    private string SecretFile => field ??= _folder.Write("fleet.secret", "the secret of these nodes");

    /// <summary>Counts the leases that any process has lost.</summary>
    public int CountLostLeases() => _runs.Sum(run => run.Process.Find("(could not renew its lease)").Count);

    /// <summary>Creates an operator's client.</summary>
    public ManagerClient ClientOf(params IEnumerable<LifeRun> managers)
    {
        Assert.True(SharedSecret.TryRead(SecretFile, out var secret, out var reason), reason);
        var settings = new ClientSettings { Key = plan.HasSecret ? new AccessKey(secret, AccessScope.Operator, "test") : null };
        return new ManagerClient([.. managers.Select(manager => manager.Cluster)], settings);
    }

    public void LaunchAll() => Launch([.. _nodes.Select(node => node.Index)], Comeback.Same);

    /// <summary>Launches nodes that are not running, and does not wait for them.</summary>
    public void Launch(IReadOnlyList<int> indexes, Comeback comeback)
    {
        LifeRun[] changing = [.. indexes.Where(index => !plan.IsVoter(index)).Select(index => _nodes[index])];

        // The embedded store survives the loss of one disk at a time.
        if (!plan.IsOnPostgreSql && comeback is Comeback.EmptyDisk or Comeback.NewName or Comeback.NewNameAndAddress)
            changing = [.. changing.Take(1)];
        LifeAddress[] free = [.. changing.Select(node => node.Address), .. AbandonedAddresses];
        foreach (var (position, node) in changing.Index())
        {
            var suffix = $"{node.Index}-{_runs.Count}";
            _nodes[node.Index] = comeback switch
            {
                Comeback.EmptyDisk => node with { Disk = $"disk-{suffix}" },
                Comeback.NewName => node with { Name = $"node-{suffix}", Disk = $"disk-{suffix}" },
                Comeback.NewAddress => node with { Address = LifeAddress.Next() },
                Comeback.NewNameAndAddress => node with { Name = $"node-{suffix}", Disk = $"disk-{suffix}", Address = LifeAddress.Next() },
                Comeback.AddressOfAnother => node with { Address = free[(position + 1) % free.Length] },
                _ => node,
            };
        }

        foreach (var index in indexes)
            Launch(_nodes[index]);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var run in _runs)
            await run.Process.DisposeAsync();
        _folder.Dispose();
    }

    private void Launch(LifeRun node)
    {
        var port = FreePort.Next();
        var run = node with { ClientPort = port, HttpPort = plan.HasHubs ? port : FreePort.Next() };
        string[] settings =
        [
            $"node={run.Name}", $"clustersRole={(int)run.Role}", $"host={run.Host}", $"clustersPort={run.Address.ClusterPort}",
            $"akkaPort={run.Address.AkkaPort}", "links.redialMax=1s", plan.IsOnPostgreSql ? $"postgreSql.schema={Schema}" : "store.reserve=0",
            .. plan.HasSecret ? new[] { $"security.secretFile={SecretFile}" } : [],
            .. !plan.HasSecret && network is not null ? ["security.insecure=on"] : Array.Empty<string>(),
        ];
        run = run with { Process = plan.HasHubs ? StartApplication(run, settings) : StartConsole(run, settings) };
        journal.Step($"  run {_runs.Count}: {run.Name} at {run.Address.ClusterPort} and {run.Address.AkkaPort}, with {run.Disk}");
        _runs.Add(_nodes[run.Index] = run);
        Launched?.Invoke(run);
    }

    // These are arguments of env. A room that starts writes its state, so idle rooms that stop within a fault would add to the measured traffic.
    private string[] PlaceOf(LifeRun run) => network is null ? [] : [$"{LifeHandler.DefaultIdleTimeout}=1", .. network.Within(run.Index)];

    private NodeProcess StartApplication(LifeRun run, string[] settings) => NodeProcess.StartTool(
        "env",
        _folder.Root,
        [
            .. PlaceOf(run), "dotnet", Programs.Published("ClusterActors.LifeApp"),
            $"--Urls=http://{run.Host}:{run.ClientPort}", "--hostBuilder:reloadConfigOnChange=false",
            .. settings.Append($"dataDirectory={Path.Combine(_folder.Root, run.Disk)}").Select(NodeProcess.OfHost),
            database is null
                ? NodeProcess.OfHost($"clustersServer={string.Join(',', Managers.Select(manager => manager.Cluster))}")
                : $"--ConnectionStrings:Fleet={database}",
        ]);

    private NodeProcess StartConsole(LifeRun run, string[] settings) => NodeProcess.StartWithin(["env", .. PlaceOf(run)], NodeProcess.Call(
    [
        .. settings, $"port=[{run.ClientPort}]", $"http.host={run.Host}", $"http.port={run.HttpPort}",
        $"dataDirectory=\"{Path.Combine(_folder.Root, run.Disk)}\"",
        RoomFleet.HandlerSetting(plan.HasLocalStores ? typeof(LocalLifeHandler) : typeof(LifeHandler)),
        database is null
            ? $"clustersServer=[{string.Join(',', Managers.Select(manager => $"\"{manager.Cluster}\""))}]"
            : $"postgreSql.connectionString=\"{database}\"",
    ]));
}
