using System.Globalization;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Keys;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Turns;

namespace ClusterActors.Rooms.Dispatch;

/// <summary>How a room treats the key of a call, before and after its turn. Called in the room's actor.</summary>
internal static class KeyAnswers
{
    public const string ReusedCode = "key-reused";
    public const string FullCode = "too-many-keys";

    // A key outlives the attempts of its call by this much, which allows for clocks that differ.
    private const long Margin = 10_000;

    private const string Diverged = "An earlier run of its caller has made a different call to this room in its place, and that call has taken effect. "
        + "A retry must make the same calls in the same order. Keep the time, new ids and other values that change out of their arguments, or use Send.";

    /// <summary>Answers a call that must not run because of its key.</summary>
    public static bool TryAnswer(RoomDispatcher room, RoomRequest request)
    {
        if (request.Body.Envelope is not { Key: { } key } envelope || !room.Loaded.HasKeys)
            return false;
        var table = room.Loaded.Keys.Table;
        var now = room.Context.Node.Now;
        foreach (var id in envelope.Released)
        {
            var expires = EndOfAttempts(room.Context, request);
            table.Release(id, expires);
            StoredJournal.Release(table, id, now, expires);
        }

        var status = table.Find(key, now, out var first);
        if (first is null && key.Origin == KeyOrigin.Inherited && (first = table.Get(key.InRound(envelope.Round).Id, now)) is not null)
            status = KeyStatus.Repeated;
        if (status == KeyStatus.Repeated)
            room.Outbox.Hold(new HeldReply(request, first!.ReplyTo(request.Id)));
        else if (status is KeyStatus.New or KeyStatus.Full && envelope.Position is { } position && table.Get(position, now) is not null)
            room.Outbox.Answer(request, FailureOfDiverged(request), changesRecord: false);
        else if (status == KeyStatus.New || RefusalOf(room, request, key, status) is not { } refusal)
            return false;
        else
            room.Outbox.Answer(request, refusal, changesRecord: false);
        return true;
    }

    /// <summary>Stores the key of a turn that has completed, for the same write as its changes (R9).</summary>
    /// <param name="context">The worker's rooms.</param>
    /// <param name="room">The room.</param>
    /// <param name="turn">The turn.</param>
    /// <param name="changesRecord">Whether the turn has changed the record.</param>
    /// <returns>Whether the record has changed, by the turn or by its key.</returns>
    public static bool Use(RoomContext context, LoadedRoom room, RoomTurn turn, bool changesRecord)
    {
        if (turn.Request is not { } request)
            return changesRecord;

        // The position of a one-way call shows that it has run. Its key is only for its nested calls.
        var key = request.Body is OneWayRequest ? null : request.Body.Envelope?.Key;
        var hasOnlyRead = !changesRecord && turn.Publications is null && request.Nested is not { MayHaveEffects: true };
        if (hasOnlyRead && key is { Origin: KeyOrigin.Inherited or KeyOrigin.OneWay })
        {
            key = key.IsRequired ? key.InRound(request.Body.Envelope!.Round) : key;
            turn.NoteOnlyRead();
        }

        // A plain nested call that only reads is not worth a write, and may as well run again. Under an alarm, one that has changed another room
        // is stored too, because that room would otherwise keep its key for a day.
        var releasesKeys = request is { Body.Envelope.IsOfAlarm: true, Nested.MayHaveEffects: true };
        var isUsed = key is not null && (changesRecord || key.IsRequired || releasesKeys) && TryAdd(context, room, request, key, turn.Reply!);
        if (isUsed || request.Body is OneWayRequest)
            request.Nested?.Settle();
        return changesRecord || isUsed;
    }

    /// <summary>Stores the key of a deletion that another room awaits, for the same write as the deletion.</summary>
    public static void UseForDeletion(RoomDispatcher room, RoomRequest request)
    {
        if (request.Body.Envelope?.Key is { } key)
            TryAdd(room.Context, room.Loaded, request, key, RoomReply.Of(request, RoomStatus.Done));
    }

