using ClusterActors.Rooms;

namespace ClusterActors.Actors.Rooms;

/// <summary>
/// Refuses the calls that a room's running turn waits for. A call whose chain of callers includes the room is no proof of that,
/// because the room may not have awaited its own call. So the turn gets a moment to end. It belongs to one <see cref="RoomActor"/>.
/// </summary>
internal sealed class CycleCheck
{
    private const long GraceMilliseconds = 250;

    private RoomTurn? _turn;

    /// <summary>When <see cref="RefuseOverdue"/> is due, in real time; <see cref="long.MaxValue"/> if it is not needed.</summary>
    public long NextDue { get; private set; } = long.MaxValue;

    public static string Describe(RoomKey[] callers, RoomKey room) =>
        $"The call would wait for itself: {string.Join(" -> ", callers[Array.LastIndexOf(callers, room)..])} -> {room}. Use Send for a one-way call, or a reply.";

    /// <summary>Notes a request that arrives while a turn may be running.</summary>
    public void Note(RoomRequest request, RoomTurn? turn)
    {
        if (turn is { HasCalled: true } && turn != _turn && request.Callers.Contains(request.Room))
            (_turn, NextDue) = (turn, RoomRuntime.RealNow + GraceMilliseconds);
    }

    /// <summary>Refuses the queued calls that the room has caused, if the noted turn is still running.</summary>
    public void RefuseOverdue(long now, RoomTurn? turn, Queue<RoomRequest> queue, RecentCalls recent)
    {
        if (now < NextDue)
            return;
        for (var count = turn == _turn ? queue.Count : 0; count > 0; count--)
        {
            var request = queue.Dequeue();
            if (request.Callers.Contains(request.Room))
                recent.Refuse(request, RoomReply.Of(request, RoomStatus.Failed, Describe(request.Callers, request.Room)) with { ErrorType = RoomReply.CycleType });
            else
                queue.Enqueue(request);
        }

        (_turn, NextDue) = (null, long.MaxValue);
    }
}
