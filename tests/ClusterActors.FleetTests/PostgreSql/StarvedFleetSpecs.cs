using System.Diagnostics;
using System.Security.Cryptography;
using ClusterActors.Rooms.Tests;
using Xunit.Abstractions;

namespace ClusterActors.FleetTests.PostgreSql;

/// <summary>Sixteen instances in four processes, which get too little CPU to keep a leader.</summary>
/// <remarks>Run it on two idle cores or more. Twenty instances can saturate two slow ones with their heartbeats, even before the starvation.</remarks>
public sealed class StarvedFleetSpecs(ITestOutputHelper output) : IAsyncLifetime, IDisposable
{
    private const int Instances = 16;
    private const int InstancesPerProcess = 4;
    private const int Rooms = 60;

    // The processes run in turn. Each waits for longer than a lease, and the whole lasts until Akka's split-brain resolver may act.
    private static readonly TimeSpan Turn = TimeSpan.FromSeconds(0.4);
    private static readonly TimeSpan BetweenTurns = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Starvation = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan MaxRecovery = TimeSpan.FromSeconds(30);

    // A fleet that fails again within two leases has not recovered.
    private static readonly TimeSpan Stable = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan CheckEvery = TimeSpan.FromSeconds(1);

    private readonly PostgreSqlServer _server = new() { Options = "-c max_connections=400" };
    private readonly ScratchFolder _folder = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(5) };
    private readonly int[] _ports = [.. Enumerable.Range(0, Instances).Select(_ => FreePort.Next())];
    private readonly int[] _counts = new int[Rooms];
    private readonly List<NodeProcess> _processes = [];
    private string _database = "";

    [SkippableFact]
    public async Task A_fleet_of_sixteen_that_has_lost_its_leader_for_lack_of_CPU_recovers_by_itself_within_30_seconds()
    {
        Requires.Linux("signals");
        await StartAsync();
        await WorksAsync(TimeSpan.Zero);

        await StarveAsync();
        output.WriteLine($"The CPU is back at {TimeProvider.System.GetLocalNow():HH:mm:ss.fff}.");
        var recovery = await WorksAsync(Stable);

        output.WriteLine($"The fleet has recovered in {recovery.TotalSeconds:0.0} s.");
        Assert.InRange(recovery, TimeSpan.Zero, MaxRecovery);
        Assert.Equal(0, CountLines("CshBBrain"));
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var process in _processes)
            await process.DisposeAsync();
        await _server.DisposeAsync();
    }

    public void Dispose()
    {
        _http.Dispose();
        _folder.Dispose();
    }

    private async Task StartAsync()
    {
        _database = await _server.CreateSchemaAsync();
        var secret = Path.Combine(_folder.Path, "fleet.secret");
        await File.WriteAllTextAsync(secret, Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)));
        string[] settings = ["host=127.0.0.1", $"security.secretFile={secret}", "postgreSql.schema=starved", Timing.Patient];
        string[] command = [Programs.Published("ClusterActors.StarvedApp"), $"--Database={_database}", .. settings.Select(NodeProcess.OfHost)];
        foreach (var ports in _ports.Chunk(InstancesPerProcess))
        {
            _processes.Add(NodeProcess.StartTool("dotnet", _folder.Path, [.. command, $"--Ports={string.Join(',', ports)}"]));
            await _processes[^1].PrintsAsync($"Now listening on: http://127.0.0.1:{ports[^1]}");
        }
    }

    private async Task StarveAsync()
    {
        var (before, removalsBefore) = (Losses(), Removals());
        _processes.ForEach(process => process.Send(Signal.Stop));
        for (var (turn, watch) = (0, Stopwatch.StartNew()); watch.Elapsed < Starvation || Losses() == before; turn++)
        {
            Assert.True(watch.Elapsed < Eventually.Limit, "The fleet has kept its leader.");
            var process = _processes[turn % _processes.Count];
            process.Send(Signal.Continue);
            await Task.Delay(Turn);
            process.Send(Signal.Stop);
            await Task.Delay(BetweenTurns);
        }

        // The oldest instances, which all others dial, get the CPU back last. By then they must join the Akka.Cluster anew.
        _processes[1..].ForEach(process => process.Send(Signal.Continue));
        await Eventually.HoldsAsync(() => Removals() > removalsBefore, "the oldest instance is removed");
        _processes[0].Send(Signal.Continue);

        int Losses() => CountLines("lost management authority");

        // The resolver may down all members. The others then form a new cluster, which has never had that instance.
        int Removals() => _processes[1..].Sum(process => process.Find($"member app-{_ports[0]} at \\S+ is gone|Akka.Cluster: forming one").Count);
    }

    private int CountLines(string pattern) => _processes.Sum(process => process.Find(pattern).Count);

    /// <summary>Waits until all checks have passed for a period, and returns how long it took until the first of them had passed.</summary>
    private async Task<TimeSpan> WorksAsync(TimeSpan period)
    {
        var watch = Stopwatch.StartNew();
        TimeSpan? since = null;
        while (since is null || watch.Elapsed - since < period)
        {
            var checks = _ports.Select(CheckHealthAsync).Concat(Enumerable.Range(0, Rooms).Select(CheckRoomAsync)).Prepend(CheckLeaderAsync());
            var problems = (await Task.WhenAll(checks)).OfType<string>().ToList();
            since = problems.Count == 0 ? since ?? watch.Elapsed : null;
            if (since is null)
                output.WriteLine($"{watch.Elapsed.TotalSeconds:0.0} s: {problems.Count} checks fail, first {problems[0]}");
            Assert.True(watch.Elapsed < Eventually.Limit, $"The fleet does not work:\n{string.Join('\n', problems)}");
        }

        return since.Value;
    }

    // This also sets the pace of all checks.
    private async Task<string?> CheckLeaderAsync()
    {
        const string Query = "SELECT token FROM starved.clusteractors_lease";
        var before = await PostgreSqlServer.ExecuteAsync(_database, Query);
        for (var tries = 0; tries < 3; tries++)
        {
            await Task.Delay(CheckEvery);
            if (!Equals(before, await PostgreSqlServer.ExecuteAsync(_database, Query)))
                return null;
        }

        return "the lease: no leader renews it";
    }

    private async Task<string?> CheckHealthAsync(int port) => await PostAsync(port, "health") is not "ok" and var problem ? $"app-{port}: {problem}" : null;

    private async Task<string?> CheckRoomAsync(int room)
    {
        var port = _ports[room % Instances];
        var reply = await PostAsync(port, $"count/{room}");
        if (!int.TryParse(reply, out var count))
            return $"room {room} through app-{port}: {reply}";
        Assert.True(count > _counts[room], $"Room {room} has counted to {count} after {_counts[room]}.");
        _counts[room] = count;
        return null;
    }

    private async Task<string> PostAsync(int port, string path)
    {
        try
        {
            using var reply = await _http.PostAsync(new Uri($"http://127.0.0.1:{port}/{path}"), null);
            return await reply.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException)
        {
            return failure.Message;
        }
    }
}
