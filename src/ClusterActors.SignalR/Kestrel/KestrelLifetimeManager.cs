using ClusterActors.SignalR.Connections;
using ClusterActors.SignalR.Delivery;
using ClusterActors.Worker.Hosting;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Kestrel;

/// <summary>Makes each connection of the application's server a client of the worker.</summary>
/// <remarks>
/// The hub is created at its first use. Resolving <see cref="IHubContext{THub}"/> therefore needs neither the node nor a logger, and a
/// logger can depend on it.
/// </remarks>
internal sealed class KestrelLifetimeManager<THub> : FleetLifetimeManager<THub>
    where THub : Hub
{
    private readonly IServiceProvider _services;

    public KestrelLifetimeManager(IServiceProvider services, KestrelHubs hubs)
        : base(new Lazy<FleetHub>(hubs.Of<THub>, LazyThreadSafetyMode.PublicationOnly))
    {
        _services = services;

        // The push API finds a hub by its path, also before its first connection.
        hubs.WhenMapped(() => _ = Fleet);
    }

    public override async Task OnConnectedAsync(HubConnectionContext connection)
    {
        await Fleet.WhenStartedAsync(connection.ConnectionAborted).ConfigureAwait(false);
        var (host, sessions) = (_services.GetRequiredService<BusinessHost>(), _services.GetRequiredService<HubSessions>());
        var clients = host.Hosted!;
        var session = KestrelSession.Create(Fleet, connection, clients, host.Node);
        if (!clients.TryAdd(session))
        {
            await connection.WriteAsync(new CloseMessage(NegotiatePolicy.Full, allowReconnect: true)).ConfigureAwait(false);
            throw new HubException(NegotiatePolicy.Full);
        }

        sessions.TryAdd(session);
        connection.Features.Set<IHubSession>(session);
        _services.GetRequiredService<HubShutdown>().CloseIfLate(connection, session);

        // SignalR aborts a connection before it calls the hub's OnDisconnectedAsync, which must not count it as present any more.
        connection.ConnectionAborted.Register(() =>
        {
            sessions.Remove(session);
            session.Leave();
        });

        // The push API finds a user's connections in the worker's own group of that user.
        await Task.WhenAll(Fleet.JoinAsync(session), host.Groups.AddToOwnAsync(session)).ConfigureAwait(false);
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
