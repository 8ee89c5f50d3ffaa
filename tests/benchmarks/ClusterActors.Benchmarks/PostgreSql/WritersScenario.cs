using static System.FormattableString;

namespace ClusterActors.Benchmarks.PostgreSql;

/// <summary>Durable puts of the same number of callers on one instance and on eight. They share a process, so that two cores can run them.</summary>
internal static class WritersScenario
{
    private const int Instances = 8;
    private const int WarmUpSeconds = 8;

    /// <summary>Prints the puts per second and the mean latency of each pair: <c>one=N many=N one_ms=N many_ms=N</c>.</summary>
    public static async Task<int> RunAsync(string connectionString, int pairs, int seconds, bool isWatched)
    {
        var instances = new DatabaseInstance[Instances];
        for (var index = 0; index < Instances; index++)
            instances[index] = await DatabaseInstance.StartAsync(connectionString, "writers", isInFleet: false);
        await using (var changes = instances[0].Store.WatchAsync("other").GetAsyncEnumerator())
        {
            if (isWatched)
                await changes.MoveNextAsync();
            for (var pair = 0; pair <= pairs; pair++)
            {
                var time = TimeSpan.FromSeconds(pair == 0 ? WarmUpSeconds : seconds);
                var (one, many) = (await RateAsync(instances[..1], time), await RateAsync(instances, time));
                if (pair > 0)
                    Console.WriteLine(Invariant($"one={one:0} many={many:0} one_ms={LatencyAt(one):0.0} many_ms={LatencyAt(many):0.0}"));
            }
        }

        foreach (var instance in instances)
            await instance.DisposeAsync();
        return 0;
    }

    // Each caller has one put in flight.
    private static double LatencyAt(double rate) => 1000 * PutsScenario.Callers / rate;

    private static Task<double> RateAsync(DatabaseInstance[] instances, TimeSpan time) =>
        PutsScenario.RateAsync((caller, key) => instances[caller % instances.Length].Store.PutAsync(key, PutsScenario.Value, lifetime: null), time);
}
