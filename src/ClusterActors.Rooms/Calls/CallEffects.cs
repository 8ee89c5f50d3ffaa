using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Calls;

/// <summary>What a call may have changed apart from its own room: through its calls to other rooms, or in a run before it started anew.</summary>
/// <param name="AreNested">Whether there may be such effects.</param>
/// <param name="MayHaveHappened">Whether they make the call one that may have happened.</param>
internal readonly record struct CallEffects(bool AreNested, bool MayHaveHappened)
{
    /// <summary>Returns those of a call that starts anew. Its earlier run may have called other rooms before its worker crashed.</summary>
    public static CallEffects AfterRestart(in OutgoingCall call) => new(!call.IsQuery, !call.IsQuery);

    /// <summary>Adds what a reply tells. The senders of requests other than calls decide by what the room itself has saved.</summary>
    public CallEffects After(RoomReply reply, in OutgoingCall call) =>
        reply.MayHaveEffects && !call.IsQuery ? new(AreNested: true, MayHaveHappened || call.Body is CallRequest or JobCallRequest) : this;

    /// <summary>Tells the turn and the command that have made a call if it has ended without any effect.</summary>
    /// <param name="call">The call.</param>
    /// <param name="reply">Its final reply, if it has one.</param>
    /// <param name="mayHaveHappened">Whether an attempt without a reply may have run.</param>
    public void Report(in OutgoingCall call, RoomReply? reply, bool mayHaveHappened)
    {
        if (reply is { HasOnlyRead: true })
            call.Outer?.NoteRead();
        var mayHaveSaved = mayHaveHappened || reply is { Status: RoomStatus.Done, IsRecorded: true, HasOnlyRead: false };
        if ((mayHaveSaved && !call.IsQuery) || MayHaveHappened)
            return;
        call.Outer?.NoteNoEffect();
        call.Command?.NoteNoEffect();
    }
}
