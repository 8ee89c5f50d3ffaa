using ClusterActors.Rooms.Keys;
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

    /// <summary>The calls of the turn that makes this one.</summary>
    public INestedCalls? Outer { get; init; }

    /// <summary>The calls of the command or the HTTP request that makes this one.</summary>
    public CommandScope? Command { get; init; }
}

/// <summary>The reply type of a call without a result.</summary>
internal readonly struct NoReply;

/// <summary>A call in flight, with its attempts. Thread-safe.</summary>
/// <remarks>
/// It counts the attempts that are unaccounted for. While there is one, the call may have happened, and further attempts are
/// marked as resends, whose outcome the room always stores. A reply is final if it is stored, or if it accounts for the last
/// attempt. No other attempt can then contradict it. A denial is never stored, so it is accepted after a while, as one that may have happened.
/// <para>
/// A resend therefore costs a write even if the call only reads, and resending slow calls would sustain an overload. An attempt is repeated when
/// a reply asks for it, when the router may have lost it, or as the last resort of the <see cref="RoomCaller"/>.
/// </para>
/// <para>A query has no effect, so it accepts the outcome of any attempt.</para>
/// </remarks>
internal abstract class PendingCall : IRoomReplyTarget
{
    private const int Ended = -1;
    private const int FirstResendMilliseconds = 400;
    private const int FirstRetryMilliseconds = 10;
    private const int LastResortMilliseconds = 10_000;
    private const long NotWaiting = long.MaxValue;

    // With a heap limit, the server GC of .NET can fail the allocation of a large object during a collection, however much memory is free.
    // These attempts span more than half a second, and so outlast that.
    private const int MemoryRetries = 5;

    // A room's next actor may have dropped a reply that is still on its way from the previous one.
    private const int LateReplyMilliseconds = 5000;

    // A poll that its room is holding is repeated only in case its reply gets lost. The loss of a worker repeats all calls.
    private const int HeldPollMilliseconds = 5000;

    // The sender of a one-way call waits beyond the deadline, to learn that the target has cancelled the call and is not just unreachable.
    private const long OneWayLinger = Tolerances.GracePeriod + Tolerances.ClockSkew;

    private readonly RequestBody _body;
    private readonly INestedCalls? _outer;
    private readonly CommandScope? _command;
    private readonly bool _isQuery;
    private readonly long _started;
    private readonly long _timeout;
    private volatile RoomRequest? _request;
    private volatile string? _lastProblem;
    private volatile ReplyRoute? _announcedOn;
    private volatile bool _isHeld;
    private volatile bool _isRepeatDeferred;
    private volatile bool _mayHaveEffects;
    private volatile bool _hasNestedEffects;
    private CancellationTokenRegistration _cancellation;
    private long _nextAttempt = long.MaxValue;

    // When the last attempt was sent, while the next one needs evidence of a loss.
    private long _waitingSince = NotWaiting;
    private long _forgottenAt;
    private int _unaccounted;
    private int _attempts;
    private int _failedAllocations;

    protected PendingCall(RoomCaller caller, in OutgoingCall call)
    {
        Owner = caller;
        Room = call.Room;
        Hash = call.Room.GetHashCode();
        _body = call.Body;
        _outer = call.Outer;
        _command = call.Command;
        _isQuery = call.IsQuery;
        _started = caller.Clock.Uptime;
        _timeout = call.Deadline - call.SentAt;
    }

    public RoomKey Room { get; }

    public int Hash { get; }

    public int Slot { get; set; }

    /// <summary>The first attempt; <see langword="null"/> until the call has begun.</summary>
    public RoomRequest? Request => _request;

    /// <summary>Whether this is a poll that its room is probably holding, so that <see cref="OnTick"/> may be a second late.</summary>
    public bool IsHeld => _isHeld || (_body is WatchRequest && IsWaitingForEvidence);

