using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Sharding;

/// <summary>Keeps a burst of requests out of Akka.Remote while the home of their shard is unknown. It belongs to a <see cref="RoomLinkActor"/>.</summary>
/// <remarks>
/// The region forwards requests on the connection of the heartbeats, so it gets only a few kilobytes for a shard. Later requests wait here, and a
/// probe takes their place. The requests then go to the worker that has replied to it. A probe can be lost like any request, so the resends of the
/// waiting calls repeat it.
/// </remarks>
/// <param name="connections">The clock and the limit.</param>
/// <param name="deliver">Passes a probe to the region.</param>
internal sealed class UnplacedRequests(RoomLinkConnections connections, Action<RoomRequest> deliver)
{
    private sealed class Shard(RoomLinkQueue waiting)
    {
        public RoomLinkQueue Waiting => waiting;

        /// <summary>How much the region has got since the last reply.</summary>
        public int ForwardedBytes { get; set; }

        /// <summary>The room of the last of those requests.</summary>
        public RoomKey? LastForwarded { get; set; }

        public long ProbedAt { get; set; }
    }

    private const int MaxForwardedBytes = 4096;

    // About what the codec and Akka.Remote add to the JSON.
    private const int EnvelopeBytes = 256;

    private const int ProbePauseMilliseconds = 400;

    // The resends of one sweep share a probe.
    private const int ResendPauseMilliseconds = 20;

    private readonly Shard?[] _shards = new Shard?[RoomShards.Count];
    private readonly long _caller = Random.Shared.NextInt64();
    private long _probes;

    /// <summary>Takes over a request that has a caller, unless the region may get it.</summary>
    public bool TryHold(int number, RoomRequest request)
    {
        var shard = _shards[number] ??= new Shard(new RoomLinkQueue(connections.Clock, connections.MaxQueuedBytes));
        var (bytes, isFirst) = (request.Body.Wire.Payload.Length + EnvelopeBytes, shard.Waiting.IsEmpty);

        // A room of this worker replies to its caller directly, so no reply releases its shard.
        if (shard.LastForwarded is { } earlier && connections.IsLive(earlier))
            (shard.ForwardedBytes, shard.LastForwarded) = (0, null);
        if (isFirst && shard.ForwardedBytes + bytes <= MaxForwardedBytes)
        {
            (shard.ForwardedBytes, shard.LastForwarded) = (shard.ForwardedBytes + bytes, request.Room);
            return false;
        }

        if (shard.Waiting.Holds(request.Id))
        {
            request.ReplyTo!.OnReply(RoomReply.Of(request, RoomStatus.InProgress));
        }
        else if (!shard.Waiting.TryAdd(new RoomLinkOutbox.Item(request, null, null)))
        {
            connections.OnOverflow($"the worker with shard {number}");
            request.ReplyTo!.OnReply(RoomReply.Of(request, RoomStatus.Retry, "too many calls are waiting for the room's shard"));
        }

        var now = connections.Clock.Uptime;
        if (isFirst || now - shard.ProbedAt >= (request.IsResend ? ResendPauseMilliseconds : ProbePauseMilliseconds))
        {
            shard.ProbedAt = now;
            deliver(new RoomRequest(request.Room, CallRequest.Probe, new RoomCallId(_caller, 0, ++_probes), request.SentAt, request.Deadline));
        }

        return true;
    }

    /// <summary>Notes a reply for a shard, and returns the requests that have waited for it, if any.</summary>
    public RoomLinkQueue? Release(int number)
    {
        var shard = _shards[number];
        _shards[number] = null;
        return shard?.Waiting;
    }
}
