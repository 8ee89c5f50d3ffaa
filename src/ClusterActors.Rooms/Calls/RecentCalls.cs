using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Calls;

/// <summary>
/// The calls that one actor has accepted, the last of each slot. It keeps a slow call from running again when its caller
/// resends it, whether or not the call saves. It is not stored.
/// </summary>
internal sealed class RecentCalls(RoomClock clock)
{
    /// <param name="Sequence">The sequence number of the call.</param>
    /// <param name="Deadline">Its deadline.</param>
    /// <param name="Reply">Its reply; <see langword="null"/> while it is queued, running or waiting for a write.</param>
    /// <param name="SentTo">Where the reply has gone, if that is another worker.</param>
    private record struct Entry(long Sequence, long Deadline, RoomReply? Reply, IQueuedReplyTarget? SentTo = null);

    private const int FirstPruneAt = 16;

    private readonly Dictionary<(long Caller, int Slot), Entry> _bySlot = [];
    private int _pruneAt = FirstPruneAt;

    /// <summary>Notes a request as in progress, unless its call is known.</summary>
    /// <returns><see langword="null"/> for a new call; otherwise the call's reply, or <see cref="RoomStatus.InProgress"/>.</returns>
    /// <remarks>A call whose reply waits for the network is still in progress. Another reply would cost a write, and add to the backlog.</remarks>
    public RoomReply? TryBegin(RoomRequest request)
    {
        if (_bySlot.Count >= _pruneAt)
            Prune();
        ref var entry = ref CollectionsMarshal.GetValueRefOrAddDefault(_bySlot, SlotOf(request), out var exists);
        if (exists && entry.Sequence >= request.Id.Sequence)
        {
            if (entry.Sequence > request.Id.Sequence || entry.Reply is null || entry.SentTo is { IsQueued: true })
                return RoomReply.Of(request, RoomStatus.InProgress);
            entry.SentTo = request.ReplyTo as IQueuedReplyTarget;
            return entry.Reply;
        }

        entry = new Entry(request.Id.Sequence, request.Deadline, null);
        return null;
    }

    /// <summary>Notes the reply of a call, or with <see langword="null"/> that it is in progress again.</summary>
    public void Set(RoomRequest request, RoomReply? reply)
    {
        ref var entry = ref CollectionsMarshal.GetValueRefOrNullRef(_bySlot, SlotOf(request));
        if (!Unsafe.IsNullRef(ref entry) && entry.Sequence == request.Id.Sequence)
            (entry.Reply, entry.SentTo) = (reply, request.ReplyTo as IQueuedReplyTarget);
    }

    /// <summary>Forgets a call that has not run, so that its next attempt can.</summary>
    public void Remove(RoomRequest request)
    {
        if (_bySlot.TryGetValue(SlotOf(request), out var entry) && entry.Sequence == request.Id.Sequence)
            _bySlot.Remove(SlotOf(request));
    }

    /// <summary>Replies to a request that has not run, and forgets its call.</summary>
    public void Refuse(RoomRequest request, RoomStatus status, string problem) => Refuse(request, RoomReply.Of(request, status, problem));

    /// <inheritdoc cref="Refuse(RoomRequest, RoomStatus, string)"/>
    public void Refuse(RoomRequest request, RoomReply reply)
    {
        Remove(request);
        request.ReplyTo!.OnReply(request.WithEffects(reply) with { Id = request.Id });
    }

    private static (long Caller, int Slot) SlotOf(RoomRequest request) => (request.Id.Caller, request.Id.Slot);

    private void Prune()
    {
        var now = clock.Now;
        foreach (var (slot, entry) in _bySlot)
        {
            if (entry.Reply is not null && Tolerances.HasExpired(entry.Deadline, now))
                _bySlot.Remove(slot);
        }

        _pruneAt = Math.Max(FirstPruneAt, 2 * _bySlot.Count);
    }
}
