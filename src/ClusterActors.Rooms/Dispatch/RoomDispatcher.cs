using Akka.Actor;
using ClusterActors.Rooms.Alarms;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Features;
using ClusterActors.Rooms.Keys;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Subscribers;
using ClusterActors.Rooms.Tables;
using ClusterActors.Rooms.Time;
using ClusterActors.Rooms.Turns;
using ClusterActors.Rooms.Types;
using ClusterActors.Rooms.Watching;

namespace ClusterActors.Rooms.Dispatch;

/// <summary>
/// Decides what a loaded room does next. It runs one turn at a time. While a write is in flight it runs further turns, which share the
/// next write (R5). Replies and published messages wait for the write of their turn and of all earlier ones (R7).
/// </summary>
/// <remarks>
/// It belongs to one <see cref="Lifecycle.RoomActor"/>, which is running as long as the mailbox is open. Any check of the lease can close
/// the mailbox (R2). From then on, the dispatcher only finishes its turn and its writes.
/// </remarks>
internal sealed class RoomDispatcher : IDisposable
{
    // A scanner wakes only a few rooms at a time, so it waits no longer than this for a room's code.
    private const long WakeTimeout = 250;

    private readonly RoomMailbox _mailbox;
    private readonly IRoomParent _parent;
    private readonly IActorRef _actor;
    private readonly RoomCommitter _committer;
    private readonly TurnRunner _turns;
    private readonly DueTimer _due;
    private readonly CancellationTokenRegistration _waitForGate;
    private readonly CycleCheck _cycles;
    private readonly LiveRoom _live;
    private CrashGuard? _guard;
    private RoomChores? _chores;
    private RoomWatchers? _watchers;
    private long _answerWakesAt = CheckTimer.Never;
    private bool _lastTurnWasDue;

    // The latest time that the room has seen. The maximum makes it check its times, as after a load.
    private long _latest = long.MaxValue;

    public RoomDispatcher(RoomFeatures features, LoadedRoom loaded, LiveRoom live, RoomMailbox mailbox, IRoomParent parent)
    {
        Features = features;
        Loaded = loaded;
        _mailbox = mailbox;
        _parent = parent;
        _live = live;
        _actor = live.Actor;
        _committer = new RoomCommitter(features, loaded);
        Outbox = new RoomOutbox(Context, loaded, _committer, mailbox.Recent);
        _turns = new TurnRunner(Context, loaded, live, mailbox, Outbox, features.ReleasedKeys);
        _cycles = new CycleCheck(Context.Clock);
        _due = new DueTimer(Context.Node, live);
        if (Context.Node.Gate.IsOpen)
            loaded.Release();
        else
            _waitForGate = Context.Node.Gate.NotifyWhenOpen(live.Actor);
        if (mailbox.Waiting.Any(request => request.Body is WakeRequest))
            _answerWakesAt = Context.Clock.Now + WakeTimeout;
        if (loaded.Problem is null && loaded.Type.State is not null)
        {
            Recover();
            mailbox.AnswerOutOfOrder(request => request.Body is WatchRequest && TryAnswerWithoutTurn(request));
        }

        WatchNextDue(force: true);
        mailbox.Enter();
    }

    public RoomFeatures Features { get; }

    public RoomContext Context => Features.Context;

    public LoadedRoom Loaded { get; }

    public RoomOutbox Outbox { get; }

    /// <summary>The watchers, which are created on first use.</summary>
    public RoomWatchers Watchers => _watchers ??= Outbox.Watchers = new RoomWatchers(Loaded.Type, _mailbox.Recent, Context.Clock, Outbox.Version);

    /// <summary>Whether a turn is running, or an alarm or a timer waits for its turn.</summary>
    public bool IsBusy => _turns.Current is not null || _due.IsDue;

    /// <summary>Whether no turn is running and nothing waits for a write.</summary>
    public bool IsQuiet => _turns.Current is null && Outbox.IsEmpty;

    /// <summary>Whether the room must stay in memory although no call arrives.</summary>
    public bool HasWork => !IsQuiet || Loaded.Relations.NeedsWake || _chores is { IsRunning: true } || _watchers is { IsEmpty: false };

