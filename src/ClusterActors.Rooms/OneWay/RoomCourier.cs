using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Protocol;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.OneWay;

/// <summary>
/// Delivers a room's one-way calls once they are durable (R7), one at a time for each target (R9). It belongs to one
/// <see cref="Lifecycle.RoomActor"/>.
/// </summary>
/// <remarks>The time of a retry is in the record, and the alarm index wakes the room for it.</remarks>
internal sealed class RoomCourier(RoomContext context, ILoadedRoom room, IActorRef actor) : IDisposable
{
    /// <summary>Tells the room's actor how a delivery that began at a time has ended.</summary>
    public sealed record Ended(RoomCourier Owner, OneWayCall Call, long Began, Exception? Failure) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>Tells the room's actor that a failing call must not be tried again without an operator.</summary>
    public sealed record TooLate(RoomCourier Owner, OneWayCall Call) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    // A write contains all calls. One confirmation may wait for each this many, so the bytes written for a call do not grow with their number.
    private const int CallsPerPostponed = 8;

    private readonly CancellationTokenSource _stop = new();
    private readonly HashSet<long> _sending = [];

    // The calls that were set aside, and that the stored record still has in their streams. If a later call of such a stream
    // arrived and the write were lost, the earlier one would be dropped as a repetition, or run out of order (R9).
    private readonly List<CallPosition> _leaving = [];

    // The calls that the room's previous actor may have sent.
    private readonly HashSet<OneWayCall> _inherited = [.. MayHaveBeenSent(room.Committed.Relations.Outgoing)];

    // The durable calls at the last search for calls that can start, and when to search again although those are the same.
    private ImmutableArray<OneWayCall> _searched = [];
    private HashSet<OneWayCall> _durable = [];
    private long _searchAt;

    private int _postponed;

    private bool MaySetAside => context.Options.MaxSendAttempts != int.MaxValue;

    /// <summary>Starts the deliveries that can start.</summary>
    /// <returns>Whether any call is due or not durable yet.</returns>
    public bool Continue()
    {
        var committed = room.Committed.Relations.Outgoing;
        var outgoing = room.Relations.Outgoing;
        if (outgoing.IsEmpty && _searched.IsEmpty)
            return !committed.IsEmpty;

        // This runs after each message to the room, and the search takes as long as there are calls.
        var now = context.Node.Now;
        if (committed != _searched || now >= _searchAt)
            StartDue(committed, now);
        return outgoing.IsEmpty ? !committed.IsEmpty : _sending.Count > 0 || outgoing != committed;
    }

    /// <summary>Removes a call that its target has handled. Any other gets another attempt, or is set aside.</summary>
    /// <returns>Whether the record must be written.</returns>
    public bool End(Ended ended)
    {
        var (_, call, began, failure) = ended;
        if (!TryEndSending(call))
            return false;
        room.Relations = failure is null ? room.Relations.WithoutOutgoing(call) : AfterFailure(call, began, failure);
        return failure is not null || !MayPostponeWrite(call);
    }

    /// <summary>Sets a call aside.</summary>
    /// <returns>Whether the record has changed.</returns>
    public bool End(TooLate late)
    {
        if (!TryEndSending(late.Call))
            return false;
        room.Relations = SetAside(late.Call, late.Call, $"{late.Call.Problem} {OneWayCall.RepeatProblem}".TrimStart());
        return true;
    }

    /// <summary>Stops the attempts. The room's next actor repeats them.</summary>
    public void Dispose() => _ = _stop.CancelAsync();

    /// <summary>Whether the call itself may be at fault, and has certainly had no effect. An outage ends by itself, and sets no call aside.</summary>
    private static bool CountsAsAttempt(OneWayCall call, Exception failure) => failure switch
    {
        RoomException { MayHaveHappened: true } => false,

        // A lack of memory can be brief. If it repeats, the call may ask for more than any instance has.
        RoomException { Error: RoomError.Overloaded, ExceptionType: RoomReply.MemoryType } => call.Problem is not null,
        _ => failure is RoomException { Error: RoomError.Failed or RoomError.Refused or RoomError.Unknown or RoomError.TooLarge or RoomError.Cycle },
    };

    /// <summary>Returns the first call of each stream, and the later ones that may have left while confirmations were postponed.</summary>
    private static IEnumerable<OneWayCall> MayHaveBeenSent(ImmutableArray<OneWayCall> stored) =>
        stored.Where(call => !call.IsSetAside).GroupBy(call => call.Stream).SelectMany(calls => calls.Take(1 + ((stored.Length - 1) / CallsPerPostponed)));

