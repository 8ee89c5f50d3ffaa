using Microsoft.Extensions.DependencyInjection;
using StackExchange.Redis;

namespace ClusterActors.Benchmarks.Rooms;

/// <summary>Durable writes of 100 bytes to random keys, as an application makes them.</summary>
internal static class Puts
{
    private const int Keys = 1_000_000;

    private static readonly byte[] Value = new byte[100];

    private static string Key => $"key-{Random.Shared.Next(Keys)}";

    public static Func<ValueTask<int>> ToFleet(IServiceProvider services)
    {
        var store = services.GetRequiredService<IFleetStore>();
        return async () =>
        {
            await store.PutAsync(Key, Value, lifetime: null);
            return 0;
        };
    }

    /// <summary>
    /// All callers share one multiplexer, as its manual recommends. With <paramref name="waits"/>, a write ends when the replica has it too.
    /// <c>WAIT</c> blocks the connection, so the callers that wait together share one, which covers all earlier writes of the connection.
    /// </summary>
    public static Func<ValueTask<int>> ToRedis(IServiceProvider services, bool waits)
    {
        var (redis, gate, next) = (services.GetRequiredService<IConnectionMultiplexer>().GetDatabase(), new Lock(), (Task?)null);
        var sent = Task.CompletedTask;
        return async () =>
        {
            await redis.StringSetAsync(Key, Value);
            if (waits)
                await JoinNextWait();
            return 0;
        };

        Task JoinNextWait()
        {
            lock (gate)
                return next ??= sent = WaitAfterAsync(sent);
        }

        async Task WaitAfterAsync(Task previous)
        {
            await previous.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            lock (gate)
                next = null;
            await redis.ExecuteAsync("WAIT", 1, 0);
        }
    }
}
