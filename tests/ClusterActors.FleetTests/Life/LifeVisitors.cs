using System.Collections.Concurrent;
using System.Diagnostics;
using ClusterActors.LifeApp;

namespace ClusterActors.FleetTests.Life;

/// <summary>What a number of consecutive reads have cost.</summary>
/// <param name="BytesPerRead">All traffic of the network in their time, divided by the reads that began in it.</param>
/// <param name="Latency">The time within which nine tenths of them ended.</param>
/// <param name="Failure">Why one of them failed; null if none did.</param>
internal sealed record ReadLevel(long BytesPerRead, TimeSpan Latency, string? Failure)
{
    public override string ToString() => $"{BytesPerRead / 1000} KB per read, 90 % within {Latency.TotalMilliseconds:0} ms"
        + (Failure is null ? "" : $", one has failed: {Failure}");
}

/// <summary>Visitors who read large rooms through all workers. They arrive at a fixed rate, however slow the fleet is, and do not try again.</summary>
internal sealed class LifeVisitors(LifeFleet fleet, IsolatedNetwork network, LifeJournal journal) : IAsyncDisposable
{
    private sealed record Visit(TimeSpan Duration, string? Failure);

    // This is a prime, so that each document is read through each worker in turn.
    private const int DocumentCount = 23;
    private const int LeaseBurstReads = 400;
    private const int MaxInFlight = 600;

    private readonly CancellationTokenSource _end = new();
    private readonly ConcurrentDictionary<LifeRun, ConcurrentStack<LifeClient>> _idle = new();
    private readonly ConcurrentQueue<Task<Visit>> _visits = new();
    private Task _arrivals = Task.CompletedTask;
    private int _inFlight;
    private int _beforeStart;

    /// <summary>How many visitors have arrived since <see cref="Start"/>.</summary>
    public int Arrived => _visits.Count - _beforeStart;

    public async Task CreateDocumentsAsync()
    {
        for (var document = 0; document < DocumentCount; document++)
            await RunUntilOkAsync($"read d{document}");
    }

    public void Start(int readsPerSecond) => _arrivals = Task.Run(async () =>
    {
        _beforeStart = _visits.Count;
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1) / readsPerSecond);
        for (var number = 0; !_end.IsCancellationRequested && await timer.WaitForNextTickAsync(); number++)
            _visits.Enqueue(VisitAsync(fleet.Workers.ElementAt(number % fleet.Workers.Count()), number));
    });

    /// <summary>Measures the next visitors, who read each document through each worker.</summary>
    public Task<ReadLevel> MeasureAsync() => MeasureAsync(DocumentCount * fleet.Workers.Count(), () => { });

    /// <summary>Measures visitors who arrive at one worker at the same time.</summary>
    public Task<ReadLevel> MeasureBurstAsync(LifeRun node, int reads) => MeasureAsync(reads, () =>
    {
        for (var number = 0; number < reads; number++)
            _visits.Enqueue(VisitAsync(node, number));
    });

    /// <summary>Sends a burst whose replies need about twice as long as a lease on the link of their worker, and checks that it costs none.</summary>
    public async Task<ReadLevel> SurviveBurstAsync(LifeRun node)
    {
        var before = fleet.CountLostLeases();
        var level = await MeasureBurstAsync(node, LeaseBurstReads);
        journal.Step($"  a burst at {node.Name}: {level}");

        // Without a secret, calls share the connections of Akka.Remote.
        if (fleet.Plan.HasSecret)
            Assert.Equal((0, null), (fleet.CountLostLeases() - before, level.Failure));
        return level;
    }

    /// <summary>Has one worker read each document several times at once. Returns how many reads ran after their room had moved.</summary>
    public async Task<int> ReadAllAtOnceAsync(LifeRun node, int times)
    {
        var reply = await RunAsync(node, $"read {times} {string.Join(' ', Enumerable.Range(0, DocumentCount).Select(number => $"d{number}"))}");
        Assert.True(reply[0] == "ok", string.Join(' ', reply));
        return int.Parse(reply[1], null);
    }

    /// <summary>Returns the version of each document in the embedded store.</summary>
    public async Task<List<string>> ReadVersionsAsync()
    {
        var versions = new List<string>();
        for (var document = 0; document < DocumentCount; document++)
            versions.Add($"d{document} {await RunUntilOkAsync($"version d{document}")}");
        return versions;
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _arrivals;
        await Task.WhenAll(_visits);
        foreach (var client in _idle.Values.SelectMany(clients => clients))
            await client.DisposeAsync();
        _end.Dispose();
    }

    private async Task<ReadLevel> MeasureAsync(int reads, Action begin)
    {
        var (bytesBefore, first) = (await network.CountBytesAsync(), _visits.Count);
        begin();
        await Eventually.HoldsAsync(() => _visits.Count >= first + reads, "visitors arrive");
        var visits = await Task.WhenAll(_visits.Skip(first).Take(reads)).WaitAsync(Eventually.Limit);
        return new ReadLevel(
            (await network.CountBytesAsync() - bytesBefore) / (_visits.Count - first),
            visits.Select(visit => visit.Duration).Order().ElementAt(reads * 9 / 10),
            visits.Select(visit => visit.Failure).FirstOrDefault(failure => failure is not null));
    }

    private async Task<Visit> VisitAsync(LifeRun node, int number)
    {
        var (began, document) = (Stopwatch.GetTimestamp(), $"d{number % DocumentCount}");
        var reply = Interlocked.Increment(ref _inFlight) <= MaxInFlight ? await RunAsync(node, $"read {document}") : ["too many visitors are waiting"];
        Interlocked.Decrement(ref _inFlight);
        if (reply is ["ok", var length])
            journal.Require(length == $"{DocumentRoom.Bytes}", $"document {document} has {length} bytes");
        return new Visit(Stopwatch.GetElapsedTime(began), reply[0] == "ok" ? null : $"{node.Name}: {string.Join(' ', reply)}");
    }

    private async Task<string> RunUntilOkAsync(string command)
    {
        string[] reply = [];
        await journal.UntilAsync(async () =>
            (reply = await RunAsync(fleet.Workers.First(), command))[0] == "ok" ? null : $"{command}: {string.Join(' ', reply)}");
        return reply[1];
    }

    // A connection runs one command at a time, so each waiting visitor has its own.
    private async Task<string[]> RunAsync(LifeRun node, string command)
    {
        var idle = _idle.GetOrAdd(node, _ => new());
        LifeClient? client;
        while (idle.TryPop(out client) && !client.IsOpen)
            await client.DisposeAsync();
        var isNew = client is null;
        client ??= new LifeClient(fleet.Plan.HasHubs, _end.Token);
        var reply = !isNew || await client.TryConnectAsync(node) ? await client.RunAsync(command) : ["no connection"];
        idle.Push(client);
        return reply;
    }
}
