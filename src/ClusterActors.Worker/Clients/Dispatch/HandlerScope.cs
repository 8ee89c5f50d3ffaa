using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using ClusterActors.Core;
using ClusterActors.Protocol.Frames;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Worker.Clients.Dispatch;

/// <summary>
/// The client whose calls this thread is running. It lets <see cref="ClientHandle.Send"/> write replies without a lock or a
/// hop, and remembers the thread's own execution context.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The buffer is emptied whenever a scope ends.")]
internal sealed class HandlerScope
{
    [ThreadStatic]
    private static HandlerScope? _ofThisThread;

    private readonly OutputBuffer _toAll = new();
    private DeliveryOrder.Ticket _toAllTicket;
    private SavedContext _cleanContext;
    private SynchronizationContext? _ownSynchronization;

    /// <summary>The scope of the calling thread.</summary>
    public static HandlerScope OfThisThread => _ofThisThread ?? Create();

    /// <summary>The client whose replies go to <see cref="Replies"/>; null when all sends have to be pushed.</summary>
    public ClientHandle? Client { get; private set; }

    /// <summary>The connection's output, or the buffer of a batch.</summary>
    public IBufferWriter<byte>? Replies { get; private set; }

    /// <summary>The batch that is being handled, if the handler may defer and postpone.</summary>
    public ClientBatch? Batch { get; private set; }

    /// <summary>
    /// Pauses the client whose call is running, and returns the callback that resumes it once a send to many clients has been
    /// delivered. Null outside a call.
    /// </summary>
    public Func<Action>? BeginFanOut { get; private set; }

    /// <summary>
    /// Whether messages for all clients are collected until the scope ends. An asynchronous call must not do that, because
    /// it may continue on another thread before then.
    /// </summary>
    public bool CollectsBroadcasts { get; set; }

    /// <summary>Writes frames for clients other than <see cref="Client"/>.</summary>
    public PushWriter Pushes { get; } = new();

    /// <summary>Begins a run of calls for one client.</summary>
    public void Enter(ClientHandle? client, IBufferWriter<byte>? replies, Func<Action>? beginFanOut, ClientBatch? batch = null)
    {
        Client = client;
        Replies = replies;
        BeginFanOut = beginFanOut;
        Batch = batch;
        CollectsBroadcasts = client is not null;
        _cleanContext = SavedContext.Capture();
        _ownSynchronization = SynchronizationContext.Current;
    }

    /// <summary>Discards the ambient state that a call has set.</summary>
    public void RestoreContext() => _cleanContext.Restore();

    /// <summary>Ends the run of calls and publishes the messages for all clients.</summary>
    public void Leave()
    {
        if (_toAll.Length > 0)
            Flush();
        SynchronizationContext.SetSynchronizationContext(_ownSynchronization);
        Client = null;
        Replies = null;
        BeginFanOut = null;
        Batch = null;
        CollectsBroadcasts = false;
    }

    /// <summary>Adds a message for all clients to those that this scope publishes together.</summary>
    public void CollectBroadcast(Opcode opcode, ReadOnlySpan<byte> payload)
    {
        if (_toAll.Length == 0)
            _toAllTicket = Client!.Context.Order.BeginBroadcast();
        FrameWriter.Write(_toAll, opcode, payload);
    }

    /// <summary>Sends on what this scope has buffered, so that a message that takes another route cannot overtake it.</summary>
    public void Flush()
    {
        if (Batch is { Replies: { Length: > 0 } buffered } && Replies == buffered)
            Client!.PushReplies(this, buffered);
        if (_toAll.Length > 0)
            Client!.Context.Order.Broadcast(_toAllTicket, _toAll, BeginFanOut?.Invoke());
    }

    // A method of its own keeps the path of every message short enough to be inlined.
    private static HandlerScope Create() => _ofThisThread = new HandlerScope();
}
