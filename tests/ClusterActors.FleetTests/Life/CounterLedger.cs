using System.Diagnostics;

namespace ClusterActors.FleetTests.Life;

/// <summary>Increments one counter, and checks that no increment is lost or doubled, and that no read is stale. Thread-safe.</summary>
/// <param name="name">The kind of the counter and its key, such as <c>room c1</c>.</param>
/// <param name="journal">Receives the violations.</param>
internal sealed class CounterLedger(string name, LifeJournal journal)
{
    private readonly Lock _lock = new();
    private readonly SortedSet<long> _acknowledged = [0];

    // The increments that were sent and have not failed for certain.
    private long _possible;
    private long _servedAt;

    public string Name => name;

    /// <summary>Whether an increment that began after a timestamp was acknowledged.</summary>
    public bool HasServedSince(long timestamp) => Volatile.Read(ref _servedAt) > timestamp;

    public async Task ReadAsync(LifeClient client)
    {
        long floor;
        lock (_lock)
            floor = _acknowledged.Max;
        if (await client.RunAsync($"{name} 0") is ["ok", var value])
            journal.Require(long.Parse(value, null) >= floor, $"{name} is stale: it was read as {value} after {floor}");
    }

    public async Task<string[]> IncrementAsync(LifeClient client)
    {
        long floor;
        var began = Stopwatch.GetTimestamp();
        lock (_lock)
            (floor, _possible) = (_acknowledged.Max, _possible + 1);
        var reply = await client.RunAsync($"{name} 1");
        lock (_lock)
        {
            if (reply is ["failed", ..])
                _possible--;
            if (reply is not ["ok", var text])
                return reply;
            var value = long.Parse(text, null);
            journal.Require(_acknowledged.Add(value) && value > floor, $"{name} has lost a write: it replied {value} again, or after {floor}");
            journal.Require(value <= _possible, $"{name} has doubled a write: it is {value} after at most {_possible} increments");
            _servedAt = Math.Max(_servedAt, began);
            return reply;
        }
    }
}
