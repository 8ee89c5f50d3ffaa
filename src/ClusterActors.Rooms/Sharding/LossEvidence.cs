using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Sharding;

/// <summary>Records the events that can lose a request or its reply, so that a caller can tell a lost call from a slow one. Thread-safe.</summary>
/// <remarks>Slowness alone must cause none of these events. A missed heartbeat or a failed save therefore is no evidence.</remarks>
internal sealed class LossEvidence(RoomClock clock)
{
    /// <summary>How long losses can continue after an event. Akka.Remote drops messages for 1 s after a failure, and gossip takes time.</summary>
    public const long AftermathMilliseconds = 2000;

    // How much longer the coordinator may take to learn that a worker has gone.
    private const long CoordinatorLagMilliseconds = 8000;

    // Attempts up to these values of RoomClock.Uptime may be lost.
    private readonly long[] _untilByShard = new long[RoomShards.Count];
    private long _untilForAll;
    private long _connectedAt;

    /// <summary>Notes an event that can affect any call. A caller does not know through which workers its requests pass.</summary>
    public void NoteForAll() => Volatile.Write(ref _untilForAll, clock.Uptime + AftermathMilliseconds);

    /// <summary>Notes a new connection. It follows losses and causes none, so the calls that have waited for it are sent only once.</summary>
    public void NoteConnected() => Volatile.Write(ref _connectedAt, clock.Uptime);

    /// <summary>Notes that this worker starts as a new member. That ends the aftermath of its previous membership.</summary>
    public void NoteNewMembership()
    {
        NoteConnected();
        Volatile.Write(ref _untilForAll, long.MinValue);
    }

    public void NoteForShard(int shard) => Volatile.Write(ref _untilByShard[shard], clock.Uptime + AftermathMilliseconds);

    /// <summary>Notes that the region has sent a shard's waiting requests to its home. Soon after another event, that can be a lost worker.</summary>
    public void NoteNewHome(int shard)
    {
        if (clock.Uptime <= Volatile.Read(ref _untilForAll) + CoordinatorLagMilliseconds)
            NoteForShard(shard);
    }

    /// <inheritdoc cref="IRoomRouter.MayHaveLost"/>
    public bool MayHaveLost(RoomKey room, long sentAt) => sentAt <= Volatile.Read(ref _connectedAt)
        || sentAt <= Volatile.Read(ref _untilForAll) || sentAt <= Volatile.Read(ref _untilByShard[RoomShards.Of(room)]);
}
