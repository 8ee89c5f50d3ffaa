using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Calls;

/// <summary>A call before it has an id. The members are those of <see cref="RoomRequest"/>.</summary>
internal readonly record struct OutgoingCall(RoomKey Room, RequestBody Body, long SentAt, long Deadline)
{
    public RoomKey[] Callers { get; init; } = [];

    public TraceOrigin? Trace { get; init; }

    public bool IsResend { get; init; }

    /// <summary>Whether it is an <see cref="IRoomQuery{TReply}"/>.</summary>
    public bool IsQuery { get; init; }

    /// <summary>Its entry in the journal of the turn that makes it.</summary>
    public INestedCall? Outer { get; init; }

    /// <summary>The calls of the command or the HTTP request that makes this one.</summary>
    public CommandScope? Command { get; init; }
}

/// <summary>The reply type of a call without a result.</summary>
internal readonly struct NoReply;

/// <summary>A call in flight. It gives each event to its <see cref="CallState"/> under a lock, and then takes the step outside. Thread-safe.</summary>
/// <remarks>
/// The caller's thread begins it, a room or the link replies, and the sweeps of the <see cref="RoomCaller"/> drive its retries.
/// The thread that has ended it reads its outcome without the lock, because that cannot change any more.
/// It is its own lock, because each further object and field adds measurably to the cost of a local call.
/// </remarks>
internal abstract class PendingCall : IRoomReplyTarget
{
    private readonly RequestBody _body;
    private CallState _state;
    private CallEffects _effects;
    private ReplyRoute? _announcedOn;
    private CancellationTokenRegistration _cancellation;

    protected PendingCall(RoomCaller caller, in OutgoingCall call)
    {
        Owner = caller;
        Room = call.Room;
        Hash = call.Room.GetHashCode();
        _body = call.Body;
        _effects = new CallEffects(call.Outer, call.Command, call.IsQuery);
        var timeout = call.Deadline - call.SentAt;
        _state = new CallState(call.Body.Kind, call.IsQuery, timeout, Deadline: caller.Clock.Uptime + timeout);
    }

    public RoomKey Room { get; }

    public int Hash { get; }

    public int Slot { get; set; }

