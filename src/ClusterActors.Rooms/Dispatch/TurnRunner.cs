using System.Diagnostics.CodeAnalysis;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Keys;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Telemetry;
using ClusterActors.Rooms.Time;
using ClusterActors.Rooms.Turns;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Dispatch;

/// <summary>Runs one turn of a room at a time, cancels it at its deadline, and applies or drops its changes (R5).</summary>
/// <remarks>It belongs to one <see cref="Lifecycle.RoomActor"/>.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "The source has no timer, and abandoned code may still use its token.")]
internal sealed class TurnRunner(RoomContext context, LoadedRoom room, LiveRoom live, RoomMailbox mailbox, RoomOutbox outbox, ReleasedKeys released)
{
    private const string WasLate = "The room was still running the call at its deadline.";

    private readonly RoomVisits? _visits = room.Type.HasRules ? new RoomVisits(room, live, outbox) : null;
    private CancellationTokenSource _cancel = new();
    private long _abandonAt = CheckTimer.Never;

    public RoomTurn? Current { get; private set; }

    /// <summary>Whether the room in memory can no longer be trusted, so that the changes of its turn are dropped (R3).</summary>
    public bool IsDiscarded { get; private set; }

    /// <summary>When <see cref="CancelIfLate"/> is due, as in <see cref="RoomClock.Now"/>.</summary>
    public long NextCheck => Current is { } turn && !IsLate ? turn.Deadline : _abandonAt;

    /// <summary>Whether turns must wait for segments. They cannot if the write that leads to those waits for a turn.</summary>
    public bool IsLagging => room.Record.IsLagging && _visits is not { PostponesWrite: true };

    private bool IsLate => _abandonAt != CheckTimer.Never;

    private RoomMonitor Monitor => context.Monitor;

    public void Start(RoomTurn turn)
    {
        Current = turn;
        RunJournals.Begin(context, room, turn, released);
        turn.Start(live.Actor, _cancel.Token);
    }

    /// <summary>Stores the calls to other rooms that the turn has recorded, so that they can leave.</summary>
    public void SaveJournal(RoomTurn turn)
    {
        if (IsDiscarded)
            turn.Nested?.Close(isAbandoned: true);
        else
            RunJournals.Save(context, room, outbox, turn);
    }

    /// <summary>Cancels the turn if its deadline has passed.</summary>
    /// <returns>The turn, if it has ignored its cancellation for so long that it must be abandoned.</returns>
    public RoomTurn? CancelIfLate(long now)
    {
        if (Current is not { } turn || now < NextCheck)
            return null;
        if (IsLate)
            return turn;
        Monitor.Stuck(room.Type, room.Key.Id, OperationOf(turn), $"{turn} is still running at its deadline, and is cancelled.");
        _abandonAt = now + Tolerances.GracePeriod;
        _ = _cancel.CancelAsync();
        return null;
    }

    public void End(RoomTurn turn, bool isAbandoned)
    {
        var wasLate = IsLate;
        Release();
        if (turn.Nested is not null)
            SaveJournal(turn);
        if (!IsDiscarded && (isAbandoned || turn.Failure is not null))
            RunJournals.Fail(context, room, outbox, turn, isAbandoned);
        if (isAbandoned)
            room.Abandon(turn);
        if (IsDiscarded)
        {
            if (turn.Request is { } request)
                mailbox.Recent.Refuse(request, mailbox.Refusal);
            return;
        }

        if (turn.Kind == TurnKind.Call)
            live.CountCall();
        if (_visits is not null)
            _visits.Note(turn);
        else if (turn.Kind is not (TurnKind.Timer or TurnKind.View))
            live.NoteUse();
        var failure = isAbandoned
            ? new RefusedException(RoomStatus.Retry, $"{turn} ignores its cancellation, so it is abandoned together with the room's object.")
            : turn.Failure;
        if (failure is not null)
            EndFailed(turn, failure, wasLate);
        else if (turn.Kind != TurnKind.View)
            EndCompleted(turn);
        if (failure is null && turn is { Kind: TurnKind.Alarm, Nested: { } calls })
            _ = calls.ReleaseAfterAsync(outbox.Durable);
    }

