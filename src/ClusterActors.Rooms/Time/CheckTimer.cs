using Akka.Actor;

namespace ClusterActors.Rooms.Time;

/// <summary>
/// Sends an actor a message at the earliest of the times that it has asked for. Asking for a later time costs one comparison,
/// so every call can have a deadline. Used by one actor.
/// </summary>
internal sealed class CheckTimer(RoomClock clock, IActorRef actor, object message) : IDisposable
{
    /// <summary>The time of a check that is not needed.</summary>
    public const long Never = long.MaxValue;

    private ITimer? _timer;
    private long _due = Never;

    /// <summary>Asks for the message no later than a time, as in <see cref="RoomClock.Now"/>.</summary>
    public void NoLaterThan(long time)
    {
        if (time >= _due)
            return;
        _due = time;
        _timer ??= clock.NewTimer(() => actor.Tell(message, ActorRefs.NoSender));
        _timer.Change(TimeSpan.FromMilliseconds(Math.Clamp(time - clock.Now, 1, int.MaxValue)), Timeout.InfiniteTimeSpan);
    }

    /// <summary>Forgets all times. Call it when the message arrives, and ask again for those that remain.</summary>
    public void Reset() => _due = Never;

    public void Dispose() => _timer?.Dispose();
}
