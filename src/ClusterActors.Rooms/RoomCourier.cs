using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Rooms.Storage;
using ClusterActors.Rooms;

namespace ClusterActors.Actors.Rooms;

/// <summary>Delivers a room's one-way calls once they are durable, one at a time for each target. It belongs to one <see cref="RoomActor"/>.</summary>
internal sealed class RoomCourier(RoomRuntime runtime, RoomType type, RoomInstance instance, IActorRef actor) : IDisposable
{
    /// <summary>Tells the room's actor how a delivery has ended.</summary>
    public sealed record Ended(RoomCourier Owner, OneWayCall Call, Exception? Failure) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private readonly CancellationTokenSource _stop = new();
    private readonly HashSet<long> _sending = [];
    private readonly HashSet<long> _failed = [];
    private long _retryAt;
    private bool _isBusy;

    /// <summary>Starts the deliveries that can start.</summary>
    public void Continue()
    {
        if (_failed.Count > 0 && runtime.Node.Now >= _retryAt)
            Retry();
        var waiting = instance.Relations.Outgoing.DistinctBy(call => call.Stream).Where(call => !_failed.Contains(call.Stream)).ToList();
        SetBusy(waiting.Count > 0);
        foreach (var call in waiting.Where(call => !_sending.Contains(call.Stream)).Intersect(instance.Committed.Outgoing))
        {
            _sending.Add(call.Stream);
            runtime.SendAsync(call.Target, call.IsEnd ? RoomRequestKind.EndOfStream : RoomRequestKind.OneWay, call.Json, call, _stop.Token)
                .PipeTo(actor, success: () => new Ended(this, call, null), failure: failure => new Ended(this, call, failure));
        }
    }

    /// <summary>Lets the deliveries that have failed start again.</summary>
    public void Retry() => _failed.Clear();

    /// <summary>Removes a call that its target has handled or refused, or keeps it for another attempt.</summary>
    /// <returns>Whether the record has changed.</returns>
    public bool End(Ended ended)
    {
        var (_, call, failure) = ended;
        _sending.Remove(call.Stream);
        if (failure is RoomException { Error: RoomError.Refused })
        {
            runtime.Monitor!.OneWayRefused(instance.Key, call, failure.Message);
        }
        else if (failure is not null)
        {
            runtime.Monitor!.Failed(type, instance.Key.Id, "send", $"{failure.Message} It is tried again.");
            _retryAt = _failed.Count == 0 ? runtime.Node.Now + RoomRecord.OneWayRetryDelay : _retryAt;
            _failed.Add(call.Stream);
            return false;
        }

        // An operator may have deleted the room meanwhile.
        if (!instance.Relations.Outgoing.Contains(call))
            return false;
        instance.Relations = instance.Relations.WithoutOutgoing(call);
        return true;
    }

    /// <summary>Stops the attempts. The room's next instance repeats them.</summary>
    public void Dispose()
    {
        _ = _stop.CancelAsync();
        SetBusy(false);
    }

    private void SetBusy(bool isBusy)
    {
        if (isBusy != _isBusy)
            runtime.CountSender(isBusy ? 1 : -1);
        _isBusy = isBusy;
    }
}
