using System.Diagnostics;
using System.Text;
using Npgsql;

namespace ClusterActors.Benchmarks.PostgreSql;

/// <summary>Durable puts through <see cref="IFleetStore"/> on PostgreSQL, beside one upsert for each put through Npgsql.</summary>
internal static class PutsScenario
{
    public const int Callers = 128;

    private const int Keys = 100_000;
    private const int WarmUpSeconds = 10;

    private const string Upsert = "INSERT INTO benchmark.plain VALUES ($1, $2) ON CONFLICT (key) DO UPDATE SET value = excluded.value";

    public static byte[] Value { get; } = new byte[100];

    /// <summary>Prints the puts per second of each pair: <c>ours=N plain=N prepared=N</c>. Both others have a connection for each caller.</summary>
    public static async Task<int> RunAsync(string connectionString, int pairs, int seconds)
    {
        await using var instance = await DatabaseInstance.StartAsync(connectionString, "benchmark", isInFleet: false);
        await using var plain = NpgsqlDataSource.Create($"{connectionString};Maximum Pool Size={Callers};No Reset On Close=true");
        await using var prepared = NpgsqlDataSource.Create($"{connectionString};Maximum Pool Size={Callers};No Reset On Close=true;Max Auto Prepare=10");
        await using (var create = plain.CreateCommand("CREATE TABLE IF NOT EXISTS benchmark.plain (key bytea PRIMARY KEY, value bytea NOT NULL)"))
            await create.ExecuteNonQueryAsync();

        for (var pair = 0; pair <= pairs; pair++)
        {
            var time = TimeSpan.FromSeconds(pair == 0 ? WarmUpSeconds : seconds);
            var line = $"ours={await RateAsync((_, key) => instance.Store.PutAsync(key, Value, lifetime: null), time):0} "
                + $"plain={await RateAsync((_, key) => UpsertAsync(plain, key), time):0} prepared={await RateAsync((_, key) => UpsertAsync(prepared, key), time):0}";
            if (pair > 0)
                Console.WriteLine(line);
        }

        return 0;

        static async Task UpsertAsync(NpgsqlDataSource source, string key)
        {
            await using var command = source.CreateCommand(Upsert);
            command.Parameters.Add(new NpgsqlParameter<byte[]> { TypedValue = Encoding.UTF8.GetBytes(key) });
            command.Parameters.Add(new NpgsqlParameter<byte[]> { TypedValue = Value });
            await command.ExecuteNonQueryAsync();
        }
    }

    /// <summary>Returns the puts per second. <paramref name="put"/> gets the number of the caller and a key.</summary>
    public static async Task<double> RateAsync(Func<int, string, Task> put, TimeSpan time)
    {
        var watch = Stopwatch.StartNew();
        var counts = await Task.WhenAll(Enumerable.Range(0, Callers).Select(async caller =>
        {
            var count = 0;
            for (; watch.Elapsed < time; count++)
                await put(caller, $"key-{Random.Shared.Next(Keys)}");
            return count;
        }));
        return counts.Sum() / watch.Elapsed.TotalSeconds;
    }
}