    /// <summary>When <see cref="Check"/> is due, as in <see cref="RoomClock.Now"/>.</summary>
    public long NextCheck => Math.Min(Math.Min(_turns.NextCheck, _cycles.NextDue), _mailbox.IsOpen ? NextCheckWhileOpen : CheckTimer.Never);

    private long NextCheckWhileOpen => Math.Min(Math.Min(_answerWakesAt, Loaded.ConfirmMessagesAt), _watchers?.NextCheck ?? CheckTimer.Never);

    private CrashGuard Guard => _guard ??= new CrashGuard(this, _mailbox);

    private bool CanBeginTurn => _turns.Current is null
        && (_due.IsDue || _mailbox.Next is not null || WatchersNeedTurn)
        && !Outbox.IsFull && !_turns.IsLagging && _guard is not { IsWriting: true };

    /// <summary>Whether there are views to compute, or timers to start for the watchers.</summary>
    private bool WatchersNeedTurn => _watchers is { IsEmpty: false }
        && (_watchers.HasStaleViews || Loaded is { IsStarted: false, IsDeleted: false, Type.IsStartedBySubscribers: true });

    /// <summary>Handles a message that one of the room's parts has sent to its actor.</summary>
    public void Receive(object message)
    {
        switch (message)
        {
            case RoomTurn turn when turn == _turns.Current:
                EndTurn(turn, isAbandoned: false);
                break;
            case NestedCalls calls when calls == _turns.Current?.Nested:
                _turns.SaveJournal(_turns.Current);
                break;
            case RoomBatch batch when batch == Outbox.Writing:
                EndWrite();
                break;
            case StaleRooms.Recheck check when _mailbox.IsOpen:
                Recheck(check);
                break;
            case WorkGate.ImportBegun when _mailbox.MayAct():
                PrepareMove();
                _mailbox.Close(RoomStatus.Retry, WorkGate.ImportProblem);
                break;
            case TableCompactor.Ended { Loss: { } loss } ended when _mailbox.IsOpen && Loaded.TableLog.Drafts.Any(draft => draft.Id == ended.Step):
                // The next actor finds out whether the segment is lost, or a later actor has removed it (R22).
                Discard(loss);
                break;
            case WorkGate.Opened:
                Loaded.Release();
                WatchNextDue(force: true);
                break;
            case DueTimer.Elapsed:
                WatchNextDue(force: true);
                break;
            default:
                if (_chores?.Receive(message, isOpen: _mailbox.IsOpen) == true)
                    Outbox.RequestWrite();
                break;
        }
    }

    /// <summary>Answers an admitted request if it must not wait for the running and the queued calls.</summary>
    public bool TryAnswerAhead(RoomRequest request) => RequestAnswers.GoesAhead(Loaded, request.Body) && _mailbox.MayAct() && TryAnswerWithoutTurn(request);

    /// <summary>Replies to a repeatable request once the earlier changes are durable. It needs no receipt.</summary>
    public void Acknowledge(RoomRequest request) => Outbox.Hold(new HeldReply(request, RoomReply.Of(request, RoomStatus.Done) with { IsRecorded = true }));

    /// <summary>Replies to a request that has not run, so that its next attempt can.</summary>
    public void Refuse(RoomRequest request, RoomStatus status, string problem) => _mailbox.Recent.Refuse(request, status, problem);

    /// <summary>Deletes the room, abandons its running turn, and replies when that is durable.</summary>
    /// <param name="request">The request that asks for it.</param>
    /// <param name="isForced">Whether to drop the undelivered one-way calls too.</param>
    public void Delete(RoomRequest request, bool isForced)
    {
        _turns.AbandonForDeletion();
        KeyAnswers.UseForDeletion(this, request);
        Loaded.Delete(isForced);
        WatchNextDue(force: false);
        Outbox.Answer(request, RoomReply.Of(request, RoomStatus.Done), changesRecord: true);
        MarkViewsStale();
    }

    /// <summary>Replaces the record between two turns, and has it written.</summary>
    public void Change(RoomRecord record)
    {
        Loaded.Record = record;
        WatchNextDue(force: true);
        MarkViewsStale();
        Outbox.RequestWrite();
    }

