using System.Collections.Concurrent;
using ClusterActors.Protocol.Data;

namespace ClusterActors.FleetTests.Data.FleetStore;

/// <summary>
/// Clients that use the fleet store through all workers, and move to another worker when theirs closes. They share a few keys
/// and counters, which shows stale reads, and write other keys only once, which shows losses.
/// </summary>
internal sealed class StoreLoad : IAsyncDisposable
{
    private const int Connections = 6;
    private const int LoopsPerConnection = 2;
    private const int SharedKeys = 24;
    private const int Counters = 4;

    // A connection moves on after this many requests per loop, so that new workers get clients too.
    private const int RequestsPerVisit = 60;

    private static readonly int[] Lengths = [40, 100, 100, 300, 4_000];

    private readonly History _history;
    private readonly Func<IReadOnlyList<DataPlace>> _workers;
    private readonly ConcurrentDictionary<DataPlace, int> _writtenAt = new();
    private readonly CancellationTokenSource _end = new();
    private readonly Task _run;

    /// <param name="history">Records all requests.</param>
    /// <param name="seed">Decides the requests.</param>
    /// <param name="workers">Returns the workers that clients may connect to now.</param>
    public StoreLoad(History history, int seed, Func<IReadOnlyList<DataPlace>> workers)
    {
        (_history, _workers) = (history, workers);
        _run = Task.WhenAll(Enumerable.Range(0, Connections).Select(number => Task.Run(() => RunAsync(number, new Random((seed * 100) + number)))));
    }

    /// <summary>Waits until each of these workers has acknowledged more writes.</summary>
    public async Task WritesThroughAsync(IEnumerable<DataPlace> workers, Func<string> context, int count = 20)
    {
        var goals = workers.ToDictionary(worker => worker, worker => _writtenAt.GetValueOrDefault(worker) + count);
        await Eventually.HoldsAsync(
            () => Task.FromResult(_run.IsCompleted || goals.All(goal => _writtenAt.GetValueOrDefault(goal.Key) >= goal.Value)),
            () => $"every worker acknowledges writes\n{context()}");
        if (_run.IsCompleted)
            await _run;
    }

    /// <summary>Closes the connections. Requests in flight are recorded with an unknown outcome.</summary>
    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _run;
        _end.Dispose();
    }

    private async Task RunAsync(int number, Random random)
    {
        for (var visit = 0; !_end.IsCancellationRequested; visit++)
        {
            var workers = _workers();
            var worker = workers[(number + visit) % workers.Count];
            try
            {
                await using var connection = await DataClient.ConnectAsync(worker).WaitAsync(_end.Token);
                await using var closing = _end.Token.Register(() => _ = connection.DisposeAsync().AsTask());
                await Task.WhenAll(Enumerable.Range(0, LoopsPerConnection).Select(loop =>
                    VisitAsync(new RecordedClient(connection, $"c{number}-{visit}-{loop}", _history), worker, new Random(random.Next()))));
            }
            catch (Exception failure) when (failure is IOException or OperationCanceledException)
            {
                await Task.Delay(50);
            }
        }
    }

    private async Task VisitAsync(RecordedClient client, DataPlace worker, Random random)
    {
        for (var request = 0; request < RequestsPerVisit && !client.IsOver; request++)
        {
            var (key, length) = ($"shared-{random.Next(SharedKeys)}", Lengths[random.Next(Lengths.Length)]);
            var deed = await (random.Next(20) switch
            {
                < 4 => client.PutAsync($"once-{client.Name}-{request}", length),
                < 9 => client.PutAsync(key, length),
                < 10 => client.RemoveAsync(key),
                < 16 => client.GetAsync(key),
                _ => CountAsync(client, $"counter-{random.Next(Counters)}"),
            });
            if (deed is { IsWrite: true, End: DeedEnd.Done })
                _writtenAt.AddOrUpdate(worker, 1, (_, count) => count + 1);

            // The load must leave the processors to the nodes.
            await Task.Delay(random.Next(20));
        }
    }

    private static async Task<Deed> CountAsync(RecordedClient client, string key) => await client.GetAsync(key) switch
    {
        { End: DeedEnd.Done } found => await client.PutAsync(key, 60, EntryCondition.Of(found.Version!.Value), LabelledValue.CountIn(found.Shows!) + 1),
        { End: DeedEnd.Missing } => await client.PutAsync(key, 60, EntryCondition.Absent, 1),
        var failed => failed,
    };
}
