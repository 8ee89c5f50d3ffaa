using ClusterActors.Actors.Worker;

namespace ClusterActors.Worker.Clients.Dispatch;

/// <summary>
/// Starts a call of an asynchronous handler on the event loop. After its first incomplete <c>await</c> the call continues on
/// the thread pool, and the calls that have waited for it start there, which saves two thread switches for each.
/// </summary>
internal sealed class AsyncLoopDispatcher(ClientHandle client, IAsyncBusinessHandler handler) : AsyncDispatcher(client, handler)
{
    /// <summary>
    /// Posts to the thread pool, as its base class does. Without a context of its own for each client, a call that completes a
    /// task would run other clients' continuations inline on the event loop.
    /// </summary>
    private sealed class ThreadPoolContext : SynchronizationContext;

    private readonly ThreadPoolContext _continuations = new();

    /// <inheritdoc/>
    protected override bool StartsOnPool => true;

    /// <inheritdoc/>
    public override bool Receive(MessageKind kind, ReadOnlySpan<byte> payload)
    {
        if (!IsIdle || Client.IsOutputHigh)
            return base.Receive(kind, payload);

        // The message stays in the read buffer, and is copied only if the call has to await.
        var message = Connection.Locate(payload) is { Array: not null } received
            ? new ReceivedMessage(kind, received)
            : new ReceivedMessage(kind, payload.ToArray());
        TryCall(EnterLoopScope(), new AsyncCall(message));
        return true;
    }

    /// <inheritdoc/>
    protected override void StartWaitingCalls()
    {
        RunWaitingCalls(EnterLoopScope(), int.MaxValue);
        LeaveLoopScope();
    }

    /// <inheritdoc/>
    protected override void OnScopeEntered(HandlerScope scope)
    {
        scope.CollectsBroadcasts = false;
        SynchronizationContext.SetSynchronizationContext(_continuations);
    }
}
