using ClusterActors.Rooms;
using ClusterActors.Rooms.Jobs;
using ClusterActors.Rooms.Operations;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;
using ClusterActors.RoomSimulation.Tests.Application;
using ClusterActors.RoomSimulation.Tests.Checks;
using ClusterActors.RoomSimulation.Tests.Fleet;

namespace ClusterActors.RoomSimulation.Tests.People;

/// <summary>Keeps the fleet at its size, deploys, backs up and restores, rebuilds, and decides about set-aside work.</summary>
internal sealed class Operator(World world)
{
    private readonly double _retries = world.Dice.Rate(0.5);
    private readonly double _drops = world.Dice.Chance(0.15) ? 0.1 : 0;
    private readonly double _rebuilds = world.Dice.Rate(0.1);
    private readonly double _deployments = world.Dice.Rate(0.15);
    private readonly double _restores = world.Dice.Chance(world.Settings.IsAboutTables ? 0.5 : 0.25) ? 0.15 : 0;
    private (SimulatedStore Data, long Step)? _backup;
    private bool _isRestoring;

    /// <summary>The release that new instances get.</summary>
    public Release Release { get; private set; } = world.Dice.Pick([.. Release.All, Release.WithProjection]);

    /// <summary>Whether a deployment or a restore is in progress.</summary>
    public bool IsBusy { get; private set; }

    private Cluster Cluster => world.Cluster;

    public void StartFleet()
    {
        Cluster.Died += _ => world.Scheduler.After(world.Weather.Lasting(world.Dice.Spread(10, 4000)), machine: null, Replenish);
        Replenish();
    }

    public void Act()
    {
        var dice = world.Dice;
        var room = dice.Pick(world.Settings.Rooms);
        if (dice.Chance(_retries))
            world.Scheduler.Spawn(() => OnAnyInstanceAsync(instance => DecideAsync(instance, room, WorkAction.Retry)));
        if (dice.Chance(_drops))
            world.Scheduler.Spawn(() => OnAnyInstanceAsync(instance => DropAsync(instance, room)));
        if (dice.Chance(_rebuilds))
            world.Scheduler.Spawn(RebuildAsync);
        if (dice.Chance(_deployments) && !IsBusy)
            world.Scheduler.Spawn(DeployAsync);
        if (dice.Chance(_restores) && !IsBusy)
            world.Scheduler.Spawn(BackUpOrRestoreAsync);
    }

    public void BackUp()
    {
        if (_isRestoring)
            return;
        world.Journal.Note($"operator: takes a backup");
        _backup = (world.Store.Copy(), world.Scheduler.Steps);
    }

    /// <summary>Retries what the list of jobs shows as set aside.</summary>
    public Task RetryAllAsync() => OnAnyInstanceAsync(async instance =>
    {
        var page = await new WorkListing(WorkPhase.SetAside).ReadAsync(instance.Runtime.Context, CancellationToken.None);
        foreach (var room in page.Items.Select(item => item.Room).Distinct())
        {
            await DecideAsync(instance, room, WorkAction.Retry);

            // A wrong clock lets keys expire, and a retry then needs a confirmation. So does one that has made different calls.
            if (world.Clocks.WereWrong || world.Plans.All.Any(plan => plan is { Way: Way.Send, WasRenewed: true }))
                await instance.Runtime.Caller.AskAsync<int>(room, new ResolveRequest(new Resolution(Drops: false, Key: null) { IsConfirmed = true }), default);
        }
    });

    private void Replenish()
    {
        while (!_isRestoring && Cluster.Instances.Count(instance => !instance.IsStopping) < world.Settings.Instances)
            Cluster.Start(Release);
    }

    private async Task DecideAsync(Instance instance, RoomKey room, WorkAction action)
    {
        var result = await new WorkDecision(action, Key: null).SendAsync(instance.Runtime.Caller, room, CancellationToken.None);
        world.Journal.Note($"operator: {action} for {room} has changed {result.Count} items");
    }

    private Task DropAsync(Instance instance, RoomKey room)
    {
        world.Ledger[room].MayHaveDroppedWork = true;
        if (world.Dice.Chance(0.7))
            return DecideAsync(instance, room, world.Dice.Pick(WorkAction.Drop, WorkAction.Cancel));
        world.Journal.Note($"operator: deletes {room}");
        world.Ledger[room].DeletionsAsked++;
        return instance.Runtime.Caller.DeleteNowAsync(room, CancellationToken.None);
    }

    private Task<bool> RebuildAsync() => OnAnyInstanceAsync(instance =>
    {
        world.Journal.Note($"operator: rebuilds the projections of {instance}");
        return Task.WhenAll(instance.Runtime.Projections.All.Select(projection => projection.RebuildAsync(CancellationToken.None)));
    });

    private async Task DeployAsync()
    {
        IsBusy = true;
        Release = Release.MigratesState ? Release : world.Dice.Pick(Release.All);
        world.Journal.Note($"operator: deploys {Release}");
        foreach (var old in Cluster.Instances.ToList())
        {
            await world.Scheduler.DelayAsync(world.Dice.Spread(10, 2000));
            if (old.IsDead)
                continue;
            if (world.Dice.Chance(0.7) && Cluster.Instances.Count < Cluster.MaxInstances - 1)
                Cluster.Start(Release);
            await old.StopAsync();
        }

        IsBusy = false;
    }

    /// <summary>Takes a backup, or replaces the fleet with a new one that has the last backup.</summary>
    private async Task BackUpOrRestoreAsync()
    {
        if (_backup is not var (data, step) || world.Dice.Chance(0.3))
        {
            BackUp();
            return;
        }

        (IsBusy, _isRestoring) = (true, true);
        Cluster.Instances.ToList().ForEach(instance => Cluster.Kill(instance, isExpected: true));
        world.Users.Pages.ForEach(page => page.Disconnect());
        await world.Scheduler.DelayAsync(world.Dice.Between(2000, 4000));
        world.Journal.Note($"operator: restores the backup");
        world.Paths.Add(RarePath.Restore);
        world.Store = data.Copy();
        world.Ledger.NoteRestored(step);
        if (world.Settings.Rooms.Any(room => world.Contents.RecordOf(room).Tables.HasChores))
            world.Paths.Add(RarePath.RestoreOfCompaction);

        // Rows can have versions from the future, and a fleet without rooms removes none. The manual leaves both to the operator.
        if (world.Clocks.WereWrong || world.Settings.Rooms.All(room => world.Ledger[room].Head is null))
            world.Table.Clear();

        // A page cannot always notice that it is ahead.
        foreach (var reader in world.Users.Readers)
            reader.Reload();
        _isRestoring = false;
        Replenish();
        while (!await RebuildAsync())
            await world.Scheduler.DelayAsync(500);
        IsBusy = false;
    }

    private Task<bool> OnAnyInstanceAsync(Func<Instance, Task> code) =>
        Cluster.AnyInstance() is { } instance ? instance.TryRunAsync(() => code(instance)) : Task.FromResult(false);
}