    /// <summary>Has the watched views computed again, after a change that they may show.</summary>
    public void MarkViewsStale()
    {
        if (Loaded is { Type.WatchOnlyIfExists: true, Record.IsEmpty: true })
            _watchers?.EndViews(RoomFeeds.NotFound(Loaded.Key), Outbox.Durable);
        else
            _watchers?.MarkStale();
    }

    /// <summary>Notes any request that has arrived.</summary>
    public void Note(RoomRequest request)
    {
        _cycles.Note(request, _turns.Current);

        // The options of a schedule may have become known since the last look at its job.
        if (request.Body is ResumeRequest)
            _latest = long.MaxValue;
        if (request.Body is not WakeRequest)
            return;

        // An alarm that is due runs before the request that the scanner has sent for it.
        _answerWakesAt = Math.Min(_answerWakesAt, Context.Clock.Now + WakeTimeout);
        WatchNextDue(force: true);
        _chores?.Subscribers.Request();
    }

    /// <summary>Runs turns and starts writes until the room has to wait.</summary>
    public void Continue()
    {
        if (_mailbox.IsOpen && (Loaded.Problem is not null || Loaded.Type.State is null))
            ServeWithoutCode();
        FollowClock();
        do
        {
            // The lease is checked before each turn (R2).
            while (CanBeginTurn && _mailbox.MayAct())
                RunNext();
            if (!_mailbox.IsOpen && IsQuiet)
                ConfirmMessages();
            ServeChores();
        }
        while (TryWriteImmediately());
        if (_watchers is { IsEmpty: false } && _mailbox.MayAct())
            _watchers.Continue(Loaded.Committed.History);
        if (!_mailbox.IsOpen)
            LetGo();
    }

    /// <summary>Does what was waiting for a time.</summary>
    public void Check(long now)
    {
        if (_turns.CancelIfLate(now) is { } stuck)
            EndTurn(stuck, isAbandoned: true);
        _cycles.RefuseOverdue(now, _turns.Current, _mailbox);
        if (!_mailbox.MayAct())
            return;
        _watchers?.Check(now);
        if (now >= _answerWakesAt)
        {
            _answerWakesAt = CheckTimer.Never;
            _mailbox.AnswerOutOfOrder(request => request.Body is WakeRequest { Token: not WakeRequest.NoEntry } && TryAnswerWithoutTurn(request));
        }

        if (now >= Loaded.ConfirmMessagesAt)
            ConfirmMessages();
    }

    /// <summary>Has the next actor start without a call, if there are jobs to run, one-way calls to deliver or subscribers to serve.</summary>
    public void PrepareMove()
    {
        _committer.IsMoving = true;
        _chores?.Jobs.Cancel();
        if (Loaded.Record.MustContinue)
            Outbox.RequestWrite();
        if (_parent.MovesRooms && Loaded is { IsStarted: true, Type.IsStartedBySubscribers: true })
            _ = SubscribedRooms.RestartAsync(Context, Loaded.Key);
    }

    /// <summary>Replies to all requests that are in progress when the actor stops.</summary>
    public void Interrupt(string problem)
    {
        Discard(problem);
        if (_turns.Current?.Request is { } request)
            _mailbox.Recent.Refuse(request, _mailbox.Refusal);
        Outbox.Interrupt();
        LetGo();
    }

    public void Dispose()
    {
        _mailbox.Leave();
        _waitForGate.Unregister();
        _due.Dispose();
        _chores?.Dispose();
        if (Loaded.Type.State is not null && Loaded.Problem is null && MayStrandJobs(Context.Node.Now))
            Features.Recovery.Revisit(Loaded.Key);
        if (_turns.Current is { } turn)
            Loaded.Abandon(turn);
        Loaded.Dispose();
    }

    /// <summary>Ends the attempts that the previous actor has left open, and adds the marker to a record that version 0.9 has stored.</summary>
    private void Recover()
    {
        if (!Loaded.Jobs.IsEmpty)
            JobAnswers.Recover(this);
        if (IndexEntry.WorkMarker.For(Loaded.Record)?.Due != Loaded.Record.Marker?.Due)
            Outbox.RequestWrite();

        // Each write plans the flush and the merge that are due.
        if (!ReferenceEquals(Loaded.TableLog.Planned(Context.Node.Now), Loaded.TableLog))
            Outbox.RequestWrite();
    }

