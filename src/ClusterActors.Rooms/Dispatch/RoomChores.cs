using Akka.Actor;
using ClusterActors.Rooms.Features;
using ClusterActors.Rooms.History;
using ClusterActors.Rooms.Jobs;
using ClusterActors.Rooms.OneWay;
using ClusterActors.Rooms.Subscribers;
using ClusterActors.Rooms.Tables;

namespace ClusterActors.Rooms.Dispatch;

/// <summary>
/// What a room does beside its turns, because its durable record says so: it delivers one-way calls, checks its subscribers, stores its
/// history and its rows, and runs its jobs. It belongs to one <see cref="Lifecycle.RoomActor"/>, and is created when the record first needs it.
/// </summary>
internal sealed class RoomChores(RoomFeatures features, LoadedRoom room, IActorRef actor) : IDisposable
{
    private readonly RoomCourier _courier = new(features.Context, room, actor);
    private readonly HistoryArchivist _archivist = new(features.Context, features.Segments, room, actor);
    private readonly TableCompactor _compactor = new(features.Context, room, actor);
    private bool _isBusy;

    public SubscriberCheck Subscribers { get; } = new(features.Context, features.Subscriptions, room, actor);

    public RunningJobs Jobs { get; } = new(features.Context, features.Jobs, room, actor);

    /// <summary>Whether the room must stay in memory for work that has begun.</summary>
    public bool IsRunning => _archivist.IsRunning || _compactor.IsRunning || Jobs.IsRunning;

    /// <summary>Handles a message that one of the parts has sent to the actor.</summary>
    /// <param name="message">The message.</param>
    /// <param name="isOpen">Whether the room may still change its record.</param>
    /// <returns>Whether the record has changed.</returns>
    public bool Receive(object message, bool isOpen)
    {
        switch (message)
        {
            case RoomCourier.Ended ended when ended.Owner == _courier && isOpen:
                return _courier.End(ended);
            case RoomCourier.TooLate late when late.Owner == _courier && isOpen:
                return _courier.End(late);
            case HistoryArchivist.Ended ended when isOpen:
                return _archivist.End(ended);
            case TableCompactor.Ended ended when isOpen:
                _compactor.End(ended);
                return true;
            case RunningJobs.Ended ended:
                Jobs.End(ended);
                break;
            case SubscriberCheck.Requested:
                Subscribers.Request();
                break;
            case SubscriberCheck.Ended ended:
                Subscribers.End(ended);
                break;
        }

        return false;
    }

    /// <summary>Starts the work that can start.</summary>
    public void Continue()
    {
        var isSending = _courier.Continue();
        Subscribers.Continue();
        _archivist.Continue();
        _compactor.Continue();
        if (!room.IsHeld)
            Jobs.Continue();
        var history = room.History;
        var committed = room.Committed.History;
        var isCompacting = room.TableLog.HasChores || room.Committed.Tables.HasChores;
        SetBusy(isSending || isCompacting || _archivist.IsRunning || ((history.IsInUse || committed.IsInUse) && !ReferenceEquals(history, committed)));
    }

    /// <summary>Stops the work. The room's next actor repeats it.</summary>
    public void Dispose()
    {
        _courier.Dispose();
        _compactor.Dispose();
        Jobs.Cancel();
        SetBusy(false);
    }

    private void SetBusy(bool isBusy)
    {
        if (isBusy != _isBusy)
            features.CountBusy(isBusy ? 1 : -1);
        _isBusy = isBusy;
    }
}
