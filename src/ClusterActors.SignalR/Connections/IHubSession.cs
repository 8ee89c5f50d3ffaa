using ClusterActors.Actors.Worker;
using ClusterActors.Rooms.Subscribers;
using ClusterActors.SignalR.Delivery;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;

namespace ClusterActors.SignalR.Connections;

/// <summary>A hub connection that is a client of this worker, on the built-in transport or on the application's server.</summary>
internal interface IHubSession : IUserOfClient
{
    string ConnectionId { get; }

    FleetHub Hub { get; }

    IClient Client { get; }

    /// <summary>SignalR's side of the connection; null before its handshake and after its end.</summary>
    HubConnectionContext? Connection { get; }

    bool IsCloseRequested { get; }

    string? IUserOfClient.UserIdentifier => Connection is { } connection ? connection.UserIdentifier : Client.Admission.User;

    /// <summary>Returns the session behind a hub connection; null if the connection is not a client of a worker.</summary>
    static IHubSession? Find(IFeatureCollection features) => features.Get<IHubSession>() ?? features.Get<HubSession>();

    /// <summary>Returns the session of a client.</summary>
    static IHubSession Of(IClient client) => (IHubSession)client.State!;

    /// <summary>Returns the session behind a hub connection.</summary>
    /// <exception cref="InvalidOperationException">The connection is not a client of a worker.</exception>
    static IHubSession Of(IFeatureCollection features) => features.Get<IHubSession>() ?? HubSession.Of(features);

    /// <summary>Sends a message after all that were sent to this connection or its groups before. The task waits for a slow client.</summary>
    Task WriteAsync(HubConnectionContext connection, HubMessage message, CancellationToken cancellation) =>
        connection.WriteAsync(message, cancellation).AsTask();

    /// <summary>Notes that a hub's <see cref="Hub.OnConnectedAsync"/> begins. Call <see cref="Accept"/> or <see cref="Leave"/> when it ends.</summary>
    void Attach(Hub hub)
    {
    }

    /// <summary>Returns the context for the application's filters at a connect or a disconnect.</summary>
    HubLifetimeContext ForFilters(HubLifetimeContext context) => context;

    /// <summary>Notes that the hub's <see cref="Hub.OnConnectedAsync"/> has succeeded.</summary>
    void Accept()
    {
    }

    /// <summary>Stops the delivery of the fleet's messages and ends the presence, while the connection stays open. You can call it again.</summary>
    void Leave();

    /// <summary>Has SignalR close the connection and tell the client to reconnect.</summary>
    void RequestClose();
}
