using System.Text.Json;

namespace ClusterActors.Actors.Worker;

/// <summary>
/// Lets the push API reach SignalR hubs. The handler that serves hubs implements it. Each method throws an
/// <see cref="ArgumentException"/> for an unknown hub, and the backend receives its message.
/// </summary>
[EditorBrowsable(Never)]
public interface IHubRouter
{
    /// <summary>Gets whether the handler also has clients that are not connected to a hub.</summary>
    bool HasPlainClients => false;

    /// <summary>Returns the group that holds all connections of a hub.</summary>
    string GroupOfAll(string hub);

    /// <summary>Returns the group that holds the members of a hub's group.</summary>
    string GroupOfGroup(string hub, string group);

    /// <summary>Returns the group that holds a user's connections to a hub.</summary>
    string GroupOfUser(string hub, string user);

    /// <summary>Returns the message that calls a method of the hub's clients.</summary>
    /// <param name="hub">The hub.</param>
    /// <param name="method">The name of the client method.</param>
    /// <param name="arguments">A JSON array.</param>
    ExchangeMessage CreateInvocation(string hub, string method, JsonElement arguments);

    /// <summary>Called on an event loop just before a backend disconnects a client. What it sends still reaches the client.</summary>
    void Disconnecting(IClient client, string reason)
    {
    }
}
