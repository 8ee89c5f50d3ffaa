using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Calls;

/// <summary>Accounts for what a call may have changed, on behalf of the turn and the command that have made it.</summary>
/// <param name="Outer">Its entry in the journal of that turn.</param>
/// <param name="Command">The calls of that command or HTTP request.</param>
/// <param name="IsQuery">Whether the call can have no effect.</param>
internal readonly record struct CallEffects(INestedCall? Outer, CommandScope? Command, bool IsQuery)
{
    /// <summary>Whether it may have had effects apart from its own room: through its calls to other rooms, or in a run before it started anew.</summary>
    public bool AreNested { get; private init; }

    /// <summary>Whether those make it a call that may have happened.</summary>
    public bool MayHaveHappened { get; private init; }

    /// <summary>Notes such effects. The senders of requests other than calls decide by what the room itself has saved.</summary>
    public CallEffects WithNested(RequestBody body) =>
        IsQuery ? this : this with { AreNested = true, MayHaveHappened = MayHaveHappened || body is CallRequest or JobCallRequest };

    /// <summary>Notes that the call starts anew. Its earlier run may have called other rooms before its worker crashed.</summary>
    public CallEffects AfterRestart() => this with { AreNested = !IsQuery, MayHaveHappened = !IsQuery };

    /// <summary>Tells the turn how the call has ended, and the command if it has had no effect.</summary>
    /// <param name="reply">Its final reply, if it has one.</param>
    /// <param name="mayHaveRun">Whether an attempt without a reply may have run.</param>
    public void Report(RoomReply? reply, bool mayHaveRun)
    {
        var mayHaveSaved = mayHaveRun || reply is { Status: RoomStatus.Done, IsRecorded: true, HasOnlyRead: false };
        var mayHaveEffects = (mayHaveSaved && !IsQuery) || MayHaveHappened;
        Outer?.End(reply, mayHaveEffects);
        if (!mayHaveEffects)
            Command?.NoteNoEffect();
    }
}
