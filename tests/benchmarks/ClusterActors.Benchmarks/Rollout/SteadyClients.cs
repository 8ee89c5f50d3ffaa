using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using ClusterActors.Client;

namespace ClusterActors.Benchmarks.Rollout;

/// <summary>A request that got its reply.</summary>
/// <param name="Kind"><c>room</c> or <c>key</c>.</param>
/// <param name="SentAt">The time of day, as in the nodes' logs.</param>
/// <param name="Milliseconds">How long the reply took.</param>
internal readonly record struct Answered(string Kind, DateTime SentAt, double Milliseconds);

/// <summary>Clients that each increment their own room or their own key once a second, in turn, and check every reply.</summary>
internal sealed class SteadyClients(IReadOnlyList<ServerAddress> managers, RolloutLogs logs) : IAsyncDisposable
{
    private const int MaxConnecting = 200;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _end = new();
    private readonly List<Task> _runs = [];
    private readonly ConcurrentDictionary<int, string> _workers = [];

    // A ManagerClient handles one request at a time, and one for each client would double the descriptors.
    private readonly ConcurrentBag<ManagerClient> _idleManagers = [];
    private readonly SemaphoreSlim _connecting = new(MaxConnecting);
    private long _lost;
    private long _crossed;

    public ConcurrentQueue<Answered> Replies { get; } = [];

    /// <summary>The timestamp of each connection.</summary>
    public ConcurrentQueue<long> Connections { get; } = [];

    /// <summary>Replies whose value shows that an acknowledged increment is missing.</summary>
    public long Lost => Interlocked.Read(ref _lost);

    /// <summary>Requests without a reply that met the close frame of a move.</summary>
    public long Crossed => Interlocked.Read(ref _crossed);

    /// <summary>Why connections ended in any other way, or requests had no reply within a minute.</summary>
    public ConcurrentQueue<string> Failures { get; } = [];

    public int Connected => _workers.Count;

    public IReadOnlyList<int> PerWorker => [.. _workers.Values.CountBy(worker => worker).OrderBy(count => count.Key, StringComparer.Ordinal).Select(count => count.Value)];

    public void Add() => _runs.Add(RunAsync(_runs.Count));

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await Task.WhenAll(_runs).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var manager in _idleManagers)
            await manager.DisposeAsync();
        _end.Dispose();
        _connecting.Dispose();
    }

    private async Task RunAsync(int number)
    {
        var (values, turn) = (new long[2], number);
        while (true)
        {
            await using var connection = await ConnectAsync();
            Connections.Enqueue(Stopwatch.GetTimestamp());
            _workers[number] = connection.Allocation.Node!;
            var isAsking = false;
            try
            {
                for (; ; turn++)
                {
                    // The receive comes first, so that a close frame is seen between two requests.
                    var reply = connection.ReceiveAsync(_end.Token);
                    await Task.WhenAny(reply, TickAsync());
                    if (reply.IsCompleted)
                        await reply;
                    var (start, sentAt, which) = (Stopwatch.GetTimestamp(), DateTime.UtcNow, turn % 2);
                    var kind = which == 0 ? "room" : "key";
                    isAsking = true;
                    await connection.SendAsync($"{kind}/{number}", _end.Token).ContinueWith(sent => sent.Exception, TaskScheduler.Default);
                    var value = long.Parse((await reply.WaitAsync(TimeSpan.FromMinutes(1))).Text, CultureInfo.InvariantCulture);
                    isAsking = false;
                    Replies.Enqueue(new Answered(kind, sentAt, Stopwatch.GetElapsedTime(start).TotalMilliseconds));
                    if (value <= values[which])
                        Interlocked.Increment(ref _lost);
                    values[which] = value;
                }
            }
            catch (Exception failure) when (failure is ConnectionLostException or TimeoutException)
            {
                if (!failure.Message.Contains("reconnect-within=", StringComparison.Ordinal))
                {
                    Failures.Enqueue(failure.Message);
                    logs.Note($"client {number} of {connection.Allocation.Node} failed: {failure.Message}");
                }
                else if (isAsking)
                {
                    Interlocked.Increment(ref _crossed);
                }
            }

            _workers.TryRemove(number, out _);
        }

        // Each client keeps its own phase of the second.
        Task TickAsync() => Task.Delay(1000 - (int)((Environment.TickCount64 + (number * 7919L)) % 1000), _end.Token);
    }

    private async Task<WorkerConnection> ConnectAsync()
    {
        while (true)
        {
            await _connecting.WaitAsync(_end.Token);
            var manager = _idleManagers.TryTake(out var idle) ? idle : new ManagerClient(managers);
            try
            {
                return await new FleetClient(manager).ConnectAsync(cancellation: _end.Token);
            }
            catch (FleetException)
            {
                await Task.Delay(Interval * Random.Shared.NextDouble(), _end.Token);
            }
            finally
            {
                _idleManagers.Add(manager);
                _connecting.Release();
            }
        }
    }
}
