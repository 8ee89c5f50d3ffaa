using Akka.Actor;
using Akka.Event;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.Subscribers;

/// <summary>
/// Ends the subscriptions whose worker has not done so, because it has died or could not reach the room. It asks the workers for the
/// members of the room's group. It also ends those that the room has removed. It belongs to one <see cref="Lifecycle.RoomActor"/>.
/// </summary>
internal sealed class SubscriberCheck(RoomContext context, LocalSubscriptions subscriptions, ILoadedRoom room, IActorRef actor)
{
    /// <summary>Asks a room to check its subscribers.</summary>
    public sealed record Requested : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>Tells the room's actor that a check has ended, and whether all workers have replied.</summary>
    public sealed record Ended(bool IsComplete) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    // Leaves room in the mailbox for calls.
    private const int MaxConcurrent = 16;

    private static readonly TimeSpan RepeatDelay = TimeSpan.FromSeconds(2);

    private long _due;
    private bool _isRunning;

    /// <summary>Makes a check due.</summary>
    public void Request() => _due = 0;

    /// <summary>Starts a check if one is due.</summary>
    public void Continue()
    {
        // A subscriber is in the group only after the commit of its subscription.
        var relations = room.Committed.Relations;
        if (_isRunning || relations.Subscriptions.IsEmpty || context.Node.Now < _due)
            return;
        _isRunning = true;
        _due = context.Node.Now + RoomRecord.SubscriberCheckDelay;
        RunAsync(relations).PipeTo(actor, success: isComplete => new Ended(isComplete), failure: _ => new Ended(IsComplete: true));
    }

    public void End(Ended ended)
    {
        _isRunning = false;
        if (!ended.IsComplete)
            Request();
    }

    private async Task<bool> RunAsync(RoomRelations relations)
    {
        var (gone, isComplete) = await context.Node.Audience.FindGoneAsync(room.Key, relations.Subscriptions).ConfigureAwait(false);
        await Parallel.ForEachAsync(
            gone.Union(relations.Subscriptions.Where(relations.IsRemoved)),
            new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrent },
            (subscription, _) => new(subscriptions.EndAsync(room.Key, subscription))).ConfigureAwait(false);
        if (!isComplete)
            await context.Clock.DelayAsync(RepeatDelay).ConfigureAwait(false);
        return isComplete;
    }
}
