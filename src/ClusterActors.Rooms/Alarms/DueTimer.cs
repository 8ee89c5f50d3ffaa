using Akka.Actor;
using Akka.Event;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Alarms;

/// <summary>Tells a room's actor when its next alarm or timer is due. It belongs to one <see cref="Lifecycle.RoomActor"/>.</summary>
internal sealed class DueTimer(RoomNode node, LiveRoom live) : IDisposable
{
    /// <summary>Asks the actor to call <see cref="Watch"/> again.</summary>
    public sealed record Elapsed : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    // Timers follow a monotonic clock, and alarms the time of day, which may be corrected meanwhile.
    private const long MaxSleep = TimeSpan.TicksPerHour;

    private static readonly Elapsed Message = new();

    private ITimer? _timer;

    public bool IsDue { get; set; }

    /// <summary>Sets <see cref="IsDue"/>, or the timer.</summary>
    /// <param name="due">The next time, as in <see cref="Dispatch.LoadedRoom.NextDue"/>.</param>
    /// <param name="force">Whether to look at the clock even if that time has not changed.</param>
    public void Watch(long due, bool force)
    {
        if (!force && due == live.NextDue)
            return;
        live.NextDue = due;
        var wait = due == long.MaxValue ? (long?)null : Math.Min(due - node.NowTicks, MaxSleep);
        IsDue = wait <= 0;
        _timer?.Dispose();

        // A timer drops the fraction of a millisecond, and would fire early.
        _timer = wait > 0
            ? node.Clock.CreateTimer(
                static actor => ((IActorRef)actor!).Tell(Message, ActorRefs.NoSender),
                live.Actor,
                TimeSpan.FromMilliseconds((wait.Value + TimeSpan.TicksPerMillisecond - 1) / TimeSpan.TicksPerMillisecond),
                Timeout.InfiniteTimeSpan)
            : null;
    }

    public void Dispose() => _timer?.Dispose();
}
