using System.Diagnostics;
using ClusterActors.Actors;
using ClusterActors.Rooms;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using StackExchange.Redis;

namespace ClusterActors.Benchmarks.Rooms;

/// <summary>A worker, an Orleans silo or a client of Redis that makes calls on command. It answers each line of input with a line of numbers.</summary>
internal sealed class Server(Func<string, Func<ValueTask<int>>> pingOf, IServiceProvider services, int inFlight)
{
    private Func<ValueTask<int>>[] _targets = [];

    public static async Task RunAsync(string[] args)
    {
        var builder = Host.CreateApplicationBuilder(args[2..]);
        builder.Logging.SetMinimumLevel(builder.Configuration.GetValue("log", LogLevel.Error)).AddSimpleConsole(format => (format.SingleLine, format.TimestampFormat) = (true, "mm:ss.fff "));
        builder.Logging.AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace);
        var (number, postgres) = (int.Parse(args[1], null), builder.Configuration["postgres"]);
        if (args[0] == "silo")
        {
            var primary = new System.Net.IPEndPoint(System.Net.IPAddress.Loopback, int.Parse(builder.Configuration["primary"]!, null));
            builder.UseOrleans(silo => silo.UseLocalhostClustering(number, gatewayPort: 0, primary));
            builder.Services.AddSingleton<Orleans.Runtime.PlacementStrategy, Orleans.Runtime.RandomPlacement>();
            builder.Services.AddKeyedSingleton<Orleans.Storage.IGrainStorage>(PostgreSqlGrainStorage.Name, (_, _) => new PostgreSqlGrainStorage(postgres!));
        }
        else if (args[0] == "redis")
        {
            builder.Services.AddSingleton<IConnectionMultiplexer>(await ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{number}"));
        }
        else
        {
            builder.Services.AddClusterActors<IdleHandler>(builder.Configuration).AddRoom<CounterRoom>();
            builder.Services.Configure<RoomOptions>(options => options.IdleTimeout = TimeSpan.FromSeconds(number));
            if (postgres is not null)
                builder.Services.AddPostgreSqlRoomStore(postgres);
        }

        using var host = builder.Build();
        await host.StartAsync();
        var (rooms, grains) = (host.Services.GetService<IRooms>(), host.Services.GetService<IGrainFactory>());
        var server = postgres is null ? new Server(PingOf, host.Services, inFlight: 64) : new Server(IncrementOf, host.Services, inFlight: 128);
        while (await Console.In.ReadLineAsync() is { } line and not "stop")
            Console.WriteLine($"=> {string.Join(' ', await server.RunAsync(line.Split(' ')[0], int.Parse(line.Split(' ')[1], null)))}");
        await host.StopAsync();

        Func<ValueTask<int>> PingOf(string id)
        {
            var (room, grain) = (rooms?.Get<CounterRoom>(id), grains?.GetGrain<ICounterGrain>(id));
            return room is null ? () => grain!.Ping(1) : () => new(room.CallAsync(new Ping(1)));
        }

        Func<ValueTask<int>> IncrementOf(string id)
        {
            var (room, grain) = (rooms?.Get<CounterRoom>(id), grains?.GetGrain<ISavingGrain>(id));
            return room is null ? () => grain!.Increment() : () => new(room.CallAsync(new Increment()));
        }
    }

    private static Task ForAsync(int count, Func<int, Task> work) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = 256 }, async (index, _) => await work(index));

    private async Task<double[]> RunAsync(string command, int number) => command switch
    {
        "target" => [await TargetAsync(number)],
        "puts" => Use(Puts.ToFleet(services), number),
        "sets" => Use(Puts.ToRedis(services, waits: false), number),
        "waiting-sets" => Use(Puts.ToRedis(services, waits: true), number),
        "load" => await LoadAsync(TimeSpan.FromSeconds(number)),
        "live" => [await HeapPerRoomAsync(number, index => pingOf($"live-{index}")().AsTask(), TimeSpan.Zero)],
        "stored" => await AlarmsAsync(number),
        _ => [],
    };

    /// <summary>Selects a call and the number of its callers for the next commands.</summary>
    private double[] Use(Func<ValueTask<int>> call, int callers)
    {
        _targets = [.. Enumerable.Repeat(call, callers)];
        return [];
    }

    /// <summary>Selects rooms that run in a process, or with 0 in any, for the next commands.</summary>
    private async Task<double> TargetAsync(int process)
    {
        List<Func<ValueTask<int>>> found = [];
        for (var index = 0; found.Count < inFlight; index++)
        {
            var ping = pingOf($"room-{index % 4096}");
            if (await ping() == process || process == 0)
                found.Add(ping);
        }

        _targets = [.. found];
        return found.Count;
    }

    /// <summary>Returns the number of calls, the number of failures and the longest call in seconds.</summary>
    private async Task<double[]> LoadAsync(TimeSpan duration)
    {
        var watch = Stopwatch.StartNew();
        var loops = await Task.WhenAll(_targets.Select(ping => Task.Run(async () =>
        {
            var (calls, failures, longest) = (0.0, 0.0, 0.0);
            for (var began = watch.Elapsed; began < duration; began = watch.Elapsed, calls++)
            {
                try
                {
                    await ping();
                }
                catch (Exception failure) when (failure is RoomException or FleetStoreException)
                {
                    failures++;
                }

                longest = Math.Max(longest, (watch.Elapsed - began).TotalSeconds);
            }

            return (calls, failures, longest);
        })));
        return [loops.Sum(loop => loop.calls), loops.Sum(loop => loop.failures), loops.Max(loop => loop.longest)];
    }

    private static async Task<double> HeapPerRoomAsync(int count, Func<int, Task> create, TimeSpan settle)
    {
        var before = GC.GetTotalMemory(forceFullCollection: true);
        await ForAsync(count, create);
        await Task.Delay(settle);
        return (GC.GetTotalMemory(forceFullCollection: true) - before) / (double)count;
    }

    /// <summary>Returns the heap bytes per stored room, and the longest delay of 1,000 further alarms that fire over 10 seconds.</summary>
    private async Task<double[]> AlarmsAsync(int count)
    {
        const int Firing = 1000;
        var bytes = await HeapPerRoomAsync(count, index => SetAsync($"stored-{index}", TimeSpan.FromDays(1)), TimeSpan.FromSeconds(10));
        await ForAsync(Firing, index => SetAsync($"firing-{index}", TimeSpan.FromSeconds(10 + (index * 10.0 / Firing))));
        for (var waited = 0; CounterRoom.Delays.Count < Firing && waited < 90; waited++)
            await Task.Delay(1000);
        return [bytes, CounterRoom.Delays.Count < Firing ? double.PositiveInfinity : CounterRoom.Delays.Max()];

        Task SetAsync(string id, TimeSpan delay) => services.GetRequiredService<IRooms>().Get<CounterRoom>(id).CallAsync(new SetAlarm(DateTimeOffset.UtcNow + delay));
    }
}
