using ClusterActors.Rooms;
using ClusterActors.Rooms.Primitives;
using ClusterActors.SignalR.Connections;
using ClusterActors.SignalR.Delivery;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.SignalR;

/// <summary>Extension methods that subscribe hub connections to rooms.</summary>
public static class RoomSubscriptions
{
    /// <summary>
    /// Subscribes the calling connection to a room until it unsubscribes or disconnects. Each <c>Publish</c> of the room then calls
    /// the client method that has the name of the room type, with the published value and the room's id.
    /// </summary>
    /// <example><c>await rooms.Get&lt;AuctionRoom&gt;(lot).SubscribeAsync(Context)</c></example>
    /// <param name="room">The room.</param>
    /// <param name="context">The hub's <see cref="Hub.Context"/>.</param>
    /// <returns>A task that completes when the other workers know of the subscriber.</returns>
    /// <exception cref="ArgumentException">The name of the room type and the id together exceed 120 bytes of UTF-8.</exception>
    /// <exception cref="RoomException">The room knows its subscribers, and has refused this one or could not be told.</exception>
    public static Task SubscribeAsync(this IRoomRef room, HubCallerContext context)
    {
        ArgumentNullException.ThrowIfNull(room);
        ArgumentNullException.ThrowIfNull(context);
        if (!RoomMessages.IsRoom(room.Group))
        {
            const string problem = "A hub connection can subscribe only to a room whose type name and id together have at most 120 bytes of UTF-8.";
            throw new InvalidInput(InvalidInput.Id, problem).For(room.Id, nameof(room));
        }

        return room.SubscribeAsync(IHubSession.Of(context.Features).Client);
    }

    /// <summary>Ends the subscription of the calling connection. It has no effect if there is none.</summary>
    /// <param name="room">The room.</param>
    /// <param name="context">The hub's <see cref="Hub.Context"/>.</param>
    public static void Unsubscribe(this IRoomRef room, HubCallerContext context)
    {
        ArgumentNullException.ThrowIfNull(room);
        ArgumentNullException.ThrowIfNull(context);
        room.Unsubscribe(IHubSession.Of(context.Features).Client);
    }
}
