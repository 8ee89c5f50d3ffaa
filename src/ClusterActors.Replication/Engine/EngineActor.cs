using System.Diagnostics;
using Akka.Actor;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Hosting;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Engine;

/// <summary>
/// Drives a <see cref="StoreEngine"/> with one timer for all its primaries and replicas, so that an idle worker wakes once for all
/// their heartbeats. The actor has one behavior. Its parent closes the engine after it has stopped, and after a disk failure.
/// </summary>
internal sealed class EngineActor(StoreEngine engine, TimeSpan beatInterval) : UntypedActor, IWithTimers
{
    private readonly TimeSpan _interval = beatInterval < StoreTicks.MaintenanceInterval ? beatInterval : StoreTicks.MaintenanceInterval;
    private TimeSpan _sinceMaintenance;
    private long _beatEndedAt;

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(StoreEngine engine, TimeSpan beatInterval) =>
        Akka.Actor.Props.Create(() => new EngineActor(engine, beatInterval)).WithDispatcher(StoreLoopDispatcher.Name);

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(StoreTicks.Beat), StoreTicks.Beat.Instance, _interval);

    protected override void OnReceive(object message)
    {
        if (message is not StoreTicks.Beat)
        {
            Unhandled(message);
            return;
        }

        // Beats pile up while the loop is blocked, and one of them does the work of all.
        if (Stopwatch.GetElapsedTime(_beatEndedAt) < _interval / 4)
            return;
        var isMaintenanceDue = (_sinceMaintenance += _interval) >= StoreTicks.MaintenanceInterval;
        foreach (var (actor, wantsBeats) in engine.Subscribers)
        {
            if (wantsBeats)
                actor.Tell(message);
            if (isMaintenanceDue)
                actor.Tell(StoreTicks.Maintain.Instance);
        }

        if (isMaintenanceDue)
            Maintain();
        _beatEndedAt = Stopwatch.GetTimestamp();
    }

    private void Maintain()
    {
        _sinceMaintenance = TimeSpan.Zero;
        try
        {
            engine.Maintain();
        }
        catch (Exception damage) when (damage is EntriesDamagedException or LogDamagedException)
        {
            // The engine has reported it.
        }
        catch (IOException failure)
        {
            engine.Options.Failed(engine, failure.Message);
        }
    }
}
