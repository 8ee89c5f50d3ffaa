using ClusterActors.Rooms.Access;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Dispatch;

/// <summary>The requests that wait for one room. Once it is closed, it refuses all requests. It belongs to one <see cref="Lifecycle.RoomActor"/>.</summary>
/// <param name="context">The worker's rooms.</param>
/// <param name="parent">The actor's parent.</param>
/// <param name="onClosed">Called once, before the waiting requests are refused.</param>
internal sealed class RoomMailbox(RoomContext context, IRoomParent parent, Action onClosed)
{
    public const string NotRegistered = "The room type is not registered on the room's worker. Start a worker that calls AddRoom for it.";

    private readonly Queue<RoomRequest> _queue = new(1);
    private volatile RoomReply? _refusal;
    private bool _hasEntered;

    public RecentCalls Recent { get; } = new(context.Clock);

    /// <summary>Whether it still accepts requests. A closed mailbox never opens again. Read on any thread.</summary>
    public bool IsOpen => _refusal is null;

    /// <summary>The reply to all requests once the mailbox has closed.</summary>
    public RoomReply Refusal => _refusal ?? throw new InvalidOperationException("The mailbox is open.");

    public IEnumerable<RoomRequest> Waiting => _queue;

    /// <summary>The request that has waited longest.</summary>
    public RoomRequest? Next => _queue.TryPeek(out var request) ? request : null;

    /// <summary>Returns whether the room may work. It closes the mailbox if this worker is no longer entitled to the room (R2).</summary>
    /// <remarks>During an import, no room loads (R19). One that has entered is stopped by a message instead, so that it can prepare its next start.</remarks>
    public bool MayAct()
    {
        if (IsOpen && !parent.MayAct)
            Close(RoomStatus.Retry, parent.InactiveReason);
        else if (!_hasEntered && context.Node.Gate.IsImporting)
            Close(RoomStatus.Retry, WorkGate.ImportProblem);
        return IsOpen;
    }

    /// <summary>Counts the loaded room as running until <see cref="Leave"/>. It closes the mailbox instead if an import has begun.</summary>
    public void Enter()
    {
        _hasEntered = context.Node.Gate.TryEnterRoom();
        if (!_hasEntered)
            Close(RoomStatus.Retry, WorkGate.ImportProblem);
    }

    public void Leave()
    {
        if (_hasEntered)
            context.Node.Gate.LeaveRoom();
    }

    /// <summary>Returns whether a request is new and the room can handle it. Otherwise it replies.</summary>
    /// <param name="request">The request.</param>
    /// <param name="type">The room type, which is known unless the mailbox is closed.</param>
    /// <param name="outbox">The outbox, once the room is loaded.</param>
    public bool TryAdmit(RoomRequest request, RoomType? type, RoomOutbox? outbox)
    {
        if (Recent.TryBegin(request) is { } known)
            ReplyToDuplicate(request, known, outbox);
        else if (!IsOpen)
            RefuseAsClosed(request);
        else if (!type!.Handles(request.Body))
            Recent.Refuse(request, RoomStatus.Unknown, type.State is null ? NotRegistered : DoesNotHandle(type));
        else if (AccessRules.RefusalOf(request, type) is { } refusal)
            Recent.Refuse(request, refusal);
        else
            return true;
        return false;
    }

    /// <summary>Queues an admitted request, or refuses it if too many are waiting.</summary>
    public void Enqueue(RoomRequest request, RoomType type)
    {
        if (!IsOpen)
        {
            RefuseAsClosed(request);
        }
        else if (_queue.Count < context.Options.MailboxSize)
        {
            _queue.Enqueue(request);
        }
        else
        {
            var problem = $"{_queue.Count} calls are waiting for the room, which is RoomOptions.MailboxSize.";
            context.Monitor.Failed(type, request.Room.Id, "enqueue", problem);
            Recent.Refuse(request, RoomStatus.Overloaded, problem);
        }
    }

    public RoomRequest Dequeue() => _queue.Dequeue();

    /// <summary>Offers each waiting request to a function, and removes those that it has answered.</summary>
    public void AnswerOutOfOrder(Func<RoomRequest, bool> tryAnswer)
    {
        for (var count = _queue.Count; count > 0; count--)
        {
            var request = _queue.Dequeue();
            if (!tryAnswer(request))
                _queue.Enqueue(request);
        }
    }

    /// <summary>Refuses the queued requests and all later ones. The running turn and the writes continue.</summary>
    public void Close(RoomStatus status, string problem, string? errorType = null)
    {
        if (!IsOpen)
            return;
        _refusal = RoomReply.Of(default(RoomCallId), status, problem) with { ErrorType = errorType };
        onClosed();
        while (_queue.TryDequeue(out var request))
            RefuseAsClosed(request);
    }

    private static string DoesNotHandle(RoomType type) => $"The room's worker has a version of {type.Class.Name} that does not handle this call.";

    private void ReplyToDuplicate(RoomRequest request, RoomReply known, RoomOutbox? outbox)
    {
        if (known.Status == RoomStatus.InProgress || known.IsRecorded || known.IsDenial || !request.IsResend)
        {
            request.ReplyTo!.OnReply(known);
        }
        else if (!IsOpen)
        {
            request.ReplyTo!.OnReply(Refusal with { Id = request.Id });
        }
        else
        {
            Recent.Set(request, null);
            outbox!.Answer(request, known, changesRecord: false);
        }
    }

    // The next actor can delete a room, whatever keeps this one from running it.
    private void RefuseAsClosed(RoomRequest request) =>
        Recent.Refuse(request, request.Body.Kind == RequestKind.Delete ? Refusal with { Status = RoomStatus.Retry } : Refusal);
}
