using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using ClusterActors.Abstractions.Handlers;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Telemetry;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Worker.Clients.Dispatch;

/// <summary>
/// Messages of one client on their way to a synchronous handler, and the replies on their way back. A batch is done when the
/// handler has returned and everything that it deferred has completed. Batches are reused.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "Reset returns the buffers after every batch.")]
internal sealed class ClientBatch(ClientHandle client, ClientDispatcher dispatcher, bool startsOnLoop = false) : IThreadWork, IDeferral
{
    private readonly record struct Entry(MessageKind Kind, int Start, int Length);

    private readonly ClientContext _context = client.Context;
    private readonly List<Entry> _entries = [];
    private readonly OutputBuffer _input = new();
    private int _next;
    private int _pending;
    private bool _hasPending;
    private bool _postponed;
    private bool _leftLoop;
    private volatile bool _isDone;
    private long _queuedAt;
    private long _startedAt;
    private Func<Action>? _beginFanOut;

    /// <inheritdoc/>
    public ClientDispatcher Dispatcher => dispatcher;

    /// <summary>Whether the batch starts with the call of OnConnected.</summary>
    public bool IsFirst { get; set; }

    /// <summary>Whether the batch ends with the call of OnDisconnected.</summary>
    public bool IsLast { get; init; }

    /// <summary>Whether the results can be collected. Thread-safe.</summary>
    public bool IsDone => _isDone;

    /// <summary>Whether the handler has deferred replies and expects a call of OnSettled.</summary>
    public bool IsDeferred { get; private set; }

    /// <summary>Whether the next messages are handled on the event loop. That ends when the handler postpones one.</summary>
    public bool IsOnLoop => startsOnLoop && !_leftLoop;

    /// <summary>Whether <see cref="TryHandleInPlace"/> has been called during the current read.</summary>
    public bool IsInPlace { get; private set; }

    /// <summary>Whether more messages may be added.</summary>
    public bool HasCapacity => _input.Length + (_entries.Count * ClientDispatcher.MessageOverhead) < ClientDispatcher.ReadAheadBytes;

    /// <summary>The number of messages that the handler has not seen.</summary>
    public int Remaining => _entries.Count - _next;

    /// <summary>Whether calls remain to be made.</summary>
    public bool IsUnfinished => Failure is null && (IsFirst || Remaining > 0);

    /// <summary>Frames for the client.</summary>
    public OutputBuffer Replies { get; } = new();

    /// <summary>The handler's exception, if it threw one. Later messages were not handled.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>Adds a copy of a message.</summary>
    public void Add(MessageKind kind, ReadOnlySpan<byte> payload)
    {
        _entries.Add(new Entry(kind, _input.Length, payload.Length));
        payload.CopyTo(_input.GetSpan(payload.Length));
        _input.Advance(payload.Length);
    }

    /// <summary>Starts measuring the wait for a worker thread.</summary>
    public void MarkQueued() => _queuedAt = _context.Metrics.TimeInQueue.Begin();

    /// <inheritdoc/>
    public bool Handle()
    {
        _context.Metrics.TimeInQueue.End(_queuedAt);
        _queuedAt = 0;
        _startedAt = _context.Metrics.HandlerDuration.Begin();
        var scope = HandlerScope.OfThisThread;
        scope.Enter(client, Replies, _beginFanOut ??= BeginFanOut, this);
        MakeCalls(scope);
        return EndCalls(scope);
    }

    /// <summary>Handles a message in the read buffer, unless earlier ones are waiting. Replies go straight to the connection.</summary>
    /// <returns>False when the message has to be added to the batch instead.</returns>
    public bool TryHandleInPlace(in ClientMessage message, IBufferWriter<byte> output)
    {
        if (!IsOnLoop || IsFirst || Failure is not null || _entries.Count > 0)
            return false;
        var scope = HandlerScope.OfThisThread;
        if (!IsInPlace)
        {
            IsInPlace = true;
            _startedAt = _context.Metrics.HandlerDuration.Begin();
            scope.Enter(client, output, _beginFanOut ??= BeginFanOut, this);
        }

        Failure = HandlerCall.Message(_context.Handler, client, scope, message);
        _leftLoop = _postponed;
        return !_postponed;
    }

