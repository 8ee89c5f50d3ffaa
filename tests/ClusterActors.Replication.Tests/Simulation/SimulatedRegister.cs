using ClusterActors.Replication.Rules;

namespace ClusterActors.Replication.Tests.Simulation;

/// <summary>The register of the origin: one thing that changes step by step, but may not answer, or answer late, or do late what it was asked.</summary>
internal sealed class SimulatedRegister(Simulation world, Bend bend, Random random)
{
    private const long AnswersWithin = Simulation.Lease / 2;

    private long _revision;
    private int _life;

    public OriginRegister Value { get; private set; } = OriginRegister.Empty;

    /// <summary>Changes that may still come.</summary>
    public List<OriginRegister> OnTheWay { get; } = [];

    public long DownUntil { get; set; }

    /// <summary>The ownership that an operator forced last.</summary>
    public long Forced { get; set; }

    /// <summary>The voters return with an earlier value, or empty. Changes that were on their way are lost with the leader.</summary>
    public void GoBack(OriginRegister value)
    {
        (Value, _revision, _life) = (value, _revision + 1, _life + 1);
        world.Story?.Tell(world.Time, "register", $"GOES BACK to issued {value.Issued}, active {value.Active?.Number} {value.Active?.Primary}, {value.Active?.Set}");
    }

    public void Ask(SimulatedWorker worker, (long Revision, OriginRegister Value)? change, Action<RegisterAnswer> answer)
    {
        var (isAnswered, life) = (false, _life);
        void Answer(RegisterAnswer what)
        {
            if (isAnswered)
                return;
            isAnswered = true;
            answer(what);
        }

        if (change is { } proposed)
            OnTheWay.Add(proposed.Value);
        world.After(world.IsQuiet || random.Next(10) > 0 ? random.NextInt64(2_000) : random.NextInt64(2 * Simulation.Lease), () =>
        {
            if (change is { } wanted)
                _ = OnTheWay.Remove(wanted.Value);
            if (world.Time < DownUntil || life != _life)
                return;
            var result = change is null ? new RegisterAnswer.Found(_revision, Value) : Change(worker, change.Value.Revision, change.Value.Value);
            if (world.IsQuiet || random.Next(20) > 0)
                world.At(worker, random.NextInt64(2_000), () => Answer(result));
        });
        world.At(worker, AnswersWithin, () => Answer(new RegisterAnswer.Unavailable("nobody answers")));
    }

    private RegisterAnswer Change(SimulatedWorker worker, long revision, OriginRegister value)
    {
        if (revision != _revision && !bend.ComparesNothing)
            return bend.SharesNumbers ? new RegisterAnswer.Found(_revision, Value) : new RegisterAnswer.Conflict(_revision, Value);
        _revision++;
        if (value.Active is { } active && active.Number == Forced && Value.Active?.Number != Forced)
            world.Judge.Force(Forced);
        Value = value;
        world.Story?.Tell(world.Time, "register", $"by {worker.Name}: issued {value.Issued}, active {value.Active?.Number} {value.Active?.Primary}, {value.Active?.Set}");
        return new RegisterAnswer.Found(_revision, value);
    }
}
