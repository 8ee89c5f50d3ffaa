using ClusterActors.Actors.Worker;

namespace ClusterActors.Abstractions.Handlers;

/// <summary>A built-in handler that replies later, or leaves the event loop only for a message that would block it.</summary>
internal interface IDeferringHandler : IBusinessHandler
{
    /// <summary>
    /// Gets whether the handler checks <see cref="IDeferringClient.MayBlock"/> and postpones messages that would block an event loop.
    /// If true, messages are handled on the event loop, and only postponed ones go to a worker thread.
    /// </summary>
    bool PostponesWhatBlocks { get; }

    /// <summary>
    /// Called when all deferrals of a client (<see cref="IDeferringClient.Defer"/>) are done, so that you can send the replies. Runs on
    /// the client's event loop and must return quickly. Not called if the client has disconnected.
    /// </summary>
    void OnSettled(IClient client);

    /// <summary>
    /// Called on an event loop after all messages of one round, so that you can submit the work collected on that thread as
    /// one batch. Called only if <see cref="PostponesWhatBlocks"/> is true. Must not block.
    /// </summary>
    void OnRoundEnd()
    {
    }
}

/// <summary>What an <see cref="IDeferringHandler"/> needs of a client of the node's own transport.</summary>
internal interface IDeferringClient : IClient
{
    /// <summary>Gets whether the current call for this client may block. False on an event loop.</summary>
    bool MayBlock { get; }

    /// <summary>
    /// Defers a reply beyond the current call without blocking a thread. Reading from the client pauses until every deferral
    /// is <see cref="IDeferral.Done"/>. Then <see cref="IDeferringHandler.OnSettled"/> is called, and the messages sent to the
    /// client since its last read are flushed.
    /// </summary>
    /// <exception cref="InvalidOperationException">
    /// Called outside <see cref="IBusinessHandler.OnMessage"/> for this client, or the handler runs only on event loops.
    /// </exception>
    IDeferral Defer();

    /// <summary>
    /// Delivers the current message and the following ones again on a worker thread, once all deferrals are done. Call it
    /// before the handler has acted on the message.
    /// </summary>
    /// <exception cref="InvalidOperationException">
    /// No deferral is pending and the call may already block, or called outside <see cref="IBusinessHandler.OnMessage"/> for
    /// this client.
    /// </exception>
    void Postpone();
}

/// <summary>A pending reply to a client. See <see cref="IDeferringClient.Defer"/>.</summary>
internal interface IDeferral
{
    /// <summary>
    /// Completes the deferral, whether or not there is a reply. Call it exactly once for each <see cref="IDeferringClient.Defer"/>, on
    /// any thread, even if the client has disconnected. It does not block.
    /// </summary>
    void Done();
}

/// <summary>Lets a handler use the client that it is called with as an <see cref="IDeferringClient"/>.</summary>
internal static class DeferringClients
{
    extension(IClient client)
    {
        public bool MayBlock => ((IDeferringClient)client).MayBlock;

        public IDeferral Defer() => ((IDeferringClient)client).Defer();

        public void Postpone() => ((IDeferringClient)client).Postpone();
    }
}