    private void StartDue(ImmutableArray<OneWayCall> committed, long now)
    {
        if (committed != _searched)
        {
            _durable = new(committed, ReferenceEqualityComparer.Instance);
            _leaving.RemoveAll(position => !committed.Any(call => !call.IsEnd && call.Position == position));
        }

        (_searched, _searchAt) = (committed, long.MaxValue);
        foreach (var call in room.Relations.Heads)
        {
            if (call.RetryAt > now)
                _searchAt = Math.Min(_searchAt, call.RetryAt);
            else if (_durable.Contains(call) && !IsLeaving(call.Stream) && _sending.Add(call.Stream))
                Start(call, now);
        }
    }

    private bool IsLeaving(long stream) => _leaving.Count > 0 && _leaving.Exists(each => each.Stream == stream);

    private void Start(OneWayCall call, long now)
    {
        if (call.Failures > 0 && MaySetAside && NestedEffects.WouldRepeat(context, call))
            actor.Tell(new TooLate(this, call), ActorRefs.NoSender);
        else
            SendAsync(call).PipeTo(actor, success: _ => new Ended(this, call, now, null), failure: failure => new Ended(this, call, now, failure));
    }

    /// <summary>Whether a confirmation can share a write with later ones. If a crash loses it, the target recognizes the repetition (R9).</summary>
    private bool MayPostponeWrite(OneWayCall confirmed)
    {
        var hasSuccessor = room.Relations.Outgoing.Any(each => each.Stream == confirmed.Stream && !each.IsEnd);
        if (hasSuccessor)
            _searchAt = 0;
        var mayPostpone = (hasSuccessor || _sending.Count > 0) && ++_postponed * CallsPerPostponed < room.Relations.Outgoing.Length;
        if (!mayPostpone)
            _postponed = 0;
        return mayPostpone;
    }

    /// <returns>Whether the call is still to be delivered. An operator may have deleted the room meanwhile.</returns>
    private bool TryEndSending(OneWayCall call)
    {
        _sending.Remove(call.Stream);
        if (room.Relations.Outgoing.Contains(call))
            return true;

        // A correction of the clock may have replaced it with a copy, which can start now.
        _searchAt = 0;
        return false;
    }

    private RequestBody RequestOf(OneWayCall call)
    {
        if (call.IsEnd)
            return new EndOfStreamRequest(call.Position);

        // The target finds the key from the position, unless this call or an earlier one of its stream has been set aside.
        var request = new OneWayRequest(new SerializedCall(call.Call, call.Json), call.Position);
        var origin = call.Origin ?? call.Position;
        var oldest = room.Relations.OldestRepeatable(origin);
        return request.In(new Requests.Envelope(Caller.None, IsRequired: false)
        {
            Key = call.Origin is null && oldest == call.Sequence ? null : KeyHashes.OfStream(origin, oldest),
            Attempt = call.Failures + 1,
        });
    }

    private Task<NoReply> SendAsync(OneWayCall call)
    {
        var now = context.Clock.Now;
        var attempt = new OutgoingCall(call.Target, RequestOf(call), now, context.Caller.DeadlineAfter(now))
        {
            IsResend = _inherited.Remove(call),
            Trace = call.Trace,
        };
        return context.Caller.Start<NoReply>(attempt, _stop.Token);
    }

    private RoomRelations AfterFailure(OneWayCall call, long began, Exception failure)
    {
        var now = context.Node.Now;
        var counts = CountsAsAttempt(call, failure);
        var isRefused = failure is RoomException { Error: RoomError.Refused };
        var reason = isRefused ? $"The call {call.Call} to {call.Target} was refused: {Wording.WithoutControls(failure.Message)}" : failure.Message;
        var failed = call.AfterFailure(now, reason, counts);
        if (call.EffectsSince == 0 && NestedEffects.MayBeLeftBy(context, call, failure))
            failed = failed with { EffectsSince = began };
        var hasDiverged = failure is RoomException { ExceptionType: RoomReply.DivergedType };
        if (hasDiverged)
            failed = failed with { EffectsSince = OneWayCall.LongAgo };
        var isFatal = isRefused || hasDiverged || (failure is RoomException { ExceptionType: RoomReply.CrashType } && MaySetAside);
        if (!counts || (!isFatal && failed.Failures < context.Options.MaxSendAttempts))
        {
            var waiting = room.Relations.Outgoing.Count(each => each.Stream == call.Stream) - 1;
            var problem = $"{reason} It is tried again in {(failed.RetryAt - now) / 1000} s. Calls that wait for it: {waiting}.";
            context.Monitor.SendFailed(room.Type, room.Key.Id, call, problem);
            return room.Relations.WithFailed(call, failed);
        }

        // The target only remembers the stream for longer.
        return call.IsEnd ? room.Relations.WithoutOutgoing(call) : SetAside(call, failed, reason);
    }

    private RoomRelations SetAside(OneWayCall call, OneWayCall failed, string problem)
    {
        var aside = failed.SetAside();
        _leaving.Add(call.Position);
        context.Monitor.SetAside(room.Type, room.Key.Id, aside, problem);
        return room.Relations.WithSetAside(call, aside);
    }
}