    // After a failed write, either record may be the stored one.
    private bool MayStrandJobs(long now) => !Loaded.Committed.WakesForJobs(now) || !Loaded.Record.WakesForJobs(now);

    /// <summary>Answers what needs neither the state nor the room's code, because one of them is missing. It refuses the rest (R1).</summary>
    private void ServeWithoutCode()
    {
        _mailbox.AnswerOutOfOrder(request => request.Body.Kind == RequestKind.Delete && TryAnswerWithoutTurn(request));
        if (Loaded is { LacksMemory: true, Problem: { } shortage })
        {
            Context.Monitor.Failed(Loaded.Type, Loaded.Key.Id, "admit", shortage);
            _mailbox.Close(RoomStatus.Overloaded, shortage);
        }
        else if (Loaded.Problem is { } cause)
        {
            var problem = $"The stored state cannot be read, and is left unchanged: {cause}";
            Context.Monitor.Failed(Loaded.Type, Loaded.Key.Id, "read", problem);
            _mailbox.Close(RoomStatus.Unreadable, problem);
        }
        else if (Loaded.Type.State is null && Loaded.HasOnlyGarbage)
        {
            _mailbox.AnswerOutOfOrder(request => request.Body is WakeRequest && TryAnswerWithoutTurn(request));
            while (_mailbox.Next is not null)
                _mailbox.Recent.Refuse(_mailbox.Dequeue(), RoomStatus.Unknown, RoomMailbox.NotRegistered);
        }
        else if (Loaded.Type.State is null)
        {
            _mailbox.AnswerOutOfOrder(request => request.Body is WakeRequest && !Loaded.Record.NeedsWake && TryAnswerWithoutTurn(request));
            _mailbox.Close(RoomStatus.Unknown, RoomMailbox.NotRegistered);
        }
    }

    /// <summary>Corrects the room's times after its load, and after its clock was set back.</summary>
    private void FollowClock()
    {
        var now = Context.Node.Now;
        if (now >= _latest - Tolerances.ClockSkew)
        {
            _latest = Math.Max(_latest, now);
        }
        else if (_turns.Current is null && Loaded is { Problem: null, Type.State: not null } && _mailbox.MayAct())
        {
            _latest = now;
            if (Loaded.FollowClock())
                Outbox.RequestWrite();
            WatchNextDue(force: true);
        }
    }

    /// <summary>Closes if another writer has replaced the record (R18). If the room has written too, only its next write can tell.</summary>
    private void Recheck(StaleRooms.Recheck check)
    {
        if (Outbox.Writing is null && _live.Storage!.Version == check.Version)
        {
            if (check.IsLoss)
                Context.Monitor.Stuck(Loaded.Type, Loaded.Key.Id, "recheck", StaleRooms.Loss);
            Discard(check.Problem);
        }
        else
        {
            Outbox.RequestWrite();
        }

        check.Begun.SetResult(Outbox.Durable);
    }

    private void ServeChores()
    {
        if ((_chores is not null || Loaded.Record.MustContinue || Loaded.Record.MayHaveSegments) && _mailbox.MayAct())
            (_chores ??= new RoomChores(Features, Loaded, _actor)).Continue();
    }

    /// <summary>Leaves the watchers and the jobs of a room that has closed to its next actor.</summary>
    private void LetGo()
    {
        _watchers?.Close(_mailbox.Refusal);
        _chores?.Jobs.Cancel();
    }

