using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Time;
using ClusterActors.Rooms.Turns;

namespace ClusterActors.Rooms.Dispatch;

/// <summary>Refuses the calls that a room's running turn waits for. It belongs to one <see cref="Lifecycle.RoomActor"/>.</summary>
/// <remarks>
/// .NET cannot show whether a task is awaited. A call that the turn has made in its own flow counts as awaited if the turn does not end soon.
/// A call from a background task counts as awaited only if the turn is about to reach its deadline.
/// </remarks>
internal sealed class CycleCheck(RoomClock clock)
{
    private const long MaxGrace = 1000;

    /// <summary>When <see cref="RefuseOverdue"/> is due, as in <see cref="RoomClock.Now"/>.</summary>
    public long NextDue { get; private set; } = CheckTimer.Never;

    /// <summary>Notes a request that arrives while a turn may be running.</summary>
    public void Note(RoomRequest request, RoomTurn? turn)
    {
        if (turn is not null && request.Callers.Contains(request.Room))
            NextDue = Math.Min(NextDue, clock.Now + GraceAfter(clock.Now, turn));
    }

    /// <summary>Refuses the queued calls for which the running turn has waited too long.</summary>
    public void RefuseOverdue(long now, RoomTurn? turn, RoomMailbox mailbox)
    {
        if (now < NextDue)
            return;
        NextDue = CheckTimer.Never;
        if (turn is not null)
            mailbox.AnswerOutOfOrder(request => TryRefuse(request, now, turn, mailbox.Recent));
    }

    private static long GraceAfter(long time, RoomTurn turn) => Math.Clamp((turn.Deadline - time) / 4, 0, MaxGrace);

    private bool TryRefuse(RoomRequest request, long now, RoomTurn turn, RecentCalls recent)
    {
        if (Array.LastIndexOf(request.Callers, request.Room) is not (>= 0 and var start))
            return false;
        RoomKey[] path = [.. request.Callers[start..], request.Room];
        var due = turn.PendingCallsTo(path[1])
            .Select(call => call.IsInFlow ? call.SentAt + GraceAfter(call.SentAt, turn) : turn.Deadline - GraceAfter(call.SentAt, turn))
            .Append(CheckTimer.Never)
            .Min();
        if (now < due)
        {
            // The turn may still make such a call later.
            NextDue = Math.Min(NextDue, Math.Min(due, now + MaxGrace));
            return false;
        }

        var problem = $"The call would wait for itself: {string.Join(" -> ", path)}. "
            + "Use Send for a one-way call, or a reply. Start work that the room does not await with Task.Run.";
        recent.Refuse(request, RoomReply.Of(request, RoomStatus.Failed, problem) with { ErrorType = RoomReply.CycleType });
        return true;
    }
}
