using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Lifecycle;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Turns;

namespace ClusterActors.Rooms.Keys;

/// <summary>What a room reports and remembers of a call that it has refused, or that has thrown. Called in the room's actor.</summary>
/// <remarks>
/// Such a call has saved nothing here, but it may have called other rooms, in this run or in an earlier one. A crash leaves no trace of a run.
/// So the room can prove that nothing has happened only for a handler that cannot await.
/// </remarks>
internal static class FailedCalls
{
    /// <summary>Returns the reply with the effects that this run and the earlier ones may have had, as far as the room knows of them.</summary>
    public static RoomReply Describe(RoomRuntime runtime, RoomInstance room, RoomRequest request, RoomReply reply)
    {
        var hasEarlierEffects = (request.IsResend && CanAwait(room, request)) || StatusOfMark(runtime, room, request) == KeyStatus.Repeated;
        return hasEarlierEffects ? reply with { MayHaveEffects = true } : request.WithEffects(reply);
    }

    /// <summary>Stores what a later call with the same key must know of a turn that has failed.</summary>
    /// <returns>The reply to send, and whether the record has changed.</returns>
    public static (RoomReply Reply, bool ChangesRecord) Keep(RoomRuntime runtime, RoomInstance room, RoomTurn turn, RoomReply reply)
    {
        if (turn.Request is not { Body.Envelope.Key: { IsRequired: true } key } request)
            return (reply, false);
        var expires = runtime.Node.Now + (long)runtime.Options.KeyLifetime.TotalMilliseconds;

        // A page takes the refusal of its command as final, while a copy of the command may still be on its way through a worker that hangs.
        if (turn.Refusal is not null && key is { Origin: KeyOrigin.Given, Session: not null })
        {
            room.Keys.Table.Add(UsedKey.Of(key, reply, expires));
            return (WithProof(room, request, reply), true);
        }

        var hasRound = ReadRounds.KeepNext(runtime, room, key, beginsAfresh: !reply.MayHaveEffects && request.Nested is { HaveOnlyRead: true });
        if (key.Origin != KeyOrigin.Given || !reply.MayHaveEffects || StatusOfMark(runtime, room, request) != KeyStatus.New)
            return (reply, hasRound);
        room.Keys.Table.Add(new UsedKey(MarkOf(key), expires, isRefusal: false, []));
        return (reply, true);
    }

    /// <summary>Returns the stored outcome of a key with the proof that nothing has happened, if it is a refusal that allows one.</summary>
    public static RoomReply WithProof(RoomInstance room, RoomRequest request, RoomReply stored) =>
        stored is { Status: RoomStatus.Failed, MayHaveEffects: false } && !CanAwait(room, request) ? stored with { ProvesNoEffect = true } : stored;

    private static bool CanAwait(RoomInstance room, RoomRequest request) => request.Body is HandlerRequest call && room.Type.MethodsByName[call.Name].CanAwait;

    /// <summary>Returns the entry that shows that a call with a key has failed after it may have had effects. No call has that entry's key.</summary>
    private static CallKey MarkOf(CallKey key) => new(KeyOrigin.Attempts, ~key.Id, Fingerprint: 0, Session: null);

    private static KeyStatus StatusOfMark(RoomRuntime runtime, RoomInstance room, RoomRequest request) =>
        room.HasKeys && request.Body.Envelope?.Key is { Origin: KeyOrigin.Given } key
            ? room.Keys.Table.Find(MarkOf(key), runtime.Node.Now, out _)
            : KeyStatus.New;
}
