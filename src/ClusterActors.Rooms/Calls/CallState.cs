using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Calls;

/// <summary>Where a call stands. Any phase can be followed by <see cref="Ended"/>.</summary>
/// <remarks>
/// <code>
/// New --> Sent --(a reply asks for another attempt, or a worker is lost)--> Pausing --(the pause is over)--> Sent
///         Sent --(the room holds a poll)----------------------------------> Held -----(after 5 s)----------> Sent
///         Sent --(evidence of a loss, or the last resort)------------------------------------------------> Sent
///         Sent --(the deadline passes)------------------------------------> Overdue
/// </code>
/// The reply to an earlier attempt can also lead to Pausing or Held from a later phase. No attempt follows the deadline, whatever the phase.
/// </remarks>
internal enum CallPhase : byte
{
    /// <summary>It has a slot, and has made no attempt.</summary>
    New,

    /// <summary>An attempt is on its way. The next one needs evidence of a loss.</summary>
    Sent,

    /// <summary>The next attempt follows at its time, without evidence.</summary>
    Pausing,

    /// <summary>The room holds the poll. It is repeated only in case a push gets lost.</summary>
    Held,

    /// <summary>The deadline has passed. A one-way call or a poll can still wait for the reply to its last attempt.</summary>
    Overdue,

    Ended,
}

/// <summary>What the <see cref="PendingCall"/> must do after a change of its state.</summary>
internal enum CallStep : byte
{
    None,
    Send,

    /// <summary>Send an attempt that an earlier one may precede or follow.</summary>
    Resend,

    /// <summary>Have a sweep make the next attempt soon.</summary>
    Pause,

    /// <summary>Make the call anew under another id, because the room has stored only its mark.</summary>
    Restart,

    /// <summary>Give the reply to the caller.</summary>
    Finish,

    TimeOut,
}

/// <summary>What the caller's worker knows of the last attempt and its reply.</summary>
internal enum Whereabouts : byte
{
    /// <summary>Nothing speaks for a loss, so the call is only slow.</summary>
    Unknown,

    MayBeLost,

    /// <summary>The room's worker has announced the reply, so a further attempt would be in vain.</summary>
    ReplyIsQueued,
}

