using System.Diagnostics;
using ClusterActors.Benchmarks.Rooms;
using static ClusterActors.Benchmarks.Rooms.Servers;

if (args is ["worker" or "silo" or "redis", ..])
{
    await Server.RunAsync(args);
    return 0;
}

var (seconds, settle, pairCount) = (Setting("SECONDS_EACH", 4), Setting("ROOMS_SETTLE", 30), Setting("PAIRS", 3));
Dictionary<string, Func<Task>> parts = new()
{
    ["calls"] = CallsAsync,
    ["saves"] = () => SavesAsync(Postgres(), "on PostgreSQL"),
    ["pooled-saves"] = () => SavesAsync(Required("ROOMS_POOLER"), "behind PgBouncer"),
    ["store"] = StoreAsync,
    ["moves"] = MovesAsync,
    ["memory"] = MemoryAsync,
    ["alarms"] = AlarmsAsync,
};
foreach (var name in args.Length > 0 ? args : [.. parts.Keys])
{
    try
    {
        await parts[name]();
    }
    catch (Exception failure)
    {
        Console.Error.WriteLine($"{name} could not be measured (the parts are {string.Join(", ", parts.Keys)}): {failure.Message}");
        return 2;
    }
}

return 0;

static int Setting(string name, int usual) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } text ? int.Parse(text, null) : usual;

static string Required(string name) => Environment.GetEnvironmentVariable(name) ?? throw new InvalidOperationException($"Set {name}, as rooms.sh does.");

static string Postgres() => Required("ROOMS_POSTGRES");

// The columns are those of the table of run.sh.
static void Report(string detail, double figure, double limit, string unit, bool isMinimum = false) => Console.WriteLine(
    $"{detail}|{figure:0.##}{unit}|{(isMinimum ? ">=" : "<=")} {limit}{unit}|{((isMinimum ? figure >= limit : figure <= limit) ? "met" : "missed")}");

