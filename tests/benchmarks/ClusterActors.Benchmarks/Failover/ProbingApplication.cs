using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json;
using ClusterActors.Rooms;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterActors.Benchmarks.Failover;

/// <summary>What one instance has seen since its previous report.</summary>
/// <param name="Homes">Where each room last replied; null before its first reply.</param>
/// <param name="RoomPauses">The longest time that each room took to reply, in seconds. Failed calls count towards the next reply.</param>
/// <param name="KeyPauses">The same for a put to each key.</param>
/// <param name="Waiting">The longest time for which a room or key has been waiting now.</param>
internal sealed record ProbeReport(RoomHome?[] Homes, double[] RoomPauses, double[] KeyPauses, double Waiting);

/// <summary>
/// A web application with a room. The first line of its input is an interval in milliseconds, at which it then calls each room and
/// writes each key. It answers every line with a <see cref="ProbeReport"/>.
/// </summary>
internal static class ProbingApplication
{
    /// <summary>Waits for the replies of one room or key. Thread-safe.</summary>
    private sealed class Probe
    {
        private long _since;
        private long _longest;

        public double Waiting => Volatile.Read(ref _since) is > 0 and var since ? Stopwatch.GetElapsedTime(since).TotalSeconds : 0;

        public double TakeLongest() => Math.Max(Waiting, new TimeSpan(Interlocked.Exchange(ref _longest, 0)).TotalSeconds);

        public async Task RunAsync(Func<Task> call, int interval)
        {
            await Task.Delay(Random.Shared.Next(interval));
            while (true)
            {
                Interlocked.CompareExchange(ref _since, Stopwatch.GetTimestamp(), 0);
                try
                {
                    await call();
                    Volatile.Write(ref _longest, Math.Max(Volatile.Read(ref _longest), Stopwatch.GetElapsedTime(_since).Ticks));
                    Volatile.Write(ref _since, 0);
                }
                catch (Exception failure) when (failure is RoomException or FleetStoreException)
                {
                    // The pause goes on until a call succeeds.
                }

                await Task.Delay(interval);
            }
        }
    }

    /// <summary>The number of rooms, and of keys.</summary>
    public const int Count = 32;

    /// <summary>Begins each line of output that is a report.</summary>
    public const string ReportMark = "=> ";

    private const int FillingRooms = 512;

    public static string KeyOf(int index) => string.Create(CultureInfo.InvariantCulture, $"probe-{index}");

    public static async Task<int> RunAsync(string[] arguments)
    {
        var builder = WebApplication.CreateBuilder(arguments);
        builder.Logging.AddSimpleConsole(console => console.SingleLine = true);
        builder.Services.AddClusterActors().AddRoom<ProbeRoom>();
        if (builder.Configuration["postgresql"] is { } database)
            builder.Services.AddClusterActorsPostgreSql(database);
        await using var app = builder.Build();
        await app.StartAsync();
        var value = RandomNumberGenerator.GetBytes(builder.Configuration.GetValue("valueBytes", 5));
        _ = Task.Run(() => ProbeAsync(app.Services.GetRequiredService<IRooms>(), app.Services.GetRequiredService<IFleetStore>(), value));
        await app.WaitForShutdownAsync();
        return 0;
    }

    /// <summary>
    /// Uses nearly every shard once, as an application with many rooms does. The alarm scanners, which start on the first instance,
    /// would otherwise take its whole share of the shards in use, and it would get few of the probed rooms.
    /// </summary>
    private static async Task FillShardsAsync(IRooms rooms) => await Task.WhenAll(Enumerable.Range(Count, FillingRooms).Select(async index =>
    {
        while (true)
        {
            try
            {
                return await rooms.Get<ProbeRoom>(KeyOf(index)).CallAsync(new Visit());
            }
            catch (RoomException failure) when (failure.Error is RoomError.Timeout)
            {
                // The fleet is still starting.
            }
        }
    }));

    private static async Task ProbeAsync(IRooms rooms, IFleetStore store, byte[] value)
    {
        // The reader of the console blocks, and would hold a thread of the pool.
        static Task<string?> ReadAsync() => Task.Factory.StartNew(Console.ReadLine, default, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        var homes = new RoomHome?[Count];
        Probe[] calls = [.. homes.Select(_ => new Probe())], puts = [.. homes.Select(_ => new Probe())];
        var interval = int.Parse((await ReadAsync())!, CultureInfo.InvariantCulture);
        await FillShardsAsync(rooms);
        foreach (var index in Enumerable.Range(0, Count))
        {
            _ = calls[index].RunAsync(async () => homes[index] = await rooms.Get<ProbeRoom>(KeyOf(index)).CallAsync(new Visit()), interval);
            _ = puts[index].RunAsync(() => store.PutAsync(KeyOf(index), value, lifetime: null), interval);
        }

        do
        {
            var waiting = calls.Concat(puts).Max(probe => probe.Waiting);
            var report = new ProbeReport(homes, [.. calls.Select(probe => probe.TakeLongest())], [.. puts.Select(probe => probe.TakeLongest())], waiting);
            Console.WriteLine(ReportMark + JsonSerializer.Serialize(report));
        }
        while (await ReadAsync() is not null);

        // The scenario has ended without stopping this process.
        Environment.Exit(1);
    }
}
