using Akka.Actor;

namespace ClusterActors.Worker.Exchange;

/// <summary>
/// Sends an actor a tick at every <see cref="WorkerLinks.TickInterval"/>, but only once a second while nothing waits for a timeout.
/// Each tick wakes the thread pool.
/// </summary>
internal sealed class LinkTicks
{
    private const int TicksPerSecond = 4;

    private readonly ICancelable _timer;
    private volatile bool _isIdle;
    private int _skipped;

    public LinkTicks(IScheduler scheduler, IActorRef actor, object tick) =>
        _timer = scheduler.Advanced.ScheduleRepeatedlyCancelable(WorkerLinks.TickInterval, WorkerLinks.TickInterval, () =>
        {
            // Other timers fire at the full second too.
            if (_isIdle && ++_skipped < TicksPerSecond && TimeSpan.FromMilliseconds(scheduler.MonotonicClock.Milliseconds) >= WorkerLinks.TickInterval)
                return;
            _skipped = 0;
            actor.Tell(tick, ActorRefs.NoSender);
        });

    /// <summary>Whether nothing waits for a timeout. The actor clears it with each message, and may set it after a tick.</summary>
    public bool IsIdle
    {
        get => _isIdle;
        set => _isIdle = value;
    }

    public void Stop() => _timer.Cancel();
}