    /// <summary>The first attempt; <see langword="null"/> until the call has begun.</summary>
    public RoomRequest? Request { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>The <see cref="CallState.IsHeld"/> at the last tick.</summary>
    public bool IsHeld { get; private set; }

    /// <inheritdoc cref="CallState.HasReply"/>
    public bool HasReply
    {
        get
        {
            lock (this)
                return _state.HasReply;
        }
    }

    protected RoomCaller Owner { get; }

    private CallFailures Failures => new(Room, _body, _effects);

    /// <summary>Reads the result of a call that has completed.</summary>
    public static TReply ResultOf<TReply>(RoomJson json, RoomReply reply)
    {
        if (reply.Shared is { } shared && shared.Type == typeof(TReply))
            return (TReply)shared.Value!;
        if (typeof(TReply) == typeof(RoomReply))
            return (TReply)(object)reply;
        return typeof(TReply) == typeof(NoReply) ? default! : (TReply)json.Dialects.Read(reply.Json, typeof(TReply)).Value!;
    }

    public void Begin(RoomCallId id, in OutgoingCall call, CancellationToken cancellation)
    {
        Request = new RoomRequest(call.Room, call.Body, id, call.SentAt, call.Deadline)
        {
            Callers = call.Callers,
            Trace = call.Trace,
            IsResend = call.IsResend,
            WantsVersion = call is { Command.WantsVersion: true, Body.Envelope.Key.Session: not null },
            ReplyTo = this,
        };
        _cancellation = cancellation.UnsafeRegister(static (pending, token) => ((PendingCall)pending!).Cancel(token), this);
        Attempt(_state.Deadline - _state.Timeout);
    }

    /// <inheritdoc cref="CallState.Attempt"/>
    public void Attempt(long now)
    {
        CallStep step;
        lock (this)
            (_state, step) = _state.Attempt(now);
        Send(step);
    }

    /// <summary>Ends the call at its deadline, or makes the next attempt when that is due.</summary>
    /// <param name="now">The value of <see cref="RoomClock.Uptime"/>.</param>
    /// <returns>The <see cref="CallState.LastResortAt"/> afterwards.</returns>
    public long? OnTick(long now)
    {
        CallState state;
        CallStep step;
        Whereabouts whereabouts;
        lock (this)
        {
            (_state, step) = _state.OnTick(now, whereabouts = Locate(now));
            state = _state;
        }

        IsHeld = state.IsHeld(now, whereabouts);
        if (step == CallStep.TimeOut)
            Fail(RoomError.Timeout, CallFailures.NoResult(state.Timeout, state.Problem));
        else
            Send(step);
        return state.LastResortAt(whereabouts);
    }

    /// <inheritdoc cref="CallState.OnWorkerLost"/>
    public void OnWorkerLost()
    {
        lock (this)
            _state = _state.OnWorkerLost();
    }

    /// <summary>Notes that a result waits in another worker's queue, so that a further attempt would be in vain.</summary>
    public void NoteAnnounced(ReplyRoute route)
    {
        lock (this)
            (_state, _announcedOn) = (_state.OnAnnounced(), route);
    }

    /// <inheritdoc/>
    public void OnReply(RoomReply reply)
    {
        if (reply is { Status: RoomStatus.InProgress, Json: [_, ..] push })
            (_body as WatchRequest)?.OnPush?.Invoke(push);
        var now = Owner.Clock.Uptime;
        CallStep step;
        lock (this)
        {
            if (reply.MayHaveEffects && _state.Phase != CallPhase.Ended)
                _effects = _effects.WithNested(_body);
            if (reply.Status == RoomStatus.Done)
                _announcedOn = null;
            (_state, step) = _state.OnReply(reply, now);
        }

        if (step == CallStep.Finish)
            Finish(reply);
        else if (step == CallStep.Restart)
            Restart(now);
        else if (step == CallStep.Pause)
            Owner.ScheduleSweep();
    }

    /// <summary>Ends the call without a final reply.</summary>
    public void Fail(RoomError error, string problem)
    {
        if (!TryEnd())
            return;
        Release(reply: null);
        Throw(Failures.Of(error, problem, _state.MayHaveHappened));
    }

    /// <summary>Returns a call that completes the task of this one.</summary>
    protected abstract PendingCall NewSuccessor(in OutgoingCall call);

    protected abstract void SetResult(RoomReply reply);

    protected abstract void SetException(RoomException failure);

    protected abstract void SetCanceled(CancellationToken token);

    /// <summary>Asks the router only if its answer matters. Call it under the lock.</summary>
    private Whereabouts Locate(long now) => _announcedOn is { IsBroken: false } ? Whereabouts.ReplyIsQueued
        : _state.NeedsEvidence(now) && Owner.Router?.MayHaveLost(Room, _state.SentAt) != false ? Whereabouts.MayBeLost
        : Whereabouts.Unknown;

    private void Send(CallStep step)
    {
        if (step == CallStep.Send)
            Owner.Send(Request!);
        else if (step == CallStep.Resend)
            Owner.Send(Request! with { IsResend = true, CanRestart = _body is CallRequest { Envelope: not { Key: not null } } });
    }

    private bool TryEnd()
    {
        lock (this)
        {
            var hadEnded = _state.Phase == CallPhase.Ended;
            _state = _state.End();
            return !hadEnded;
        }
    }

    // A cancelled call may still run, unless it is a query.
    private void Cancel(CancellationToken token)
    {
        if (!TryEnd())
            return;
        Owner.Release(this);
        _effects.Report(reply: null, mayHaveRun: true);
        SetCanceled(token);
    }

    /// <summary>Makes the call again under a new id, because the room has only its mark, and the reply is lost.</summary>
    /// <remarks>The key lets the new run repeat the calls of an earlier one under their first keys. It also makes the room store the whole reply.</remarks>
    private void Restart(long now)
    {
        var (request, cancellation) = (Request!, _cancellation.Token);
        _cancellation.Unregister();
        var envelope = (_body.Envelope ?? new Envelope(Caller.None, IsRequired: false)) with { Key = KeyHashes.Outer(request) };
        var call = new OutgoingCall(Room, _body.In(envelope), SentAt: request.Deadline - (_state.Deadline - now), request.Deadline)
        {
            Callers = request.Callers,
            Trace = request.Trace,
            IsResend = true,
            IsQuery = _state.IsQuery,
        };
        var next = NewSuccessor(call);
        next._effects = _effects.AfterRestart();
        Owner.Restart(this, next, call, cancellation);
    }

    private void Finish(RoomReply reply)
    {
        Release(reply);
        if (CallFailures.IsRefusal(reply))
            SetException(Failures.OfRefusal(reply, _state.MayHaveHappened));
        else if (reply.Status != RoomStatus.Done)
            Throw(Failures.OfReply(reply, _state.MayHaveHappened));
        else
            Return(reply);
    }

    private void Return(RoomReply reply)
    {
        try
        {
            SetResult(reply);
        }
        catch (Exception failure)
        {
            Throw(Failures.OfUnreadableResult(failure));
        }
    }

    private void Release(RoomReply? reply)
    {
        Owner.Release(this);
        _cancellation.Unregister();
        _effects.Report(reply, _state.MayHaveHappened);
        if (reply?.Version is { } version)
            _effects.Command?.NoteVersion(Room, version);
    }

    private void Throw(RoomException failure)
    {
        // No caller waits for a start.
        if (_body is not StartRequest)
            Owner.Monitor?.CallFailed(Room.Type, Room.Id, failure);
        SetException(failure);
    }
}

/// <summary>A call in flight whose reply is a <typeparamref name="TReply"/>.</summary>
/// <remarks>
/// The caller continues through the thread pool's shared queue. A thread prefers the work that it has queued itself, so a loop of
/// calls to a local room would otherwise keep it for ever, and starve the node's heartbeats and leases.
/// </remarks>
internal sealed class PendingCall<TReply>(RoomCaller caller, in OutgoingCall call, TaskCompletionSource<TReply>? task = null)
    : PendingCall(caller, call), IThreadPoolWorkItem
{
    private readonly TaskCompletionSource<TReply> _task = task ?? new();
    private TReply _reply = default!;
    private RoomException? _failure;
    private CancellationToken _cancelledBy;

    public Task<TReply> Task => _task.Task;

    void IThreadPoolWorkItem.Execute()
    {
        if (_failure is not null)
            _task.SetException(_failure);
        else if (_cancelledBy.IsCancellationRequested)
            _task.SetCanceled(_cancelledBy);
        else
            _task.SetResult(_reply);
    }

    protected override PendingCall NewSuccessor(in OutgoingCall call) => new PendingCall<TReply>(Owner, call, _task);

    protected override void SetResult(RoomReply reply)
    {
        _reply = ResultOf<TReply>(Owner.Json, reply);
        Continue();
    }

    protected override void SetException(RoomException failure)
    {
        _failure = failure;
        Continue();
    }

    protected override void SetCanceled(CancellationToken token)
    {
        _cancelledBy = token;
        Continue();
    }

    private void Continue() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
}
