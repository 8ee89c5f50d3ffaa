using System.Buffers.Text;
using Akka.Actor;
using Akka.Event;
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
    public sealed record StopIfIdle : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static StopIfIdle Instance { get; } = new();
    }

    private sealed record LoadEnded(RoomActor Owner, LoadedRoom? Room, Exception? Failure) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record TurnIsLate(RoomTurn Turn, bool WasCancelled) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record Signal : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static Signal Due { get; } = new();

        public static Signal StopIsLate { get; } = new();
    }

    private sealed class ActorReplyTarget(IActorRef actor) : IRoomReplyTarget
    {
        public void OnReply(RoomReply reply) => actor.Tell(reply, ActorRefs.NoSender);
    }

    private const int MaxErrorLength = 2000;

    // A request still runs this long after its deadline, because the caller's clock may be behind.
    private const long ClockTolerance = 2000;

    // How long a stopping room waits for its turn and its writes, and how long a cancelled turn may take to end.
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(5);

    // Timers follow a monotonic clock, and alarms the time of day, which may be corrected meanwhile.
    private static readonly TimeSpan MaxSleep = TimeSpan.FromHours(1);

    private readonly Queue<RoomRequest> _queue = new(1);
    private readonly RecentCalls _recent = new();
    private CancellationTokenSource _cancel = new();
    private RoomType? _type;
    private string _id = "";
    private LiveRoom? _live;
    private RoomInstance? _instance;
    private RoomTurn? _turn;
    private RoomBatch? _open;
    private RoomBatch? _writing;
    private RoomReply? _closed;
    private ITimer? _dueTimer;
    private ITimer? _turnTimer;
    private bool _isDue;
    private bool _lastTurnWasDue;
    private bool _isDiscarded;
    private bool _isStopping;

    private RoomMonitor Monitor => runtime.Monitor!;

    private Task EarlierSaves => (_open ?? _writing)?.Durable ?? Task.CompletedTask;

    public static Props Props(RoomRuntime runtime, IRoomParent parent) => Akka.Actor.Props.CreateBy(new Producer(runtime, parent));

    /// <summary>Whether a request with this deadline is refused.</summary>
    public static bool HasExpired(long deadline, long now) => now - ClockTolerance > deadline;

    public void Dispose()
    {
        _dueTimer?.Dispose();
        _turnTimer?.Dispose();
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
                EndTurn(turn);
                break;
            case RoomBatch batch when batch == _writing:
                EndWrite(batch);
                break;
            case LoadEnded load when load.Owner == this:
                EndLoad(load);
                break;
            case TurnIsLate late when late.Turn == _turn:
                OnTurnIsLate(late);
                break;
            case Signal when ReferenceEquals(message, Signal.Due):
                WatchNextDue(force: true);
                break;
            case Signal:
                Context.Stop(Self);
                return;
            case StopIfIdle when IsQuiet && _queue.Count == 0 && _live?.IdleFor >= runtime.Options.IdleTimeout:
                Close(RoomStatus.Retry, "The room is stopping because it was idle.");
                break;
            case StopRoom when !_isStopping:
                _isStopping = true;
                Close(RoomStatus.Retry, "The room is stopping or moving to another worker.");
                _dueTimer?.Dispose();
                _dueTimer = IsQuiet ? null : TellLater(Signal.StopIsLate, GracePeriod);
                break;
        }

        Continue();
    }

    protected override void PostStop()
    {
        _isStopping = true;
        Discard(RoomStatus.Retry, "The room has stopped.");
        if (_turn?.Request is { } request)
            Refuse(request, _closed!);
        if (_writing is { } batch)
            Refuse(batch, RoomStatus.Interrupted, "The room stopped while it was saving.");
        Dispose();
    }

    private bool IsQuiet => _turn is null && _open is null && _writing is null;

    private void Accept(RoomRequest request)
    {
        if (_type is null && _closed is null)
            Load(request.Room);
        _live?.NoteUse();
        if (_recent.TryBegin(request) is { } known)
            AnswerAgain(request, known);
        else if (_closed is not null)
            Refuse(request, _closed);
        else if (request.Kind > RoomRequestKind.Wake || (request.Kind == RoomRequestKind.Call && !_type!.MethodsByName.ContainsKey(request.Call)))
            Refuse(request, RoomStatus.Unknown, $"The room's worker has a version of {_type!.Class.Name} that does not handle this call.");
        else if (_queue.Count < runtime.Options.MailboxSize)
            _queue.Enqueue(request);
        else
            RefuseAsOverloaded(request);

        // An alarm that is due runs before the request that the scanner has sent for it.
        if (request.Kind == RoomRequestKind.Wake)
            WatchNextDue(force: true);
    }

    private void RefuseAsOverloaded(RoomRequest request)
    {
        var problem = $"{_queue.Count} calls are waiting for the room, which is RoomOptions.MailboxSize.";
        Monitor.Failed(_type!, _id, "enqueue", problem);
        Refuse(request, RoomStatus.Overloaded, problem);
    }

    private void AnswerAgain(RoomRequest request, RoomReply known)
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
            Answer(request, known, changesRecord: false);
        }
    }

    private void Load(RoomKey key)
    {
        _id = key.Id;
        _type = runtime.FindType(key.Type);
        if (_type is null)
        {
            Close(RoomStatus.Unknown, "The room type is not registered on the room's worker. Call AddRoom for it on every worker.");
        }
        else if (MayAct())
        {
            _type.Live[_id] = _live = new LiveRoom(Self);
            LoadAsync(_type, key).PipeTo(Self);
        }
    }

    private async Task<LoadEnded> LoadAsync(RoomType type, RoomKey key)
    {
        try
        {
            using var timeout = new CancellationTokenSource(runtime.Options.CallTimeout);
            return new LoadEnded(this, await RoomStorage.LoadAsync(runtime.Node.Store, key, type.ReadState, MayFence, timeout.Token).ConfigureAwait(false), null);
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
            WatchNextDue(force: true);
        }
        else if (load.Failure is UnreadableRoomException)
        {
            var problem = $"The stored state cannot be read, and is left unchanged: {load.Failure.Message}";
            Monitor.Failed(_type!, _id, "read", problem);
            Close(RoomStatus.Unreadable, problem);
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
        do
        {
            while (_instance is not null && _turn is null && _closed is null && _open?.IsFull != true && (_isDue || _queue.Count > 0) && MayAct())
                RunNext(_instance);
        }
        while (TryWriteAtOnce());

        if (_isStopping && IsQuiet)
            Context.Stop(Self);
    }

    private void RunNext(RoomInstance instance)
    {
        // Alarms and timers take turns with calls, so that neither can starve the other.
        var runsDue = _isDue && (_queue.Count == 0 || !_lastTurnWasDue);
        if (!runsDue && _queue.Peek() is var request && TryAnswerWithoutTurn(instance, request))
        {
            _queue.Dequeue();
            _lastTurnWasDue = false;
        }
        else if (!instance.IsStarted)
        {
            Run(instance, instance.NewTurn(null, _queue.TryPeek(out var first) ? first.Callers : [], EarlierSaves));
        }
        else if (runsDue)
        {
            (_isDue, _lastTurnWasDue) = (false, true);
            Run(instance, instance.NewDueTurn(EarlierSaves));
        }
        else
        {
            _lastTurnWasDue = false;
            var call = _queue.Dequeue();
            Run(instance, instance.NewTurn(call, call.Callers, EarlierSaves));
        }
    }

    private bool TryAnswerWithoutTurn(RoomInstance instance, RoomRequest request)
    {
        if (request.Kind == RoomRequestKind.Wake)
        {
            // The write proves that this is the current instance, so the scanner may remove the entry afterwards.
            instance.ForgetIndexEntry(Utf8Parser.TryParse(request.Json, out long token, out _) ? token : 0);
            (_open ??= new()).NeedsWrite = true;
            _open.Add(new HeldReply(request, RoomReply.Of(request, RoomStatus.Done) with { IsRecorded = true }));
        }
        else if (instance.Receipts.Find(request) is { } known)
        {
            Hold(new HeldReply(request, known));
        }
        else if (HasExpired(request.Deadline, RoomRuntime.RealNow))
        {
            Refuse(request, RoomStatus.Retry, "The deadline had passed on the clock of the room's worker. If this repeats, check the clocks.");
        }
        else if (request.Kind == RoomRequestKind.Delete)
        {
            instance.Delete();
            WatchNextDue(force: false);
            Answer(request, RoomReply.Of(request, RoomStatus.Done), changesRecord: true);
        }
        else
        {
            return false;
        }

        return true;
    }

    private void Run(RoomInstance instance, RoomTurn turn)
    {
        _turn = turn;
        var running = turn.RunAsync(instance, _cancel.Token);
        if (running.IsCompleted)
        {
            EndTurn(turn);
            return;
        }

        running.AsTask().PipeTo(Self, success: () => turn);
        WatchTurn(TimeSpan.FromMilliseconds(Math.Clamp(turn.Deadline - RoomRuntime.RealNow, 0, int.MaxValue)), new TurnIsLate(turn, WasCancelled: false));
    }

    private void WatchTurn(TimeSpan delay, TurnIsLate message)
    {
        _turnTimer?.Dispose();
        _turnTimer = TellLater(message, delay);
    }

    private ITimer TellLater(object message, TimeSpan delay)
    {
        var self = Self;
        return TimeProvider.System.CreateTimer(late => self.Tell(late, ActorRefs.NoSender), message, delay, Timeout.InfiniteTimeSpan);
    }

    private void OnTurnIsLate(TurnIsLate late)
    {
        if (!late.WasCancelled)
        {
            _ = _cancel.CancelAsync();
            WatchTurn(GracePeriod, late with { WasCancelled = true });
            return;
        }

        var problem = $"{late.Turn.Kind} {late.Turn.Name} ignores its cancellation, so the instance is discarded.";
        Monitor.Failed(_type!, _id, OperationOf(late.Turn), problem);
        Discard(RoomStatus.Retry, problem);
        EndTurn(late.Turn);
    }

    private void EndTurn(RoomTurn turn)
    {
        _turnTimer?.Dispose();
        (_turn, _turnTimer) = (null, null);
        var wasCancelled = _cancel.IsCancellationRequested;
        if (wasCancelled)
            _cancel = new CancellationTokenSource();
        if (_isDiscarded)
        {
            if (turn.Request is { } request)
                Refuse(request, _closed!);
            return;
        }

        if (turn.Kind != TurnKind.Timer)
            _live!.NoteUse();
        if (turn.Failure is { } failure)
            EndFailedTurn(turn, failure, wasCancelled);
        else
            EndCompletedTurn(turn);
        WatchNextDue(force: turn.Kind is TurnKind.Alarm or TurnKind.Timer);
    }

    private void EndCompletedTurn(RoomTurn turn)
    {
        var changesRecord = _instance!.Apply(turn);
        if (changesRecord && turn.Activity is { } activity)
            ((_open ??= new()).Traces ??= []).Add(activity.Context);
        if (turn.Publications is { } publications)
            (_open ??= new()).Add(publications);
        if (turn.Request is { } request)
            Answer(request, new RoomReply(request.Id, RoomStatus.Done, turn.Result), changesRecord, turn.Started);
        else if (changesRecord)
            (_open ??= new()).NeedsWrite = true;
    }

    private void EndFailedTurn(RoomTurn turn, Exception failure, bool wasCancelled)
    {
        Monitor.Failed(_type!, _id, OperationOf(turn), failure);
        var status = failure is SizeLimitException ? RoomStatus.TooLarge : RoomStatus.Failed;
        var type = failure is SizeLimitException ? null : failure.GetType().FullName;
        var problem = type is null ? failure.Message : $"The room threw {failure.GetType().Name}: {failure.Message}";
        if (turn.Kind == TurnKind.Start)
        {
            Close(status, $"The room cannot start. {problem}", type);
            return;
        }

        if (_instance!.Revert(turn))
            (_open ??= new()).NeedsWrite = true;
        if (turn.Request is not { } request)
            return;
        if (wasCancelled && failure is OperationCanceledException)
            Refuse(request, RoomStatus.Retry, "The room was still running the call at its deadline.");
        else
            Answer(request, RoomReply.Of(request, status, Shorten(problem)) with { ErrorType = type }, changesRecord: false, turn.Started);
    }

    /// <summary>Replies with the outcome of a call. The outcome of a resend is always stored; see <see cref="PendingCall"/>.</summary>
    private void Answer(RoomRequest request, RoomReply reply, bool changesRecord, long started = 0)
    {
        if (changesRecord || request.IsResend)
        {
            reply = _instance!.Receipts.Record(request, reply);
            (_open ??= new()).NeedsWrite = true;
        }

        Hold(new HeldReply(request, reply, started));
    }

    private void Hold(HeldReply reply)
    {
        if (_open is null && _writing is null)
            Release(reply);
        else
            (_open ??= new()).Add(reply);
    }

    private void Release(HeldReply held)
    {
        if (held.Started != 0)
            Monitor.CallEnded(_type!, held.Started);
        if (held.Reply.Status == RoomStatus.Forgotten)
            _recent.Remove(held.Request);
        else
            _recent.Set(held.Request, held.Reply);
        held.Request.ReplyTo!.OnReply(held.Reply);
    }

    /// <summary>Starts the next write if there is one and none is in flight.</summary>
    /// <returns>Whether it has already ended.</returns>
    private bool TryWriteAtOnce()
    {
        if (_writing is not null || _open is not { } batch)
            return false;
        (_writing, _open) = (batch, null);
        var commit = _instance!.CommitAsync(batch);
        if (!commit.IsCompleted)
        {
            commit.AsTask().PipeTo(Self, success: () => batch, failure: _ => batch);
            return false;
        }

        EndWrite(batch);
        return true;
    }

    private void EndWrite(RoomBatch batch)
    {
        _writing = null;
        if (batch.Outcome == BatchOutcome.Committed)
        {
            foreach (var reply in batch.Replies)
                Release(reply);
            return;
        }

        var problem = batch.Problem ?? "The room cannot save.";
        Discard(RoomStatus.Retry, problem);
        Refuse(batch, batch.Outcome == BatchOutcome.Rejected ? RoomStatus.Retry : RoomStatus.Interrupted, problem);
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
        Close(RoomStatus.Retry, "The room's worker may have been removed from the cluster.");
        return false;
    }

    /// <summary>Refuses the queued requests and all later ones. The running turn and the writes continue.</summary>
    private void Close(RoomStatus status, string problem, string? errorType = null)
    {
        if (_closed is not null)
            return;
        _closed = new RoomReply(default, status, []) { Error = Shorten(problem), ErrorType = errorType };
        if (_live is not null)
            _type!.Live.TryRemove(KeyValuePair.Create(_id, _live));
        if (!_isStopping)
            Context.Parent.Tell(parent.Passivate);
        while (_queue.TryDequeue(out var request))
            Refuse(request, _closed);
    }

    /// <summary>Closes, and drops the running turn and all changes whose write has not begun.</summary>
    private void Discard(RoomStatus status, string problem)
    {
        Close(status, problem);
        _isDiscarded = true;
        _ = _cancel.CancelAsync();
        if (_open is { } batch)
            Refuse(batch, status, problem);
        _open = null;
    }

    private void Refuse(RoomBatch batch, RoomStatus status, string problem)
    {
        batch.Abandon();
        foreach (var held in batch.Replies)
            Refuse(held.Request, status, Shorten(problem));
    }

    private void Refuse(RoomRequest request, RoomStatus status, string problem) => Refuse(request, RoomReply.Of(request, status, problem));

    private void Refuse(RoomRequest request, RoomReply reply)
    {
        _recent.Remove(request);
        request.ReplyTo!.OnReply(reply with { Id = request.Id });
    }

    private static string OperationOf(RoomTurn turn) => turn.Kind.ToString().ToLowerInvariant();

    /// <summary>Limits an error text, and replaces halves of surrogate pairs, which JSON and UTF-8 cannot hold.</summary>
    private static string Shorten(string text) => string.Concat(text[..Math.Min(text.Length, MaxErrorLength)].EnumerateRunes());

    private sealed class Producer(RoomRuntime runtime, IRoomParent parent) : IIndirectActorProducer
    {
        public Type ActorType => typeof(RoomActor);

        public ActorBase Produce() => new RoomActor(runtime, parent);

        public void Release(ActorBase actor)
        {
        }
    }
}
