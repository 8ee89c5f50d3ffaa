using Akka.Actor;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Subscribers;
using ClusterActors.Rooms.Turns;
using ClusterActors.Rooms.Watching;

namespace ClusterActors.Rooms.Dispatch;

/// <summary>
/// The replies and messages of one room that wait for a write (R7). One batch is being written while the next one collects the turns
/// that complete meanwhile (R5). It belongs to one <see cref="Lifecycle.RoomActor"/>.
/// </summary>
/// <param name="context">The worker's rooms.</param>
/// <param name="room">The room.</param>
/// <param name="committer">Writes the batches.</param>
/// <param name="recent">Learns of each reply that leaves.</param>
internal sealed class RoomOutbox(RoomContext context, LoadedRoom room, RoomCommitter committer, RecentCalls recent)
{
    // A smaller reply adds little to the record, which is written anyway.
    private const int MaxStoredReadBytes = 1024;

    private RoomBatch? _open;

    /// <summary>The batch whose write is in flight.</summary>
    public RoomBatch? Writing { get; private set; }

    public bool IsEmpty => _open is null && Writing is null;

    /// <summary>Whether the room must wait for the write before it runs more turns.</summary>
    public bool IsFull => _open is { IsFull: true };

    /// <summary>Completes when the changes of all completed turns are durable.</summary>
    public Task Durable => (_open ?? Writing)?.Durable ?? Task.CompletedTask;

    /// <summary>The version of the last reply that has one. It is created on first use.</summary>
    public RoomVersion Version { get => field ??= RoomVersion.NewEpoch(); private set; }

    /// <summary>Learns of each reply with a version.</summary>
    public RoomWatchers? Watchers { get; set; }

    private RoomBatch Open => _open ??= new();

    /// <summary>Makes the next batch write the record.</summary>
    public void RequestWrite() => Open.NeedsWrite = true;

    /// <summary>Adds the messages and the reply of a turn that has completed.</summary>
    public void Add(RoomTurn turn, bool changesRecord)
    {
        if (changesRecord && turn.Activity is { } activity)
            (Open.Traces ??= []).Add(activity.Context);
        if (turn.Publications is { } publications)
            Open.Add(publications);
        if (turn is { Request.WantsVersion: true, MayChangeViews: true })
            Version = Version with { Count = Version.Count + 1 };
        var hasActed = turn.Publications is not null || turn.Request?.Nested is not null;
        if (turn.Request is { } request)
            Answer(request, hasActed ? turn.Reply! with { HasActed = true } : turn.Reply!, changesRecord, turn.Started);
        else if (changesRecord)
            RequestWrite();
    }

    /// <summary>Replies with the outcome of a call, and adds its receipt (R8). A resend gets one unless it is a query; see <see cref="CallState"/>.</summary>
    public void Answer(RoomRequest request, RoomReply reply, bool changesRecord, long started = 0)
    {
        reply = request.WithEffects(reply);
        if (!changesRecord && request.IsResend && room.Type.IsQuery(request.Body))
        {
            // No attempt can have an effect, so this reply is final. The caller may have a version in which the call is no query.
            reply = reply with { IsRecorded = true };
        }
        else if (changesRecord || request.IsResend)
        {
            var needsOnlyMark = !changesRecord && request.CanRestart
                && reply is { Status: RoomStatus.Done, HasActed: false, Json.Length: > MaxStoredReadBytes };
            reply = needsOnlyMark ? room.Receipts.Mark(request, reply) : room.Receipts.Record(request, reply);
            RequestWrite();
        }

        Hold(new HeldReply(request, reply, started));
    }

    /// <summary>Sends a reply once the earlier changes are durable (R7).</summary>
    public void Hold(HeldReply reply)
    {
        if (reply is { Request.WantsVersion: true, Reply.Status: RoomStatus.Done })
        {
            Watchers?.NoteReply(reply.Request.Id.Caller, Version);
            reply = reply with { Reply = reply.Reply with { Version = reply.Started == 0 ? Version with { IsStored = true } : Version } };
        }

        if (IsEmpty)
            Release(reply);
        else
            Open.Add(reply);
    }

    /// <summary>Starts the next write if there is one and none is in flight. If it takes time, its batch is sent to the actor afterwards.</summary>
    /// <returns>Whether it has already ended.</returns>
    public bool TryWriteImmediately(IActorRef actor)
    {
        if (Writing is not null || _open is not { } batch)
            return false;
        Writing = batch;
        _open = null;
        var commit = committer.CommitAsync(batch);
        if (commit.IsCompleted)
            return true;
        batch.SendAfter(commit.AsTask(), actor);
        return false;
    }

    /// <summary>Sends the replies of the batch whose write has ended, or tells their callers to try again (R3).</summary>
    public void EndWrite()
    {
        var batch = Writing!;
        Writing = null;
        if (batch.Outcome == BatchOutcome.Committed)
        {
            room.Committed = batch.Record ?? room.Committed;
            foreach (var reply in batch.Replies)
                Release(reply);
        }
        else
        {
            var status = batch.Outcome switch
            {
                BatchOutcome.Rejected => RoomStatus.Retry,
                BatchOutcome.OutOfMemory => RoomStatus.Overloaded,
                _ => RoomStatus.Interrupted,
            };
            Refuse(batch, status, batch.Problem);
        }

        if (batch.HasLostMessages || batch is { Outcome: BatchOutcome.Unknown, Publications.Count: > 0 })
            _ = LostMessages.RestartAsync(context, room.Key);
    }

    /// <summary>Drops the changes whose write has not begun.</summary>
    public void DropOpen(string problem)
    {
        Refuse(_open, RoomStatus.Retry, problem);
        _open = null;
    }

    /// <summary>Stops waiting for the write in flight.</summary>
    public void Interrupt() => Refuse(Writing, RoomStatus.Interrupted, "The room stopped while it was saving.");

    private void Release(HeldReply held)
    {
        if (held.Started != 0)
            context.Monitor.CallEnded(room.Type, held.Started);
        if (held.Reply.Status == RoomStatus.Done)
            held.Request.Nested?.Release();
        if (held.Reply.Status == RoomStatus.Forgotten)
            recent.Remove(held.Request);
        else
            recent.Set(held.Request, held.Reply);
        held.Request.ReplyTo!.OnReply(held.Reply);
    }

    private void Refuse(RoomBatch? batch, RoomStatus status, string? problem)
    {
        batch?.Abandon();
        var type = batch?.Outcome == BatchOutcome.OutOfMemory ? RoomReply.MemoryType : null;
        foreach (var held in batch?.Replies ?? [])
            recent.Refuse(held.Request, RoomReply.Of(held.Request, status, problem ?? "The room cannot save.") with { ErrorType = type });
    }
}
