using System.Buffers;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;
using ClusterActors.Actors.Metrics;
using ClusterActors.Actors.Worker;
using ClusterActors.Actors.Worker.Threads;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Loops;

namespace ClusterActors.Actors.Gateway.Clients;

/// <summary>
/// The messages of one read of a client, on their way to a worker thread and back. A connection has one, used again and again:
/// while it is under way the connection is not read. It is under way until the handler has seen its messages and everything that
/// is owed for them is there; a batch whose handler owes nothing goes through all that without a shared counter.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "Reset gives the buffers back after every batch.")]
internal sealed class ClientBatch(ClientContext context, ClientHandle client)
    : IRunnable, IDeferral, INoSerializationVerificationNeeded, IDeadLetterSuppression
{
    private readonly record struct Entry(MessageKind Kind, int Start, int Length);

    private sealed class Resumption(ClientBatch batch, ClientHandle client) : IThreadPoolWorkItem
    {
        public void Execute()
        {
            if (batch.BeginCalls())
                client.GiveBack(batch);
        }
    }

    private readonly List<Entry> _entries = [];
    private readonly OutputBuffer _input = new();
    private int _next;
    private int _owed;
    private bool _owes;
    private bool _postponed;
    private long _waitsSince;
    private long _handledSince;
    private ValueTask? _begun;
    private bool _hasYielded;
    private Resumption? _resumption;
    private Func<Action>? _oweToAll;

    /// <summary>Messages in it.</summary>
    public int Count => _entries.Count;

    /// <summary>Whether the handler is to be told first that the client has connected.</summary>
    public bool IsFirst { get; set; }

    /// <summary>Whether the handler is to be told at last that the client is gone.</summary>
    public bool IsLast { get; set; }

    /// <summary>Whether the handler has deferred answers, and is to be told when they are there.</summary>
    public bool IsDeferred { get; private set; }

    /// <summary>Whether the next messages are handled on the loop: until the handler postpones one.</summary>
    public bool IsOnLoop { get; private set; } = BeginsOnLoop(context);

    /// <summary>Whether an asynchronous handler has begun with a message ahead of those in the batch.</summary>
    public bool HasBegun => _begun is not null;

    /// <summary>Whether it is with the handler; on the thread of the client's loop.</summary>
    public bool IsUnderWay { get; set; }

    /// <summary>What is to be done when it comes back, because its connection is over; on the thread of the client's loop.</summary>
    public Action? WhenOver { get; set; }

    /// <summary>Whether the handler has seen messages of the present read where they were read: <see cref="TryHandleInPlace"/>.</summary>
    public bool IsInPlace { get; private set; }

    /// <summary>Whether messages are left that the handler is yet to see: postponed ones, or because so many answers wait.</summary>
    public bool IsUnfinished => Failure is null && _next < _entries.Count;

    /// <summary>Frames for the client, once the batch is done.</summary>
    public OutputBuffer Answers { get; } = new();

    /// <summary>What the handler threw, when it did; messages behind the one that caused it were not handled.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>Adds a copy of a message.</summary>
    public void Add(MessageKind kind, ReadOnlySpan<byte> payload)
    {
        _entries.Add(new Entry(kind, _input.Length, payload.Length));
        payload.CopyTo(_input.GetSpan(payload.Length));
        _input.Advance(payload.Length);
    }

    /// <summary>An asynchronous handler has begun with a message where it was read, and is not done: those in the batch come behind that.</summary>
    public void GoOnBehind(ValueTask begun, bool hasYielded) => (_begun, _hasYielded) = (begun, hasYielded);

    /// <summary>It is on its way to a worker thread.</summary>
    public void BeginToWait() => _waitsSince = context.Metrics.TimeInQueue.Begin();

    /// <summary>Runs the handler for each message that is left, on the loop or on a worker thread; never throws.</summary>
    /// <returns>
    /// Whether it is done. If not, it tells so by itself: once everybody has what the handler sent to all, and everything that was
    /// deferred is there.
    /// </returns>
    public bool Handle()
    {
        context.Metrics.TimeInQueue.End(_waitsSince);
        _waitsSince = 0;
        if (_hasYielded)
        {
            // Behind the call that has yielded, on the same thread: that one is done by then as a rule, and nothing has to be awaited.
            _hasYielded = false;
            HandlerScope.OfThisThread.Yielded!.Add(_resumption ??= new Resumption(this, client));
            return false;
        }

        if (context.Asynchronous is not null)
            return BeginCalls();

        var begun = context.Metrics.HandlerDuration.Begin();
        var scope = HandlerScope.OfThisThread;
        scope.Enter(client, Answers, this, _oweToAll ??= OweToAll);
        try
        {
            CallHandler();
        }
        catch (Exception failure) when (IsLast)
        {
            context.Failures.GoneClient(failure, client.Id);
        }
        catch (Exception failure)
        {
            Failure = failure;
        }
        finally
        {
            scope.Leave();
        }

        context.Metrics.HandlerDuration.End(begun);
        if (scope.ToAll.Length > 0)
        {
            Owe();
            context.Hubs.Publish(scope.ToAll, Done);
        }

        return !_owes || Interlocked.Decrement(ref _owed) == 0;
    }

    /// <summary>
    /// Runs the handler for a message where it was read, if it may see it there and has seen all before it. What it sends goes straight to the client. Never throws.
    /// </summary>
    /// <returns>Whether it is dealt with; if not it is to be added, with those behind it.</returns>
    public bool TryHandleInPlace(in ClientMessage message, IBufferWriter<byte> output)
    {
        if (!IsOnLoop || IsFirst || Failure is not null || _entries.Count > 0 || context.Place != HandlerPlace.LoopFirst || context.Asynchronous is not null)
            return false;
        if (!IsInPlace)
            _handledSince = context.Metrics.HandlerDuration.Begin();
        IsInPlace = true;
        var scope = HandlerScope.OfThisThread;
        scope.Enter(client, output, this, _oweToAll ??= OweToAll);
        try
        {
            context.Handler.OnMessage(client, message);
        }
        catch (Exception failure)
        {
            Failure = failure;
        }
        finally
        {
            scope.Leave();
        }

        IsOnLoop = !_postponed;
        return !_postponed;
    }

    /// <summary>The read is over of which messages were handled in place.</summary>
    /// <returns>Whether nothing is owed for them. If something is, it tells so by itself once that is there.</returns>
    public bool EndInPlace()
    {
        IsInPlace = false;
        context.Metrics.HandlerDuration.End(_handledSince);
        if (HandlerScope.OfThisThread.ToAll is { Length: > 0 } toAll)
        {
            Owe();
            context.Hubs.Publish(toAll, Done);
        }

        if (!_owes)
            return true;
        if (Interlocked.Decrement(ref _owed) == 0)
            Run();
        return false;
    }

    /// <summary>The handler owes an answer; called within its call.</summary>
    public IDeferral Defer()
    {
        IsDeferred = true;
        Owe();
        return this;
    }

    /// <summary>The handler wants the present message once more, later; called within its call.</summary>
    public void Postpone()
    {
        if (!IsDeferred && !IsOnLoop)
            throw new InvalidOperationException("A message is postponed behind answers that are deferred, and none is, or to where the handler may block, and here it may.");
        _postponed = true;
    }

    /// <inheritdoc/>
    public void Done()
    {
        if (Interlocked.Decrement(ref _owed) == 0)
            client.GiveBack(this);
    }

    /// <summary>Tells the handler that what it deferred is there; on the thread of the client's loop, when the batch is back. Never throws.</summary>
    /// <param name="output">Takes what the handler sends.</param>
    public void TellSettled(IBufferWriter<byte> output)
    {
        var scope = HandlerScope.OfThisThread;
        scope.Enter(client, output);
        try
        {
            context.Handler.OnSettled(client);
        }
        catch (Exception failure)
        {
            Failure ??= failure;
        }
        finally
        {
            scope.Leave();
        }

        if (scope.ToAll.Length > 0)
            context.Hubs.Publish(scope.ToAll, static () => { });
    }

    /// <summary>Tells the connection that it can have its batch back; on the thread of its loop that needs no hop.</summary>
    public void Run()
    {
        IsUnderWay = false;
        if (WhenOver is { } call)
            call();
        else if (!IsLast)
            client.Return(this);
    }

    /// <inheritdoc/>
    public void Execute() => Run();

    /// <summary>The answers so far are taken: makes it ready for the messages that are left.</summary>
    public void Continue()
    {
        Answers.Dispose();
        IsDeferred = _owes = _postponed = false;
    }

    /// <summary>Empties it for the next read.</summary>
    public void Reset()
    {
        Continue();
        _entries.Clear();
        _input.Dispose();
        _next = 0;
        IsOnLoop = BeginsOnLoop(context);
        IsFirst = false;
        Failure = null;
    }

    private void Owe()
    {
        if (_owes)
        {
            Interlocked.Increment(ref _owed);
            return;
        }

        // One more for the handler itself: what is there before it has returned does not send the batch back.
        _owes = true;
        _owed = 2;
    }

    private Action OweToAll()
    {
        Owe();
        return Done;
    }

    private static bool BeginsOnLoop(ClientContext context) =>
        context.Place == HandlerPlace.LoopFirst || (context.Place == HandlerPlace.Loop && context.Asynchronous is not null);

    /// <returns>Whether they are done.</returns>
    private bool BeginCalls()
    {
        Owe();
        var (scope, before) = (HandlerScope.OfThisThread, SynchronizationContext.Current);
        scope.Enter(null, null, owe: _oweToAll ??= OweToAll, sendsAtOnce: true);
        if (IsOnLoop)
            SynchronizationContext.SetSynchronizationContext(client.Context);
        _ = CallAsync(context.Asynchronous!);
        SynchronizationContext.SetSynchronizationContext(before);
        scope.Leave();
        return Interlocked.Decrement(ref _owed) == 0;
    }

    // Never fails. It goes on where the handler does. What that sends goes out at once and not with the batch, since nobody knows how long the next call takes.
    private async Task CallAsync(IAsyncBusinessHandler handler)
    {
        var begun = context.Metrics.HandlerDuration.Begin();
        try
        {
            if (_begun is { } call)
            {
                _begun = null;
                await call.ConfigureAwait(true);
            }

            if (IsFirst)
            {
                IsFirst = false;
                await handler.OnConnectedAsync(client, client.Cancellation).ConfigureAwait(true);
            }

            await CallForMessagesAsync(handler).ConfigureAwait(true);
            if (IsLast)
                await handler.OnDisconnectedAsync(client).ConfigureAwait(true);
        }
        catch (OperationCanceledException) when (client.Cancellation.IsCancellationRequested)
        {
            // The client is gone, and with it whoever would want the rest.
            _next = _entries.Count;
        }
        catch (Exception failure) when (client.Cancellation.IsCancellationRequested)
        {
            context.Failures.GoneClient(failure, client.Id);
            _next = _entries.Count;
        }
        catch (Exception failure)
        {
            Failure = failure;
        }

        context.Metrics.HandlerDuration.End(begun);
        Done();
    }

    private async ValueTask CallForMessagesAsync(IAsyncBusinessHandler handler)
    {
        while (_next < _entries.Count && !client.HoldsBack(context.OutputHighWater))
        {
            var entry = _entries[_next];
            _next++;
            var message = new ReceivedMessage(entry.Kind, _input.Segment.Slice(entry.Start, entry.Length));
            bool waits;
            try
            {
                var call = handler.OnMessageAsync(client, message, client.Cancellation);
                waits = !call.IsCompleted;
                if (waits)
                    HandlerScope.OfThisThread.Runner?.RunKept();
                await call.ConfigureAwait(true);
            }
            finally
            {
                message.End();
            }

            // Where each call is to begin on a worker thread the next one goes there.
            if (waits && context.Place == HandlerPlace.Threads)
                break;
        }
    }

    private void CallHandler()
    {
        if (IsFirst)
        {
            IsFirst = false;
            context.Handler.OnConnected(client);
        }

        var input = _input.Pending;
        while (_next < _entries.Count && Answers.Length <= context.OutputHighWater)
        {
            var entry = _entries[_next];
            _next++;
            context.Handler.OnMessage(client, new ClientMessage(entry.Kind, input.Slice(entry.Start, entry.Length)));
            if (!_postponed)
                continue;
            _next--;
            IsOnLoop = false;
            break;
        }

        if (IsLast)
            context.Handler.OnDisconnected(client);
    }
}

