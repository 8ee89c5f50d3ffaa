using ClusterActors.Actors.Worker;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Worker.Clients;

/// <summary>
/// A client as groups, the search and moves see it. It is a <see cref="ClientHandle"/> on one of the worker's event loops, or a
/// <see cref="HostedClient"/> whose connection another server of this process holds.
/// </summary>
internal interface IWorkerClient : IClient
{
    /// <summary>The number of the connection's lane, or <see cref="HostedClients.Lane"/>.</summary>
    int Lane { get; }

    /// <summary>Whether nothing can be sent any more.</summary>
    bool IsGone { get; }

    /// <summary>Notes that the client is about to join a group. Called on the thread that asks for it.</summary>
    void NoteGroup(string group);

    /// <summary>Applies an encoder of this client, if there is one. Never throws.</summary>
    /// <returns>What the client receives; <see langword="null"/> for nothing.</returns>
    ExchangeMessage? Encode(IMessageEncoder? encoder, ExchangeMessage message, string? group, bool isDirect);

    /// <summary>Closes the connection. Thread-safe.</summary>
    void Dismiss(FramedActor.CloseRequest request);

    /// <summary>Returns the client as operators see it. On its lane only.</summary>
    ClientView Describe();
}
