using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Event;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Sharding;

/// <summary>A message that <see cref="RoomSerializer"/> sends between workers.</summary>
internal interface IRoomMessage;

/// <summary>A request on its way through the shard regions.</summary>
/// <param name="Request">The request. It loses its <see cref="RoomRequest.ReplyTo"/> when a region forwards it to another worker.</param>
/// <param name="Origin">The caller's member; null if the request has no reply.</param>
internal sealed record RoutedRequest(RoomRequest Request, Address? Origin) : IRoomMessage;

/// <summary>The requests and replies that one worker had ready for another at the same moment. See <see cref="RoomCodec"/>.</summary>
internal sealed record LinkBatch(byte[] Bytes) : IRoomMessage, IDeadLetterSuppression;

/// <summary>Sends a room's reply back to the caller's worker, through this worker's <see cref="RoomLinkActor"/>.</summary>
internal sealed class ReturnPath(IActorRef link, Address origin, int shard, bool isForPoll) : IRoomReplyTarget, INoSerializationVerificationNeeded
{
    public Address Origin => origin;

    public int Shard => shard;

    /// <summary>Whether the request is the poll of a watch.</summary>
    public bool IsForPoll => isForPoll;

    /// <summary>The reply, once there is one. The path itself is the message to the link, which saves an allocation.</summary>
    public RoomReply? Reply { get; private set; }

    public void OnReply(RoomReply reply)
    {
        Reply = reply;
        link.Tell(this, ActorRefs.NoSender);
    }
}

/// <summary>Assigns each room to a shard. The hash and the number of shards must never change, because all workers must agree.</summary>
/// <param name="link">The actor through which replies return to other workers.</param>
internal sealed class RoomShards(IActorRef link) : IMessageExtractor
{
    /// <summary>The number of shards. The coordinator moves them one after another, so more would lengthen a failover.</summary>
    public const int Count = 128;

    private const uint FnvOffset = 2166136261;
    private const uint FnvPrime = 16777619;

    private static readonly string[] Names = [.. Enumerable.Range(0, Count).Select(shard => FormattableString.Invariant($"{shard}"))];

    /// <summary>Returns the shard of a room: FNV-1a over the UTF-16 code units of <c>type/id</c>, then MurmurHash3's finalizer.</summary>
    public static int Of(RoomKey room) => Finish(Add(Add(Add(FnvOffset, room.Type), "/"), room.Id));

    /// <summary>Returns the request with a target for its reply, if its caller expects one.</summary>
    public static RoomRequest Replyable(RoutedRequest routed, IActorRef link) => routed is { Request.ReplyTo: null, Origin: { } origin }
        ? routed.Request with { ReplyTo = new ReturnPath(link, origin, Of(routed.Request.Room), routed.Request.IsPoll) }
        : routed.Request;

    public string? EntityId(object message) => (message as RoutedRequest)?.Request.Room.ToString();

    public object? EntityMessage(object message) => message is RoutedRequest routed ? Replyable(routed, link) : message;

    public string? ShardId(object message) => message is RoutedRequest routed ? Names[Of(routed.Request.Room)] : null;

    public string ShardId(string entityId, object? messageHint = null) => Names[Finish(Add(FnvOffset, entityId))];

    private static uint Add(uint hash, string text)
    {
        foreach (var character in text)
            hash = (hash ^ character) * FnvPrime;
        return hash;
    }

    private static int Finish(uint hash)
    {
        hash = (hash ^ (hash >> 16)) * 0x85ebca6b;
        hash = (hash ^ (hash >> 13)) * 0xc2b2ae35;
        return (int)((hash ^ (hash >> 16)) % Count);
    }
}