/// <summary>
/// Batches of several clients of one loop, on their way to one worker thread. What is done goes back at once, but the loop is
/// woken for it only at the end or after about the time that a hop costs: should the next handler block for ever, the loop
/// finds what was done before it by itself, in its next round. A client that has moved to another loop meanwhile is told from there.
/// </summary>
internal sealed class ClientBatches(WorkerThread thread, IoLoop loop) : BusinessWork
{
    private static readonly long LongestWait = Stopwatch.Frequency / 10_000;

    private readonly List<ClientBatch> _batches = [];

    /// <inheritdoc/>
    public override int Pieces => _batches.Count;

    public void Add(ClientBatch batch) => _batches.Add(batch);

    /// <inheritdoc/>
    public override void Run()
    {
        var since = Stopwatch.GetTimestamp();
        foreach (var batch in _batches)
        {
            if (batch.Handle())
                loop.PostForNextRound(batch);
            if (batch.IsLast)
                thread.Leave();
            thread.Done();
            if (Stopwatch.GetTimestamp() - since < LongestWait)
                continue;
            loop.WakeIfSleeping();
            since = Stopwatch.GetTimestamp();
        }

        loop.WakeIfSleeping();
    }
}

/// <summary>Tells the handler when one round of a loop has brought it everything that was at hand, so that it can hand that on in one piece.</summary>
internal sealed class HandlerRound : IRoundEnd
{
    [ThreadStatic]
    private static HandlerRound? _ofThisThread;

    private ClientContext? _context;

    /// <summary>The round of the loop that runs on the calling thread.</summary>
    public static HandlerRound OfThisThread => _ofThisThread ??= new HandlerRound();

    /// <summary>The handler is shown messages in this round.</summary>
    public void Include(ClientContext context, Connection connection)
    {
        if (_context is not null)
            return;
        _context = context;
        connection.AtRoundEnd(this);
    }

    /// <inheritdoc/>
    public void RoundEnded()
    {
        var context = _context!;
        _context = null;
        try
        {
            context.Handler.OnRoundEnd();
        }
        catch (Exception failure)
        {
            context.Failures.Round(failure);
        }
    }
}
