using System.Buffers;
using Akka.Dispatch;
using ClusterActors.Abstractions.Handlers;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Configuration;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Worker.Clients.Dispatch;

/// <summary>
/// Calls the handler for one client: OnConnected, each message in order, then OnDisconnected. There is one subclass per
/// execution mode, and <see cref="For"/> chooses it when the worker starts.
/// </summary>
/// <remarks>
/// A dispatcher lives on the event loop of its client, and outlives the connection until the last call has completed.
/// Other threads record what they have finished and then <see cref="Wake"/> it.
/// </remarks>
internal abstract class ClientDispatcher(ClientHandle client) : IRunnable
{
    /// <summary>Bytes of messages that may wait behind a running call before the client's socket is paused.</summary>
    public const int ReadAheadBytes = 64 * 1024;

    /// <summary>What a waiting message counts for beyond its payload, so that empty messages are bounded too.</summary>
    public const int MessageOverhead = 32;

    private HandlerScope? _scope;
    private Redirect? _redirect;
    private Func<Action>? _beginFanOut;
    private Action? _endFanOut;
    private int _fanOuts;
    private bool _hasDropped;

    /// <summary>Whether a reply may still follow, so that a close has to wait.</summary>
    public virtual bool IsBusy => HasFanOuts;

    /// <summary>Whether more messages can be accepted now.</summary>
    public virtual bool WantsInput => !HasFanOuts;

    /// <summary>Whether a running call can be cancelled.</summary>
    public virtual bool CanCancel => false;

    /// <summary>Whether a message is not handled yet, or has failed or been skipped.</summary>
    public virtual bool OwesMessages => _hasDropped;

    /// <summary>Whether the running call is a stream to its client.</summary>
    public virtual bool IsStreaming => false;

    /// <summary>Runs the dispatcher when posted to an event loop, even if the client has moved to another loop meanwhile.</summary>
    public IRunnable OnAnyLoop => _redirect ??= new Redirect(this);

    protected ClientHandle Client { get; } = client;

    protected ClientContext Context => Client.Context;

    protected Connection Connection => Client.Connection;

    /// <summary>Holds back the client's next read until a send to many clients has been delivered. Thread-safe.</summary>
    protected Func<Action> BeginFanOut => _beginFanOut ??= CountFanOut;

    private bool HasFanOuts => Volatile.Read(ref _fanOuts) > 0;

    /// <summary>Chooses the dispatcher for a handler.</summary>
    public static Func<ClientHandle, ClientDispatcher> For(IBusinessHandler handler, HandlerExecution execution)
    {
        var mayUseLoop = execution != HandlerExecution.Threads;
        return handler switch
        {
            IAsyncBusinessHandler asynchronous when mayUseLoop && handler.NeverBlocks => client => new AsyncLoopDispatcher(client, asynchronous),
            IAsyncBusinessHandler asynchronous => client => new AsyncThreadDispatcher(client, asynchronous),
            { NeverBlocks: true } when mayUseLoop => client => new InlineDispatcher(client),
            IDeferringHandler { PostponesWhatBlocks: true } when mayUseLoop => client => new PostponingDispatcher(client),
            _ => client => new BlockingDispatcher(client),
        };
    }

    /// <summary>Reports the new client to the handler. <see cref="EndRead"/> follows.</summary>
    public abstract void Connect();

    /// <summary>Handles or queues a message. The payload is valid only during this call.</summary>
    /// <returns>False when the queue is full and the rest of the read has to wait.</returns>
    public abstract bool Receive(MessageKind kind, ReadOnlySpan<byte> payload);

    /// <summary>Called after the last message of a read.</summary>
    public abstract void EndRead();

    /// <summary>Notes that a close waits for the calls, each of which may then get a grace period of its own.</summary>
    public virtual void BeginClose()
    {
    }

    /// <summary>Reports the end of the connection to the handler, after the call that is still running.</summary>
    /// <param name="wasExpelled">Whether the server closed the connection; waiting messages are then not handled.</param>
    public abstract void Disconnect(bool wasExpelled);

    /// <summary>Moves an idle client off a worker thread that is being removed.</summary>
    public virtual void LeaveRetiredThread()
    {
    }

    /// <summary>Has <see cref="Run"/> called on the client's event loop. Thread-safe.</summary>
    public void Wake() => Connection.Post(this);

    /// <summary>Continues with whatever has become possible. Calling it without a reason is harmless.</summary>
    public void Run()
    {
        try
        {
            Resume();
            Client.Present?.AfterDispatch();
        }
        catch (Exception failure)
        {
            // The handler's exceptions are caught at each call. This one is our own, and must not end the event loop.
            Client.Abort(failure);
        }
    }

    /// <inheritdoc/>
    public void Execute() => Run();

    /// <summary>Collects the results of finished calls and starts the next ones.</summary>
    protected virtual void Resume()
    {
    }

    /// <summary>Prepares the event loop's thread for calls whose replies go straight into the connection's output.</summary>
    protected HandlerScope EnterLoopScope()
    {
        // The connection checks its output limit whenever its output is requested, so request it before every call.
        var output = Connection.Output;
        return _scope ?? EnterLoopScope(output);
    }

    /// <summary>Ends a run of calls on the event loop, if there is one.</summary>
    protected void LeaveLoopScope()
    {
        if (_scope is not { } scope)
            return;
        _scope = null;
        scope.Leave();
        Context.Metrics.HandlerDuration.End(Client.LaneClients.HandlingSince);
        if (Client.LaneClients.EndHandling() is { } held)
            Context.Failures.BlockedLoop(held);
        Client.CountSent();
    }

    /// <summary>Called when a run of calls begins, on the thread of that run.</summary>
    protected virtual void OnScopeEntered(HandlerScope scope)
    {
    }

    /// <summary>Reports an exception of the handler, and closes the client with code 1011 if it is still connected.</summary>
    protected void Fail(Exception failure)
    {
        _hasDropped = true;
        if (Client.Present is { IsLeaving: false } actor)
            actor.Fail(failure);
        else
            Context.Failures.DisconnectedClient(failure, Client.Id);
    }

    /// <summary>Reports messages that will not be handled.</summary>
    protected void CountSkipped(int messages)
    {
        _hasDropped |= messages > 0;
        Context.Work.CountSkipped(Client.Id, messages);
    }

    private HandlerScope EnterLoopScope(IBufferWriter<byte> output)
    {
        _scope = HandlerScope.OfThisThread;
        _scope.Enter(Client, output, BeginFanOut);
        Client.LaneClients.BeginHandling(Context.Metrics.HandlerDuration.Begin());
        OnScopeEntered(_scope);
        return _scope;
    }

    private Action CountFanOut()
    {
        Interlocked.Increment(ref _fanOuts);
        return _endFanOut ??= () =>
        {
            if (Interlocked.Decrement(ref _fanOuts) == 0)
                Wake();
        };
    }

    private sealed class Redirect(ClientDispatcher dispatcher) : IRunnable
    {
        public void Run()
        {
            if (dispatcher.Connection.IsOnThisThread)
                dispatcher.Run();
            else
                dispatcher.Wake();
        }

        public void Execute() => Run();
    }
}
