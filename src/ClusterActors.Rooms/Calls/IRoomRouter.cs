using Akka.Actor;
using Akka.Event;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Calls;

/// <summary>Delivers requests to their rooms, wherever they live.</summary>
internal interface IRoomRouter
{
    /// <summary>Whether it is this worker's turn to restart the alarm scanners that have moved. One worker is enough for a fleet.</summary>
    bool KeepsScanners => true;

    /// <summary>Whether no other worker can have taken over this one's rooms. It needs no thread of the pool to become false.</summary>
    bool HoldsLease => true;

    /// <summary>Returns which workers have a projection.</summary>
    ProjectionPeers PeersOf(ProjectionClass projection) => ProjectionPeers.Alone;

    /// <summary>Returns whether a worker has the room type of a canary without its projection. This worker may have neither.</summary>
    bool HasOutsiders(IndexEntry.Canary canary) => false;

    /// <summary>Returns whether something has happened that can have lost an attempt or its reply. A router that cannot tell returns true.</summary>
    /// <param name="room">The attempt's room.</param>
    /// <param name="sentAt">The value of <see cref="Time.RoomClock.Uptime"/> when it was sent.</param>
    bool MayHaveLost(RoomKey room, long sentAt) => true;

    /// <summary>
    /// Delivers a request at most once, and each reply at most once. Either may be lost, because the caller sends the request
    /// again. Called on any thread, also on event loops. Must not block or throw.
    /// </summary>
    /// <remarks>
    /// Pass the reply to <see cref="RoomRequest.ReplyTo"/> or to <see cref="RoomCaller.OnReply"/>. If the request certainly
    /// was not delivered, reply <see cref="RoomStatus.Retry"/>, so that the caller can report that the call did not run.
    /// </remarks>
    void Send(RoomRequest request);
}

/// <summary>What the actor of a room needs from its parent.</summary>
internal interface IRoomParent
{
    /// <summary>
    /// Whether this worker is certainly still entitled to its rooms (R2). Read on any thread before each call, alarm and timer,
    /// so it must be cheap. When it is false, a room closes and replies <see cref="RoomStatus.Retry"/>.
    /// </summary>
    bool MayAct { get; }

    /// <summary>Why <see cref="MayAct"/> is false, as a sentence.</summary>
    string InactiveReason => "The room's worker may have been removed from the cluster.";

    /// <summary>Whether a room that is told to stop can start on another worker.</summary>
    bool MovesRooms => false;

    /// <summary>
    /// The message that an idle room sends to its parent. The parent answers with <see cref="StopRoom"/>, and holds later
    /// requests back for the next actor of that room.
    /// </summary>
    object Passivate { get; }
}

/// <summary>Stops a room's actor once its running call and its saves have finished. Queued calls are told to retry.</summary>
internal sealed record StopRoom : INoSerializationVerificationNeeded, IDeadLetterSuppression
{
    public static StopRoom Instance { get; } = new();
}

/// <summary>The router of a node that cannot use rooms.</summary>
/// <param name="reason">Why, and what to do.</param>
internal sealed class RefusingRouter(string reason) : IRoomRouter
{
    public string Reason => reason;

    public void Send(RoomRequest request) => request.ReplyTo?.OnReply(RoomReply.Of(request, RoomStatus.Refused, reason));
}

/// <summary>Sends replies to an actor.</summary>
internal sealed class ActorReplyTarget(IActorRef actor) : IRoomReplyTarget
{
    public void OnReply(RoomReply reply) => actor.Tell(reply, ActorRefs.NoSender);
}

/// <summary>Asks a room to stop if it has been idle for some time.</summary>
/// <param name="Time">The time.</param>
/// <param name="IsEviction">Whether memory is short. Otherwise the time is <see cref="RoomOptions.IdleTimeout"/>.</param>
internal sealed record StopIfIdle(TimeSpan Time, bool IsEviction) : INoSerializationVerificationNeeded, IDeadLetterSuppression;
