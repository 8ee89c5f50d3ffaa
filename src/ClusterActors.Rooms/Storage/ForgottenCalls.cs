using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Storage;

/// <summary>Corrects the times up to which a room has forgotten calls and streams, if a clock that was ahead has put them into the future.</summary>
/// <remarks>
/// The room refuses requests from before those times, because they may be repetitions. Without a correction, that would be all requests. It goes on
/// refusing the resends of calls from before the correction, and this actor also refuses the requests that bear a wrong time.
/// It belongs to one <see cref="Lifecycle.RoomActor"/>.
/// </remarks>
internal sealed class ForgottenCalls
{
    private long _wrongUpTo;

    /// <summary>Takes back the times that are further ahead than any call lasts.</summary>
    /// <param name="receipts">The room's receipts, which are changed.</param>
    /// <param name="relations">Its relations.</param>
    /// <param name="now">The current time.</param>
    /// <param name="longestCall">For how many milliseconds a call can arrive after its first attempt.</param>
    /// <returns>The corrected relations.</returns>
    public RoomRelations FollowClock(CallReceipts receipts, RoomRelations relations, long now, long longestCall)
    {
        // The wrong clock has also dropped the receipts of calls with a correct time, whose resends may still arrive.
        if (Corrected(receipts.ForgottenUpTo, now, longestCall) != receipts.ForgottenUpTo)
            receipts.ForgottenUpTo = now + Tolerances.ClockSkew;
        receipts.ResendsForgottenUpTo = Corrected(receipts.ResendsForgottenUpTo, now, longestCall);
        return Corrected(relations.ForgottenUpTo, now, longestCall) is var upTo && upTo == relations.ForgottenUpTo
            ? relations
            : relations with { ForgottenUpTo = upTo };
    }

    /// <summary>Lets the streams that ended in the future end now. They would otherwise stay, and leave no space for the present ones.</summary>
    public RoomRelations WithPresentEnds(RoomRelations relations, long now, long longestCall) => relations.Incoming
        .Where(stream => Corrected(stream.EndedAt, now, longestCall) != stream.EndedAt)
        .Aggregate(relations, (all, stream) => all with { Incoming = all.Incoming.Replace(stream, stream with { EndedAt = now }) });

    /// <summary>Returns the reply to a request that the room would have refused without the correction, and that bears a wrong time.</summary>
    public RoomReply? Find(RoomRequest request, long now) => request.SentAt <= _wrongUpTo && request.SentAt > now + Tolerances.ClockSkew
        ? CallReceipts.TooOld(request)
        : null;

    private long Corrected(long upTo, long now, long longestCall)
    {
        if (upTo <= now + longestCall)
            return upTo;
        _wrongUpTo = Math.Max(_wrongUpTo, upTo);
        return Math.Max(now - longestCall, 0);
    }
}
