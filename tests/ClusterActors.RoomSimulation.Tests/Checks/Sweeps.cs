using ClusterActors.RoomSimulation.Tests.Fleet;

namespace ClusterActors.RoomSimulation.Tests.Checks;

/// <summary>Checks the runs of the schedule.</summary>
internal sealed class Sweeps(World world)
{
    private sealed record Running(Sweeps Owner, Instance Instance, long Since, CancellationToken Cancel) : IDisposable
    {
        public void Dispose() => Owner._running.Remove(this);
    }

    // The clocks of two instances differ by up to this much.
    private const long Skew = 1000;

    private readonly List<Running> _running = [];

    /// <summary>When the last run has begun; -1 if none has.</summary>
    public long LastBegunAt { get; private set; } = -1;

    public IDisposable? Begin(Instance instance, DateTimeOffset due, CancellationToken cancel)
    {
        if (instance.IsDead)
            return null;
        world.Journal.Note($"{instance} runs the schedule");
        LastBegunAt = world.Scheduler.Now;
        if (!world.Clocks.WereWrong && (due - instance.Clock.GetUtcNow()).TotalMilliseconds > Skew)
            world.Scheduler.Fail($"A schedule runs early on {instance}.");

        // An instance that was frozen or cut off is not waited for.
        if (_running.Find(other => !other.Instance.IsDead && other.Instance.SilentUntil < other.Since && !other.Cancel.IsCancellationRequested) is { } earlier
            && !cancel.IsCancellationRequested && instance.SilentUntil == 0)
        {
            world.Scheduler.Fail($"Two runs of a schedule overlap, on {earlier.Instance} and on {instance}.");
        }

        _running.Add(new Running(this, instance, world.Scheduler.Now, cancel));
        return _running[^1];
    }
}
