using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Keys;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Turns;

namespace ClusterActors.Rooms.Dispatch;

/// <summary>What a room reports and remembers of a call that it has refused, or that has thrown. Called in the room's actor.</summary>
/// <remarks>
/// Such a call has saved nothing here, but it may have called other rooms, in this run or in an earlier one. A run of version 0.17 leaves no journal.
/// So the room can prove nothing about a call that was sent again. Even a handler that returns no task can have blocked on a call.
/// </remarks>
internal static class FailedCalls
{
    /// <summary>Returns the reply with the effects that this run and the earlier ones may have had, as far as the room knows of them.</summary>
    public static RoomReply Describe(RoomContext context, LoadedRoom room, RoomRequest request, RoomReply reply)
    {
        if (room.Type.IsQuery(request.Body))
            return reply;

        // The sender of a one-way call with effects sets it aside for an operator, which is too high a price for a mere doubt.
        var mayHaveCalled = request.Body is OneWayRequest ? CanAwait(room, request) : request.Body is HandlerRequest;
        var hasEarlierEffects = (request.IsResend && mayHaveCalled) || StatusOfMark(context, room, request) == KeyStatus.Repeated;
        return hasEarlierEffects ? reply with { MayHaveEffects = true } : request.WithEffects(reply);
    }

    /// <summary>Whether a later call with the same key must learn that this run may have had effects in other rooms.</summary>
    public static bool NeedsMark(RoomRequest request, RoomReply reply) =>
        request.Body.Envelope?.Key is { Origin: KeyOrigin.Given } && request.WithEffects(reply).MayHaveEffects;

    /// <summary>Stores what a later call with the same key must know of a turn that has failed.</summary>
    /// <returns>The reply to send, and whether the record has changed.</returns>
    public static (RoomReply Reply, bool ChangesRecord) Keep(RoomContext context, LoadedRoom room, RoomTurn turn, RoomReply reply)
    {
        if (turn.Request is { } failed && KeepAttempt(room, failed))
            return (reply, true);
        if (turn.Request is not { Body.Envelope.Key: { IsRequired: true } key } request)
            return (reply, false);
        var expires = context.Node.Now + (long)context.Options.KeyLifetime.TotalMilliseconds;

        // A page takes the refusal of its command as final, while a copy of the command may still be on its way through a worker that hangs.
        if (turn.Refusal is not null && key is { Origin: KeyOrigin.Given, Session: not null })
        {
            room.Keys.Table.Add(UsedKey.Of(key, reply, expires));
            return (reply, true);
        }

        if (key.Origin != KeyOrigin.Given || !reply.MayHaveEffects || StatusOfMark(context, room, request) != KeyStatus.New)
            return (reply, false);
        room.Keys.Table.Add(new UsedKey(MarkOf(key), expires, isRefusal: false, []));
        return (reply, true);
    }

    /// <summary>Stores that an attempt of a one-way call has failed, if an earlier actor of its sender may have sent it too (R9).</summary>
    /// <remarks>The sender can set the call aside now. If the other copy then took effect, an operator's retry would be the second time.</remarks>
    /// <returns>Whether the record has changed.</returns>
    public static bool KeepAttempt(LoadedRoom room, RoomRequest request)
    {
        if (request is not { IsResend: true, Body: OneWayRequest { Envelope.Attempt: > 0 and var attempt } call })
            return false;
        room.Relations = room.Relations.WithFailedAttempt(call.Position, attempt, request.SentAt);
        return true;
    }

    /// <summary>Returns the reply to a copy of an attempt that <see cref="KeepAttempt"/> has stored; <see langword="null"/> for any other one.</summary>
    public static RoomReply? ReplyToCopy(LoadedRoom room, RoomRequest request, CallPosition call)
    {
        if (!room.Relations.HasFailed(call, request.Body.Envelope?.Attempt ?? 0))
            return null;
        var reply = RoomReply.Of(request, RoomStatus.Failed, "This attempt has failed before. The log of the target's instance has the error.");
        return reply with { MayHaveEffects = CanAwait(room, request) };
    }

    private static bool CanAwait(LoadedRoom room, RoomRequest request) => request.Body is HandlerRequest call && room.Type.MethodsByName[call.Name].CanAwait;

    /// <summary>Returns the entry that shows that a call with a key has failed after it may have had effects. No call has that entry's key.</summary>
    private static CallKey MarkOf(CallKey key) => new(KeyOrigin.Attempts, ~key.Id, Fingerprint: 0, Session: null);

    private static KeyStatus StatusOfMark(RoomContext context, LoadedRoom room, RoomRequest request) =>
        room.HasKeys && request.Body.Envelope?.Key is { Origin: KeyOrigin.Given } key
            ? room.Keys.Table.Find(MarkOf(key), context.Node.Now, out _)
            : KeyStatus.New;
}
