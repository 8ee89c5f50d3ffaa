using ClusterActors.Testing;
using ClusterActors.TestSupport;

namespace ClusterActors.Rooms.Tests;

[Trait("Category", "Slow")]
public class KeyFleetSpecs
{
    private const int Clients = 16;

    private static readonly RoomKey Product = new("script", "product");

    private readonly Script _script = new();
    private int _completed;

    [Fact]
    public async Task Calls_that_are_repeated_on_other_workers_and_their_inner_calls_take_effect_once_through_a_crash_and_a_stop()
    {
        await using var fleet = await TestFleet.StartAsync(_script.AddTo);
        using var end = new CancellationTokenSource();
        var order = _script.Step(async (room, cancel) =>
        {
            await room.Other("product").CallAsync(new Increment(), cancel);
            return $"{room.Add()}";
        });
        var clients = Enumerable.Range(0, Clients).Select(client => OrderAsync(fleet, client, order, end.Token)).ToList();

        await ProgressAsync();
        var victim = await fleet.HostOfAsync(Product);
        await victim.KillAsync();
        await victim.RestartAsync();
        await ProgressAsync();
        await (await fleet.HostOfAsync(Product)).StopAsync();
        await ProgressAsync();
        await end.CancelAsync();
        await Task.WhenAll(clients);

        Assert.Equal(_completed, await fleet.Workers.First(worker => worker.IsRunning).Rooms.Get<ScriptRoom>("product").CallAsync(new Count()));
    }

    private static async Task<string> RepeatAsync(TestFleet fleet, int client, Run order, string key)
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (true)
        {
            try
            {
                var rooms = fleet.Workers[Random.Shared.Next(fleet.Workers.Count)].Rooms;
                return await rooms.Get<ScriptRoom>($"cart{client}").As("ann").CallOnceAsync(order, key, limit.Token);
            }
            catch (Exception failure) when (failure is RoomException { Error: not RoomError.Refused } or InvalidOperationException)
            {
                await Task.Delay(10, limit.Token);
            }
        }
    }

    private Task ProgressAsync()
    {
        var goal = Volatile.Read(ref _completed) + 200;
        return Eventually.HoldsAsync(() => Volatile.Read(ref _completed) >= goal, "further orders complete");
    }

    private async Task OrderAsync(TestFleet fleet, int client, Run order, CancellationToken end)
    {
        for (var number = 1; !end.IsCancellationRequested; number++)
        {
            var key = client % 2 == 0 ? $"order-{number}" : KeySpecs.Command(number, oldest: number);
            var replies = await Task.WhenAll(RepeatAsync(fleet, client, order, key), RepeatAsync(fleet, client, order, key));
            Assert.All(replies, reply => Assert.Equal($"{number}", reply));
            Interlocked.Increment(ref _completed);
        }
    }
}
