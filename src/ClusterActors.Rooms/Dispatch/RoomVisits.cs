using ClusterActors.Rooms.Turns;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Dispatch;

/// <summary>
/// Keeps refused visitors from holding a room with rules in memory, and from creating it. It belongs to one
/// <see cref="Lifecycle.RoomActor"/>.
/// </summary>
/// <remarks>
/// The rules need a started object, and its start or its timers may save. In a room that does not exist, those changes are written only when the
/// first caller or reader is admitted. Nothing can have seen them before.
/// </remarks>
internal sealed class RoomVisits(LoadedRoom room, LiveRoom live, RoomOutbox outbox)
{
    /// <summary>How many milliseconds a room stays after its load if it admits no visitor. It bounds the loads that repeated refusals cause.</summary>
    public const long Linger = 1000;

    private enum Stage
    {
        /// <summary>The room exists or has admitted a visitor, so its changes are written.</summary>
        Established,

        /// <summary>The object of a room that does not exist has started, and has admitted no visitor yet.</summary>
        Tentative,

        /// <summary>It has also changed its record.</summary>
        Unwritten,
    }

    private Stage _stage;

    /// <summary>Whether changes wait for the first admitted visitor.</summary>
    public bool PostponesWrite => _stage == Stage.Unwritten;

    /// <summary>Notes a turn that has ended in any way, before its results are held for a write.</summary>
    public void Note(RoomTurn turn)
    {
        if (turn.Access!.HasAdmitted)
        {
            live.NoteUse();
            if (_stage == Stage.Unwritten)
                outbox.RequestWrite();
            _stage = Stage.Established;
        }
        else if (turn is { Kind: TurnKind.Start, Record: { IsEmpty: true, MustContinue: false } })
        {
            _stage = Stage.Tentative;
        }
    }

    /// <summary>Returns whether the changes of the turn that has just been applied wait for the first admitted visitor.</summary>
    public bool TryPostponeWrite()
    {
        // One-way calls and jobs begin only when they are durable, and the room would wait for them for ever.
        if (_stage == Stage.Established || room.Record.MustContinue)
            return false;
        _stage = Stage.Unwritten;
        return true;
    }
}
