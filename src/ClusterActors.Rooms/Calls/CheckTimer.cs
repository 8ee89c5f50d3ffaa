using Akka.Actor;
using ClusterActors.Rooms.Hosting;

namespace ClusterActors.Rooms.Calls;

/// <summary>
/// Sends an actor a message at the earliest of the times that it has asked for. Asking for a later time costs one comparison,
/// so every call can have a deadline. Used by one actor.
/// </summary>
internal sealed class CheckTimer(IActorRef actor, object message) : IDisposable
{
    /// <summary>The time of a check that is not needed.</summary>
    public const long Never = long.MaxValue;

    private ITimer? _timer;
    private long _due = Never;

    /// <summary>Asks for the message no later than a time, in Unix milliseconds of real time.</summary>
    public void NoLaterThan(long time)
    {
        if (time >= _due)
            return;
        _due = time;
        _timer ??= TimeProvider.System.CreateTimer(check => actor.Tell(check, ActorRefs.NoSender), message, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _timer.Change(TimeSpan.FromMilliseconds(Math.Clamp(time - RoomRuntime.RealNow, 1, int.MaxValue)), Timeout.InfiniteTimeSpan);
    }

    /// <summary>Forgets all times. Call it when the message arrives, and ask again for those that remain.</summary>
    public void Reset() => _due = Never;

    public void Dispose() => _timer?.Dispose();
}
