using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Dispatch;

/// <summary>A reply that waits for a write.</summary>
/// <param name="Request">The request.</param>
/// <param name="Reply">Its reply.</param>
/// <param name="Started">The timestamp at which the call began to run; 0 if it did not run.</param>
internal readonly record struct HeldReply(RoomRequest Request, RoomReply Reply, long Started = 0);

/// <summary>How the write of a batch ended.</summary>
internal enum BatchOutcome
{
    /// <summary>The write has not ended, or it is unknown whether it was committed.</summary>
    Unknown,

    Committed,

    /// <summary>Certainly nothing was written.</summary>
    Rejected,

    /// <summary>Certainly nothing was written, because there was no memory for it.</summary>
    OutOfMemory,
}

/// <summary>
/// Consecutive turns that share one write, with the replies and messages that wait for it. The batch is also the message
/// that tells the room's actor that the write has ended.
/// </summary>
internal sealed class RoomBatch : INoSerializationVerificationNeeded, IDeadLetterSuppression
{
    // Half of the room for receipts, so that those of the batch before survive the write.
    private const int MaxBytes = 128 * 1024;
    private const int ItemBytes = 256;

    private readonly TaskCompletionSource _durable = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IActorRef? _actor;
    private int _bytes;

    public List<HeldReply> Replies { get; } = new(1);

    public List<Publication> Publications { get; } = [];

    /// <summary>The spans of the traced turns that have changed the record; null if there are none.</summary>
    public List<ActivityContext>? Traces { get; set; }

    /// <summary>Whether the record must be written. Otherwise the batch only waits for the one before it.</summary>
    public bool NeedsWrite { get; set; }

    /// <summary>Whether the room must wait for the write before it runs more turns.</summary>
    public bool IsFull => _bytes >= MaxBytes;

    /// <summary>Completes when the write is committed. It is cancelled if the write fails or is given up.</summary>
    public Task Durable => _durable.Task;

    /// <summary>The record that is written.</summary>
    public RoomRecord? Record { get; set; }

    public BatchOutcome Outcome { get; private set; }

    /// <summary>Whether the write was committed and not all messages could be sent.</summary>
    public bool HasLostMessages { get; set; }

    /// <summary>Why the write was not committed.</summary>
    public string? Problem { get; private set; }

    public void Add(HeldReply reply)
    {
        Replies.Add(reply);
        _bytes += ItemBytes + reply.Reply.Json.Length;
    }

    public void Add(List<Publication> publications)
    {
        Publications.AddRange(publications);
        foreach (var publication in publications)
            _bytes += ItemBytes + publication.Payload.Length;
    }

    /// <summary>Sends the batch to its room's actor when its write has ended. It allocates far less than <c>PipeTo</c>.</summary>
    public void SendAfter(Task write, IActorRef actor)
    {
        _actor = actor;
        write.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(Send);
    }

    public void Commit()
    {
        Outcome = BatchOutcome.Committed;
        _durable.TrySetResult();
    }

    public void Fail(BatchOutcome outcome, string problem)
    {
        Outcome = outcome;
        Problem = problem;
        Abandon();
    }

    public void Abandon() => _durable.TrySetCanceled();

    private void Send() => _actor!.Tell(this, ActorRefs.NoSender);
}
