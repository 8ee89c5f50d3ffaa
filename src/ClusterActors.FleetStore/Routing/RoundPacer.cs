using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;
using ClusterActors.Core.Hosting;
using ClusterActors.Replication.Hosting;

namespace ClusterActors.FleetStore.Routing;

/// <summary>
/// Starts the requests on a worker together, at most once a <see cref="Beat"/>: its own calls, and those that others have forwarded.
/// Each round of writes costs a sync on every copy and several sends, however few writes it has. Appends, acknowledgements and responses
/// never wait. Used on the store loop.
/// </summary>
/// <param name="beat">The beat.</param>
/// <param name="loop">The store loop.</param>
/// <param name="queuedCalls">Returns how many of this worker's own calls are queued. Only the first of them wakes the loop.</param>
internal sealed class RoundPacer(Beat beat, IRoundScheduler loop, Func<int> queuedCalls) : IRunnable
{
    /// <summary>The actor may start its requests.</summary>
    public sealed record Due : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static Due Instance { get; } = new();
    }

    private readonly List<IActorRef> _waiting = [];
    private int _forwarded;

    /// <summary>Has <see cref="Due"/> sent to an actor when the next round may begin.</summary>
    /// <param name="actor">The router, or the actor of a link.</param>
    /// <param name="forwarded">How many requests that link has just received.</param>
    public void Request(IActorRef actor, int forwarded = 0)
    {
        if (_waiting.Count == 0)
            loop.Run(this);
        if (!_waiting.Contains(actor))
            _waiting.Add(actor);
        _forwarded += forwarded;
    }

    public void Run()
    {
        if (beat.Hold() is var hold && hold > TimeSpan.Zero && loop.TryRunAfterNextRound(this, hold))
            return;
        beat.Note(_forwarded + queuedCalls());
        foreach (var actor in _waiting)
            actor.Tell(Due.Instance, ActorRefs.NoSender);
        _waiting.Clear();
        _forwarded = 0;
    }

    void IThreadPoolWorkItem.Execute() => Run();
}
