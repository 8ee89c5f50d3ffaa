using System.Collections.Concurrent;
using ClusterActors.Core.Telemetry;
using ClusterActors.RoomHubs;
using ClusterActors.SignalR.Kestrel;
using Microsoft.AspNetCore.Connections.Abstractions;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ClusterActors.SignalR.Connections;

/// <summary>Checks that a new connection has passed the services that this package has replaced, which the application can replace again.</summary>
/// <remarks>Only a connection can show that, because the application's service may well call ours.</remarks>
internal sealed class ConnectionCheck(bool hasRooms) : IHubFilter
{
    private readonly ConcurrentDictionary<Type, bool> _warned = new();

    public Task OnConnectedAsync(HubLifetimeContext context, Func<HubLifetimeContext, Task> next)
    {
        if (IHubSession.Find(context.Context.Features) is not { } session)
        {
            if (context.ServiceProvider.GetService<KestrelHubs>() is not null)
            {
                LogOf(context)?.LogWarning(
                    "The connections of {Hub} are not part of the fleet, because the application's own HubLifetimeManager does not pass them on. "
                    + "They get no messages from other instances. Remove that registration, or let it wrap the one that it replaces",
                    context.Hub.GetType().Name);
            }
        }
        else if (hasRooms && session.Connection is { } connection)
        {
            BindProtocol(context, connection);
        }

        if (hasRooms && UnnamedUser.Of(context.Context.User, context.Context.UserIdentifier, context.ServiceProvider) is { } unnamed)
            context.Context.Features.Set(unnamed);
        UnnamedUser.Enter(context.Context);
        (context.Hub as RoomHub)?.Accept(IHubSession.Find(context.Context.Features)?.Connection?.Protocol.Name);
        return next(context);
    }

    public Task OnDisconnectedAsync(HubLifetimeContext context, Exception? exception, Func<HubLifetimeContext, Exception?, Task> next)
    {
        UnnamedUser.Enter(context.Context);
        return next(context, exception);
    }

    // A stateful connection keeps writing with the protocol of its handshake.
#pragma warning disable CA2252 // The feature is only looked up.
    private static bool IsStateful(HubConnectionContext connection) => connection.Features.Get<IStatefulReconnectFeature>() is not null;
#pragma warning restore CA2252

    private void BindProtocol(HubLifetimeContext context, HubConnectionContext connection)
    {
        if (connection.Protocol is not RoomProtocol && !IsStateful(connection))
            connection.Protocol = context.ServiceProvider.GetRequiredService<RoomProtocol.Factory>().Wrap(connection.Protocol);
        if (connection.Protocol is RoomProtocol protocol)
        {
            protocol.Context = context.Context;
            return;
        }

        LogOf(context)?.LogWarning(
            "The commands of a stateful connection to {Hub} are not bound to their user, because the application has replaced IHubProtocolResolver. "
            + "Register that resolver before AddClusterActors",
            context.Hub.GetType().Name);
    }

    /// <summary>Returns the logger for the first warning about a hub, and then null.</summary>
    private ILogger? LogOf(HubLifetimeContext context) =>
        _warned.TryAdd(context.Hub.GetType(), true) ? GuardedLogger.Of<HubHandler>(context.ServiceProvider) : null;
}
