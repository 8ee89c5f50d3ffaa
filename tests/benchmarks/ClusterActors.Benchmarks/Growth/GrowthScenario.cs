using System.Diagnostics;
using System.Globalization;

namespace ClusterActors.Benchmarks.Growth;

/// <summary>Grows one fleet through several sizes, and prints one line of figures for each. At the last size, it kills the leader.</summary>
internal static class GrowthScenario
{
    /// <summary>Returns 0, or 2 if it could not measure.</summary>
    /// <param name="kind"><c>console</c>, <c>embedded</c>, or a connection string of PostgreSQL.</param>
    /// <param name="idleSeconds">How long the idle fleet is measured at each size.</param>
    /// <param name="sizes">The numbers of nodes.</param>
    public static async Task<int> RunAsync(string kind, int idleSeconds, int[] sizes)
    {
        var database = kind is "console" or "embedded" ? null : kind;
        using var fleet = new GrowingFleet(isWeb: kind != "console", database);
        try
        {
            if (sizes is not [>= GrowingFleet.Founders, ..] || !sizes.SequenceEqual(sizes.Distinct().Order()))
                throw new ArgumentException($"The sizes \"{string.Join(' ', sizes)}\" must ascend from {GrowingFleet.Founders} or more.");
            var databasePort = database is null ? 0 : new Npgsql.NpgsqlConnectionStringBuilder(database).Port;
            await await Task.WhenAny(MeasureAsync(fleet, databasePort, idleSeconds, sizes), fleet.Failure);
            return 0;
        }
        catch (Exception failure)
        {
            fleet.Log(failure.ToString());
            return 2;
        }
    }

    private static async Task MeasureAsync(GrowingFleet fleet, int databasePort, int idleSeconds, int[] sizes)
    {
        await fleet.GrowAsync(GrowingFleet.Founders);
        var elected = (await fleet.DataAsync()).Leader;
        var leader = fleet.Nodes.Single(node => node.Name == elected);
        foreach (var size in sizes)
        {
            var figures = new OrderedDictionary<string, double> { ["nodes"] = size };
            await fleet.GrowAsync(size - 1);
            if (size > GrowingFleet.Founders)
                figures["join"] = await SecondsAsync(() => fleet.GrowAsync(size));
            var rooms = await fleet.SettleAsync();
            (figures["rooms_min"], figures["rooms_max"]) = (rooms.Min(), rooms.Max());
            await fleet.UseAsync();
            await MeasureIdleAsync(fleet, leader, databasePort, TimeSpan.FromSeconds(idleSeconds), figures);
            if ((await fleet.DataAsync()).Leader != leader.Name)
                throw new InvalidDataException($"{leader.Name} has lost its leadership without a fault. The machine may be too busy for {size} nodes.");

            figures["unreachable"] = fleet.Unreachable;
            if (size == sizes[^1])
            {
                fleet.Kill(leader);
                var pauses = await Task.WhenAll(SecondsAsync(fleet.DataAsync), SecondsAsync(fleet.LocateAsync));
                (figures["takeover"], figures["rooms_back"]) = (pauses[0], pauses[1]);
            }

            figures["pause"] = fleet.LongestPause.Seconds;
            var line = string.Join(' ', figures.Select(figure => string.Create(CultureInfo.InvariantCulture, $"{figure.Key}={figure.Value:0.#}")));
            fleet.Log(line);
            Console.WriteLine(line);
        }
    }

    private static async Task<double> SecondsAsync(Func<Task> action)
    {
        var watch = Stopwatch.StartNew();
        await action();
        return watch.Elapsed.TotalSeconds;
    }

    private static async Task MeasureIdleAsync(
        GrowingFleet fleet, GrowthNode leader, int databasePort, TimeSpan time, OrderedDictionary<string, double> figures)
    {
        fleet.Log("Measuring the idle fleet");
        int[] processes = [.. fleet.Processes.Select(process => process.Id)];
        var before = await TcpSocket.SegmentsAsync(processes);
        var watch = Stopwatch.StartNew();
        var cpuBefore = fleet.Processes.ToDictionary(process => process, process => process.CpuSeconds());
        await Task.Delay(time);
        var cpu = fleet.Processes.ToDictionary(process => process, process => 100 * (process.CpuSeconds() - cpuBefore[process]) / watch.Elapsed.TotalSeconds);
        var after = await TcpSocket.SegmentsAsync(processes);
        var (seconds, size) = (watch.Elapsed.TotalSeconds, (double)fleet.Nodes.Count);

        TcpSocket[] cluster = [.. after.Keys.Where(socket => fleet.Nodes.Any(node => socket.HasPort(node.ClusterPort)))];
        TcpSocket[] akka = [.. after.Keys.Where(socket => fleet.Nodes.Any(node => socket.HasPort(node.AkkaPort)))];
        TcpSocket[] database = [.. after.Keys.Where(socket => socket.HasPort(databasePort))];
        TcpSocket[] all = [.. cluster, .. akka, .. database];
        double Packets(IEnumerable<TcpSocket> sockets) => sockets.Sum(socket => after[socket] - before.GetValueOrDefault(socket)) / seconds;

        figures["packets"] = Packets(all) / size;
        figures["cluster_packets"] = Packets(cluster) / size;
        figures["akka_packets"] = Packets(akka) / size;
        figures["database_packets"] = Packets(database) / size;
        figures["leader_packets"] = Packets(all.Where(socket => socket.Owner == leader.Process!.Id));
        figures["links"] = (cluster.Length + akka.Length) / size;
        figures["akka_links"] = akka.Length / size;
        figures["database_connections"] = database.Length / size;

        // Nodes that share a process also share its runtime, so only the others show what a node costs.
        NodeProcess[] followers = [.. fleet.Nodes.Take(GrowingFleet.Founders).Except([leader]).Select(node => node.Process!)];
        (figures["cpu"], figures["leader_cpu"]) = (followers.Average(process => cpu[process]), cpu[leader.Process!]);
        figures["memory"] = Math.Round(followers.Average(process => process.PrivateMegabytes()));
        figures["leader_memory"] = Math.Round(leader.Process!.PrivateMegabytes());
    }
}
