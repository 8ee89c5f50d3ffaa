using System.Runtime.CompilerServices;
using ClusterActors.Abstractions.Handlers;
using ClusterActors.Actors.Data;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Worker;
using ClusterActors.Replication.Sessions;

namespace ClusterActors.Backup.Handler;

/// <summary>
/// The built-in handler <c>data</c>. It serves this worker's local store and any adopted stores to clients (PROTOCOL.md
/// section 8).
/// </summary>
/// <remarks>Writes are submitted from the event loop, one batch per round. Reads may block and run on worker threads.</remarks>
/// <param name="origins">The stores to serve.</param>
internal sealed class DataHandler(IDataOrigins origins) : IDeferringHandler, IRunsOnStoreLoop
{
    private readonly ServedData _data = new(origins);

    /// <inheritdoc/>
    public bool PostponesWhatBlocks => true;

    /// <inheritdoc/>
    public bool UsesData => true;

    /// <inheritdoc/>
    public void Start(IBusinessHost host) => _data.Start();

    /// <inheritdoc/>
    public void OnConnected(IClient client) => client.State = new DataSession(client, _data);

    /// <inheritdoc/>
    public void OnMessage(IClient client, in ClientMessage message) => SessionOf(client).Handle(message);

    /// <inheritdoc/>
    public void OnSettled(IClient client) => SessionOf(client).ReplyToWrites();

    /// <inheritdoc/>
    public void OnRoundEnd() => _data.Submit();

    /// <inheritdoc/>
    public void OnDisconnected(IClient client) => SessionOf(client).End();

    private static DataSession SessionOf(IClient client) => (DataSession)client.State!;
}

/// <summary>The stores that clients of this worker can address, and their watches. Thread-safe.</summary>
internal sealed class ServedData(IDataOrigins origins)
{
    private readonly WatchTable _own = new();

    // Keyed by store: an origin that is adopted again gets a new store without watches.
    private readonly ConditionalWeakTable<IDataStore, Lazy<WatchTable>> _adopted = [];

    /// <summary>Subscribes to the local store. Called once, before the first client connects.</summary>
    public void Start() => origins.Own.Listen(_own);

    /// <summary>Submits the queued writes to the local store as one batch.</summary>
    public void Submit() => origins.Own.Submit();

    /// <summary>Returns the store of an origin, or the local store for <see langword="null"/>.</summary>
    public IDataStore StoreOf(string? origin) => origin is null ? origins.Own : origins.Find(origin);

    /// <summary>Returns the watches of a store from <see cref="StoreOf"/>.</summary>
    public WatchTable WatchesOf(IDataStore store, string? origin) => store == origins.Own
        ? _own
        : _adopted.GetValue(store, adopted => new Lazy<WatchTable>(() => Watch(adopted, origin))).Value;

    private static WatchTable Watch(IDataStore store, string? origin)
    {
        var table = new WatchTable(origin);
        store.Listen(table);
        return table;
    }
}
