using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors;
using ClusterActors.Replication.Engine;
using ClusterActors.Replication.Rules;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Disk;

/// <summary>Where the store of a primary or a replica is kept: in a directory of its own, or in the worker's <see cref="StoreEngine"/>.</summary>
/// <param name="Directory">The path that names the store. Records that are set aside go beside it.</param>
/// <param name="SegmentBytes">Size of each log segment.</param>
/// <param name="MemoryBytes">Memory for the entries of its database.</param>
internal abstract record StorePlace(string Directory, long SegmentBytes, long MemoryBytes)
{
    /// <summary>Opens an existing store. Syncs its log but applies nothing.</summary>
    /// <returns><see langword="null"/> if there is no store.</returns>
    /// <exception cref="StoreBrokenException">The store is damaged. The message gives the location and remedy.</exception>
    /// <exception cref="IOException">A disk operation failed.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public abstract StoreDisk? Open(ILoggingAdapter log);

    /// <summary>Starts to build a store that will replace any existing one. May be called on any thread.</summary>
    /// <exception cref="IOException">A disk operation failed.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public abstract IncomingStore Receive();

    /// <summary>Moves a closed store out of the way, and returns the directory in which an operator finds it.</summary>
    /// <inheritdoc cref="Receive"/>
    public abstract string SetAside();

    /// <summary>Has the files closed and opened again after a failure. Returns false if only a restart of the node does that.</summary>
    public virtual bool TryReopen(string reason) => false;

    /// <summary>Creates an empty store atomically, so that a store with missing parts never passes for a new one.</summary>
    /// <inheritdoc cref="Receive"/>
    public StoreDisk Create(StoreMetadata file)
    {
        using var incoming = Receive();
        incoming.EndEntries(LogPoint.Beginning);
        return incoming.Complete(file);
    }

    /// <summary>
    /// Runs long work on the entries where it delays no other store, in the order of the calls. The work must not throw.
    /// <paramref name="wake"/> is called afterwards, unless the work was done before this returned.
    /// </summary>
    public virtual void Offload(Action work, Action? wake = null) => work();

    /// <summary>Has an actor receive <see cref="StoreTicks.Maintain"/> and, with an interval, <see cref="StoreTicks.Beat"/>.</summary>
    public virtual void StartTicks(IActorRef actor, ITimerScheduler timers, TimeSpan? beatInterval)
    {
        timers.StartPeriodicTimer(nameof(StoreTicks.Maintain), StoreTicks.Maintain.Instance, StoreTicks.MaintenanceInterval);
        if (beatInterval is { } interval)
            timers.StartPeriodicTimer(nameof(StoreTicks.Beat), StoreTicks.Beat.Instance, interval);
    }

    /// <summary>Call it when that actor stops.</summary>
    public virtual void StopTicks(IActorRef actor)
    {
    }
}

/// <summary>The periodic messages for primaries and replicas.</summary>
internal static class StoreTicks
{
    public static readonly TimeSpan MaintenanceInterval = TimeSpan.FromSeconds(1);

    /// <summary>A primary sends its heartbeats.</summary>
    public sealed record Beat : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static Beat Instance { get; } = new();
    }

    /// <summary>A store checks its space, applies its records and trims its log.</summary>
    public sealed record Maintain : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static Maintain Instance { get; } = new();
    }
}
