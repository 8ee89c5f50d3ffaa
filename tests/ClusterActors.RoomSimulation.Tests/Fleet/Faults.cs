using ClusterActors.RoomSimulation.Tests.Engine;

namespace ClusterActors.RoomSimulation.Tests.Fleet;

/// <summary>Strikes instances between two of their steps. Each run has its own kinds of faults.</summary>
internal sealed class Faults
{
    private readonly World _world;
    private readonly double _perAction;
    private readonly double _perWrite;
    private readonly Action<Instance>[] _kinds;

    public Faults(World world)
    {
        var dice = world.Dice;
        (double Chance, Action<Instance> Strike)[] kinds =
        [
            (0.6, instance => world.Cluster.Kill(instance)),
            (0.5, instance => world.Cluster.Freeze(instance, dice.Spread(20, 12_000))),
            (0.3, instance => world.Cluster.CutOff(instance, dice.Spread(20, 12_000))),
            (0.5, _ => world.Cluster.Move(dice.Pick(world.Settings.Rooms))),
            (0.5, _ => dice.Pick(world.Users.Pages).Disconnect()),
            (0.2, _ => TakeStoreDown(dice.Spread(20, 8000))),
            (0.3, instance => world.Clocks.Synchronize(instance)),
            (0.2, instance => SetClockWrong(instance)),
        ];
        _world = world;
        _perAction = dice.Pick(0.1, 0.25, 0.5);
        _perWrite = dice.Rate(0.1);
        _kinds = [.. kinds.Where(kind => dice.Chance(kind.Chance)).Select(kind => kind.Strike)];
    }

    private Dice Dice => _world.Dice;

    /// <summary>May have a fault strike within the work that has just begun.</summary>
    public void AimAtAction() => Aim(_perAction, maxSteps: 150);

    /// <summary>May have a fault strike around a write. That also reaches the work which rooms begin by themselves.</summary>
    public void AimAtWrite() => Aim(_perWrite, maxSteps: 20);

    private void Aim(double chance, int maxSteps)
    {
        if (_kinds.Length == 0 || !_world.Weather.IsStormy || !Dice.Chance(chance))
            return;
        _world.Scheduler.Interrupt(Dice.Spread(1, maxSteps), machine =>
        {
            if (_world.Weather.IsStormy)
                Dice.Pick(_kinds)(_world.Cluster.Instances.Find(instance => instance.Machine == machine)!);
        });
    }

    private void TakeStoreDown(int duration)
    {
        _world.Journal.Note($"fault: the store is down for {duration} ms");
        _world.Weather.TakeStoreDown(duration);
    }

    private void SetClockWrong(Instance instance)
    {
        _world.Clocks.SetWrong(instance);
        _world.Scheduler.After(Dice.Spread(100, 20_000), machine: null, _world.Clocks.Correct);
    }
}