/// <summary>Decides when a call makes an attempt, and which reply ends it. Its times are values of <see cref="RoomClock.Uptime"/>.</summary>
/// <remarks>
/// It counts the attempts that are unaccounted for. While there is one, the call may have happened, and further attempts are
/// resends, whose outcome the room always stores. A reply is final if it is stored, or if it accounts for the last
/// attempt. No other attempt can then contradict it. A denial is never stored, so it is accepted after a while, as one that may have happened.
/// <para>
/// A resend therefore costs a write even if the call only reads, and resending slow calls would sustain an overload. An attempt is repeated when
/// a reply asks for it, when the router may have lost it, or as the last resort of the <see cref="RoomCaller"/>.
/// </para>
/// <para>A query has no effect, so it accepts the outcome of any attempt.</para>
/// </remarks>
/// <param name="Kind">The kind of its request.</param>
/// <param name="IsQuery">Whether it is an <see cref="IRoomQuery{TReply}"/>.</param>
/// <param name="Timeout">How many milliseconds it has.</param>
/// <param name="Deadline">When those are over.</param>
internal readonly record struct CallState(RequestKind Kind, bool IsQuery, long Timeout, long Deadline)
{
    private const int FirstResendMilliseconds = 400;
    private const int FirstRetryMilliseconds = 10;
    private const int LastResortMilliseconds = 10_000;
    private const int HeldPollMilliseconds = 5000;

    // With a heap limit, the server GC of .NET can fail the allocation of a large object during a collection, however much memory is free.
    // These attempts span more than half a second, and so outlast that.
    private const int MemoryRetries = 5;

    // A room's next actor may have dropped a reply that is still on its way from the previous one.
    private const int LateReplyMilliseconds = 5000;

    // The sender of a one-way call waits beyond the deadline, to learn that the target has cancelled the call and is not just unreachable.
    private const long OneWayLinger = Tolerances.GracePeriod + Tolerances.ClockSkew;

    public CallPhase Phase { get; private init; }

    /// <summary>When the last attempt was sent.</summary>
    public long SentAt { get; private init; }

    /// <summary>Whether a reply has arrived since then. The result of a first attempt does not count, because it was only slow.</summary>
    public bool HasReply { get; private init; }

    /// <summary>Why the call has no result yet, for the error of its timeout.</summary>
    public string? Problem { get; private init; }

    /// <summary>Whether an attempt may have run without a reply that tells of it.</summary>
    public bool MayHaveHappened => Unaccounted > 0;

    /// <summary>The earliest time of the next attempt.</summary>
    private long RepeatAt { get; init; }

    private int Unaccounted { get; init; }

    /// <summary>The attempts that lengthen the pauses.</summary>
    private int Attempts { get; init; }

    private int FailedAllocations { get; init; }

    /// <summary>Whether an earlier attempt has brought an unrecorded result, so that the last one will probably bring the recorded one.</summary>
    private bool ExpectsRecord { get; init; }

    /// <summary>When a reply first arrived that may have overtaken the real result.</summary>
    private long? DoubtedAt { get; init; }

    private bool IsPoll => Kind == RequestKind.Watch;

    /// <summary>Whether only <see cref="Whereabouts.MayBeLost"/> would make it send an attempt now.</summary>
    public bool NeedsEvidence(long now) => Phase == CallPhase.Sent && now >= RepeatAt && !(IsPoll && now - SentAt >= HeldPollMilliseconds);

    /// <summary>Whether this is a poll that its room is probably holding, so that its next tick may be a second late.</summary>
    public bool IsHeld(long now, Whereabouts whereabouts) => Phase == CallPhase.Held || (IsPoll && IsDue(now) && !HasReasonToRepeat(now, whereabouts));

    /// <summary>From when the call may be resent without evidence, if at all. That leaves it most of a short timeout.</summary>
    public long? LastResortAt(Whereabouts whereabouts) => Phase == CallPhase.Sent && whereabouts != Whereabouts.ReplyIsQueued
        ? Math.Max(SentAt + Math.Min(Timeout / 3, LastResortMilliseconds), RepeatAt)
        : null;

    /// <summary>Makes an attempt, unless the call has ended.</summary>
    public (CallState, CallStep) Attempt(long now)
    {
        if (Phase == CallPhase.Ended)
            return (this, CallStep.None);
        var next = this with
        {
            Phase = CallPhase.Sent,
            SentAt = now,
            RepeatAt = now + (FirstResendMilliseconds << Math.Min(Math.Min(Unaccounted, Attempts), 2)),
            Unaccounted = Unaccounted + 1,
            Attempts = Attempts + 1,
            HasReply = false,
            ExpectsRecord = false,
        };
        return (next, Unaccounted == 0 ? CallStep.Send : CallStep.Resend);
    }

    /// <summary>Makes the next attempt when that is due, or reports the timeout.</summary>
    public (CallState, CallStep) OnTick(long now, Whereabouts whereabouts)
    {
        if (now < Deadline)
            return IsDue(now) && HasReasonToRepeat(now, whereabouts) ? Attempt(now) : (this, CallStep.None);
        var linger = Kind == RequestKind.OneWay ? OneWayLinger : IsPoll && whereabouts == Whereabouts.ReplyIsQueued ? WatchPoll.MaxBacklog : 0;
        return (Phase == CallPhase.Sent ? this with { Phase = CallPhase.Overdue } : this, now >= Deadline + linger ? CallStep.TimeOut : CallStep.None);
    }

    /// <summary>Makes the next attempt due, and starts the pauses between attempts anew.</summary>
    public CallState OnWorkerLost() => Phase is CallPhase.New or CallPhase.Ended ? this : this with { Phase = CallPhase.Pausing, RepeatAt = 0, Attempts = 0 };

    public CallState OnAnnounced() => this with { Problem = CallFailures.ReplyWasQueued };

    public (CallState, CallStep) OnReply(RoomReply reply, long now)
    {
        var next = this with { HasReply = HasReply || reply is not { Status: RoomStatus.Done, IsRecorded: false } };
        if (Phase == CallPhase.Ended)
            return (next, CallStep.None);
        if (reply.Status is RoomStatus.Retry or RoomStatus.InProgress or RoomStatus.Interrupted)
            return next.KeepTrying(reply, now);

        // No further attempt would get a stored reply instead of these. The reply to another attempt can still arrive, however.
        var staysUnrecorded = reply is { Status: RoomStatus.Forgotten } or { IsDenial: true, IsRecorded: false };
        if (staysUnrecorded && Unaccounted > 1 && now - (DoubtedAt ?? now) < LateReplyMilliseconds)
            return (next with { DoubtedAt = DoubtedAt ?? now }).KeepTrying(reply, now);
        if (reply is { Status: RoomStatus.Overloaded, ErrorType: RoomReply.MemoryType } && FailedAllocations < MemoryRetries)
            return (next with { FailedAllocations = FailedAllocations + 1 }).KeepTrying(reply, now);
        if (reply.ErrorType == RoomReply.MarkType)
            return (next.End(), CallStep.Restart);

        // A recorded reply speaks for all attempts, and any other only for its own.
        if (reply.IsRecorded || IsQuery)
            return (next with { Phase = CallPhase.Ended, Unaccounted = 0 }, CallStep.Finish);
        return staysUnrecorded || Unaccounted == 1
            ? (next with { Phase = CallPhase.Ended, Unaccounted = Math.Max(Unaccounted - 1, 0) }, CallStep.Finish)
            : next.KeepTrying(reply, now);
    }

    /// <summary>Ends the call without a final reply.</summary>
    public CallState End() => this with { Phase = CallPhase.Ended };

    private bool IsDue(long now) => Phase is not (CallPhase.New or CallPhase.Ended) && now >= RepeatAt;

    private bool HasReasonToRepeat(long now, Whereabouts whereabouts) =>
        whereabouts == Whereabouts.MayBeLost || (whereabouts == Whereabouts.Unknown && !NeedsEvidence(now));

    private (CallState, CallStep) KeepTrying(RoomReply reply, long now)
    {
        // An interrupted attempt may have saved, so it stays unaccounted for.
        var next = reply.Status == RoomStatus.Interrupted ? this : this with { Unaccounted = Math.Max(Unaccounted - 1, 0) };
        if (reply.Status == RoomStatus.InProgress && IsPoll)
            return (next with { Phase = CallPhase.Held, RepeatAt = now + HeldPollMilliseconds }, CallStep.None);
        if (reply.Status == RoomStatus.InProgress && !ExpectsRecord)
            return (next, CallStep.None);

        // A further attempt would only fetch a large reply once more.
        if (reply.Status == RoomStatus.Done && next.Unaccounted > 0 && !HasReply)
            return (next with { ExpectsRecord = true }, CallStep.None);
        var pause = FirstRetryMilliseconds << Math.Min(Attempts, 5);
        return (next with { Phase = CallPhase.Pausing, RepeatAt = now + pause, ExpectsRecord = false, Problem = reply.Error }, CallStep.Pause);
    }
}