    /// <summary>Returns when the key of a request expires if it is stored now.</summary>
    public static long ExpiryOf(RoomContext context, RoomRequest request, CallKey key) => key.Origin == KeyOrigin.Attempts
        ? EndOfAttempts(context, request)
        : context.Node.Now + (request.Body.Envelope is { IsOfAlarm: true } ? Alarm.KeyLifetime : (long)context.Options.KeyLifetime.TotalMilliseconds);

    private static bool TryAdd(RoomContext context, LoadedRoom room, RoomRequest request, CallKey key, RoomReply reply)
    {
        var now = context.Node.Now;
        if (!key.IsRequired && room.Keys.Table.Find(key, now, out _) == KeyStatus.Full)
            return false;
        var expires = ExpiryOf(context, request, key);
        room.Keys.Table.Add(UsedKey.Of(key, reply, expires));
        if (request.Body.Envelope!.Position is { } position && !reply.HasOnlyRead)
            room.Keys.Table.Add(new UsedKey(new CallKey(key.Origin, position, key.Fingerprint, key.Session), expires, isRefusal: false, []));
        return true;
    }

    private static RoomReply FailureOfDiverged(RoomRequest request) =>
        RoomReply.Of(request, RoomStatus.Failed, Diverged) with { ErrorType = RoomReply.DivergedType, MayHaveEffects = true };

    /// <summary>Returns when no attempt can arrive any more of a call that has begun by now.</summary>
    private static long EndOfAttempts(RoomContext context, RoomRequest request) =>
        context.Node.Now + Math.Max(request.Deadline - context.Clock.Now, (long)context.Options.CurrentCallTimeout.TotalMilliseconds) + Margin;

    /// <returns><see langword="null"/> if the call runs all the same.</returns>
    private static RoomReply? RefusalOf(RoomDispatcher room, RoomRequest request, CallKey key, KeyStatus status)
    {
        const int mebibytes = KeyTable.MaxBytes >> 20;
        switch (status)
        {
            case KeyStatus.Reused:
                return Refusal(ReusedCode, "The key has been used for another call or with other arguments. Use a new key for each operation.");
            case KeyStatus.Superseded:
                return Unknown(RoomStatus.Failed, "The call has arrived after its sender had stopped waiting for it, and the room no longer has its key.");
            case KeyStatus.Lost:
                var until = DateTimeOffset.FromUnixTimeMilliseconds(room.Loaded.Keys.Table.LostUntil).ToString("u", CultureInfo.InvariantCulture);
                return Unknown(RoomStatus.Unreadable, Logged($"The store has lost keys of the room, so it accepts no new key until they expire at {until}."));
            case KeyStatus.Full when key.Origin == KeyOrigin.Given:
                return Refusal(FullCode, Logged(
                    $"The room has {KeyTable.MaxKeys} keys or {mebibytes} MiB of their replies, which is the limit. Try again when some have expired."));
            case KeyStatus.Full when key.IsRequired:
                return Refusal(FullCode, Logged($"The room has {mebibytes} MiB of keys and replies of nested calls, which is the limit. Try again later."));
            default:
                Logged($"The room has {mebibytes} MiB of keys and replies of nested calls, so such a call runs without its key. Return smaller replies.");
                return null;
        }

        RoomReply Refusal(string code, string reason) => RoomReply.Of(request, RoomStatus.Failed, reason) with { ErrorType = RoomReply.RefusalType + code };

        RoomReply Unknown(RoomStatus outcome, string problem) => RoomReply.Of(request, outcome, problem) with { MayHaveEffects = true };

        string Logged(string problem)
        {
            room.Context.Monitor.Failed(room.Loaded.Type, room.Loaded.Key.Id, "keys", problem);
            return problem;
        }
    }
}