    /// <summary>Ends a read whose messages were handled in place.</summary>
    public void EndInPlace()
    {
        IsInPlace = false;
        EndCalls(HandlerScope.OfThisThread);
    }

    /// <summary>Implements <see cref="IDeferringClient.Defer"/>.</summary>
    public IDeferral Defer()
    {
        IsDeferred = true;
        AddPending();
        return this;
    }

    /// <summary>Implements <see cref="IDeferringClient.Postpone"/>.</summary>
    public void Postpone()
    {
        if (!IsDeferred && !IsOnLoop)
            throw new InvalidOperationException(
                "A message can be postponed only while a reply is deferred, or where the handler must not block. "
                    + "Here none is deferred and the handler may block.");
        _postponed = true;
    }

    /// <inheritdoc/>
    public void Done()
    {
        if (Interlocked.Decrement(ref _pending) != 0)
            return;
        _isDone = true;
        dispatcher.Wake();
    }

    /// <summary>Calls OnSettled on the event loop, when the batch is done. Never throws.</summary>
    /// <param name="output">Receives what the handler sends.</param>
    public void Settle(IBufferWriter<byte> output)
    {
        var scope = HandlerScope.OfThisThread;
        scope.Enter(client, output, beginFanOut: null);
        var failure = HandlerCall.Event(_context.Handler, client, scope, static (handler, client) => (handler as IDeferringHandler)?.OnSettled(client));
        Failure ??= failure;
        scope.Leave();
    }

    /// <summary>Prepares the batch for its remaining messages, after its results were collected.</summary>
    public void Continue()
    {
        Replies.Dispose();
        _isDone = false;
        IsDeferred = _hasPending = _postponed = false;
    }

    /// <summary>Empties the batch.</summary>
    public void Reset()
    {
        Continue();
        _entries.Clear();
        _input.Dispose();
        _next = 0;
        IsFirst = _leftLoop = false;
        Failure = null;
    }

    private void MakeCalls(HandlerScope scope)
    {
        var handler = _context.Handler;
        if (IsFirst)
        {
            IsFirst = false;
            Failure = HandlerCall.Event(handler, client, scope, static (handler, client) => handler.OnConnected(client));
        }

        // Replies may be many times as long as requests, so the rest of the batch waits when many have been written.
        var input = _input.Pending;
        while (Failure is null && _next < _entries.Count && Replies.Length <= _context.OutputHighWater && !client.HasBacklog)
        {
            var entry = _entries[_next];
            Failure = HandlerCall.Message(handler, client, scope, new ClientMessage(entry.Kind, input.Slice(entry.Start, entry.Length)));
            if (_postponed)
            {
                _leftLoop = true;
                break;
            }

            _next++;
        }

        if (IsLast)
            Failure = HandlerCall.Event(handler, client, scope, static (handler, client) => handler.OnDisconnected(client));
    }

    private bool EndCalls(HandlerScope scope)
    {
        scope.Leave();
        _context.Metrics.HandlerDuration.End(_startedAt);

        // A batch without pending work completes without an interlocked operation.
        if (_hasPending && Interlocked.Decrement(ref _pending) != 0)
            return false;
        _isDone = true;
        return true;
    }

    private void AddPending()
    {
        if (_hasPending)
        {
            Interlocked.Increment(ref _pending);
            return;
        }

        // One more for the handler itself, so that work that completes before the handler returns does not complete the batch.
        _hasPending = true;
        _pending = 2;
    }

    private Action BeginFanOut()
    {
        AddPending();
        return Done;
    }
}
