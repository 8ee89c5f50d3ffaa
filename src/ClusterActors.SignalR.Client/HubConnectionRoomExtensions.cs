using System.Text.Json;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.SignalR.Client;

/// <summary>Extension methods for a connection to a hub that the server maps with <c>MapRoomHub</c>.</summary>
public static class HubConnectionRoomExtensions
{
    /// <summary>Returns a room that the server offers. It sends nothing, so you can call it before the connection has started.</summary>
    /// <remarks>
    /// All objects of one room on a connection share the order of its calls. The connection needs SignalR's default JSON protocol. Its
    /// <see cref="HubConnection.ServerTimeout"/> is lowered to 20 seconds, unless you have changed it.
    /// </remarks>
    /// <param name="connection">The connection.</param>
    /// <param name="type">The name in the room's <c>[Room]</c> attribute.</param>
    /// <param name="id">The room's id; <see langword="null"/> for the user's own room.</param>
    /// <param name="json">
    /// Writes inputs, and reads replies, views and entries. Give it the converters and the naming policy of the server's views.
    /// The default is <see cref="JsonSerializerOptions.Web"/> with fields.
    /// </param>
    /// <exception cref="InvalidOperationException">You have invoked a method such as <c>ClusterActors.Call</c> by name on this connection.</exception>
    public static RemoteRoom GetRoom(this HubConnection connection, string type, string? id = null, JsonSerializerOptions? json = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(type);
        return new(RoomClient.Of(connection), type, id, json ?? LiveOptions.DefaultJson);
    }
}
