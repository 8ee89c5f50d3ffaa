using ClusterActors.Rooms;
using ClusterActors.Rooms.Records;
using ClusterActors.RoomSimulation.Tests.Application;
using ClusterActors.RoomSimulation.Tests.Checks;
using ClusterActors.RoomSimulation.Tests.Engine;

namespace ClusterActors.RoomSimulation.Tests;

/// <summary>The course of every run: people work during faults, the faults end, and the fleet must catch up without a restart.</summary>
internal sealed class Scenario(World world)
{
    // In milliseconds. The longest wait is that of a trimmed entry, which the manual gives a minute.
    private const long CatchUpLimit = 180_000;
    private const long CheckInterval = 1000;

    private Scheduler Scheduler => world.Scheduler;

    public async Task RunAsync()
    {
        world.Journal.Note($"{world.Settings}");
        world.Operator.StartFleet();
        world.Users.Arrive();
        await StormAsync();
        await CalmAsync();
        var calmAt = Scheduler.Now;

        // Nothing calls the rooms yet, so their work must go on by itself.
        await UntilAsync(() => CatchUp.MissingEffects(world).Concat(CatchUp.StaleRows(world)));

        // After a lease has overrun, an object may have been replaced without its knowledge. Only its next write shows that.
        foreach (var room in world.Settings.Rooms.Where(_ => world.Cluster.HasOverrun || world.Dice.Chance(0.5)))
            await UseAsync(room);
        await UntilAsync(() => CatchUp.MissingEffects(world)
            .Concat(world.Users.Readers.Select(reader => reader.Lag()).OfType<string>())
            .Concat(CatchUp.StaleRows(world))
            .Concat(CatchUp.LateSchedule(world, calmAt))
            .Concat(Enumerable.Repeat(world, 1).SelectMany(each => new Leftovers(each).All)));
        await ReadHistoriesAsync();
        Scheduler.Stop();
    }

    private static bool MarksSetAsideWork(AlarmEntry entry) => IndexEntry.Of(entry) is IndexEntry.WorkMarker marker && marker.SetAside != default;

    private async Task StormAsync()
    {
        var dice = world.Dice;
        var longestPause = dice.Pick(50, 500, 2000);
        world.Weather.IsStormy = true;
        for (var actions = dice.Between(8, 40); actions > 0; actions--)
        {
            // The faults must also reach a purge.
            await Scheduler.DelayAsync(world.Settings.IsAboutTables && actions == 6 ? dice.Between(25_000, 32_000) : dice.Spread(1, longestPause));
            world.Users.Act();
            world.Operator.Act();
            world.Faults.AimAtAction();
        }

        await Scheduler.DelayAsync(dice.Spread(10, 5000));
    }

    private async Task CalmAsync()
    {
        world.Journal.Note($"the faults end");
        world.Weather.IsStormy = false;
        world.Clocks.Correct();
        await UntilAsync(() => world.Operator.IsBusy || Scheduler.Now <= world.Weather.CalmAt ? ["A deployment or a restore does not end."]
            : world.Ambushes.IsBusy ? ["A call has no outcome after its timeout."]
            : world.Users.Pages.Exists(page => page.WaitingCommands > 0) ? ["A command has no outcome after its timeout."]
            : []);
    }

    /// <summary>Calls a room until it saves. After a wrong clock, the manual lets it refuse for a while.</summary>
    private async Task UseAsync(RoomKey room)
    {
        for (var limit = Scheduler.Now + CatchUpLimit; !await world.Users.CallAsync(world.Plans.NewPlain(Way.Call, room));)
        {
            if (Scheduler.Now > limit)
                Scheduler.Fail($"A room does not heal: {room} still fails its calls.");
            await Scheduler.DelayAsync(5 * CheckInterval);
        }
    }

    private async Task ReadHistoriesAsync()
    {
        var instance = world.Cluster.AnyInstance()!;
        foreach (var room in world.Settings.Rooms)
        {
            var read = await instance.Room(room).AsServer().ReadHistoryAsync<Line>(limit: 1000);
            var expected = world.Ledger[room].Entries(world.Settings.KeptEntries).Reverse().Take(1000);
            if (!read.Select(entry => KeyValuePair.Create(entry.Number, entry.Value.Run)).SequenceEqual(expected))
                Scheduler.Fail($"A history is wrong: {room} has {string.Concat(read.Select(entry => (entry.Number, entry.Value.Run)))}.");
        }
    }

    /// <summary>Waits until nothing is amiss. The operator retries set-aside work meanwhile.</summary>
    private async Task UntilAsync(Func<IEnumerable<string>> findProblems)
    {
        var retrying = Task.CompletedTask;
        for (var limit = Scheduler.Now + CatchUpLimit; findProblems().FirstOrDefault() is { } problem;)
        {
            if (Scheduler.Now > limit)
                Scheduler.Fail(problem);
            if (retrying.IsCompleted && world.Store.Index.Any(MarksSetAsideWork))
                retrying = world.Operator.RetryAllAsync();
            await Scheduler.DelayAsync(CheckInterval);
        }
    }
}
