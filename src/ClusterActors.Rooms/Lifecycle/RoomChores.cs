using Akka.Actor;
using ClusterActors.Rooms.History;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Jobs;
using ClusterActors.Rooms.OneWay;
using ClusterActors.Rooms.Subscribers;

namespace ClusterActors.Rooms.Lifecycle;

/// <summary>
/// What a room does beside its turns, because its durable record says so: it delivers one-way calls, checks its subscribers, stores its
/// history and runs its jobs. It belongs to one <see cref="RoomActor"/>, and is created when the record first needs it.
/// </summary>
internal sealed class RoomChores(RoomRuntime runtime, RoomInstance instance, IActorRef actor) : IDisposable
{
    private readonly RoomCourier _courier = new(runtime, instance, actor);
    private readonly HistoryArchivist _archivist = new(runtime, instance, actor);
    private bool _isBusy;

    public SubscriberCheck Subscribers { get; } = new(runtime, instance, actor);

    public RunningJobs Jobs { get; } = new(runtime, instance, actor);

    /// <summary>Whether the room must stay in memory for work that has begun.</summary>
    public bool IsRunning => _archivist.IsRunning || Jobs.IsRunning;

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
        if (!instance.IsHeld)
            Jobs.Continue();
        var history = instance.History;
        var committed = instance.Committed.History;
        SetBusy(isSending || _archivist.IsRunning || ((history.IsInUse || committed.IsInUse) && !ReferenceEquals(history, committed)));
    }

    /// <summary>Stops the work. The room's next instance repeats it.</summary>
    public void Dispose()
    {
        _courier.Dispose();
        Jobs.Cancel();
        SetBusy(false);
    }

    private void SetBusy(bool isBusy)
    {
        if (isBusy != _isBusy)
            runtime.CountBusy(isBusy ? 1 : -1);
        _isBusy = isBusy;
    }
}
