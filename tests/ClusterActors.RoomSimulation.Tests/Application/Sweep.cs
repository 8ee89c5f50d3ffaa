using ClusterActors.Rooms;
using ClusterActors.RoomSimulation.Tests.Fleet;

namespace ClusterActors.RoomSimulation.Tests.Application;

/// <summary>The application's schedule.</summary>
internal sealed class Sweep(World world, Instance instance) : IScheduledJob
{
    public const string Cron = "*/7 * * * * *";

    public async Task RunAsync(DateTimeOffset due, CancellationToken cancel)
    {
        using var run = world.Sweeps.Begin(instance, due, cancel);
        if (!instance.IsDead)
            await Task.Delay(TimeSpan.FromMilliseconds(world.Dice.Spread(10, world.Weather.IsStormy ? 9000 : 100)), instance.Clock, cancel);
    }
}
