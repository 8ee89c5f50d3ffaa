namespace ClusterActors.RoomSimulation.Tests.Fleet;

/// <summary>Sets the clocks of the instances. They are <em>right</em> while they are within a second of each other, as the manual asks.</summary>
internal sealed class Clocks(World world)
{
    private readonly int _maxSkew = world.Dice.Pick(0, 50, 500);
    private long _fleetError;
    private long _wrongUntil = -1;
    private long _aheadUntil = -1;
    private long _aheadBeforeBehindUntil = -1;

    /// <summary>Whether a clock has been wrong at any time of the run.</summary>
    public bool WereWrong => WereWrongSince(0);

    /// <summary>By how many milliseconds a right clock may have been set back at once.</summary>
    public int LargestStep { get; private set; }

    public bool WereWrongSince(long time) => _wrongUntil >= time;

    /// <summary>Whether a clock has been ahead since a time, and one was set behind after that.</summary>
    public bool WereAheadThenBehindSince(long time) => _aheadBeforeBehindUntil >= time;

    /// <summary>Returns the error of a clock that has just been synchronized.</summary>
    public long NextError() => _fleetError + world.Dice.Between(-_maxSkew, _maxSkew);

    /// <summary>Steps a clock a little, in either direction.</summary>
    public void Synchronize(Instance instance)
    {
        LargestStep = 2 * _maxSkew;
        instance.Clock.Error = NextError();
    }

    /// <summary>Steps one clock or all of them by seconds, hours or days, in either direction.</summary>
    public void SetWrong(Instance instance)
    {
        var dice = world.Dice;
        var error = (dice.Chance(0.5) ? dice.Between(2000, 20_000) : dice.Between(1, 72) * TimeSpan.MillisecondsPerHour) * dice.Pick(1, 1, -1);
        var isFleetWide = dice.Chance(0.5);
        world.Journal.Note($"fault: the clock of {(isFleetWide ? "every instance" : instance.Name)} is off by {error} ms");
        _wrongUntil = long.MaxValue;
        if (error > 0)
            _aheadUntil = long.MaxValue;
        else
            _aheadBeforeBehindUntil = Math.Min(_aheadUntil, world.Scheduler.Now);
        if (isFleetWide)
            SetAll(error);
        else
            instance.Clock.Error = error;
    }

    public void Correct()
    {
        if (_wrongUntil != long.MaxValue)
            return;
        world.Journal.Note($"all clocks are corrected");
        _wrongUntil = world.Scheduler.Now;
        _aheadUntil = Math.Min(_aheadUntil, _wrongUntil);
        SetAll(0);
    }

    private void SetAll(long error)
    {
        _fleetError = error;
        world.Cluster.Instances.ForEach(Synchronize);
    }
}