    public void AbandonForDeletion()
    {
        if (Current is not { } turn)
            return;
        _ = _cancel.CancelAsync();
        Release();
        room.Abandon(turn);
        if (turn.Request is { } request)
            mailbox.Recent.Refuse(request, RoomStatus.Retry, "The room was deleted while the call was running.");
    }

    /// <summary>Cancels the turn, and drops its changes when it ends.</summary>
    public void Discard()
    {
        IsDiscarded = true;
        _ = _cancel.CancelAsync();
    }

    private static string OperationOf(RoomTurn turn) => turn.Kind.ToString().ToLowerInvariant();

    private void Release()
    {
        Current = null;
        _abandonAt = CheckTimer.Never;
        if (_cancel.IsCancellationRequested)
            _cancel = new CancellationTokenSource();
    }

    private void EndCompleted(RoomTurn turn)
    {
        var changesRecord = KeyAnswers.Use(context, room, turn, room.Apply(turn));
        RunJournals.Complete(context, room, turn, changesRecord);
        outbox.Add(turn, changesRecord && _visits?.TryPostponeWrite() != true);
    }

    private void EndFailed(RoomTurn turn, Exception failure, bool wasLate)
    {
        // The cancellation has been reported already.
        var isCancelled = wasLate && failure is OperationCanceledException;
        if (failure is RefusedException { Status: RoomStatus.Retry })
            Monitor.Stuck(room.Type, room.Key.Id, OperationOf(turn), failure.Message);
        else if (!isCancelled && turn.Refusal is null)
            Monitor.Failed(room.Type, room.Key.Id, OperationOf(turn), failure);
        var (status, type, problem) = failure switch
        {
            RefusedException invalid => (invalid.Status, null, failure.Message),
            OutOfMemoryException => (RoomStatus.Overloaded, RoomReply.MemoryType, OutOfMemory.Problem),
            RoomException refusal when refusal == turn.Refusal => (RoomStatus.Failed, RoomReply.RefusalType + refusal.Code, failure.Message),
            RoomException { ExceptionType: RoomReply.DivergedType } => (RoomStatus.Failed, RoomReply.DivergedType, failure.Message),
            _ => (RoomStatus.Failed, failure.GetType().FullName, $"The room threw {failure.GetType().Name}: {failure.Message}"),
        };
        if (turn.Kind == TurnKind.Start)
        {
            mailbox.Close(status, $"The room cannot start. {problem}", type);
            return;
        }

        if (room.Revert(turn, wasLate))
            outbox.RequestWrite();
        if (turn.Request is not { } request)
            return;

        // A lack of memory is no outcome of the call, so the room forgets the attempt and the next one runs.
        var reply = RoomReply.Of(request, status, problem) with { ErrorType = type };
        if (failure is OutOfMemoryException && !FailedCalls.NeedsMark(request, reply))
            mailbox.Recent.Refuse(request, reply);
        else if (!isCancelled && status != RoomStatus.Retry)
            AnswerFailed(turn, request, reply);
        else if (request.Body is OneWayRequest)
            outbox.Answer(request, RoomReply.Of(request, RoomStatus.Failed, WasLate), changesRecord: false, turn.Started); // Its sender is still waiting.
        else
            mailbox.Recent.Refuse(request, RoomStatus.Retry, WasLate);
    }

    private void AnswerFailed(RoomTurn turn, RoomRequest request, RoomReply reply)
    {
        reply = FailedCalls.Describe(context, room, request, reply);

        // A user without access must not be able to fill the room or to make it write, not even with a resend. See PendingCall.
        if (turn.Access is { HasAdmitted: false })
        {
            outbox.Hold(new HeldReply(request, reply with { IsDenial = true }, turn.Started));
            return;
        }

        (reply, var changesRecord) = FailedCalls.Keep(context, room, turn, reply);
        outbox.Answer(request, reply with { IsDenial = turn.Refusal is { IsDenial: true } }, changesRecord, turn.Started);
    }
}
