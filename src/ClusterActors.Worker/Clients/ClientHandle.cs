using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Abstractions.Handlers;
using ClusterActors.Actors.Worker;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Connections;
using ClusterActors.Worker.Clients.Dispatch;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Worker.Clients;

/// <summary>A client as the handler sees it.</summary>
/// <remarks>
/// <see cref="Send"/> takes one of three routes. Within the client's own call it writes to the <see cref="HandlerScope"/>.
/// Elsewhere it pushes the frame onto a lock-free list that the event loop empties. While a group message for the client may
/// be in flight, it follows that message through the <see cref="DeliveryOrder"/>.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "A cancellation source without a timer holds nothing.")]
internal sealed partial class ClientHandle(Connection connection, IActorRef actor, ClientContext context) : IWorkerClient, IDeferringClient
{
    /// <summary>Frames were pushed: <see cref="WritePushes"/>.</summary>
    internal sealed record PushesPending : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The client's output has passed its limit, so the connection is closed immediately.</summary>
    internal sealed record Overrun : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The handler wants the connection closed.</summary>
    internal sealed record HandlerCloseRequested(string Reason) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The dispatcher failed outside the actor, so the connection is closed immediately.</summary>
    internal sealed record DispatchFailed(Exception Failure) : INoSerializationVerificationNeeded;

    private Push? _pushes;
    private int _pushedBytes;
    private int _largestPush;
    private int _diverted;
    private ulong _buckets = DeliveryOrder.NoGroups;
    private int _sentMessages;
    private long _sentBytes;
    private volatile bool _gone;
    private volatile bool _isFull;
    private volatile bool _isInCall;
    private IServiceScope? _services;
    private CancellationTokenSource? _cancellation;

    public long Id => connection.Id.Value;

    public IPEndPoint Remote => connection.Remote;

    public ClientAdmission Admission { get; set; } = ClientAdmission.Anonymous;

    public object? State { get; set; }

    public IServiceProvider Services => (Volatile.Read(ref _services) ?? CreateServices()).ServiceProvider;

    public bool MayBlock
    {
        get
        {
            var scope = HandlerScope.OfThisThread;
            return scope.Client != this || scope.Batch is { IsOnLoop: false };
        }
    }

    internal ClientContext Context => context;

    /// <summary>The connection. Most of its members may be used on its event loop only.</summary>
    internal Connection Connection => connection;

    /// <summary>The clients of the same lane. On the event loop only.</summary>
    internal ClientSet LaneClients { get; } = context.Broadcaster.Of(connection.LaneNumber);

    /// <summary>Whether the client accepts compressed messages.</summary>
    internal bool Compresses { get; set; }

    /// <summary>The actor of the connection, while it is open. On the event loop only.</summary>
    internal ClientActor? Present { get; set; }

    public int Lane => connection.LaneNumber;

    public bool IsGone => _gone;

    /// <summary>Whether sends or a close are on their way through the <see cref="DeliveryOrder"/>.</summary>
    internal bool HasDiverted => Volatile.Read(ref _diverted) != 0;

    /// <summary>Whether so many pushed frames are unsent that the client's next message should wait. Thread-safe.</summary>
    internal bool HasBacklog => _isFull || Volatile.Read(ref _pushedBytes) > context.OutputHighWater;

    /// <summary>Whether so much output is unsent that the client's next message should wait. Off the event loop it is an estimate.</summary>
    internal bool IsOutputHigh => connection.PendingOutput + Volatile.Read(ref _pushedBytes) > context.OutputHighWater;

    /// <summary>Whether the running call has used <see cref="Services"/>.</summary>
    internal bool HasServices => Volatile.Read(ref _services) is not null;

    /// <summary>The token that asynchronous calls receive.</summary>
    internal CancellationToken Cancellation => _cancellation?.Token ?? default;

    /// <summary>Whether output can reach the client. This ends before <see cref="IsGone"/> if its messages outlive its socket.</summary>
    private bool CanSend => !_gone && !connection.DropsOutput;

