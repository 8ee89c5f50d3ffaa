using System.Diagnostics;
using static System.FormattableString;

namespace ClusterActors.Benchmarks.PostgreSql;

/// <summary>How long a watch on PostgreSQL takes to see the write of another instance.</summary>
internal static class WatchScenario
{
    private const int WarmUps = 10;
    private const int Writes = 100;

    // After this, a poll alone would take 100 ms.
    private static readonly TimeSpan Quiet = TimeSpan.FromMilliseconds(200);

    /// <summary>Prints <c>p50_ms=N p99_ms=N</c>, counted from the start of the put.</summary>
    public static async Task<int> RunAsync(string connectionString)
    {
        await using var writer = await DatabaseInstance.StartAsync(connectionString, "watch", isInFleet: true);
        await using var watcher = await DatabaseInstance.StartAsync(connectionString, "watch", isInFleet: true);
        await using var changes = watcher.Store.WatchAsync("key").GetAsyncEnumerator();
        await changes.MoveNextAsync();
        List<double> times = [];
        while (times.Count < WarmUps + Writes)
        {
            await Task.Delay(Quiet * (1 + (Random.Shared.NextDouble() / 2)));
            var begun = Stopwatch.GetTimestamp();
            await writer.Store.PutAsync("key", "value");
            await changes.MoveNextAsync();
            times.Add(Stopwatch.GetElapsedTime(begun).TotalMilliseconds);
        }

        double[] sorted = [.. times.Skip(WarmUps).Order()];
        Console.WriteLine(Invariant($"p50_ms={sorted[Writes / 2]:0.0} p99_ms={sorted[(Writes * 99 / 100) - 1]:0.0}"));
        return 0;
    }
}