    private void RunNext()
    {
        // Alarms and timers take turns with calls, so that neither can starve the other. A deletion makes them pointless.
        var next = _mailbox.Next;
        var request = _due.IsDue && !_lastTurnWasDue && next?.Body.Kind != RequestKind.Delete ? null : next;
        if (Loaded.IsStarted && _watchers is { HasStaleViews: true } && !(IsSynchronous(request) && _watchers.Queries.Yields(Context.Clock)))
        {
            var turn = Loaded.NewViewTurn(_watchers.TakeStale(), Outbox.Durable);
            turn.Queries = _watchers.Queries.Take();
            _turns.Start(turn);
        }
        else if (request is not null && !RequestAnswers.NeedsObject(Loaded, request.Body) && TryAnswerWithoutTurn(request))
        {
            _mailbox.Dequeue();
            _lastTurnWasDue = false;
        }
        else if (!Loaded.IsStarted && !Loaded.IsLateDeparture(request))
        {
            _turns.Start(Loaded.NewTurn(null, next?.Callers ?? [], Outbox.Durable));
        }
        else if (request is null)
        {
            if (Loaded.DueAlarm is { } alarm && !Guard.MayFire(alarm))
                return;
            _due.IsDue = false;
            _lastTurnWasDue = true;
            _turns.Start(Loaded.NewDueTurn(Outbox.Durable));
        }
        else if (RequestAnswers.SuspectKey(Loaded, request) is not { } key || Guard.MayRun(request, key))
        {
            _lastTurnWasDue = false;
            var turn = Loaded.NewTurn(_mailbox.Dequeue(), request.Callers, Outbox.Durable);
            turn.Readers = _watchers is not null && Loaded.Type.HasRules && turn.IsQuery ? _watchers.Readers : [];
            _turns.Start(turn);
        }
    }

    // Only such a call goes before the watched queries, because any other could hold up the results of earlier calls for long.
    private bool IsSynchronous(RoomRequest? request) =>
        request?.Body is HandlerRequest call && Loaded.Type.MethodsByName.GetValueOrDefault(call.Name) is { CanAwait: false };

    private bool TryAnswerWithoutTurn(RoomRequest request)
    {
        if (request.Body.IsRepeatable)
            return RequestAnswers.TryAnswer(this, request);
        var now = Context.Clock.Now;
        if (Loaded.FindReceipt(request, now) is { } known && !Loaded.Type.IsQuery(request.Body))
            Outbox.Hold(new HeldReply(request, known));
        else if (Tolerances.HasExpired(request.Deadline, now))
            Refuse(request, RoomStatus.Retry, "The deadline had passed on the clock of the room's worker. If this repeats, check the clocks.");
        else
            return RequestAnswers.TryAnswer(this, request);
        return true;
    }

    private void EndTurn(RoomTurn turn, bool isAbandoned)
    {
        _turns.End(turn, isAbandoned);
        if (!_turns.IsDiscarded)
            _guard?.EndTurn();
        if (turn.Queries is not null)
            _watchers!.Queries.NoteUpdate(turn.Started, Context.Clock.Timestamp, hasMore: !isAbandoned && turn.Object.Queries is { HasMore: true });
        var mayShow = turn.MayChangeViews || !ReferenceEquals(turn.Record, Loaded.Record);
        if (turn.Kind == TurnKind.View && _mailbox.IsOpen)
            _watchers!.Hold(isAbandoned ? TurnViews.Abandoned(turn) : turn.Views!, turn.Record.History, Outbox.Durable);
        else if (turn.Kind != TurnKind.View && turn.Access is not { HasOnlyAsked: true } && mayShow)
            MarkViewsStale();
        WatchNextDue(force: turn.Kind is TurnKind.Alarm or TurnKind.Timer);
    }

    private void WatchNextDue(bool force)
    {
        if (_mailbox.IsOpen)
            _due.Watch(Loaded.NextDue, force);
    }

    private void ConfirmMessages()
    {
        if (Loaded.ConfirmMessagesAt == CheckTimer.Never || _turns.IsDiscarded || !_parent.MayAct)
            return;
        Loaded.ConfirmMessages();
        Outbox.RequestWrite();
    }

    private bool TryWriteImmediately()
    {
        if (!Outbox.TryWriteImmediately(_actor))
            return false;
        EndWrite();
        return true;
    }

    private void EndWrite()
    {
        if (Outbox.Writing is { Outcome: not BatchOutcome.Committed } or { HasLostMessages: true })
            Discard(Outbox.Writing.Problem ?? "The room cannot save or publish.");
        Outbox.EndWrite();
    }

    /// <summary>Closes, and drops the running turn and all changes whose write has not begun (R3).</summary>
    private void Discard(string problem)
    {
        _mailbox.Close(RoomStatus.Retry, problem);
        _turns.Discard();
        Outbox.DropOpen(problem);
    }
}