    private bool MustDivert => context.Order.IsInFlight(Volatile.Read(ref _buckets)) || HasDiverted;

    public bool Send(MessageKind kind, ReadOnlySpan<byte> payload)
    {
        // A stream awaits, and so sends from outside the scope of its call.
        var scope = HandlerScope.OfThisThread;
        if (scope.Client != this)
            CallOutput.Of(this)?.NoteSend();
        if (!CanSend)
            return false;
        var opcode = ToOpcode(kind);
        if (scope.Client != this || MustDivert)
            return PushOrDivert(scope, opcode, payload);
        WriteFrame(scope.Replies!, opcode, payload);
        _sentMessages++;
        _sentBytes += payload.Length;
        return true;
    }

    public void Close(string reason)
    {
        ArgumentNullException.ThrowIfNull(reason);
        HandlerScope.OfThisThread.Flush();
        if (MustDivert)
            Divert(() => Tell(new HandlerCloseRequested(reason)));
        else
            Tell(new HandlerCloseRequested(reason));
    }

    public IDeferral Defer() => CurrentBatch().Defer();

    public void Postpone() => CurrentBatch().Postpone();

    internal static Opcode ToOpcode(MessageKind kind) => kind == MessageKind.Text ? Opcode.Text : Opcode.Binary;

    /// <summary>Sends a message to the actor of the connection.</summary>
    internal void Tell(object message) => actor.Tell(message, ActorRefs.NoSender);

    /// <summary>Ends the connection after a fault of the dispatcher.</summary>
    internal void Abort(Exception failure) => Tell(new DispatchFailed(failure));

    public void Dismiss(FramedActor.CloseRequest request) => Tell(request);

    public ClientView Describe() => Present!.Describe();

    public void NoteGroup(string group)
    {
        HandlerScope.OfThisThread.Flush();
        Interlocked.Or(ref _buckets, DeliveryOrder.BitOf(group));
    }

    /// <summary>Makes <see cref="Services"/> available.</summary>
    internal void BeginCall() => _isInCall = true;

    /// <summary>Ends a call.</summary>
    /// <returns>Its service scope, which the caller must dispose; null if the call used none.</returns>
    internal IAsyncDisposable? EndCall()
    {
        _isInCall = false;
        return HasServices ? new AsyncServiceScope(Interlocked.Exchange(ref _services, null)!) : null;
    }

    /// <summary>Creates the token for asynchronous calls.</summary>
    internal void EnableCancellation() => _cancellation = new CancellationTokenSource();

    /// <summary>Cancels the running call and all later ones. Callbacks of the token run on the thread pool.</summary>
    internal void Cancel() => _ = _cancellation?.CancelAsync();

    /// <summary>Notes that nothing can be sent any more.</summary>
    internal void Gone()
    {
        _gone = true;
        Unregister();
        Cancel();
    }

    /// <summary>Adds the replies of finished calls to the metrics. On the event loop, while no call is running.</summary>
    internal void CountSent()
    {
        if (_sentMessages == 0)
            return;
        LaneClients.Counters.Sent(_sentMessages, _sentBytes);
        _sentMessages = 0;
        _sentBytes = 0;
    }

    /// <summary>Moves pushed frames into the connection's output. On the event loop only.</summary>
    internal void WritePushes()
    {
        if (Volatile.Read(ref _pushes) is not null)
            Write(Push.Reverse(Interlocked.Exchange(ref _pushes, null)));
    }

    /// <summary>Checks whether the client's next message has to wait for output to drain. On the event loop only.</summary>
    /// <returns>True if so. The dispatcher then runs again when the output is low.</returns>
    internal bool WaitForOutput()
    {
        WritePushes();
        _isFull = IsOutputHigh;
        if (_isFull)
            connection.TellWhenOutputIsLow();
        return _isFull;
    }

    /// <summary>Pushes the replies that a batch has buffered, and empties the buffer.</summary>
    internal void PushReplies(HandlerScope scope, OutputBuffer replies)
    {
        var frames = scope.Pushes.Copy(replies.Pending);
        replies.Dispose();
        CountPushed(frames.Count);

        // Send has counted these messages already.
        AddPush(new Push(frames, messages: 0, content: 0));
    }

