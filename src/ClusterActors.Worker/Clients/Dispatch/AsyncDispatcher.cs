using System.Collections.Concurrent;
using ClusterActors.Actors.Worker;

namespace ClusterActors.Worker.Clients.Dispatch;

/// <summary>
/// Calls an asynchronous handler, one call at a time. Messages that arrive while a call awaits wait in a bounded queue.
/// The two subclasses decide on which thread a call starts.
/// </summary>
internal abstract class AsyncDispatcher : ClientDispatcher
{
    private readonly IAsyncBusinessHandler _handler;
    private ConcurrentQueue<(AsyncCall Call, int Bytes)>? _waiting;
    private int _waitingBytes;
    private volatile bool _isRunning;
    private volatile bool _isClosing;
    private bool _isExpelled;
    private long _offLoopSince;
    private volatile CallOutput? _output;
    private Exception? _failure;
    private Stage _stage;

    protected AsyncDispatcher(ClientHandle client, IAsyncBusinessHandler handler)
        : base(client)
    {
        _handler = handler;
        client.EnableCancellation();
    }

    private enum Stage
    {
        Connected,
        Disconnected,
        LastCallQueued,
        Ended,
    }

    /// <inheritdoc/>
    public override bool IsBusy => !IsIdle || base.IsBusy;

    /// <inheritdoc/>
    public override bool WantsInput => HasCapacity && base.WantsInput;

    /// <inheritdoc/>
    public override bool CanCancel => true;

    /// <inheritdoc/>
    /// <remarks>A stream has no result that its cancellation could lose.</remarks>
    public override bool OwesMessages =>
        Volatile.Read(ref _waitingBytes) > 0 || _output is { IsForMessage: true, IsStream: false } || _failure is not null || base.OwesMessages;

    /// <inheritdoc/>
    public override bool IsStreaming => _output is { IsStream: true };

    /// <summary>Whether no call is running or waiting, and the result of the last one has been collected.</summary>
    protected bool IsIdle => !IsStarted && _waiting is null;

    /// <summary>Whether calls were started whose results <see cref="Resume"/> has not collected yet.</summary>
    protected bool IsStarted { get; private set; }

    protected int WaitingCount => _waiting?.Count ?? 0;

    /// <summary>Whether a waiting call may start on the thread pool when the call before it has completed there.</summary>
    protected virtual bool StartsOnPool => false;

    /// <summary>Whether only the event loop can decide about the next call. Thread-safe.</summary>
    private bool NeedsLoop => _isClosing || Client.IsGone || Client.HasBacklog || Client.IsOutputHigh;

    private bool HasCapacity => Volatile.Read(ref _waitingBytes) < ReadAheadBytes;

    /// <inheritdoc/>
    public override void Connect()
    {
        Enqueue(AsyncCall.Connected, 0);
        Start();
    }

    /// <inheritdoc/>
    public override bool Receive(MessageKind kind, ReadOnlySpan<byte> payload)
    {
        Enqueue(new AsyncCall(new ReceivedMessage(kind, payload.ToArray())), payload.Length + MessageOverhead);
        return HasCapacity;
    }

    /// <inheritdoc/>
    public override void EndRead()
    {
        LeaveLoopScope();
        if (!IsIdle)
            Resume();
    }

    /// <inheritdoc/>
    public override void BeginClose() => _isClosing = true;

    /// <inheritdoc/>
    public override void Disconnect(bool wasExpelled)
    {
        _stage = Stage.Disconnected;
        _isExpelled = wasExpelled;
        Resume();
    }

    /// <inheritdoc/>
    protected override void Resume()
    {
        while (!_isRunning && _stage != Stage.Ended)
        {
            if (IsStarted)
                CollectResult();
            if (_stage == Stage.Disconnected)
                PrepareLastCall();
            if (_waiting is not { IsEmpty: false })
            {
                BecomeIdle();
                return;
            }

            // Disconnect follows when the connection has closed, and decides about the waiting messages.
            if (Client.IsGone ? _stage == Stage.Connected : Client.WaitForOutput())
                return;
            Start();
        }
    }

    /// <summary>Has <see cref="RunWaitingCalls"/> called on the thread where calls start.</summary>
    protected abstract void StartWaitingCalls();

    /// <summary>Called on the event loop when no call is running or waiting.</summary>
    /// <param name="isEnded">Whether the last call has completed.</param>
    protected virtual void OnIdle(bool isEnded)
    {
    }

