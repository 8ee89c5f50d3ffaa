using ClusterActors.Rooms;
using ClusterActors.RoomSimulation.Tests.Fleet;

namespace ClusterActors.RoomSimulation.Tests.Application;

/// <summary>The projection of the manual's recipe. Its database fails and answers late, as the store does.</summary>
internal sealed class AccountRows(World world, Instance instance) : IRoomProjection<Tally>
{
    public Task ApplyAsync(IReadOnlyList<SavedRoom<Tally>> rooms, CancellationToken cancel)
    {
        foreach (var room in rooms.Where(room => !room.IsDeleted))
            world.Ledger.NoteSeen(instance, room.State!.Runs[^1], "The projection");
        return ExecuteAsync(() => rooms.ToList().ForEach(world.Table.Write));
    }

    public Task RemoveMissingAsync(long version, CancellationToken cancel) => ExecuteAsync(() => world.Table.RemoveBelow(version));

    private Task ExecuteAsync(Action statement)
    {
        var ended = new TaskCompletionSource();
        if (instance.IsDead)
            return ended.Task;
        var (scheduler, weather, store) = (world.Scheduler, world.Weather, world.Store);
        var fails = weather.LosesMessage();
        scheduler.After(weather.MessageDelay(), machine: null, () =>
        {
            // A restore begins when the old fleet has gone, and its statements with it.
            if (store == world.Store && (!fails || world.Dice.Chance(0.5)))
                statement();
            scheduler.After(weather.Latency(), instance.Machine, fails ? () => ended.SetException(new IOException("The table is down.")) : ended.SetResult);
        });
        return ended.Task;
    }
}
