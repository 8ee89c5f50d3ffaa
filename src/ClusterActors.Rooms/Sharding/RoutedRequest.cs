using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Event;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Sharding;

/// <summary>A message that <see cref="RoomSerializer"/> sends between workers.</summary>
internal interface IRoomMessage;

/// <summary>A request on its way through the shard regions.</summary>
/// <param name="Request">The request. It loses its <see cref="RoomRequest.ReplyTo"/> when a region forwards it to another worker.</param>
/// <param name="Origin">The caller's member; null if the request has no reply.</param>
internal sealed record RoutedRequest(RoomRequest Request, Address? Origin) : IRoomMessage;

/// <summary>The requests and replies that one worker had ready for another at the same moment. See <see cref="RoomCodec"/>.</summary>
/// <remarks>An empty batch reports that its sender may have lost messages.</remarks>
internal sealed record RoomLinkBatch(byte[] Bytes) : IRoomMessage, IDeadLetterSuppression;

/// <summary>Sends a room's reply back to the caller's worker, through this worker's <see cref="RoomLinkActor"/>.</summary>
internal sealed class ReturnPath(RoomLinkOutbox link, Address origin, RoomRequest request) : IQueuedReplyTarget
{
    private int _queued;

    public Address Origin => origin;

    public int Shard { get; } = RoomShards.Of(request.Room);

    public bool IsPoll { get; } = request.Body is WatchRequest;

    /// <summary>The deadline of the call. The sender of a one-way call waits longer, to learn that it was cancelled, and a poll for a backlog.</summary>
    public long AwaitedUntil { get; } = request.Deadline + request.Body switch
    {
        OneWayRequest => Tolerances.GracePeriod,
        WatchRequest => WatchPoll.MaxBacklog,
        _ => 0,
    };

    public bool IsQueued => Volatile.Read(ref _queued) > 0;

    /// <summary>Notes that a reply has entered or left a queue. A poll can have several there.</summary>
    public void NoteQueued(bool isQueued) => Interlocked.Add(ref _queued, isQueued ? 1 : -1);

    public void OnReply(RoomReply reply) => link.Return(this, reply);
}

/// <summary>Tells Akka.Cluster.Sharding the entity and the shard of a request.</summary>
/// <param name="link">Returns the replies to other workers.</param>
internal sealed class RoomExtractor(RoomLinkOutbox link) : IMessageExtractor
{
    private static readonly string[] Names = [.. Enumerable.Range(0, RoomShards.Count).Select(shard => FormattableString.Invariant($"{shard}"))];

    /// <summary>Returns the request with a target for its reply, if its caller expects one.</summary>
    public static RoomRequest Replyable(RoutedRequest routed, RoomLinkOutbox link) => routed is { Request.ReplyTo: null, Origin: { } origin }
        ? routed.Request with { ReplyTo = new ReturnPath(link, origin, routed.Request) }
        : routed.Request;

    public string? EntityId(object message) => (message as RoutedRequest)?.Request.Room.ToString();

    public object? EntityMessage(object message) => message is RoutedRequest routed ? Replyable(routed, link) : message;

    public string? ShardId(object message) => message is RoutedRequest routed ? Names[RoomShards.Of(routed.Request.Room)] : null;

    public string ShardId(string entityId, object? messageHint = null) => Names[RoomShards.OfEntity(entityId)];
}
