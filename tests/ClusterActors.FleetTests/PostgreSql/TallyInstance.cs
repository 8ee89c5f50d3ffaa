using ClusterActors.TestRooms;

namespace ClusterActors.FleetTests.PostgreSql;

/// <summary>A place for one instance with the <see cref="TallyHandler"/>, which has its own way to the database.</summary>
/// <param name="relay">That way. The instance disposes of it.</param>
/// <param name="host">The instance's address.</param>
/// <param name="within">The program that starts it in a network namespace, if any.</param>
internal sealed class TallyInstance(DatabaseRelay relay, string host = "127.0.0.1", IReadOnlyList<string>? within = null) : IAsyncDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly int _httpPort = FreePort.Next();
    private readonly List<NodeProcess> _runs = [];

    // Callers keep connecting while the instance is down, so the system must not give its port to another process.
    private readonly int _clientPort = FreePort.Next();
    private volatile NodeProcess? _node;

    public DatabaseRelay Relay => relay;

    /// <summary>The setting <c>authority.lease</c>.</summary>
    public string Lease { get; init; } = Timing.Patient;

    /// <summary>The newest process.</summary>
    public NodeProcess Node => _node!;

    public string Context => string.Join("\n...\n", _runs.TakeLast(2).Select(run => string.Join('\n', run.Output.Split('\n').TakeLast(40))));

    public async Task StartAsync()
    {
        string[] settings =
        [
            $"postgreSql.connectionString=\"{relay.ConnectionString}\"", $"worker.handler=\"{typeof(TallyHandler).FullName}, ClusterActors.TestRooms\"",
            Lease, $"host={host}", $"port=[{_clientPort}]", $"http.host={host}", $"http.port={_httpPort}",
            $"security.insecure={(within is null ? "off" : "on")}",
        ];
        _runs.Add(NodeProcess.StartWithin(within ?? [], NodeProcess.Call(settings)));
        _node = await NodeProcess.ReadyAsync(_runs[^1]);
    }

    /// <summary>Returns the reply of <c>/readyz</c>, or nothing if there is none.</summary>
    public Task<string> ReadinessAsync() => GetAsync(_httpPort, "readyz");

    /// <summary>Returns the reply to a load balancer's check.</summary>
    public Task<string> HealthAsync() => GetAsync(Node.BusinessPorts[0], "healthz");

    /// <summary>Whether a metric with this name, and these labels if any, has a value other than 0.</summary>
    public async Task<bool> ShowsAsync(string metric, string label = "") => (await GetAsync(_httpPort, "metrics")).Split('\n').Any(line =>
        line.StartsWith($"{metric}{{", StringComparison.Ordinal) && line.Contains(label, StringComparison.Ordinal) && line[(line.LastIndexOf('}') + 2)] != '0');

    public async Task<bool> IsHealthyAsync() => await ReadinessAsync() == "ok\n" && !await ShowsAsync("clusteractors_node_impairments");

    public Task<bool> IsLeaderAsync() => ShowsAsync("clusteractors_authority_held");

    public async ValueTask DisposeAsync()
    {
        foreach (var run in _runs)
            await run.DisposeAsync();
        relay.Dispose();
        _http.Dispose();
    }

    private async Task<string> GetAsync(int port, string path)
    {
        try
        {
            using var response = await _http.GetAsync(new Uri($"http://{host}:{port}/{path}"));
            return await response.Content.ReadAsStringAsync();
        }
        catch (HttpRequestException)
        {
            return "";
        }
    }
}
