using System.Collections.Concurrent;
using ClusterActors.Abstractions.Handlers;
using ClusterActors.Actors.Worker;

namespace ClusterActors.Worker.Clients;

/// <summary>
/// Finds this worker's clients by <see cref="IClient.ConnectionId"/>. A client is entered when its id is first read, so
/// the others cost no memory. Thread-safe.
/// </summary>
/// <param name="node">The node id of this worker.</param>
internal sealed class ConnectionTable(string node)
{
    private readonly ConcurrentDictionary<string, IWorkerClient> _clients = new(StringComparer.Ordinal);

    /// <summary>The clients whose id is known.</summary>
    public IEnumerable<KeyValuePair<string, IWorkerClient>> All => _clients;

    /// <summary>Creates an id for a client.</summary>
    public string CreateId(IWorkerClient client) => ConnectionIds.Of(node, client.Admission.ConnectionKey ?? ConnectionIds.CreateKey());

    /// <summary>Enters a client.</summary>
    public void Add(string id, IWorkerClient client) => _clients[id] = client;

    /// <summary>Removes a client that has disconnected.</summary>
    public void Remove(string id, IWorkerClient client) => _clients.TryRemove(KeyValuePair.Create(id, client));

    /// <summary>Returns the client with an id; <see langword="null"/> if it is not connected to this worker.</summary>
    public IWorkerClient? Find(string id) => _clients.GetValueOrDefault(id);
}
