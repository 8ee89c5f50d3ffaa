using Akka.Actor;
using ClusterActors.Transport.Loops;

namespace ClusterActors.Replication.Hosting;

/// <summary>Gives the store access to the reserved event loop of an <see cref="IoActor"/>.</summary>
internal sealed class StoreLoop(IActorRef io) : IStoreLoop
{
    private sealed class Call(Action action) : IRoundEnd
    {
        public void RoundEnded() => action();
    }

    /// <inheritdoc/>
    public string Dispatcher => IoActor.ReservedDispatcher;

    /// <inheritdoc/>
    public void NotifyWhenReady(IActorRef actor) => io.Tell(new IoActor.WhenReady { Answer = new StoreLoopReady() }, actor);

    /// <inheritdoc/>
    public bool CallAfterNextRound(Action call, TimeSpan atMost) => IoLoop.CallAfterNextRound(new Call(call), atMost);

    /// <inheritdoc/>
    public bool CallAfterSending(Action call) => IoLoop.CallAfterSending(new Call(call));
}
