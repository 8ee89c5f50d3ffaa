using ClusterActors.RoomSimulation.Tests.Engine;
using ClusterActors.RoomSimulation.Tests.Fleet;

namespace ClusterActors.RoomSimulation.Tests;

/// <summary>How a run has ended.</summary>
/// <param name="Violation">The guarantee that it has broken, if any.</param>
/// <param name="Steps">The number of its steps.</param>
/// <param name="Duration">Its virtual time in milliseconds.</param>
/// <param name="Effects">How many runs of plans have become durable.</param>
/// <param name="Paths">Its <see cref="World.Paths"/>.</param>
/// <param name="Journal">Its history, if that was kept.</param>
internal sealed record Outcome(string? Violation, long Steps, long Duration, int Effects, IReadOnlySet<Enum> Paths, IReadOnlyList<string> Journal);

/// <summary>Runs seeds one after another. Call it on the one thread of the pool.</summary>
internal static class Simulation
{
    public static async Task<Outcome> RunAsync(long seed, bool keepsJournal)
    {
        ActorHost.Prepare(Cluster.MaxInstances);
        var world = new World(seed, keepsJournal);
        await DrainAsync();
        Determinism.SeedSharedRandom(world.Dice);
        world.Scheduler.After(0, machine: null, () => world.Scheduler.Spawn(new Scenario(world).RunAsync));
        await world.Scheduler.RunAsync();
        var effects = world.Ledger.Runs.Count(run => run.IsDurable);
        var outcome = new Outcome(world.Scheduler.Violation, world.Scheduler.Steps, world.Scheduler.Now, effects, world.Paths, [.. world.Journal.Lines]);
        world.Cluster.Instances.ForEach(instance => instance.Dispose());
        await DrainAsync();
        return outcome;
    }

    private static async Task DrainAsync()
    {
        do
            await Task.Yield();
        while (ThreadPool.PendingWorkItemCount > 0);
    }
}
