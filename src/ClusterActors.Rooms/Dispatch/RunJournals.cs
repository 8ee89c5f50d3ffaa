using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Keys;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Turns;

namespace ClusterActors.Rooms.Dispatch;

/// <summary>How a room stores the journal of a turn before, during and after it (R20). Called in the room's actor.</summary>
internal static class RunJournals
{
    /// <summary>Gives a turn what its earlier runs have left. A room without keys has no journal.</summary>
    public static void Begin(RoomContext context, LoadedRoom room, RoomTurn turn, ReleasedKeys released)
    {
        if (!room.HasKeys || !turn.HasJournal)
            return;
        turn.LacksJournalSpace = room.Keys.Table.IsFullForNested;
        if (StoredJournal.Find(room.Keys.Table, turn.JournalPlace, context.Node.Now) is { } earlier)
            turn.BeginNestedCall(released, earlier);
    }

    /// <summary>Writes the calls that the turn has recorded, which leave afterwards. They also wait for the earlier turns (R7).</summary>
    public static void Save(RoomContext context, LoadedRoom room, RoomOutbox outbox, RoomTurn turn) => turn.Nested?.Save(entries =>
    {
        if (entries.Count > 0)
        {
            var (run, stored, now) = (turn.Nested!.Run, turn.Nested.Stored, context.Node.Now);
            var expires = run.IsOfAlarm || run.IsOneWay ? now + Alarm.KeyLifetime : KeyAnswers.ExpiryOf(context, turn.Request!, run.Key);
            stored.Append(room.Keys.Table, run.Key, entries, now, expires);
            SetSafeUntil(room, turn, stored.Expires - Alarm.KeyMargin);
            outbox.RequestWrite();
        }

        return outbox.Durable;
    });

    /// <summary>Drops the journal of a turn that has completed, in the same write as its changes. One that has saved nothing can still run again.</summary>
    public static void Complete(RoomContext context, LoadedRoom room, RoomTurn turn, bool changesRecord)
    {
        if (turn.Nested is not { } calls)
            return;
        calls.Close(isAbandoned: false);
        if (calls.Stored.Expires == 0)
            return;

        // Under an alarm, an empty journal would take space for a day.
        if ((changesRecord && turn.Reply is not { HasOnlyRead: true }) || calls is { Run.IsOfAlarm: true, MayHaveEffects: false })
            calls.Stored.Remove(room.Keys.Table);
        else if (!calls.MayHaveEffects)
            calls.Stored.Replace(room.Keys.Table, calls.Run.Key, [], context.Node.Now);
    }

    /// <summary>Stores the outcomes that a turn has got before it failed. If it has changed no room, its retry begins afresh.</summary>
    public static void Fail(RoomContext context, LoadedRoom room, RoomOutbox outbox, RoomTurn turn, bool isAbandoned)
    {
        if (turn.Failure?.GetBaseException() is RoomException { Error: RoomError.Refused } refusal)
            turn.Nested?.Reopen(refusal);
        if (turn.Nested is not { } calls || calls.Close(isAbandoned) is not { HasNews: true } journal || calls.Stored.Expires == 0)
            return;
        calls.Stored.Replace(room.Keys.Table, calls.Run.Key, journal.Summarize(), context.Node.Now);
        if (!journal.MayHaveEffects)
            SetSafeUntil(room, turn, 0, replaces: journal.IsOfRetry);

        // A plain call runs again only if its reply is lost, and its targets then have the outcomes.
        if (calls.Run.Key.Origin != KeyOrigin.Attempts)
            outbox.RequestWrite();
    }

    /// <summary>The fleet retries alarms and one-way calls after any outage. The record therefore tells when their journal has expired.</summary>
    /// <remarks>An alarm otherwise keeps a time from before its turn, which a run of version 0.17 may have set without a journal.</remarks>
    private static void SetSafeUntil(LoadedRoom room, RoomTurn turn, long time, bool replaces = false)
    {
        if (turn.Request?.Body is OneWayRequest call)
            room.Relations = room.Relations.WithSafeUntil(call.Position, time);
        else if (turn.Kind == TurnKind.Alarm && turn.Record.Alarms[turn.Name] is var alarm && (replaces || alarm.SafeUntil == 0))
            room.Record = room.Record with { Alarms = room.Record.Alarms.SetItem(turn.Name, alarm with { SafeUntil = time }) };
    }
}