    /// <summary>Writes one message as a frame, compressed if the client has asked for that.</summary>
    internal void WriteFrame(IBufferWriter<byte> writer, Opcode opcode, ReadOnlySpan<byte> payload)
    {
        if (Compresses)
            MessageDeflate.Write(writer, opcode, payload);
        else
            FrameWriter.Write(writer, opcode, payload);
    }

    private bool PushOrDivert(HandlerScope scope, Opcode opcode, ReadOnlySpan<byte> payload)
    {
        // As in the connection's output, one large message does not count.
        if (Volatile.Read(ref _pushedBytes) - Volatile.Read(ref _largestPush) > context.OutputLimit)
        {
            _gone = true;
            Tell(new Overrun());
            return false;
        }

        // A send within the client's own call only gets here to be diverted.
        var mustDivert = scope.Client == this || MustDivert;
        if (mustDivert)
            scope.Flush();
        var frame = Compresses ? scope.Pushes.Compress(opcode, payload) : scope.Pushes.Frame(opcode, payload);
        CountPushed(frame.Count);
        if (mustDivert)
            Divert(new Push(frame, messages: 1, payload.Length));
        else if (Volatile.Read(ref _pushes)?.TryExtend(frame, payload.Length) != true)
            AddPush(new Push(frame, messages: 1, payload.Length));
        return true;
    }

    private void CountPushed(int bytes)
    {
        var largest = Volatile.Read(ref _largestPush);
        while (bytes > largest)
            largest = Interlocked.CompareExchange(ref _largestPush, bytes, largest);
        Interlocked.Add(ref _pushedBytes, bytes);
    }

    private void AddPush(Push push)
    {
        Push? before;
        do
        {
            push.Next = before = Volatile.Read(ref _pushes);
        }
        while (Interlocked.CompareExchange(ref _pushes, push, before) != before);

        // One notification serves all pushes that the event loop takes together.
        if (before is null)
            Tell(new PushesPending());
    }

    private void Divert(Push push) => Divert(() =>
    {
        WritePushes();
        Write(push);
    });

    private void Divert(Action onLoop)
    {
        Interlocked.Increment(ref _diverted);
        context.Order.RunOnLane(Lane, () =>
        {
            onLoop();
            if (Interlocked.Decrement(ref _diverted) == 0)
                Present?.Wake();
        });
    }

    private void Write(Push? first)
    {
        for (var push = first; push is not null; push = push.Next)
        {
            var frames = push.Take(out var messages, out var bytes);
            if (!connection.IsClosing)
            {
                connection.Output.Write(frames);
                LaneClients.Counters.Sent(messages, bytes);
            }

            _isFull = connection.PendingOutput > context.OutputHighWater;
            Interlocked.Add(ref _pushedBytes, -frames.Length);
            push.Release();
        }
    }

    private IServiceScope CreateServices()
    {
        if (!_isInCall)
        {
            throw new InvalidOperationException(
                $"The services of client {Id} exist only during a call of the handler for that client. "
                    + "Elsewhere, inject IServiceScopeFactory and create a scope.");
        }

        if (context.Scopes is null && context.Failures.FailedServices is not null)
            throw FailedServices.CreateException();
        var created = context.Scopes?.CreateScope() ?? throw new InvalidOperationException(
            "This node has no service container. Register the handler with AddClusterActors<THandler>, or name it in worker.handler.");
        if (Interlocked.CompareExchange(ref _services, created, null) is not { } earlier)
            return created;

        // Another thread of the same call was faster.
        created.Dispose();
        return earlier;
    }

    private ClientBatch CurrentBatch()
    {
        var scope = HandlerScope.OfThisThread;
        return scope.Client == this && scope.Batch is { } batch
            ? batch
            : throw new InvalidOperationException(
                "Defer and Postpone can be called only within OnMessage for that client, and NeverBlocks must be false.");
    }
}
