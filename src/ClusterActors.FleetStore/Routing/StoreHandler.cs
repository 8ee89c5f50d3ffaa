using ClusterActors.Abstractions.Handlers;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Worker;

namespace ClusterActors.FleetStore.Routing;

/// <summary>The built-in handler <c>store</c>. It serves the fleet store with the protocol of handler <c>data</c> (PROTOCOL.md section 8).</summary>
internal sealed class StoreHandler(StoreRouter router) : IDeferringHandler, IRunsOnStoreLoop
{
    /// <inheritdoc/>
    public bool PostponesWhatBlocks => true;

    /// <inheritdoc/>
    public void OnConnected(IClient client) => client.State = new StoreSession(client, router);

    /// <inheritdoc/>
    public void OnMessage(IClient client, in ClientMessage message) => SessionOf(client).Handle(message);

    /// <inheritdoc/>
    public void OnSettled(IClient client) => SessionOf(client).SendReplies();

    /// <inheritdoc/>
    public void OnDisconnected(IClient client) => SessionOf(client).End();

    private static StoreSession SessionOf(IClient client) => (StoreSession)client.State!;
}