    /// <summary>Whether a reply has arrived since the last attempt. The result of a first attempt does not count, because it was only slow.</summary>
    public bool HasReply { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>The <see cref="RoomClock.Uptime"/> from which the call may be resent without evidence. That leaves it most of a short timeout.</summary>
    public long LastResortAt
    {
        get
        {
            var since = Volatile.Read(ref _waitingSince);
            return since == NotWaiting || IsReplyOnItsWay
                ? NotWaiting
                : Math.Max(since + Math.Min(_timeout / 3, LastResortMilliseconds), Volatile.Read(ref _nextAttempt));
        }
    }

    protected RoomCaller Owner { get; }

    private bool IsReplyOnItsWay => _announcedOn is { IsBroken: false };

    private bool IsWaitingForEvidence => Owner.Clock.Uptime is var now && now >= Volatile.Read(ref _nextAttempt) && !HasReasonToRepeat(now);

    public void Begin(RoomCallId id, in OutgoingCall call, CancellationToken cancellation)
    {
        _request = new RoomRequest(call.Room, call.Body, id, call.SentAt, call.Deadline)
        {
            Callers = call.Callers,
            Trace = call.Trace,
            IsResend = call.IsResend,
            ReplyTo = this,
        };
        _cancellation = cancellation.UnsafeRegister(static (pending, token) => ((PendingCall)pending!).Cancel(token), this);
        Attempt(_started);
    }

    /// <summary>Ends the call at its deadline, or makes the next attempt when that is due.</summary>
    /// <param name="now">The value of <see cref="RoomClock.Uptime"/>.</param>
    public void OnTick(long now)
    {
        var late = now - _started - _timeout;
        if (late >= 0)
            Volatile.Write(ref _waitingSince, NotWaiting);
        if (late >= (_body is OneWayRequest ? OneWayLinger : _body is WatchRequest && IsReplyOnItsWay ? WatchPoll.MaxBacklog : 0))
            Fail(
                RoomError.Timeout,
                FormattableString.Invariant($"There was no result within {Math.Max(_timeout, 0) / 1000.0:0.###} s. {_lastProblem}").TrimEnd());
        else if (late < 0 && now >= Volatile.Read(ref _nextAttempt) && HasReasonToRepeat(now))
            Attempt(now);
    }

    /// <summary>Sends the call, unless it has ended.</summary>
    public void Attempt(long now)
    {
        var earlier = Count(+1);
        if (earlier == Ended)
            return;
        Volatile.Write(ref _waitingSince, now);
        Volatile.Write(ref _nextAttempt, now + (FirstResendMilliseconds << Math.Min(Math.Min(earlier, _attempts), 2)));
        _attempts++;
        _isHeld = _isRepeatDeferred = HasReply = false;
        Owner.Send(earlier == 0 ? _request! : _request! with { IsResend = true, CanRestart = _body is CallRequest { Envelope: not { Key: not null } } });
    }

    /// <summary>Makes the next attempt due, and starts the pauses between attempts anew.</summary>
    public void MakeAttemptDue()
    {
        _attempts = 0;
        if (Volatile.Read(ref _nextAttempt) != long.MaxValue)
            RepeatAt(0);
    }

    /// <summary>Notes that a result waits in another worker's queue, so that a further attempt would be in vain.</summary>
    public void NoteAnnounced(ReplyRoute route) =>
        (_announcedOn, _lastProblem) = (route, "Its reply was waiting behind others for the network, which is overloaded");

    /// <inheritdoc/>
    public void OnReply(RoomReply reply)
    {
        HasReply |= reply is not { Status: RoomStatus.Done, IsRecorded: false };
        if (reply.Status == RoomStatus.Done)
            _announcedOn = null;
        if (reply is { Status: RoomStatus.InProgress, Json: [_, ..] push })
            (_body as WatchRequest)?.OnPush?.Invoke(push);
        if (Volatile.Read(ref _unaccounted) == Ended)
            return;
        if (reply.MayHaveEffects && !_isQuery)
            _hasNestedEffects = true;

        // The senders of other requests decide by what the room itself has saved.
        if (reply.MayHaveEffects && !_isQuery && _body is CallRequest or JobCallRequest)
            _mayHaveEffects = true;
        if (reply.Status is RoomStatus.Retry or RoomStatus.InProgress or RoomStatus.Interrupted || MayBeOvertaking(reply) || MayFindMemory(reply))
        {
            KeepTrying(reply);
        }
        else if (reply.ErrorType == RoomReply.MarkType)
        {
            if (Interlocked.Exchange(ref _unaccounted, Ended) != Ended)
                Restart();
        }
        else if (reply.IsRecorded || _isQuery || StaysUnrecorded(reply))
        {
            if (Interlocked.Exchange(ref _unaccounted, Ended) is not Ended and var unaccounted)
                Finish(reply, mayHaveHappened: !reply.IsRecorded && !_isQuery && unaccounted > 1);
        }
        else if (Interlocked.CompareExchange(ref _unaccounted, Ended, 1) == 1)
        {
            Finish(reply, mayHaveHappened: false);
        }
        else
        {
            KeepTrying(reply);
        }
    }

    /// <summary>Ends the call without a final reply.</summary>
    public void Fail(RoomError error, string problem)
    {
        var unaccounted = Interlocked.Exchange(ref _unaccounted, Ended);
        if (unaccounted == Ended)
            return;
        Release();
        NoteEffects(unaccounted > 0);
        Throw(error, problem, mayHaveHappened: unaccounted > 0, exceptionType: null);
    }

    /// <summary>Returns a call that completes the task of this one.</summary>
    protected abstract PendingCall NewSuccessor(in OutgoingCall call);

    protected abstract void SetResult(RoomReply reply);

    protected abstract void SetException(RoomException failure);

    protected abstract void SetCanceled(CancellationToken token);

    private static RoomError ErrorOf(RoomStatus status) => status switch
    {
        RoomStatus.Failed => RoomError.Failed,
        RoomStatus.Forgotten => RoomError.Timeout,
        RoomStatus.Overloaded => RoomError.Overloaded,
        RoomStatus.Unknown => RoomError.Unknown,
        RoomStatus.Unreadable => RoomError.UnreadableState,
        RoomStatus.TooLarge => RoomError.TooLarge,
        _ => RoomError.Unavailable,
    };

    /// <summary>Whether no further attempt would get a stored reply instead.</summary>
    private static bool StaysUnrecorded(RoomReply reply) => reply is { Status: RoomStatus.Forgotten } or { IsDenial: true, IsRecorded: false };

    private bool MayFindMemory(RoomReply reply) =>
        reply is { Status: RoomStatus.Overloaded, ErrorType: RoomReply.MemoryType } && Interlocked.Increment(ref _failedAllocations) <= MemoryRetries;

    private bool MayBeOvertaking(RoomReply reply)
    {
        if (!StaysUnrecorded(reply) || Volatile.Read(ref _unaccounted) <= 1)
            return false;
        var now = Owner.Clock.Uptime;
        Interlocked.CompareExchange(ref _forgottenAt, now, 0);
        return now - Volatile.Read(ref _forgottenAt) < LateReplyMilliseconds;
    }

    private bool HasReasonToRepeat(long now)
    {
        if (IsReplyOnItsWay)
            return false;
        var since = Volatile.Read(ref _waitingSince);
        return since == NotWaiting || (_body is WatchRequest && now - since >= HeldPollMilliseconds) || Owner.Router?.MayHaveLost(Room, since) != false;
    }

    /// <summary>Sets the time of an attempt that needs no evidence of a loss.</summary>
    private void RepeatAt(long time)
    {
        Volatile.Write(ref _nextAttempt, time);
        Volatile.Write(ref _waitingSince, NotWaiting);
    }

    private void KeepTrying(RoomReply reply)
    {
        var others = reply.Status == RoomStatus.Interrupted ? 0 : Count(-1) - 1;
        _isHeld = reply.Status == RoomStatus.InProgress && _body is WatchRequest;
        if (_isHeld)
            RepeatAt(Owner.Clock.Uptime + HeldPollMilliseconds);
        if (_isHeld || (reply.Status == RoomStatus.InProgress && !_isRepeatDeferred))
            return;

        // The latest attempt will probably bring the recorded result. A further one would only fetch a large reply once more.
        _isRepeatDeferred = reply.Status == RoomStatus.Done && others > 0 && !HasReply;
        if (_isRepeatDeferred)
            return;
        _lastProblem = reply.Error;
        RepeatAt(Owner.Clock.Uptime + (FirstRetryMilliseconds << Math.Min(_attempts, 5)));
        Owner.ScheduleSweep();
    }

    /// <summary>Changes the number of attempts that are unaccounted for, unless the call has ended. Returns the number before.</summary>
    private int Count(int change)
    {
        while (true)
        {
            var before = Volatile.Read(ref _unaccounted);
            if (before == Ended || Interlocked.CompareExchange(ref _unaccounted, Math.Max(before + change, 0), before) == before)
                return before;
        }
    }

    private void Cancel(CancellationToken token)
    {
        if (Interlocked.Exchange(ref _unaccounted, Ended) == Ended)
            return;
        Owner.Release(this);
        if (_isQuery)
            NoteEffects(mayHaveSaved: false);
        SetCanceled(token);
    }

    /// <summary>Makes the call again under a new id, because the room has only its mark, and the reply is lost.</summary>
    /// <remarks>
    /// An earlier run may have called other rooms before its worker crashed. The key lets the new run repeat those calls under their first keys.
    /// It also makes the room store the whole reply.
    /// </remarks>
    private void Restart()
    {
        var (request, cancellation) = (_request!, _cancellation.Token);
        _cancellation.Unregister();
        var envelope = (_body.Envelope ?? new Envelope(Caller.None, IsRequired: false)) with { Key = KeyHashes.Outer(request) };
        var left = _started + _timeout - Owner.Clock.Uptime;
        var call = new OutgoingCall(Room, _body.In(envelope), request.Deadline - left, request.Deadline)
        {
            Callers = request.Callers,
            Trace = request.Trace,
            IsResend = true,
            IsQuery = _isQuery,
            Outer = _outer,
            Command = _command,
        };
        var next = NewSuccessor(call);
        next._mayHaveEffects = next._hasNestedEffects = !_isQuery;
        Owner.Restart(this, next, call, cancellation);
    }

    private void Finish(RoomReply reply, bool mayHaveHappened)
    {
        Release();
        if (reply.HasOnlyRead)
            _outer?.NoteRead();
        NoteEffects(mayHaveHappened || reply is { Status: RoomStatus.Done, IsRecorded: true, HasOnlyRead: false });
        if (reply.ErrorType?.StartsWith(RoomReply.RefusalType, StringComparison.Ordinal) == true)
        {
            var code = reply.ErrorType[RoomReply.RefusalType.Length..];
            SetException(new RoomException(RoomError.Refused, reply.Error ?? "")
            {
                Code = RoomNames.IsName(code) ? code : null,
                MayHaveHappened = mayHaveHappened || _mayHaveEffects,
                IsDenial = reply.IsDenial,
                Scope = _command ?? CommandScope.None,
            });
            return;
        }

        if (reply.Status != RoomStatus.Done)
        {
            var (error, type) = reply.ErrorType == RoomReply.CycleType ? (RoomError.Cycle, null) : (ErrorOf(reply.Status), reply.ErrorType);
            var problem = reply.Error ?? $"The room replied with status {reply.Status}.";
            if (reply.Status == RoomStatus.Unknown && _body.Envelope is { IsRequired: true })
                problem += " A worker of version 0.9 or earlier runs no call with a key or a caller, so finish an upgrade before you use them.";
            Throw(error, problem, mayHaveHappened, type);
            return;
        }

        try
        {
            SetResult(reply);
        }
        catch (Exception failure) when (OutOfMemory.HasCaused(failure))
        {
            var problem = $"The call has completed, but its reply cannot be read. {OutOfMemory.Problem}";
            Throw(RoomError.Overloaded, problem, mayHaveHappened: true, exceptionType: null);
        }
        catch (Exception failure)
        {
            Throw(
                RoomError.Failed,
                $"The call has completed, but its reply cannot be read: {failure.Message}",
                mayHaveHappened: true,
                failure.GetType().FullName);
        }
    }

    private void NoteEffects(bool mayHaveSaved)
    {
        if ((mayHaveSaved && !_isQuery) || _mayHaveEffects)
            return;
        _outer?.NoteNoEffect();
        _command?.NoteNoEffect();
    }

    private void Release()
    {
        Owner.Release(this);
        _cancellation.Unregister();
    }

    private void Throw(RoomError error, string problem, bool mayHaveHappened, string? exceptionType)
    {
        mayHaveHappened &= !_isQuery;
        var outcome = mayHaveHappened ? "It may have taken effect."
            : _hasNestedEffects ? "It has saved nothing, but an earlier run of it or one of its calls to other rooms may have taken effect."
            : "It has saved nothing.";
        var failure = new RoomException(error, $"The call {_body.Name} to {Room} failed. {problem}{(problem.EndsWith('.') ? "" : ".")} {outcome}")
        {
            MayHaveHappened = mayHaveHappened || _mayHaveEffects,
            HasNestedEffects = _hasNestedEffects,
            ExceptionType = exceptionType,
        };

        // No caller waits for a start, and version 0.8 refuses it.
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
        if (reply.Shared is { } shared && shared.Type == typeof(TReply))
            _reply = (TReply)shared.Value!;
        else if (typeof(TReply) == typeof(RoomReply))
            _reply = (TReply)(object)reply;
        else if (typeof(TReply) != typeof(NoReply))
            _reply = (TReply)Owner.Json.Dialects.Read(reply.Json, typeof(TReply)).Value!;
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