    /// <summary>Makes waiting calls until one of them has to await, too many replies are buffered, or the connection closes.</summary>
    /// <returns>True when no call is left running. Otherwise that call wakes the dispatcher when it completes.</returns>
    protected bool RunWaitingCalls(HandlerScope scope, int limit)
    {
        for (; limit > 0 && _waiting!.TryDequeue(out var next); limit--)
        {
            if (!TryCall(scope, next.Call, next.Bytes))
                return false;
            if (scope.Client is null ? NeedsLoop : Client.IsOutputHigh)
                break;
        }

        _isRunning = false;
        return true;
    }

    /// <summary>Like <see cref="RunWaitingCalls"/>, on another thread than the event loop.</summary>
    protected bool RunOffLoop(int limit)
    {
        var begun = _offLoopSince = Context.Metrics.HandlerDuration.Begin();

        // Replies are pushed rather than buffered, because the call may continue on another thread at any moment.
        var scope = HandlerScope.OfThisThread;
        scope.Enter(client: null, replies: null, BeginFanOut);
        OnScopeEntered(scope);
        var isDone = RunWaitingCalls(scope, limit);
        scope.Leave();
        if (isDone)
            Context.Metrics.HandlerDuration.End(begun);
        return isDone;
    }

    /// <summary>Starts one call, which has counted with <paramref name="queuedBytes"/> in the queue.</summary>
    /// <returns>True when it has already succeeded.</returns>
    protected bool TryCall(HandlerScope scope, AsyncCall call, int queuedBytes = 0)
    {
        // In this order, so that OwesMessages sees the message at all times.
        _output = CallOutput.Begin(Client, isForMessage: call.Message is not null);
        if (queuedBytes > 0)
            Uncount(scope, queuedBytes);
        if (HandlerCall.Start(_handler, Client, scope, call) is not { } completion)
        {
            _output = null;

            // The call may have completed on another thread. What it sent from there goes before the next reply.
            if (scope.Client is not null)
                Client.WritePushes();
            return true;
        }

        IsStarted = _isRunning = true;

        // The call that awaits records the duration of its run.
        _ = ContinueAfterAsync(completion, scope.Client is null ? _offLoopSince : Client.LaneClients.TakeHandlingSince());
        return false;
    }

    /// <summary>Gives up the waiting calls because no thread is left to make them.</summary>
    protected void Abandon()
    {
        SkipWaitingMessages();
        _isRunning = false;
    }

    private async Task ContinueAfterAsync(Task<Exception?> completion, long begun)
    {
        _failure = await completion.ConfigureAwait(false);
        _output = null;
        Context.Metrics.HandlerDuration.End(begun);
        if (StartsOnPool && _failure is null && _waiting is { IsEmpty: false })
        {
            // Any thread may have completed the call, even under a lock. The pool's shared queue also gives other clients a turn.
            await Task.Yield();
            if (!NeedsLoop)
            {
                if (RunOffLoop(WaitingCount))
                    Wake();
                return;
            }
        }

        _isRunning = false;
        Wake();
    }

    private void Start()
    {
        IsStarted = _isRunning = true;
        StartWaitingCalls();
    }

    private void Enqueue(AsyncCall call, int bytes)
    {
        Interlocked.Add(ref _waitingBytes, bytes);
        (_waiting ??= new()).Enqueue((call, bytes));
    }

    private void Uncount(HandlerScope scope, int queuedBytes)
    {
        // A full queue has paused the socket. The event loop must read on now, so that it sees pings and close frames.
        var bytes = Interlocked.Add(ref _waitingBytes, -queuedBytes);
        if (scope.Client is null && bytes < ReadAheadBytes && bytes + queuedBytes >= ReadAheadBytes)
            Wake();
    }

    private void CollectResult()
    {
        IsStarted = false;
        Client.WritePushes();
        Client.Present?.OnCallCompleted();
        if (_failure is not { } failure)
            return;
        _failure = null;
        SkipWaitingMessages();
        if (failure is OperationCanceledException && Client.Cancellation.IsCancellationRequested)
            return;
        if (_stage == Stage.LastCallQueued)
            Context.Failures.LastCall(failure, Client.Id);
        else
            Fail(failure);
    }

    private void PrepareLastCall()
    {
        if (_isExpelled)
            SkipWaitingMessages();
        if (_waiting is { IsEmpty: false })
            return;
        _stage = Stage.LastCallQueued;
        Enqueue(AsyncCall.Disconnected, 0);
    }

    private void SkipWaitingMessages()
    {
        CountSkipped(_waiting?.Count(waiting => waiting.Call.Message is not null) ?? 0);
        _waiting = null;
        _waitingBytes = 0;
    }

    private void BecomeIdle()
    {
        // An idle client holds no queue.
        _waiting = null;
        var isEnded = _stage == Stage.LastCallQueued;
        OnIdle(isEnded);
        if (!isEnded)
            return;
        _stage = Stage.Ended;
        Context.Work.End();
    }
}