// Lets the just-in-time compiler settle, and then returns the pair with the median ratio.
async Task<(double Ours, double Peer)> CompareAsync(int warmUp, Func<int, Task<double>> ours, Func<int, Task<double>> peer)
{
    await ours(warmUp);
    await peer(warmUp);
    List<(double Ours, double Peer)> pairs = [];
    while (pairs.Count < pairCount)
        pairs.Add((await ours(seconds), await peer(seconds)));
    Console.Error.WriteLine($"  pairs, ours/peer: {string.Join(' ', pairs.Select(pair => $"{pair.Ours:0.#}/{pair.Peer:0.#}"))}");
    return pairs.OrderBy(pair => pair.Ours / pair.Peer).ElementAt(pairCount / 2);
}

async Task CallsAsync()
{
    const double BaselineLimit = 1.05;
    var baseline = Environment.GetEnvironmentVariable("ROOMS_BASELINE") is { Length: > 0 } path ? path : null;
    using Servers ours = new(), peer = new(baseline: baseline);
    Process[] workers = [ours.Worker(0, voters: 1), ours.Worker(1, voters: 1)];
    Process[] peers = baseline is null ? [await peer.SiloAsync(0), await peer.SiloAsync(1)] : [peer.Worker(0, voters: 1), peer.Worker(1, voters: 1)];
    foreach (var (where, host, orleansLimit) in new[] { ("another worker", 1, 1.2), ("the same worker", 0, 1.0) })
    {
        await AskAsync(workers[0], "target", workers[host].Id);
        await AskAsync(peers[0], "target", peers[host].Id);
        var median = await CompareAsync(
            host == 1 ? settle : seconds, time => MicrosecondsAsync(ours, workers[0], time), time => MicrosecondsAsync(peer, peers[0], time));
        var (name, limit) = baseline is null ? ("Orleans", orleansLimit) : ("baseline", BaselineLimit);
        Report($"CPU per call to {where}, 64 in flight, ours/{name} us: {median.Ours:0.0}/{median.Peer:0.0}", median.Ours / median.Peer, limit, "x");
    }

    static async Task<double> MicrosecondsAsync(Servers servers, Process caller, int seconds)
    {
        var before = servers.Cpu;
        var load = await AskAsync(caller, "load", seconds);
        return load[1] > 0 ? double.NaN : (servers.Cpu - before).TotalMicroseconds / load[0];
    }
}

// Orleans always connects directly, because it prepares its statement.
async Task SavesAsync(string connection, string where)
{
    var postgres = Postgres();
    using Servers ours = new(connection), orleans = new(postgres);
    Process[] workers = [ours.Worker(0, voters: 1), ours.Worker(1, voters: 1)], silos = [await orleans.SiloAsync(0), await orleans.SiloAsync(1)];
    await PostgreSqlGrainStorage.CreateTableAsync(postgres);
    foreach (var servers in new[] { workers, silos })
    {
        // The first waits until the second server has its share.
        await AskAsync(servers[0], "target", servers[1].Id);
        await AskAsync(servers[0], "target");
    }

    var median = await CompareAsync(settle, time => RateAsync(workers[0], time), time => RateAsync(silos[0], time));
    Report($"calls that save per second, 128 rooms {where}, ours/Orleans: {median.Ours:0}/{median.Peer:0}", median.Ours / median.Peer, 3.5, "x", isMinimum: true);

    static async Task<double> RateAsync(Process caller, int seconds) => await AskAsync(caller, "load", seconds) is [var calls, 0, _] ? calls / seconds : double.NaN;
}

async Task StoreAsync()
{
    using Servers ours = new(), redis = new();
    Process[] workers = [.. Enumerable.Range(0, 3).Select(index => ours.Worker(index, voters: 3))];
    Process[] clients = [.. workers.Select(_ => redis.RedisClient(int.Parse(Required("ROOMS_REDIS_PORT"), null)))];
    await RateAsync(workers, "puts", 3, 10);
    foreach (var (callers, goal, warmUp) in new[] { (128, 1.5, settle), (16, 1.2, seconds) })
    {
        var (puts, waiting) = await CompareAsync(warmUp, time => RateAsync(workers, "puts", callers, time), time => RateAsync(clients, "waiting-sets", callers, time));
        var detail = $"puts per second of {callers} callers in three applications, ours/StackExchange.Redis with WAIT: {puts:0}/{waiting:0}";
        Report($"{detail}; without WAIT {await RateAsync(clients, "sets", callers, seconds):0}", puts / waiting, goal, "x", isMinimum: true);
    }

    static async Task<double> RateAsync(Process[] servers, string call, int callers, int seconds)
    {
        await Task.WhenAll(servers.Select((server, index) => AskAsync(server, call, (callers + index) / servers.Length)));
        var loads = await Task.WhenAll(servers.Select(server => AskAsync(server, "load", seconds)));
        return loads.Any(load => load[1] > 0) ? double.NaN : loads.Sum(load => load[0]) / seconds;
    }
}

async Task MovesAsync()
{
    using var servers = new Servers();
    var (caller, other) = (servers.Worker(0, voters: 1), servers.Worker(1, voters: 1));
    await AskAsync(caller, "target", other.Id);
    await AskAsync(caller, "load", settle);
    await MeasureAsync("an added worker", () => servers.Worker(2, voters: 1));
    await MeasureAsync("a graceful stop", () => other.StandardInput.WriteLine("stop"));

    async Task MeasureAsync(string change, Action begin)
    {
        var loading = AskAsync(caller, "load", seconds * 5);
        begin();
        var load = await loading;
        Report($"{change}: failed calls of {load[0]}", load[1], 0, "");
        Report($"{change}: longest call", load[2], 1, " s");
    }
}

async Task MemoryAsync()
{
    using var servers = new Servers();
    var (worker, count) = (servers.Worker(0, voters: 1), Setting("LIVE_ROOMS", 100_000));
    await AskAsync(worker, "target");
    Report($"heap per room, {count} live", (await AskAsync(worker, "live", count))[0] / 1024, 4, " KB");
}

async Task AlarmsAsync()
{
    using var servers = new Servers();
    var (worker, count) = (servers.Worker(0, voters: 1, idleSeconds: 1), Setting("STORED_ROOMS", 1_000_000));
    await AskAsync(worker, "target");
    var figures = await AskAsync(worker, "stored", count);
    Report($"heap per room, {count} stored with alarms", figures[0], 50, " B");
    Report("longest delay of 1000 alarms", figures[1], 2, " s");
}
