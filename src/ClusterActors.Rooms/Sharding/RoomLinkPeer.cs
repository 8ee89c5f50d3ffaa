using System.Buffers;
using Akka.Actor;
using ClusterActors.Membership.Remote;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Sharding;

/// <summary>Another worker with rooms, and the batch of requests and replies for it. It belongs to a <see cref="RoomLinkActor"/>.</summary>
/// <remarks>The virtual members concern a queue and a connection of the peer's own. A peer that has neither keeps their defaults.</remarks>
/// <param name="link">The worker's link actor.</param>
internal abstract class RoomLinkPeer(ICanTell link)
{
    // An item adds less than 16 KB to its JSON, and frames hold 128,000 bytes.
    private const int MaxBatchBytes = 100_000;

    private readonly ArrayBufferWriter<byte> _batch = new();

    /// <summary>Its link actor: a path until it has sent a batch through Akka.Remote, and then the reference, which is cheaper.</summary>
    public ICanTell Link { get; set; } = link;

    /// <summary>How many items the running flush has had for it.</summary>
    public int Items { get; set; }

    public bool IsUp { get; set; }

    public bool IsReachable { get; set; } = true;

    /// <summary>Whether an item from before <see cref="AwaitBacklog"/> is still waiting.</summary>
    public virtual bool HasAwaitedBacklog => false;

    /// <summary>Takes an item. Call <see cref="Flush"/> afterwards.</summary>
    public abstract void Add(in RoomLinkOutbox.Item item);

    /// <summary>Sends what it can.</summary>
    public abstract void Flush();

    /// <inheritdoc cref="RoomLinkQueue.Holds"/>
    public virtual bool Holds(RoomCallId call) => false;

    /// <summary>Marks the items that are waiting now, for <see cref="HasAwaitedBacklog"/>.</summary>
    public virtual void AwaitBacklog()
    {
    }

    /// <summary>Notes that the reply to a call of this worker waits in the other one's queue.</summary>
    public virtual void NoteAnnounced(RoomCallId call)
    {
    }

    /// <summary>Notes that the replies which the worker has announced so far may be lost.</summary>
    public virtual void NoteLostReplies()
    {
    }

    /// <summary>Handles an event of the connection to the worker.</summary>
    /// <returns>Whether this worker's requests or their replies may have been lost.</returns>
    public virtual bool Handle(BulkEvent change) => false;

    /// <summary>Replaces the connection after a failure of Akka.Remote, unless it has just opened. TCP can take minutes to retransmit.</summary>
    public virtual void DistrustConnection()
    {
    }

    /// <summary>Closes the connection to a worker that has left, and lets the waiting calls try another one.</summary>
    public virtual void Close()
    {
    }

    protected abstract void Transmit(byte[] batch);

    /// <summary>Returns the batch for a further item, after sending it if that would not fit.</summary>
    protected IBufferWriter<byte> BatchFor(int jsonBytes)
    {
        if (_batch.WrittenCount + jsonBytes > MaxBatchBytes)
            SendBatch();
        return _batch;
    }

    protected void Write(in RoomLinkOutbox.Item item)
    {
        if (item.Request is { } request)
            RoomCodec.Write(BatchFor(item.JsonBytes), request, wantsReply: item.HasCaller);
        else
            RoomCodec.Write(BatchFor(item.JsonBytes), item.Path!.Shard, item.Reply!);
    }

    protected void SendBatch()
    {
        if (_batch.WrittenCount == 0)
            return;
        var bytes = _batch.WrittenSpan.ToArray();
        _batch.ResetWrittenCount();
        Transmit(bytes);
    }
}

/// <summary>A worker whose batches travel through Akka.Remote, because the fleet has no secret.</summary>
/// <param name="link">The worker's link actor.</param>
/// <param name="self">This worker's link actor.</param>
internal sealed class AkkaRemotePeer(ICanTell link, IActorRef self) : RoomLinkPeer(link)
{
    public override void Add(in RoomLinkOutbox.Item item) => Write(item);

    public override void Flush() => SendBatch();

    protected override void Transmit(byte[] batch) => Link.Tell(new RoomLinkBatch(batch), self);
}
