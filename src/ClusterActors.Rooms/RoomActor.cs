using System.Buffers.Text;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Rooms.Json;
using ClusterActors.Actors.Rooms.Storage;
using ClusterActors.Rooms;

namespace ClusterActors.Actors.Rooms;

/// <summary>
/// Hosts one instance of a room. The first request names the room and starts the load. The actor then runs one turn at a
/// time. While a write is in flight it runs further turns, which share the next write. Replies and published messages wait
/// for the write of their turn and of all earlier ones.
/// </summary>
/// <remarks>
/// The actor never loads twice. When it is idle or its instance can no longer be trusted, it closes: it tells all callers
/// to retry and asks its parent to stop it. The next request starts a new actor.
/// </remarks>
internal sealed class RoomActor(RoomRuntime runtime, IRoomParent parent) : UntypedActor, IDisposable
{
    /// <summary>Asks the room to stop if it has been idle for <see cref="RoomOptions.IdleTimeout"/>.</summary>
    public sealed record StopIfIdle : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record LoadEnded(RoomActor Owner, LoadedRoom? Room, Exception? Failure) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record Signal : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static Signal Due { get; } = new();

        public static Signal Check { get; } = new();
    }

    /// <summary>How many milliseconds the clocks of workers may differ. A request still runs this long after its deadline.</summary>
    public const long ClockTolerance = 2000;

    // In milliseconds: how long a stopping room waits for its turn and its writes, and how long a cancelled turn may take to end.
    private const long GracePeriod = 5000;

    // A scanner wakes only a few rooms at a time, so it waits no longer than this for a room's code.
    private const long WakeTimeout = 250;

    private const long Never = long.MaxValue;
    private const string NotRegistered = "The room type is not registered on the room's worker. Call AddRoom for it on every worker.";

    // Timers follow a monotonic clock, and alarms the time of day, which may be corrected meanwhile.
    private static readonly TimeSpan MaxSleep = TimeSpan.FromHours(1);

    private readonly Queue<RoomRequest> _queue = new(1);
    private readonly RecentCalls _recent = new();
    private readonly CycleCheck _cycles = new();
    private readonly CheckTimer _checks = new(Context.Self, Signal.Check);
    private CancellationTokenSource _cancel = new();
    private RoomType? _type;
    private string _id = "";
    private LiveRoom? _live;
    private RoomInstance? _instance;
    private RoomTurn? _turn;
    private RoomOutbox? _outbox;
    private RoomCourier? _courier;
    private SubscriberCheck? _subscribers;
    private RoomReply? _closed;
    private ITimer? _dueTimer;
    private long _abandonAt = Never;
    private long _answerWakesAt = Never;
    private long _stopAt = Never;
    private bool _isDue;
    private bool _lastTurnWasDue;
    private bool _isDiscarded;

    private RoomMonitor Monitor => runtime.Monitor!;

    private bool IsStopping => _stopAt != Never;

    private bool IsQuiet => _turn is null && _outbox?.IsEmpty != false;

    public static Props Props(RoomRuntime runtime, IRoomParent parent) => Akka.Actor.Props.CreateBy(new RoomActorProducer(runtime, parent));

    /// <summary>Whether a request with this deadline is refused.</summary>
    public static bool HasExpired(long deadline, long now) => now - ClockTolerance > deadline;

    public void Dispose()
    {
        _dueTimer?.Dispose();
        _checks.Dispose();
        _courier?.Dispose();
        if (_turn is not null)
            _instance?.Abandon(_turn);
        _instance?.Dispose();
        _instance = null;
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case RoomRequest request:
                Accept(request.ReplyTo is null ? request with { ReplyTo = new ActorReplyTarget(Sender) } : request);
                break;
            case RoomTurn turn when turn == _turn:
                EndTurn(turn, isAbandoned: false);
                break;
            case RoomBatch batch when batch == _outbox?.Writing:
                EndWrite();
                break;
            case LoadEnded load when load.Owner == this:
                EndLoad(load);
                break;
            case RoomCourier.Ended ended when ended.Owner == _courier && _closed is null:
                if (_courier.End(ended))
                    _outbox!.RequestWrite();
                break;
            case SubscriberCheck.Requested:
                _subscribers?.Request();
                break;
            case SubscriberCheck.Ended ended:
                _subscribers?.End(ended);
                break;
            case Signal when ReferenceEquals(message, Signal.Due):
                WatchNextDue(force: true);
                break;
            case Signal:
                Check(RoomRuntime.RealNow);
                break;
            case StopIfIdle when IsQuiet && _queue.Count == 0 && _live?.IdleFor >= runtime.Options.IdleTimeout && _instance?.Relations.NeedsWake != true:
                Close(RoomStatus.Retry, "The room is stopping because it was idle.");
                break;
            case StopRoom when !IsStopping:
                // All rooms of a shard wait for this one, and a write to a store that cannot be reached does not end.
                _stopAt = RoomRuntime.RealNow + (runtime.Hosting.State.Outage is null ? GracePeriod : 0);
                PrepareMove();
                Close(RoomStatus.Retry, "The room is stopping or moving to another worker.");
                break;
        }

        Continue();
    }

    protected override void PostStop()
    {
        _stopAt = 0;
        Discard("The room has stopped.");
        if (_turn?.Request is { } request)
            _recent.Refuse(request, _closed!);
        _outbox?.Interrupt();
        Dispose();
    }

    private void Accept(RoomRequest request)
    {
        if (_type is null && _closed is null)
            Load(request);
        _live?.NoteUse();
        if (_recent.TryBegin(request) is { } known)
            ReplyToDuplicate(request, known);
        else if (_closed is not null)
            RefuseAsClosed(request);
        else if (request.Kind is RoomRequestKind.KeepAlive or > RoomRequestKind.Unsubscribe || (request.IsCall && !_type!.MethodsByName.ContainsKey(request.Call)))
            _recent.Refuse(request, RoomStatus.Unknown, _type!.State is null ? NotRegistered : $"The room's worker has a version of {_type.Class.Name} that does not handle this call.");
        else if (request is { Kind: RoomRequestKind.Delete, Json.Length: > 0 } && _instance is not null && MayAct())
            TryAnswerWithoutTurn(_instance, request);
        else if (_queue.Count < runtime.Options.MailboxSize)
            _queue.Enqueue(request);
        else
            RefuseAsOverloaded(request);
        _cycles.Note(request, _turn);

        // An alarm that is due runs before the request that the scanner has sent for it.
        if (request.Kind == RoomRequestKind.Wake)
        {
            _answerWakesAt = Math.Min(_answerWakesAt, RoomRuntime.RealNow + WakeTimeout);
            WatchNextDue(force: true);
            _subscribers?.Request();
            if (TokenOf(request) != 0)
                _courier?.Retry();
        }
    }

    /// <summary>Has the next instance start without a call, if there are one-way calls to deliver or subscribers to serve.</summary>
    private void PrepareMove()
    {
        if (_closed is not null || _instance is null || !parent.MayAct)
            return;
        _instance.IsMoving = true;
        if (_instance.Relations.NeedsWake)
            _outbox!.RequestWrite();
    }

    private void RefuseAsOverloaded(RoomRequest request)
    {
        var problem = $"{_queue.Count} calls are waiting for the room, which is RoomOptions.MailboxSize.";
        Monitor.Failed(_type!, _id, "enqueue", problem);
        _recent.Refuse(request, RoomStatus.Overloaded, problem);
    }

    private void ReplyToDuplicate(RoomRequest request, RoomReply known)
    {
        if (known.Status == RoomStatus.InProgress || known.IsRecorded || !request.IsResend)
        {
            request.ReplyTo!.OnReply(known);
        }
        else if (_closed is not null)
        {
            request.ReplyTo!.OnReply(_closed with { Id = request.Id });
        }
        else
        {
            _recent.Set(request, null);
            _outbox!.Answer(request, known, changesRecord: false);
        }
    }

    private void Load(RoomRequest first)
    {
        _id = first.Room.Id;
        _type = runtime.FindType(first.Room.Type) ?? (first.Kind == RoomRequestKind.Call ? null : new RoomType(first.Room.Type));
        if (_type is null)
        {
            Close(RoomStatus.Unknown, NotRegistered);
        }
        else if (MayAct())
        {
            _type.Live[_id] = _live = new LiveRoom(Self);
            LoadAsync(_type, first.Room).PipeTo(Self);
        }
    }

    private async Task<LoadEnded> LoadAsync(RoomType type, RoomKey key)
    {
        try
        {
            using var timeout = new CancellationTokenSource(runtime.Options.CurrentCallTimeout);
            var room = await RoomStorage.LoadAsync(runtime.Node.Store, key, type.State, MayFence, timeout.Token).ConfigureAwait(false);
            if (room is { Problem: null, Record.PublishedAt: not 0 })
                await LostMessages.ReportAsync(runtime, key, room.Record.PublishedAt).ConfigureAwait(false);
            if (room.State?.Unknown is { } member)
                Monitor.KeepsUnknown(key, member);
            return new LoadEnded(this, room, null);
        }
        catch (Exception failure)
        {
            return new LoadEnded(this, null, failure);
        }

        bool MayFence() => Volatile.Read(ref _closed) is null && parent.MayAct;
    }

    private void EndLoad(LoadEnded load)
    {
        if (_closed is not null)
            return;
        if (load.Room is { } room)
        {
            _instance = new RoomInstance(runtime, _type!, new RoomKey(_type!.Name, _id), room);
            _outbox = new RoomOutbox(runtime, _type, _instance, _recent);
            _subscribers = new SubscriberCheck(runtime, _instance, Self);
            _answerWakesAt = _answerWakesAt == Never ? Never : RoomRuntime.RealNow + WakeTimeout;
            WatchNextDue(force: true);
        }
        else
        {
            Monitor.Failed(_type!, _id, "load", load.Failure!.Message);
            Close(RoomStatus.Retry, $"The room cannot load its state: {load.Failure.Message}");
        }
    }

    /// <summary>Runs turns and starts writes until the room has to wait.</summary>
    private void Continue()
    {
        if (_instance is not null && _closed is null && (_instance.Problem is not null || _type!.State is null))
            ServeWithoutCode(_instance);
        do
        {
            while (_instance is not null && _turn is null && _closed is null && !_outbox!.IsFull && (_isDue || _queue.Count > 0) && MayAct())
                RunNext(_instance);
            if (_closed is not null && IsQuiet)
                ConfirmMessages();
            if (_instance is not null && _closed is null && (_instance.Relations.NeedsWake || _courier is not null) && MayAct())
            {
                (_courier ??= new RoomCourier(runtime, _type!, _instance, Self)).Continue();
                _subscribers!.Continue();
            }
        }
        while (TryWriteImmediately());

        if (IsStopping && IsQuiet && TryEndObject())
            Context.Stop(Self);
        else
            _checks.NoLaterThan(NextCheck());
    }

    /// <summary>Ends the user's object before the actor, so that the next one does not overlap with it.</summary>
    /// <returns>Whether it has ended. Otherwise the actor gets a message when it has.</returns>
    private bool TryEndObject()
    {
        _instance?.Dispose();
        if (_instance?.ObjectEnded is not { IsCompleted: false } ended)
            return true;
        ended.PipeTo(Self, success: () => Signal.Check);
        return false;
    }

    /// <summary>Answers what needs neither the state nor the room's code, because one of them is missing. It refuses the rest.</summary>
    private void ServeWithoutCode(RoomInstance instance)
    {
        ReplyOutOfOrder(instance, request => request.Kind == RoomRequestKind.Delete);
        if (instance.Problem is { } cause)
        {
            var problem = $"The stored state cannot be read, and is left unchanged: {cause}";
            Monitor.Failed(_type!, _id, "read", problem);
            Close(RoomStatus.Unreadable, problem);
        }
        else if (_type!.State is null)
        {
            ReplyOutOfOrder(instance, request => request.Kind == RoomRequestKind.Wake && !instance.NeedsWake);
            Close(RoomStatus.Unknown, NotRegistered);
        }
    }

    /// <summary>Takes some requests out of the queue, and answers them. They must need no turn.</summary>
    private void ReplyOutOfOrder(RoomInstance instance, Func<RoomRequest, bool> isUrgent)
    {
        for (var count = _queue.Count; count > 0; count--)
        {
            var request = _queue.Dequeue();
            if (!isUrgent(request) || !TryAnswerWithoutTurn(instance, request))
                _queue.Enqueue(request);
        }
    }

    private void RunNext(RoomInstance instance)
    {
        // Alarms and timers take turns with calls, so that neither can starve the other. A deletion makes them pointless.
        var runsDue = _isDue && (_queue.Count == 0 || (!_lastTurnWasDue && _queue.Peek().Kind != RoomRequestKind.Delete));
        if (!runsDue && !(instance.MustStart && _queue.Peek().Kind == RoomRequestKind.Wake) && _queue.Peek() is var request && TryAnswerWithoutTurn(instance, request))
        {
            _queue.Dequeue();
            _lastTurnWasDue = false;
        }
        else if (!instance.IsStarted)
        {
            Run(instance.NewTurn(null, _queue.TryPeek(out var first) ? first.Callers : [], _outbox!.Durable));
        }
        else if (runsDue)
        {
            (_isDue, _lastTurnWasDue) = (false, true);
            Run(instance.NewDueTurn(_outbox!.Durable));
        }
        else
        {
            _lastTurnWasDue = false;
            var call = _queue.Dequeue();
            Run(instance.NewTurn(call, call.Callers, _outbox!.Durable));
        }
    }

    private bool TryAnswerWithoutTurn(RoomInstance instance, RoomRequest request)
    {
        if (request.Kind == RoomRequestKind.Wake)
        {
            // The write proves that this is the current instance, so the scanner may remove the entry afterwards.
            instance.ForgetIndexEntry(TokenOf(request), isBusy: _turn is not null || _isDue);
            _outbox!.RequestWrite();
            _outbox.Hold(new HeldReply(request, RoomReply.Of(request, RoomStatus.Done) with { IsRecorded = true }));
        }
        else if (instance.Receipts.Find(request) is { } known)
        {
            _outbox!.Hold(new HeldReply(request, known));
        }
        else if (HasExpired(request.Deadline, RoomRuntime.RealNow))
        {
            _recent.Refuse(request, RoomStatus.Retry, "The deadline had passed on the clock of the room's worker. If this repeats, check the clocks.");
        }
        else if (request.Kind == RoomRequestKind.Delete)
        {
            AbandonForDeletion();
            instance.Delete(isForced: request.Json.Length > 0);
            WatchNextDue(force: false);
            _outbox!.Answer(request, RoomReply.Of(request, RoomStatus.Done), changesRecord: true);
        }
        else if (instance.AnswerFromRelations(request) is { } reply)
        {
            if (reply.Status == RoomStatus.Retry)
                _recent.Refuse(request, reply);
            else
                _outbox!.Answer(request, reply, changesRecord: request.Kind == RoomRequestKind.EndOfStream);
        }
        else
        {
            return false;
        }

        return true;
    }

    private void Run(RoomTurn turn)
    {
        _turn = turn;
        turn.Start(Self, _cancel.Token);
    }

    private long NextCheck()
    {
        var turn = _turn is null ? Never : _abandonAt == Never ? _turn.Deadline : _abandonAt;
        var chores = _instance is null || _closed is not null ? Never : Math.Min(_answerWakesAt, _instance.ConfirmMessagesAt);
        return Math.Min(Math.Min(turn, chores), Math.Min(_stopAt, _cycles.NextDue));
    }

    /// <summary>Does what was waiting for a time.</summary>
    private void Check(long now)
    {
        _checks.Reset();
        if (now >= _stopAt)
            Context.Stop(Self);
        if (_turn is not null && now >= _abandonAt)
        {
            EndTurn(_turn, isAbandoned: true);
        }
        else if (_turn is not null && _abandonAt == Never && now >= _turn.Deadline)
        {
            Monitor.Stuck(_type!, _id, OperationOf(_turn), $"{_turn} is still running at its deadline, and is cancelled.");
            _abandonAt = now + GracePeriod;
            _ = _cancel.CancelAsync();
        }

        _cycles.RefuseOverdue(now, _turn, _queue, _recent);
        if (_instance is null || _closed is not null || !MayAct())
            return;
        if (now >= _answerWakesAt)
        {
            _answerWakesAt = Never;
            ReplyOutOfOrder(_instance, request => request.Kind == RoomRequestKind.Wake && TokenOf(request) != 0);
        }

        if (now >= _instance.ConfirmMessagesAt)
            ConfirmMessages();
    }

    private void ConfirmMessages()
    {
        if (_instance is not { ConfirmMessagesAt: not Never } || _isDiscarded || !parent.MayAct)
            return;
        _instance.ConfirmMessages();
        _outbox!.RequestWrite();
    }

    private void AbandonForDeletion()
    {
        if (_turn is not { } turn)
            return;
        _ = _cancel.CancelAsync();
        ReleaseTurn();
        _instance!.Abandon(turn);
        if (turn.Request is { } request)
            _recent.Refuse(request, RoomStatus.Retry, "The room was deleted while the call was running.");
    }

    private void ReleaseTurn()
    {
        (_turn, _abandonAt) = (null, Never);
        if (_cancel.IsCancellationRequested)
            _cancel = new CancellationTokenSource();
    }

    private void EndTurn(RoomTurn turn, bool isAbandoned)
    {
        var wasLate = _abandonAt != Never;
        ReleaseTurn();
        if (isAbandoned)
            _instance!.Abandon(turn);
        if (_isDiscarded)
        {
            if (turn.Request is { } request)
                _recent.Refuse(request, _closed!);
            return;
        }

        if (turn.Kind != TurnKind.Timer)
            _live!.NoteUse();
        if (isAbandoned)
            EndFailedTurn(turn, new RefusedException(RoomStatus.Retry, $"{turn} ignores its cancellation, so it is abandoned together with the room's object."), wasLate);
        else if (turn.Failure is { } failure)
            EndFailedTurn(turn, failure, wasLate);
        else
            _outbox!.Add(turn, changesRecord: _instance!.Apply(turn));
        WatchNextDue(force: turn.Kind is TurnKind.Alarm or TurnKind.Timer);
    }

    private void EndFailedTurn(RoomTurn turn, Exception failure, bool wasLate)
    {
        // The cancellation has been reported already.
        var isCancelled = wasLate && failure is OperationCanceledException;
        if (failure is RefusedException { Status: RoomStatus.Retry })
            Monitor.Stuck(_type!, _id, OperationOf(turn), failure.Message);
        else if (!isCancelled && turn.Refusal is null)
            Monitor.Failed(_type!, _id, OperationOf(turn), failure);
        var (status, type, problem) = failure switch
        {
            RefusedException invalid => (invalid.Status, null, failure.Message),
            RoomException refusal when refusal == turn.Refusal => (RoomStatus.Failed, RoomReply.RefusalType + refusal.Code, failure.Message),
            _ => (RoomStatus.Failed, failure.GetType().FullName, $"The room threw {failure.GetType().Name}: {failure.Message}"),
        };
        if (turn.Kind == TurnKind.Start)
        {
            Close(status, $"The room cannot start. {problem}", type);
            return;
        }

        if (_instance!.Revert(turn, wasLate))
            _outbox!.RequestWrite();
        if (turn.Request is not { } request)
            return;
        if (isCancelled || status == RoomStatus.Retry)
            _recent.Refuse(request, RoomStatus.Retry, "The room was still running the call at its deadline.");
        else
            _outbox!.Answer(request, RoomReply.Of(request, status, problem) with { ErrorType = type }, changesRecord: false, turn.Started);
    }

    private bool TryWriteImmediately()
    {
        if (_outbox?.TryWriteImmediately(Self) != true)
            return false;
        EndWrite();
        return true;
    }

    private void EndWrite()
    {
        if (_outbox!.Writing is { Outcome: not BatchOutcome.Committed } or { HasLostMessages: true })
            Discard(_outbox.Writing.Problem ?? "The room cannot save or publish.");
        _outbox.EndWrite();
    }

    /// <summary>Notes that an alarm or timer is due, or sets the timer for the next one.</summary>
    /// <param name="force">Whether to look at the clock even if the next time has not changed.</param>
    private void WatchNextDue(bool force)
    {
        if (_instance is not { NextDue: var due } || _closed is not null || (!force && due == _live!.NextDue))
            return;
        _live!.NextDue = due;
        var wait = due == long.MaxValue ? (long?)null : due - runtime.Node.Now;
        _isDue = wait <= 0;
        _dueTimer?.Dispose();
        _dueTimer = wait > 0
            ? runtime.Node.Clock.CreateTimer(
                static self => ((IActorRef)self!).Tell(Signal.Due, ActorRefs.NoSender),
                Self,
                TimeSpan.FromMilliseconds(Math.Min(wait.Value, MaxSleep.TotalMilliseconds)),
                Timeout.InfiniteTimeSpan)
            : null;
    }

    private bool MayAct()
    {
        if (parent.MayAct)
            return true;
        Close(RoomStatus.Retry, parent.InactiveReason);
        return false;
    }

    /// <summary>Refuses the queued requests and all later ones. The running turn and the writes continue.</summary>
    private void Close(RoomStatus status, string problem, string? errorType = null)
    {
        if (_closed is not null)
            return;
        _closed = RoomReply.Of(default(RoomCallId), status, problem) with { ErrorType = errorType };
        if (_live is not null)
            _type!.Live.TryRemove(KeyValuePair.Create(_id, _live));
        if (!IsStopping)
            Context.Parent.Tell(parent.Passivate);
        while (_queue.TryDequeue(out var request))
            RefuseAsClosed(request);
    }

    /// <summary>Closes, and drops the running turn and all changes whose write has not begun.</summary>
    private void Discard(string problem)
    {
        Close(RoomStatus.Retry, problem);
        _isDiscarded = true;
        _ = _cancel.CancelAsync();
        _outbox?.DropOpen(problem);
    }

    // The next actor can delete a room, whatever keeps this one from running it.
    private void RefuseAsClosed(RoomRequest request) =>
        _recent.Refuse(request, request.Kind == RoomRequestKind.Delete ? _closed! with { Status = RoomStatus.Retry } : _closed!);

    private static long TokenOf(RoomRequest wake) => Utf8Parser.TryParse(wake.Json, out long token, out _) ? token : 0;

    private static string OperationOf(RoomTurn turn) => turn.Kind.ToString().ToLowerInvariant();
}
