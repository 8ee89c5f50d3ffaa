using ClusterActors.Actors.Hosting;
using ClusterActors.Actors.Worker;
using ClusterActors.SignalR.Connections;
using ClusterActors.SignalR.Delivery;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;

namespace ClusterActors.SignalR.Kestrel;

/// <summary>Makes each connection of the application's server a client of the worker.</summary>
internal sealed class KestrelLifetimeManager<THub>(KestrelHubs hubs, ClientResults results, HubSessions sessions, IBusinessHost host)
    : FleetLifetimeManager<THub>(hubs.Of<THub>(), results)
    where THub : Hub
{
    private readonly FleetHub _hub = hubs.Of<THub>();

    public override async Task OnConnectedAsync(HubConnectionContext connection)
    {
        await _hub.WhenStartedAsync(connection.ConnectionAborted).ConfigureAwait(false);
        var clients = ((BusinessHost)host).Hosted!;
        var session = KestrelSession.Create(_hub, connection, clients, host.Node);
        if (!clients.TryAdd(session))
        {
            await connection.WriteAsync(new CloseMessage(NegotiatePolicy.Full, allowReconnect: true)).ConfigureAwait(false);
            throw new HubException(NegotiatePolicy.Full);
        }

        sessions.TryAdd(session);
        connection.Features.Set<IHubSession>(session);

        // SignalR aborts a connection before it calls the hub's OnDisconnectedAsync, which must not count it as present any more.
        connection.ConnectionAborted.Register(() =>
        {
            sessions.Remove(session);
            clients.Remove(session);
        });

        // The push API finds a user's connections in the worker's own group of that user.
        await Task.WhenAll(_hub.JoinAsync(session), ((BusinessHost)host).GroupService!.AddToOwnAsync(session)).ConfigureAwait(false);
    }

    // If OnConnectedAsync has failed, SignalR has not aborted the connection.
    public override Task OnDisconnectedAsync(HubConnectionContext connection)
    {
        if (!connection.ConnectionAborted.IsCancellationRequested)
            connection.Abort();
        return Task.CompletedTask;
    }
}

/// <summary>The presence of a hub on the application's server.</summary>
internal sealed class KestrelPresence<THub>(KestrelHubs hubs) : HubPresence<THub>(hubs.Of<THub>())
    where THub : Hub;

/// <summary>The users of a hub on the application's server.</summary>
internal sealed class KestrelUsers<THub>(KestrelHubs hubs) : HubUsers<THub>(hubs.Of<THub>())
    where THub : Hub;
