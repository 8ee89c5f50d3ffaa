using Akka.Actor;

namespace ClusterActors.Replication.Hosting;

/// <summary>
/// The reserved event loop that runs the local store's primary, its clients and its replica links. Code on this loop may
/// block on the disk, because everything on it waits for that disk anyway.
/// </summary>
internal interface IStoreLoop
{
    /// <summary>The dispatcher that runs actors on the loop once it is ready.</summary>
    string Dispatcher { get; }

    /// <summary>Sends <see cref="StoreLoopReady"/> to an actor as soon as the loop can run actors.</summary>
    void NotifyWhenReady(IActorRef actor);

    /// <summary>Calls back after the next round, which starts on input or after a timeout. Call it on the loop only.</summary>
    /// <returns>False if the loop is stopping and will not call back.</returns>
    bool CallAfterNextRound(Action call, TimeSpan timeout);

    /// <summary>Calls back once the pending output of the connections is sent. Call it on the loop only.</summary>
    /// <returns>False if the loop is stopping and will not call back.</returns>
    bool CallAfterSending(Action call);
}

/// <summary>The <see cref="IStoreLoop"/> is ready to run actors.</summary>
internal sealed record StoreLoopReady : INoSerializationVerificationNeeded;
