using System.Diagnostics;
using Npgsql;
using static ClusterActors.Benchmarks.Rooms.Servers;

namespace ClusterActors.Benchmarks.Rooms;

/// <summary>Measures applications whose fleet is in PostgreSQL. Each figure has a schema of its own.</summary>
/// <param name="postgres">The connection string of a server that has loaded pg_stat_statements.</param>
internal sealed class DisposableFleet(string postgres)
{
    private const int IdleSeconds = 20;

    /// <summary>Returns the median seconds until a single application, the first instance of a fleet, and a further instance are healthy.</summary>
    public async Task<(double Single, double First, double Further)> StartsAsync(int rounds)
    {
        List<double> single = [], first = [], further = [];
        for (var round = 0; round < rounds; round++)
        {
            using var servers = new Servers();
            single.Add(await TimeAsync(() => servers.Instance(0)));
            first.Add(await TimeAsync(() => servers.Instance(1, postgres, $"start{round}")));
            further.Add(await TimeAsync(() => servers.Instance(2, postgres, $"start{round}")));
        }

        return (single.Order().ElementAt(rounds / 2), first.Order().ElementAt(rounds / 2), further.Order().ElementAt(rounds / 2));
    }

    /// <summary>Returns the seconds from the kill of one of three instances to the first reply of a room that ran there.</summary>
    public async Task<double> KillAsync(bool isLeader)
    {
        using var servers = new Servers();
        var schema = isLeader ? "leader" : "follower";
        var instances = await StartAsync(servers, schema, 3);
        var leader = (string)(await QueryAsync($"SELECT node FROM {schema}.clusteractors_nodes JOIN {schema}.clusteractors_lease USING (address)"))!;
        var victim = (leader[1] - '0' + (isLeader ? 0 : 1)) % 3;
        var caller = instances[(victim + 1) % 3];

        // The shards must have settled.
        await AskAsync(caller, "target", instances[victim].Id);
        await Task.Delay(TimeSpan.FromSeconds(10));
        await AskAsync(caller, "target", instances[victim].Id);
        var watch = Stopwatch.StartNew();
        instances[victim].Kill();
        await instances[victim].WaitForExitAsync();
        await AskAsync(caller, "first");
        return watch.Elapsed.TotalSeconds;
    }

    /// <summary>Returns the statements a second of idle instances that have rooms and one open watch each.</summary>
    public async Task<double> IdleStatementsAsync(int count)
    {
        using var servers = new Servers();
        foreach (var instance in await StartAsync(servers, "idle", count))
            await AskAsync(instance, "watch");
        await Task.Delay(TimeSpan.FromSeconds(IdleSeconds));
        await QueryAsync("CREATE EXTENSION IF NOT EXISTS pg_stat_statements; SELECT pg_stat_statements_reset()::text");
        await Task.Delay(TimeSpan.FromSeconds(IdleSeconds));
        return (double)(await QueryAsync("SELECT sum(calls)::float8 FROM pg_stat_statements"))! / IdleSeconds;
    }

    private static async Task<double> TimeAsync(Func<Process> start)
    {
        var watch = Stopwatch.StartNew();
        await AskAsync(start(), "healthy");
        return watch.Elapsed.TotalSeconds;
    }

    /// <summary>Starts instances one after another, so that the leader is also the oldest member, whose loss takes longest.</summary>
    private async Task<List<Process>> StartAsync(Servers servers, string schema, int count)
    {
        List<Process> instances = [];
        while (instances.Count < count)
        {
            instances.Add(servers.Instance(instances.Count, postgres, schema));
            await AskAsync(instances[^1], "healthy");
        }

        await AskAsync(instances[0], "target");
        return instances;
    }

    private async Task<object?> QueryAsync(string sql)
    {
        await using var source = NpgsqlDataSource.Create(postgres);
        await using var command = source.CreateCommand(sql);
        return await command.ExecuteScalarAsync();
    }
}
